import { bytesFrom, mapKeyFrom } from "./bytes.ts";
import { RstoreError } from "./errors.ts";
import { ownBytes } from "./key-scope.ts";
import { passes } from "./retry.ts";
import type { BatchOperation, BatchResult } from "./types.ts";

/** Operations that don't depend on each other, by their index in the list. */
type Step = Map<number, BatchOperation>;

/**
 * Runs operations so that those of one key take effect in the order of the list. Concurrent calls have no order, because
 * they may be sent in several requests, and are retried separately.
 */
export async function runBatch(
  operations: readonly BatchOperation[],
  run: (operation: BatchOperation) => Promise<BatchResult>,
): Promise<BatchResult[]> {
  const results = new Array<BatchResult>(operations.length);
  let stoppedBy: RstoreError | undefined;
  for (const step of planSteps(operations)) {
    const notSent = stoppedBy === undefined ? undefined : notSentError(stoppedBy);
    const calls = [...step].map(async ([index, operation]) => {
      try {
        if (notSent !== undefined) throw notSent;
        results[index] = await run(operation);
      } catch (error) {
        if (!(error instanceof RstoreError)) throw error;
        results[index] = { type: "failed", error };
        // A write may still be applied after a later one. And without a store, each step would wait for its timeout.
        if (error.outcome === "unknown" || passes(error)) stoppedBy ??= error;
      }
    });
    await Promise.all(calls);
  }
  return results;
}

function notSentError(cause: RstoreError): RstoreError {
  const reason = cause.reason === "outcome-unknown" ? "deadline-exceeded" : cause.reason;
  const message = `the operation was not sent, because an operation before it in the batch failed with ${cause.reason}`;
  return new RstoreError(reason, message, { cause });
}

/** Puts each operation into the first step after those that it depends on. A delete of a range counts as a write of every key. */
function planSteps(operations: readonly BatchOperation[]): Step[] {
  const steps: Step[] = [];
  /** For each key, the first step in which it may be read or written. */
  const firstSteps = new Map<string, { readonly read: number; readonly write: number }>();
  let afterRanges = 0;
  let afterKeys = 0;
  const stepOf = (operation: BatchOperation): number => {
    if (isRangeDelete(operation)) {
      afterRanges = afterKeys + 1;
      return afterKeys;
    }
    const key = unlessInvalid(() => mapKeyFrom(bytesFrom(operation.key)));
    if (key === undefined) return 0;
    const { read, write } = firstSteps.get(key) ?? { read: 0, write: 0 };
    const isRead = operation.type === "get";
    const step = Math.max(afterRanges, isRead ? read : write);
    firstSteps.set(key, { read: isRead ? read : step + 1, write: Math.max(write, step + 1) });
    afterKeys = Math.max(afterKeys, step + 1);
    return step;
  };
  for (const [index, operation] of operations.entries()) {
    const step = stepOf(operation);
    // The caller may change its objects and buffers while an operation waits for its step.
    const copy = step === 0 ? undefined : unlessInvalid(() => copyOf(operation));
    steps[step] ??= new Map();
    steps[step].set(index, copy ?? operation);
  }
  return steps;
}

function isRangeDelete(operation: BatchOperation): boolean {
  return operation?.type === "delete" && Boolean(operation.prefix || operation.toEnd || operation.rangeEnd);
}

function copyOf(operation: BatchOperation): BatchOperation {
  const copy = { ...operation, key: ownBytes(operation.key, "key") };
  if (copy.type === "put") return { ...copy, value: ownBytes(copy.value, "value") };
  if (copy.type === "get" || !copy.rangeEnd) return copy;
  return { ...copy, rangeEnd: ownBytes(copy.rangeEnd, "rangeEnd") };
}

/** An invalid operation fails later, when it is run, and does not affect the others. */
function unlessInvalid<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch {
    return undefined;
  }
}
