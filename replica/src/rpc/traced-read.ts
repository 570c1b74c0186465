import type {
  CallOptions,
  PacedOptions,
  ReadOptions,
  ReplicaApi,
  StateReads,
} from "../runtime/replica-api.ts";

/**
 * Runs a read with a span. The span covers the wait until the local state can be read, which takes nearly all of the
 * time.
 */
export function tracedRead<T>(
  api: Pick<ReplicaApi, "read">,
  options: ReadOptions,
  now: (state: StateReads) => T | Promise<T>,
): Promise<T> {
  const span = options.requests?.[0]?.span?.child("rstore.read", {
    attributes: { "rstore.consistency": options.consistency },
  });
  if (span === undefined) return api.read(options, now);
  let isWaiting = true;
  const ended = (problem?: string): void => {
    if (isWaiting) span.end(problem);
    isWaiting = false;
  };
  const answer = api.read(options, (state) => {
    ended();
    return now(state);
  });
  answer.catch((error: unknown) =>
    ended(error instanceof Error && "reason" in error ? String(error.reason) : "internal"),
  );
  return answer;
}

/** A read whose response may be large. It waits if other reads take too much memory. */
export function pacedRead<T>(
  api: Pick<ReplicaApi, "read">,
  options: ReadOptions,
  { ranges, isComposite = false }: Pick<PacedOptions, "ranges" | "isComposite">,
  now: (state: StateReads) => T | Promise<T>,
): Promise<T> {
  const paced = { deadlineMs: options.deadlineMs, caller: options.caller, ranges, isComposite };
  return tracedRead(api, options, (state) => state.whenRoom(paced, () => now(state)));
}

/** A linearizable read of leases. It counts as a small read, so that many lists at once are spread over turns. */
export function leaseRead<T>(
  api: Pick<ReplicaApi, "read">,
  call: CallOptions,
  now: (state: StateReads) => T | Promise<T>,
): Promise<T> {
  return pacedRead(api, { ...call, consistency: "linearizable", minRevision: 0n }, { ranges: () => [] }, now);
}
