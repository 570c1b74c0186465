import { setImmediate as turn } from "node:timers/promises";
import { damagedStoreText, missingKeysText } from "../../mvcc/damage-texts.ts";
import type { KeyRange } from "../../mvcc/types.ts";
import type { CallOptions, ReadOptions, ReplicaApi } from "../../runtime/replica-api.ts";
import { RecordEncoder } from "./record-encoder.ts";
import type { RevisionSort } from "./revision-sort.ts";
import { snapshotError } from "./snapshot-error.ts";

export type SnapshotApi = Pick<ReplicaApi, "answerState" | "read" | "status">;

/** Limits of one step. Other calls wait while a step runs. */
const STEP_MAX_KEYS = 32;
const STEP_MAX_BYTES = 64 * 1024;
const STEP_MAX_LEASES = 500;

const EVERYTHING: KeyRange = { start: new Uint8Array(0), end: new Uint8Array(0) };

/** Reads the local state, as etcd does. A member can be backed up when all others are lost. */
const LOCAL: ReadOptions = {
  consistency: "serializable",
  minRevision: 0n,
  deadlineMs: Number.POSITIVE_INFINITY,
};

/** The state of the store, without its keys. */
export interface StoreState {
  readonly revision: bigint;
  readonly appliedIndex: bigint;
  readonly term: bigint;
  /** The TTL of each lease in seconds. */
  readonly leases: ReadonlyMap<bigint, number>;
}

/**
 * Reads the local state at one revision. Adds a record of the database to `keys` for each key. Throws ReplicaError compacted if
 * the revision is compacted before all keys are read, and limit-exceeded if the disk has lost keys (B7).
 */
export async function readState(
  api: SnapshotApi,
  keys: RevisionSort,
  signal: AbortSignal,
  requests: CallOptions["requests"],
): Promise<StoreState> {
  const options = { ...LOCAL, ...(requests && { requests }) };
  const { state, totalKeys, ...position } = await api.read(options, (read) => {
    const { revision, term } = api.answerState();
    const { appliedIndex, totalKeys } = api.status();
    return { state: read, revision, term, appliedIndex, totalKeys };
  });
  const leases = await readLeases(api, signal, options);
  const { revision } = position;
  const encoder = new RecordEncoder();
  // This ends above `totalKeys` during a delete of several turns, whose keys still exist at the revision.
  let foundKeys = 0;
  for (let left: KeyRange | undefined = EVERYTHING; left !== undefined;) {
    const limits = { maxKeys: STEP_MAX_KEYS, maxBytes: STEP_MAX_BYTES };
    const query = { ...left, ...limits, revision, reverse: false, keysOnly: false, countOnly: false };
    const step = state.rangeStep(query);
    for (const { lease } of step.keyValues) {
      // The lease ended after this revision. A restored etcd lets it expire after its minimum TTL, and deletes the keys.
      if (lease !== 0n && !leases.has(lease)) leases.set(lease, 1);
    }
    await keys.add(
      step.keyValues.map((keyValue) => ({
        revision: Number(keyValue.modRevision),
        value: encoder.keyValue(keyValue),
      })),
    );
    foundKeys += step.keyValues.length;
    left = step.next;
    await turn();
    signal.throwIfAborted();
  }
  const damage = missingKeysText(foundKeys, totalKeys);
  if (damage !== undefined) throw snapshotError(damagedStoreText(damage));
  return { ...position, leases };
}

async function readLeases(
  api: SnapshotApi,
  signal: AbortSignal,
  options: ReadOptions,
): Promise<Map<bigint, number>> {
  const leases = new Map<bigint, number>();
  for (let last: bigint | undefined = 0n; last !== undefined;) {
    const after: bigint = last;
    last = await api.read(options, (state) => {
      const ids = state.leases.list(after, STEP_MAX_LEASES);
      for (const id of ids) leases.set(id, Math.ceil(state.leases.get(id)!.ttlMs / 1000));
      return ids.at(-1);
    });
    await turn();
    signal.throwIfAborted();
  }
  return leases;
}
