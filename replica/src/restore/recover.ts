import type { RecoverRequest, RestoreResult } from "@rstore/proto/backup/restore-stream";
import { formatId } from "@rstore/proto/words/ids";
import type { FatalError } from "../errors.ts";
import { decodeEvent, type EventRecord } from "../mvcc/records.ts";
import type { ReplicaConfig } from "../runtime/config.ts";
import { HistoryReader } from "../runtime/history-reader.ts";
import { limits } from "../runtime/limits.ts";
import { RestoredDirectory } from "./restored-directory.ts";
import { Survivor } from "./survivor.ts";

const LEASES_AT_ONCE = 1000;

/** Makes the data directory of a new cluster from that of a member whose majority is lost. */
export async function recover(
  config: ReplicaConfig,
  { from, raiseRevision }: RecoverRequest,
  failed: (error: FatalError) => void,
): Promise<RestoreResult> {
  const survivor = await Survivor.open(from, failed);
  try {
    const directory = await RestoredDirectory.create(config, failed);
    try {
      const { operations, store } = survivor.applier;
      const machine = { store, history: { hold: () => () => {} } };
      const reader = new HistoryReader({ machine, isFull: () => false, limits }, 0n);
      for (let isMore = true; isMore;) {
        const changes: EventRecord[] = [];
        isMore = reader.step((main, sub, record) => changes.push(decodeEvent(main, sub, record)));
        for (const { state, key, value } of changes) {
          const { main: revision, sub, version, create: createRevision, lease } = state;
          await directory.add({ revision, sub, version, createRevision, lease, key, value });
        }
      }
      let leases = 0;
      for (let ids = operations.leases.list(0n, LEASES_AT_ONCE); ids.length > 0;) {
        for (const id of ids) {
          const { ttlMs } = operations.leases.get(id)!;
          await directory.addLease({ id, ttlMs, remainingMs: ttlMs });
        }
        leases += ids.length;
        ids = operations.leases.list(ids.at(-1)!, LEASES_AT_ONCE);
      }
      if (operations.access.revision > 1) await directory.setAccess(operations.access);
      const { keys } = directory;
      const revision = store.revision + BigInt(raiseRevision);
      await directory.finish(revision, from);
      const ids = { clusterId: formatId(directory.clusterId), memberId: formatId(directory.memberId) };
      return { ...ids, revision: String(revision), keys, leases };
    } catch (error) {
      await directory.abort();
      throw error;
    }
  } finally {
    await survivor.close();
  }
}
