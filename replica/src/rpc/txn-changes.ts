import type { TxnOperation, TxnStep } from "../apply/operation.ts";
import type { ReplicaError } from "../runtime/replica-api.ts";
import { limitExceeded } from "./errors.ts";

/**
 * Most keys that one transaction may put, whatever the setting `txnMaxOperations`. A transaction is stored in one batch,
 * and a put makes up to five records (`TURN_MAX_RECORDS` in mvcc/limits.ts). A committed transaction that exceeds the
 * storage's limit for a batch would crash every member, and again at each restart.
 */
const TXN_PUT_MAX_KEYS = 10_000;

/** A deleted range. Keys are strings with one character for each byte, so they have the same order as the bytes. */
interface Deleted {
  readonly start: string;
  readonly end: string;
}

/** The end of a range that extends to the end of the store. No byte has this character. */
const ABOVE_ALL_KEYS = "\u0100";

interface Changes {
  readonly puts: Set<string>;
  /** Deletes of single keys are in a set, so that a put needs one lookup for all of them. */
  readonly deletedKeys: Set<string>;
  readonly deletedRanges: Deleted[];
}

/** Refuses a transaction if one run of it may put more keys than the store can write at once. */
export function checkPutCount(txn: TxnOperation): ReplicaError | undefined {
  if (mostPuts(txn) <= TXN_PUT_MAX_KEYS) return undefined;
  return limitExceeded("txn_put_max_keys", TXN_PUT_MAX_KEYS, "put the keys in several transactions");
}

function mostPuts(step: TxnStep): number {
  if (step.type !== "txn") return step.type === "put" ? 1 : 0;
  const ofList = (steps: readonly TxnStep[]): number => steps.reduce((sum, one) => sum + mostPuts(one), 0);
  return Math.max(ofList(step.success), ofList(step.failure));
}

/**
 * A key that one run of the transaction may put twice, or both put and delete; undefined if there is none. `success`
 * and `failure` can contain the same keys, because only one of them runs. It is no conflict to delete a key twice.
 */
export function changedTwice(txn: TxnOperation): string | undefined {
  const conflict = { key: undefined as string | undefined };
  changesOf(txn, conflict);
  return conflict.key;
}

interface Conflict {
  key: string | undefined;
}

function changesOf({ success, failure }: TxnOperation, conflict: Conflict): Changes {
  const changes = changesOfList(success, conflict);
  add(changes, changesOfList(failure, conflict));
  return changes;
}

function changesOfList(steps: readonly TxnStep[], conflict: Conflict): Changes {
  const ofSteps = steps.map((step) =>
    step.type === "txn" ? changesOf(step, conflict) : changesOfStep(step),
  );
  if (ofSteps.length === 1) return ofSteps[0]!;
  const all = noChanges();
  for (const changes of ofSteps) meet(all, changes, conflict);
  if (all.puts.size > 0 && all.deletedRanges.length > 0) conflict.key ??= putInDeletedRange(ofSteps);
  return all;
}

function changesOfStep(step: TxnStep): Changes {
  const changes = noChanges();
  if (step.type === "put") changes.puts.add(textOf(step.key));
  if (step.type !== "delete") return changes;
  const { end } = step;
  const start = textOf(step.start);
  if (end === undefined) changes.deletedKeys.add(start);
  else changes.deletedRanges.push({ start, end: end.length === 0 ? ABOVE_ALL_KEYS : textOf(end) });
  return changes;
}

function noChanges(): Changes {
  return { puts: new Set(), deletedKeys: new Set(), deletedRanges: [] };
}

/** Both lists of changes are applied, so their single keys must not conflict. */
function meet(all: Changes, next: Changes, conflict: Conflict): void {
  for (const key of next.puts) if (all.puts.has(key) || all.deletedKeys.has(key)) conflict.key = key;
  for (const key of next.deletedKeys) if (all.puts.has(key)) conflict.key = key;
  add(all, next);
}

function add(all: Changes, next: Changes): void {
  for (const key of next.puts) all.puts.add(key);
  for (const key of next.deletedKeys) all.deletedKeys.add(key);
  for (const range of next.deletedRanges) all.deletedRanges.push(range);
}

/**
 * Finds a key that one step puts and another step deletes by a range. There may be 100 million pairs of puts and ranges,
 * so both lists are sorted and read once.
 * A nested transaction is one step: it may put a key in one branch and delete it in the other.
 */
function putInDeletedRange(steps: readonly Changes[]): string | undefined {
  const byStart = (a: { start: string }, b: { start: string }) =>
    a.start < b.start ? -1 : Number(a.start > b.start);
  const puts = steps.flatMap(({ puts }, step) => [...puts].map((start) => ({ start, step }))).sort(byStart);
  const ranges = steps
    .flatMap(({ deletedRanges }, step) => deletedRanges.map(({ start, end }) => ({ start, end, step })))
    .sort(byStart);
  // Of the ranges that have begun: the one with the highest end, and the one with the highest end in any other step.
  let highest = { end: "", step: -1 };
  let other = highest;
  let next = 0;
  for (const { start: key, step } of puts) {
    while (next < ranges.length && ranges[next]!.start <= key) {
      const range = ranges[next++]!;
      if (range.end > highest.end) {
        if (range.step !== highest.step) other = highest;
        highest = range;
      } else if (range.step !== highest.step && range.end > other.end) other = range;
    }
    if (key < (step === highest.step ? other : highest).end) return key;
  }
  return undefined;
}

function textOf(key: Uint8Array): string {
  return Buffer.from(key.buffer, key.byteOffset, key.length).toString("latin1");
}
