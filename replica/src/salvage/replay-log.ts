import { Applier } from "../apply/applier.ts";
import { isSuperseded, loadUnfinished } from "../apply/unfinished-entry.ts";
import { AssertionError } from "../assert.ts";
import { NO_BYTES } from "../mvcc/bytes.ts";
import { EMPTY_HISTORY } from "../mvcc/meta.ts";
import { decodeConfiguration } from "../raft/confchange/codec.ts";
import { isMember } from "../raft/confchange/configuration.ts";
import type { Entry, MemberId } from "../raft/types.ts";
import type { KvReader } from "../storage/kv-backend.types.ts";
import type { SalvagedLog } from "./read-log.ts";
import { LostRecordError } from "./salvaged-store.ts";
import type { Survey } from "./survey-store.ts";

/** The state after the last entry that could be applied. */
export interface Replayed {
  /** May also have tombstones of the next revision, from an unfinished delete. */
  readonly reader: KvReader;
  readonly revision: number;
  readonly keys: number | undefined;
  /** Why writes after the revision may be missing. */
  readonly laterWrites: string | undefined;
}

/** Applies the entries that the store lacks, in memory. As in a recovery, uncommitted entries count. */
export function replayLog(
  store: KvReader,
  { counters, meta, newestRevision }: Omit<Survey, "gaps">,
  log: SalvagedLog | undefined,
): Replayed {
  if (counters === undefined) {
    const laterWrites = "the log can't be applied, because the store's position in it is lost";
    return { reader: store, revision: newestRevision, keys: undefined, laterWrites };
  }
  const { appliedIndex, appliedTerm, clusterId } = counters.applied;
  const { revision, liveKeys, open } = counters.history;
  // Only a long delete leaves a revision open. Its keys exist until the revision is closed.
  const stored = { reader: store, revision, keys: liveKeys + (open?.sub ?? 0) };
  if (log === undefined) return { ...stored, laterWrites: "the log is missing or unreadable" };
  // A snapshot was installed, and the log was not reset yet.
  const isLogSuperseded = log.entries.some(
    ({ index, term }) => index === appliedIndex && term !== appliedTerm,
  );
  const isUnfinished = open !== undefined || loadUnfinished(meta) !== undefined;
  const lacksNext = isLogSuperseded || log.bounds.lastIndex <= appliedIndex;
  if ((isUnfinished && lacksNext) || isNextSuperseded(log, { counters, meta })) {
    const laterWrites = `the store has only a part of entry ${appliedIndex + 1n}, and the log lacks that entry`;
    return { ...stored, laterWrites };
  }
  if (isLogSuperseded) return { ...stored, laterWrites: undefined };
  const entries = entriesAfter(log, appliedIndex);
  const applier = applyWhilePossible(store, clusterId, entries);
  const state = applier
    ? {
        reader: applier.store.overlay,
        revision: Number(applier.store.revision),
        keys: applier.store.totalKeys,
      }
    : stored;
  const [reached, { lastIndex }] = [applier?.appliedIndex ?? appliedIndex, log.bounds];
  if (reached < lastIndex) {
    const cause = reached - appliedIndex < entries.length ? "needs a lost record" : "is lost";
    return {
      ...state,
      laterWrites: `the log ends with entry ${lastIndex}, but entry ${reached + 1n} ${cause}`,
    };
  }
  if (log.identity?.removedIndex !== undefined)
    return { ...state, laterWrites: "this member was removed, and its cluster went on without it" };
  if (log.isEndLost || reached > lastIndex || newestRevision > state.revision)
    return { ...state, laterWrites: "the end of the log is lost" };
  if (log.identity !== undefined && !isListed(log.identity.memberId, counters.applied.configuration, entries))
    return { ...state, laterWrites: "this member was new, and had not caught up with its cluster" };
  return { ...state, laterWrites: undefined };
}

/** Whether the stored configuration or a later one has the member. `Members.wasAdded` would read a record that may be lost. */
function isListed(id: MemberId, stored: Uint8Array, entries: readonly Entry[]): boolean {
  const later = entries.filter(({ type }) => type === "configuration").map(({ data }) => data);
  return [stored, ...later].some((data) => data.length > 0 && isMember(decodeConfiguration(data), id));
}

/** Applies a log that was never compacted to an empty store. */
export function replayFromStart(log: SalvagedLog, { counters, meta }: Survey): Replayed | undefined {
  const clusterId = log.identity?.clusterId;
  if (clusterId === undefined) return undefined;
  const { appliedIndex, appliedTerm } = counters?.applied ?? {};
  const all = entriesAfter(log, 0n);
  // A snapshot may have superseded uncommitted entries.
  const agrees =
    counters === undefined ||
    (all.some(({ index, term }) => index === appliedIndex && term === appliedTerm) &&
      !isNextSuperseded(log, { counters, meta }));
  const entries = agrees ? all : all.filter(({ index }) => index <= log.bounds.hardState.commit);
  const empty: KvReader = { get: () => undefined, scan: () => [].values() };
  const applied = { appliedIndex: 0n, appliedTerm: 0n, clusterId, configuration: NO_BYTES };
  return replayLog(
    empty,
    { counters: { applied, history: EMPTY_HISTORY }, meta: empty, newestRevision: 0 },
    { ...log, entries },
  );
}

/** Whether the store has a part of its next entry, and the log has another entry with that index. */
function isNextSuperseded(log: SalvagedLog, { counters, meta }: Pick<Survey, "counters" | "meta">): boolean {
  const next = log.entries.find(({ index }) => index - 1n === counters?.applied.appliedIndex);
  return next !== undefined && isSuperseded(meta, next);
}

/** The entries up to the first lost one. */
function entriesAfter(log: SalvagedLog, after: bigint): Entry[] {
  return log.entries
    .filter(({ index }) => index > after)
    .filter(({ index }, i) => index === after + BigInt(i + 1));
}

/** Returns undefined if no entry can be applied. */
function applyWhilePossible(
  backend: KvReader,
  clusterId: bigint,
  entries: readonly Entry[],
): Applier | undefined {
  if (entries.length === 0) return undefined;
  let applied = 0;
  try {
    const applier = new Applier({
      backend,
      clusterId,
      decodeConfiguration,
      comparedAfter: entries.at(-1)!.index,
    });
    for (; applied < entries.length; applied++) applier.apply([entries[applied]!]);
    return applier;
  } catch (error) {
    // Records of an outdated page may violate an assertion.
    if (!(error instanceof LostRecordError || error instanceof AssertionError)) throw error;
    // The failed entry may be half applied.
    return applyWhilePossible(backend, clusterId, entries.slice(0, applied));
  }
}
