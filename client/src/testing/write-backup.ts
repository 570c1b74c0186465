import { ChangePacker, encodeContent } from "@rstore/proto/backup/changes";
import { encodeTimes, sectionKinds } from "@rstore/proto/backup/sections";
import { BackupWriter } from "../cli/backup/format/backup-writer.ts";
import type { BackupTarget } from "../cli/backup/targets/target.types.ts";

interface Described {
  readonly clusterId?: string;
  readonly afterRevision: number;
  readonly revision: number;
  readonly timeMs?: number;
  readonly key?: Uint8Array | undefined;
  /** The bytes of the section with users and roles. */
  readonly users?: string;
  /** The revisions of puts. */
  readonly changes?: readonly number[];
  /** The number of changes in the last block. */
  readonly count?: number;
}

/**
 * Writes a backup. It was made as many milliseconds after 1970 as its revision says, if there is no `timeMs`.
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
    users,
    changes = [],
    count = changes.length,
  }: Described,
  times: readonly (readonly [revision: number, timeMs: number])[] = [],
): Promise<void> {
  const content = { clusterId, afterRevision, revision };
  const sink = await target.create({ ...content, timeMs });
  const header = { ...content, time: new Date(timeMs).toISOString(), clusterVersion: 3, writtenBy: "test" };
  const writer = new BackupWriter(header, { compression: "none", key }, (bytes) => sink.write(bytes));
  await writer.begin();
  const notes = times.map(([noted, atMs]) => ({ revision: noted, timeMs: atMs }));
  await writer.section(sectionKinds.times, encodeTimes(notes));
  if (users !== undefined) await writer.section(sectionKinds.access, Buffer.from(users));
  const packer = new ChangePacker(100);
  const put = { version: 1, createRevision: 1, lease: 0n, key: Buffer.from("k"), value: Buffer.from("v") };
  for (const changed of changes) packer.add(changed, 0, encodeContent(put));
  if (changes.length > 0) await writer.changes(packer.take());
  await writer.end(count);
  await sink.commit();
}
