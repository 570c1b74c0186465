import { messageFrom } from "../exit-codes.ts";
import { MissingKeyError } from "./backup-error.ts";
import type { CreateOptions } from "./create-backup.ts";
import type { MarkedEntry } from "./history-mark.ts";
import { expectOpens } from "./open-backup.ts";
import { newestChains } from "./plan-restore.ts";
import { readHistory } from "./read-history.ts";
import type { BackupEntry } from "./targets/backup-name.ts";
import type { BackupTarget } from "./targets/target.types.ts";

/** A full copy takes less time than the comparison of more backups. */
const COMPARED_MAX = 1000;

/** The newest backup of each cluster, if an increment can continue it. */
export async function continued(
  target: BackupTarget,
  entries: readonly BackupEntry[],
  { key, say }: Pick<CreateOptions, "key" | "say">,
): Promise<readonly MarkedEntry[]> {
  const broken = entries.findLast(({ flaw }) => flaw !== undefined);
  if (broken !== undefined) say(`${broken.name} ${broken.flaw}: no increment can depend on it`);
  const found: MarkedEntry[] = [];
  for (const files of newestChains(entries, target.name)) {
    const last = await lastOf(target, files, key);
    if (typeof last === "string") say(`${last}: no increment can follow it`);
    else found.push(last);
  }
  return found;
}

/**
 * The last of the backups, or why no increment can follow it. Reads only the beginnings of a few, because this precedes each
 * increment. A restore takes one key for all of its backups.
 */
async function lastOf(
  target: BackupTarget,
  files: readonly BackupEntry[],
  key: CreateOptions["key"],
): Promise<MarkedEntry | string> {
  const last = files.at(-1)!;
  let entry = last;
  try {
    let { header, history } = await readHistory(target, last, key);
    const mark = history.markOf(last.revision);
    // Earlier versions continued any backup, also one of another history.
    for (let at = files.length - 1; at > 0 && header.historyChecked !== true; at--) {
      if (files.length - at > COMPARED_MAX) return `${last.name} ends a long chain of an earlier version`;
      const later = history;
      entry = files[at - 1]!;
      ({ header, history } = await readHistory(target, entry, key));
      if (later.contradicts({ ...entry, mark: history.markOf(entry.revision) })) {
        return `${files[at]!.name} has another history of the store than the backup before it`;
      }
    }
    for (entry of files.filter(({ bytes }, at) => at === 0 || bytes === 0)) {
      if (entry !== last) await expectOpens(target, entry, key);
    }
    return { ...last, mark };
  } catch (error) {
    return error instanceof MissingKeyError ? `${entry.name} is encrypted` : messageFrom(error);
  }
}
