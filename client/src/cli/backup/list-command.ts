import type { CommandContext } from "../context.ts";
import { table } from "../output.ts";
import { sizeText } from "./byte-progress.ts";
import { entryJson } from "./create-command.ts";
import { listEntries } from "./list-entries.ts";
import type { BackupEntry } from "./targets/backup-name.ts";
import { openTarget } from "./targets/open-target.ts";

export async function listBackups(context: CommandContext, place: string): Promise<void> {
  const target = await openTarget(context.io, place);
  const entries = [...(await listEntries(context, target))].sort(compare);
  for (const { name, flaw } of entries) if (flaw !== undefined) context.progress(`${name} ${flaw}`);
  await context.print({ backups: entries.map(entryJson) }, () => {
    if (entries.length === 0) return `${target.name} has no backups`;
    return table(["time", "cluster", "kind", "revision", "size", "name"], entries.map(rowOf));
  });
}

/** By name, an increment without a new revision would stand before the full copy that it follows. */
function compare(a: BackupEntry, b: BackupEntry): number {
  return a.clusterId.localeCompare(b.clusterId, "en") || a.revision - b.revision || a.timeMs - b.timeMs;
}

function rowOf({ name, bytes, clusterId, afterRevision, revision, timeMs }: BackupEntry): readonly string[] {
  const kind = afterRevision === 0 ? "full" : `after ${afterRevision}`;
  return [new Date(timeMs).toISOString(), clusterId, kind, String(revision), sizeText(bytes), name];
}
