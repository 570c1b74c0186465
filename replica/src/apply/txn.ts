import { assert } from "../assert.ts";
import { compareBytes } from "../mvcc/bytes.ts";
import { TXN_DELETE_MAX_KEYS, TXN_SCAN_VALUE_BYTES } from "../mvcc/limits.ts";
import type { Store } from "../mvcc/store.ts";
import type { KeyValue } from "../mvcc/types.ts";
import type { Leases } from "./leases.ts";
import type {
  Compare,
  DeleteOperation,
  PutOperation,
  RangeOperation,
  RangeResult,
  TxnOperation,
  TxnResult,
  TxnStepResult,
  WriteRefusal,
  WriteResult,
} from "./operation.ts";
import { SettledState } from "./settled-state.ts";
import { TxnDraft, type TxnState } from "./txn-draft.ts";
import { TxnMeter } from "./txn-meter.ts";
import { readTxnRange } from "./txn-range.ts";

/** The steps that the compares have chosen, including those of nested transactions. */
export interface TxnPlan {
  readonly succeeded: boolean;
  readonly steps: readonly PlannedStep[];
}

type PlannedStep = PutOperation | DeleteOperation | RangeOperation | ({ readonly type: "txn" } & TxnPlan);

export interface TxnParts {
  readonly store: Store;
  readonly leases: Pick<Leases, "get">;
  /** The meter of the entry, if the transaction shares one. */
  readonly meter?: TxnMeter;
}

/**
 * Applies a transaction at one revision. Changes cannot be undone, so everything is checked first. Refusals depend only
 * on replicated state and never on a limit of one member (D7).
 */
export function applyTxn(parts: TxnParts, txn: TxnOperation): WriteResult {
  const { store, meter = new TxnMeter() } = parts;
  const draft = new TxnDraft(store, meter);
  const plan = chooseSteps(draft, txn, meter);
  const checked: Checked = { draft, leases: parts.leases, reads: new Map() };
  if (meter.refusal === undefined) checkSteps(checked, plan, meter);
  if (meter.refusal !== undefined) return { type: "refused", refusal: meter.refusal };
  store.openRevision();
  const steps = runSteps(checked, plan);
  return withRevision({ type: "txn", revision: 0n, succeeded: plan.succeeded, steps }, store.closeRevision());
}

/** Nested transactions have the revision of the outermost one, which is known at the end. */
function withRevision(result: TxnResult, revision: bigint): TxnResult {
  const steps = result.steps.map((step) => (step.type === "txn" ? withRevision(step, revision) : step));
  return { ...result, revision, steps };
}

/** Plans a transaction that only reads. It runs on the member that received it, within the same limits. */
export function planTxn(store: Store, txn: TxnOperation): TxnPlan | WriteRefusal {
  const meter = new TxnMeter();
  const plan = chooseSteps(new SettledState(store), txn, meter);
  return meter.refusal ?? plan;
}

/** All compares, including nested ones, see the state before the transaction. */
function chooseSteps(state: TxnState, txn: TxnOperation, meter: TxnMeter): TxnPlan {
  const succeeded = txn.compares.every((compare) => holds(state, compare, meter));
  const steps = (succeeded ? txn.success : txn.failure).map(
    (step): PlannedStep => (step.type === "txn" ? { type: "txn", ...chooseSteps(state, step, meter) } : step),
  );
  return { succeeded, steps };
}

/**
 * A range must fulfil the compare with each of its keys. For a missing key and for an empty range, numbers are 0 and no
 * value compares, as in etcd.
 */
function holds(state: TxnState, compare: Compare, meter: TxnMeter): boolean {
  let isEmpty = true;
  for (const row of state.rows(compare)) {
    isEmpty = false;
    if (!meter.scan()) return false;
    if (!isRelated(compare, compareTo(state, compare, row, meter))) return false;
  }
  if (!isEmpty) return true;
  return typeof compare.operand === "bigint" && isRelated(compare, compareSigned(0n, compare.operand));
}

function compareTo(state: TxnState, { target, operand }: Compare, row: KeyValue, meter: TxnMeter): number {
  if (typeof operand !== "bigint") {
    const { value } = state.load(row);
    // A large value takes as much time as many keys.
    meter.scan(Math.floor(value.length / TXN_SCAN_VALUE_BYTES));
    return compareBytes(value, operand);
  }
  return compareSigned(propertyOf(row, target === "value" ? "version" : target), operand);
}

function propertyOf(row: KeyValue, target: "version" | "create" | "mod" | "lease"): bigint {
  switch (target) {
    case "version":
      return row.version;
    case "create":
      return row.createRevision;
    case "mod":
      return row.modRevision;
    case "lease":
      return row.lease;
  }
}

/** Of 64 bits with a sign, as in etcd, where ids of leases may be negative. */
function compareSigned(a: bigint, b: bigint): number {
  const [left, right] = [BigInt.asIntN(64, a), BigInt.asIntN(64, b)];
  return left < right ? -1 : left > right ? 1 : 0;
}

function isRelated({ relation }: Compare, order: number): boolean {
  switch (relation) {
    case "equal":
      return order === 0;
    case "not-equal":
      return order !== 0;
    case "greater":
      return order > 0;
    case "less":
      return order < 0;
  }
}

interface Checked extends Pick<TxnParts, "leases"> {
  /** The state after the previous steps. */
  readonly draft: TxnDraft;
  /** The results of the ranges that need no second read. */
  readonly reads: Map<PlannedStep, RangeResult>;
}

function checkSteps(checked: Checked, { steps }: TxnPlan, meter: TxnMeter): void {
  for (const step of steps) {
    if (meter.refusal !== undefined) return;
    switch (step.type) {
      case "put":
        checkPut(checked, step, meter);
        break;
      case "delete":
        checkDelete(checked.draft, step, meter);
        break;
      case "range":
        checkRange(checked, step, meter);
        break;
      case "txn":
        checkSteps(checked, step, meter);
    }
  }
}

function checkPut({ draft, leases }: Checked, put: PutOperation, meter: TxnMeter): void {
  const [row] = draft.rows({ start: put.key, end: undefined });
  if (row === undefined && (put.keepValue || put.keepLease)) meter.refuse({ reason: "key-not-found" });
  if (put.lease !== 0n && leases.get(put.lease) === undefined) {
    meter.refuse({ reason: "lease-not-found", lease: put.lease });
  }
  if (row !== undefined && put.previous) meter.return(keyValueBytes(draft.load(row)));
  draft.put(put, row);
}

function checkDelete(draft: TxnDraft, operation: DeleteOperation, meter: TxnMeter): void {
  for (const row of draft.rows(operation)) {
    if (!meter.delete()) return;
    if (operation.previous && !meter.return(keyValueBytes(draft.load(row)))) return;
    draft.delete(row.key);
  }
}

/**
 * The result of a range must be known to fit before anything is changed. The range is read again if it returns a key that
 * the transaction puts: the draft's row of that key has the bytes of the command, and a value even with `keysOnly`.
 */
function checkRange({ draft, reads }: Checked, range: RangeOperation, meter: TxnMeter): void {
  const { store } = draft;
  const { revision } = range;
  if (revision !== undefined && revision > store.revision) {
    meter.refuse({ reason: "future", revision: store.revision });
  } else if (revision !== undefined && revision < store.compactedRevision) {
    meter.refuse({ reason: "compacted", compactedRevision: store.compactedRevision });
  } else {
    const result = readTxnRange(draft, range, meter);
    if (result.keyValues.every((row) => row.modRevision <= store.revision)) reads.set(range, result);
  }
}

function runSteps(checked: Checked, { steps }: TxnPlan): TxnStepResult[] {
  return steps.map((step) => checked.reads.get(step) ?? runStep(checked, step));
}

function runStep(checked: Checked, step: PlannedStep): TxnStepResult {
  const { store } = checked.draft;
  switch (step.type) {
    case "put":
      return changed(store.put({ ...step, expectedModRevision: undefined }));
    case "delete":
      return changed(store.delete({ ...step, expectedModRevision: undefined }, TXN_DELETE_MAX_KEYS));
    case "range": {
      const meter = new TxnMeter({ isBounded: false });
      return readTxnRange(new TxnDraft(store, meter), step, meter);
    }
    case "txn":
      return { type: "txn", revision: 0n, succeeded: step.succeeded, steps: runSteps(checked, step) };
  }
}

/** Bytes of the keys and values in the results. */
export function returnedBytes({ steps }: Pick<TxnResult, "steps">): number {
  let bytes = 0;
  for (const step of steps) {
    if (step.type === "txn") bytes += returnedBytes(step);
    else if (step.type === "put") bytes += step.previous === undefined ? 0 : keyValueBytes(step.previous);
    else
      for (const one of step.type === "range" ? step.keyValues : step.previous) bytes += keyValueBytes(one);
  }
  return bytes;
}

function keyValueBytes({ key, value }: KeyValue): number {
  return key.length + value.length;
}

/** `checkSteps` ensures that no step is refused. */
function changed<T extends { readonly type: string }>(result: T): Exclude<T, { readonly type: "refused" }> {
  assert(result.type !== "refused", "a transaction was checked before it was applied");
  return result as Exclude<T, { readonly type: "refused" }>;
}
