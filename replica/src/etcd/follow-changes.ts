import type { KeyRange } from "../mvcc/types.ts";
import type { ReplicaApi } from "../runtime/replica-api.ts";
import type { WatchEvent } from "../watch/watch.ts";
import type { LongContext } from "./call-table.ts";

/**
 * Yields the changes of a range, starting at a revision. It ends if the next changes are compacted. The caller must
 * then read the range again, and continue from there.
 */
export async function* followChanges(
  api: Pick<ReplicaApi, "watch">,
  range: KeyRange,
  from: bigint,
  { signal, callOptions, needsLeader }: LongContext,
): AsyncGenerator<WatchEvent> {
  signal.throwIfAborted();
  const targets = [{ id: 0, range, start: Number(from), previous: false, puts: true, deletes: true }];
  const stream = await api.watch({ targets, progressIntervalMs: undefined, needsLeader }, callOptions());
  const close = (): void => stream.close();
  signal.addEventListener("abort", close);
  try {
    // The caller may have disconnected while its password or token was checked.
    signal.throwIfAborted();
    for (let output = await stream.next(); output !== undefined; output = await stream.next()) {
      if (output.type === "events") yield* output.events;
    }
    signal.throwIfAborted();
  } finally {
    signal.removeEventListener("abort", close);
    close();
  }
}

export function isDeletion({ keyValue }: WatchEvent): boolean {
  return keyValue.version === 0n;
}
