import { bytesFrom, mapKeyFrom } from "./bytes.ts";
import { RstoreError } from "./errors.ts";
import { ownBytes } from "./key-scope.ts";
import { passes } from "./retry.ts";
import { StepLocks, type Target } from "./step-locks.ts";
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
        // A write with an unknown outcome could overtake a later one. In an outage, each step would wait for its timeout.
        if (operation?.type !== "get" && (error.outcome === "unknown" || passes(error))) stoppedBy ??= error;
      }
    });
    await Promise.all(calls);
  }
  return results;
}

function notSentError(cause: RstoreError): RstoreError {
  const reason = cause.reason === "outcome-unknown" ? "deadline-exceeded" : cause.reason;
  const message = `the operation was not sent, because a write in an earlier step of the batch failed with ${cause.reason}`;
  return new RstoreError(reason, message, { cause });
}

/** Puts each operation into the first step after those that it depends on. */
function planSteps(operations: readonly BatchOperation[]): Step[] {
  const targets = Array.from(operations, (operation) => unlessInvalid(() => targetOf(operation)));
  const locks = new StepLocks(targets.flatMap((target) => (target?.isPrefix ? [target.text] : [])));
  const steps: Step[] = [];
  for (const [index, operation] of operations.entries()) {
    const target = targets[index];
    const step = target === undefined ? 0 : locks.take(target);
    // The caller may change its objects and buffers while an operation waits for its step.
    const copy = step === 0 ? undefined : unlessInvalid(() => copyOf(operation));
    steps[step] ??= new Map();
    steps[step].set(index, copy ?? operation);
  }
  return steps;
}

/** A range counts as the longest prefix that all its keys have. */
function targetOf(operation: BatchOperation): Target {
  const text = mapKeyFrom(bytesFrom(operation.key));
  if (operation.type !== "delete") return { text, isPrefix: false, isRead: operation.type === "get" };
  const { prefix, toEnd, rangeEnd } = operation;
  if (!toEnd && !rangeEnd) return { text, isPrefix: Boolean(prefix), isRead: false };
  const end = mapKeyFrom(bytesFrom(rangeEnd ?? ""));
  let length = 0;
  while (length < text.length && text[length] === end[length]) length++;
  return { text: text.slice(0, length), isPrefix: true, isRead: false };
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
