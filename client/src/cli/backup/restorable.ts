import type { BackupEntry } from "./targets/backup-name.ts";

/** Returns a function that tells whether a revision can be restored from these backups of one cluster. */
export function restorable(entries: readonly BackupEntry[]): (revision: number) => boolean {
  const copies = entries.filter(({ afterRevision }) => afterRevision === 0);
  const increments = entries.filter(({ afterRevision }) => afterRevision > 0);
  copies.sort((a, b) => a.revision - b.revision);
  increments.sort((a, b) => a.afterRevision - b.afterRevision);
  const spans: { readonly from: number; to: number }[] = [];
  let seen = 0;
  for (const { revision } of copies) {
    const last = spans.at(-1);
    if (last !== undefined && revision <= last.to) continue;
    const span = { from: revision, to: revision };
    for (; seen < increments.length && increments[seen]!.afterRevision <= span.to; seen++) {
      span.to = Math.max(span.to, increments[seen]!.revision);
    }
    spans.push(span);
  }
  return (revision) => spans.some(({ from, to }) => from <= revision && revision <= to);
}
