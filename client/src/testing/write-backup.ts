import { encodeTimes, sectionKinds } from "@rstore/proto/backup/sections";
import { BackupWriter } from "../cli/backup/format/backup-writer.ts";
import type { BackupTarget } from "../cli/backup/targets/target.types.ts";

/**
 * Writes a backup without changes. It was made as many milliseconds after 1970 as its revision says, if there is no `timeMs`.
 * @param times revisions and the times at which the store had them
 */
export async function writeBackup(
  target: BackupTarget,
  {
    clusterId = "00000000000000c1",
    afterRevision,
    revision,
    timeMs = revision,
    key,
  }: { clusterId?: string; afterRevision: number; revision: number; timeMs?: number; key?: Uint8Array },
  times: readonly (readonly [revision: number, timeMs: number])[] = [],
): Promise<void> {
  const content = { clusterId, afterRevision, revision };
  const sink = await target.create({ ...content, timeMs });
  const header = { ...content, time: new Date(timeMs).toISOString(), clusterVersion: 3, writtenBy: "test" };
  const writer = new BackupWriter(header, { compression: "none", key }, (bytes) => sink.write(bytes));
  await writer.begin();
  const notes = times.map(([noted, atMs]) => ({ revision: noted, timeMs: atMs }));
  await writer.section(sectionKinds.times, encodeTimes(notes));
  await writer.end(0);
  await sink.commit();
}
