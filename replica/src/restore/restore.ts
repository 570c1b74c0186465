import { resolve } from "node:path";
import { readChanges } from "@rstore/proto/backup/changes";
import { frameTypes, type RestoreEnd, type RestoreResult } from "@rstore/proto/backup/restore-stream";
import { decodeLeases, sectionKinds } from "@rstore/proto/backup/sections";
import { formatId } from "@rstore/proto/words/ids";
import { decodeAccessCopy } from "../apply/access-copy.ts";
import { FatalError } from "../errors.ts";
import type { ReplicaConfig } from "../runtime/config.ts";
import { readFrames } from "./read-frames.ts";
import { RestoredDirectory } from "./restored-directory.ts";

/** Makes the data directory of a new cluster from the frames of a backup. */
export async function restore(
  config: ReplicaConfig,
  chunks: AsyncIterable<Uint8Array>,
  failed: (error: FatalError) => void,
): Promise<RestoreResult> {
  const directory = await RestoredDirectory.create(config, failed);
  let leases = 0;
  try {
    for await (const { type, kind, data } of readFrames(chunks)) {
      if (type === frameTypes.changes) {
        for (const change of readChanges(data)) {
          const flushed = directory.add(change);
          // Waiting a million times for nothing takes seconds.
          if (flushed !== undefined) await flushed;
        }
      } else if (type === frameTypes.section && kind === sectionKinds.leases) {
        const held = decodeLeases(data);
        for (const lease of held) await directory.addLease(lease);
        leases += held.length;
      } else if (type === frameTypes.section && kind === sectionKinds.access) {
        await directory.setAccess(decodeAccessCopy(data));
      } else if (type === frameTypes.end) {
        const { revision } = JSON.parse(Buffer.from(data).toString()) as RestoreEnd;
        const { keys } = directory;
        await directory.finish(BigInt(revision));
        const ids = { clusterId: formatId(directory.clusterId), memberId: formatId(directory.memberId) };
        return { ...ids, revision, keys, leases, dataDir: resolve(config.dataDir) };
      } else {
        throw new FatalError("internal", `the restore was given unknown data (${type}, ${kind})`);
      }
    }
  } catch (error) {
    await directory.abort();
    throw error;
  }
  await directory.abort();
  throw new FatalError("internal", "the restore was ended before its end");
}
