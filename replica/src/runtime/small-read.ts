import type { RangeOperation, TxnStep } from "../apply/operation.ts";
import { isFiltered } from "../apply/txn-range.ts";
import type { Store } from "../mvcc/store.ts";
import { ITEM_OVERHEAD_BYTES, memoryOf } from "./read-memory.ts";

/** The ranges that the steps may read, in both branches of transactions. */
export function rangesOf(steps: readonly TxnStep[]): RangeOperation[] {
  return steps.flatMap((step) => {
    if (step.type === "txn") return rangesOf([...step.success, ...step.failure]);
    return step.type === "range" ? [step] : [];
  });
}

/** Whether the ranges together have at most `maxBytes` now. It reads that much, and at most one more value. */
export function isSmallRead(store: Store, ranges: readonly RangeOperation[], maxBytes: number): boolean {
  let leftBytes = maxBytes - ranges.length * ITEM_OVERHEAD_BYTES;
  for (const range of ranges) {
    if (leftBytes <= 0) return false;
    leftBytes -= bytesUpTo(store, range, leftBytes);
  }
  return leftBytes >= 0;
}

/** Infinity if the range doesn't end within `maxBytes`. A count is as large as its keys, because it takes as long. */
function bytesUpTo(store: Store, range: RangeOperation, maxBytes: number): number {
  const { sort } = range;
  const isPage = range.limit > 0 && !range.countOnly && sort.by === "key" && !isFiltered(range);
  const limit = isPage ? range.limit : Number.POSITIVE_INFINITY;
  const step = store.rangeStep({
    ...range,
    reverse: sort.descending,
    keysOnly: range.countOnly || (range.keysOnly && sort.by !== "value"),
    countOnly: false,
    maxKeys: Math.min(limit, Math.ceil(maxBytes / ITEM_OVERHEAD_BYTES)),
    maxBytes,
  });
  // The read will fail for the same reason.
  if ("reason" in step) return 0;
  if (step.next !== undefined && step.count < limit) return Number.POSITIVE_INFINITY;
  return step.keyValues.reduce((bytes, keyValue) => bytes + memoryOf(keyValue), 0);
}
