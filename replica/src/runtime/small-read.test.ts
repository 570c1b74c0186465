import { expect, test } from "vitest";
import type { RangeOperation } from "../apply/operation.ts";
import { GuardedReads } from "../guard/guarded-reads.ts";
import { Store } from "../mvcc/store.ts";
import { MemoryBackend } from "../mvcc/testing/memory-backend.ts";
import { rangeDefaults } from "./range-defaults.ts";
import type { PacedOptions } from "./replica-api.ts";
import { isSmallRead, rangesOf } from "./small-read.ts";

const store = new Store(new MemoryBackend());
const sizes = {
  a: 1,
  b: 5000,
  c: 1500,
  ...Object.fromEntries(Array.from({ length: 20 }, (_, n) => [`n${n}`, 0])),
};
for (const [key, bytes] of Object.entries(sizes)) {
  const plain = { lease: 0n, previous: false, expectedModRevision: undefined };
  store.put({ key: Buffer.from(key), value: Buffer.alloc(bytes), ...plain });
}

function range(start: string, end?: string, options: Partial<RangeOperation> = {}): RangeOperation {
  return {
    ...rangeDefaults,
    start: Buffer.from(start),
    end: end === undefined ? undefined : Buffer.from(end),
    ...options,
  };
}

test.each<[string, boolean, RangeOperation[]]>([
  ["a small value", true, [range("c")]],
  ["the same value twice", false, [range("c"), range("c")]],
  ["a large value", false, [range("b")]],
  ["many missing keys", false, Array(20).fill(range("x"))],
  ["the keys of large values", true, [range("a", "d", { keysOnly: true })]],
  [
    "keys sorted by large values",
    false,
    [range("a", "d", { keysOnly: true, sort: { by: "value", descending: false } })],
  ],
  ["a page before a large value", true, [range("a", "c", { limit: 1 })]],
  [
    "the same page from the end",
    false,
    [range("a", "c", { limit: 1, sort: { by: "key", descending: true } })],
  ],
  ["a page in another order", false, [range("a", "c", { limit: 1, sort: { by: "mod", descending: false } })]],
  ["a page with a filter", false, [range("a", "c", { limit: 1, minModRevision: 3n })]],
  ["a count of few keys", true, [range("a", "d", { countOnly: true })]],
  ["a count of many keys", false, [range("n", "o", { countOnly: true, limit: 1 })]],
  ["a future revision", true, [range("b", undefined, { revision: 999n })]],
  [
    "a large value in the other branch",
    false,
    rangesOf([{ type: "txn", compares: [], success: [], failure: [range("b")] }]),
  ],
])("a read of %s is small: %s", (_, isSmall, ranges) => {
  expect(isSmallRead(store, ranges, 3000)).toBe(isSmall);
});

test("keys that the caller may not read have no effect on the wait", () => {
  const refusal = (_: unknown, { start }: RangeOperation) =>
    `${start}` === "b" ? { reason: "permission-denied" } : undefined;
  const replica = { rules: { isEnabled: true, refusal }, whenRoom: ({ ranges }: PacedOptions) => ranges() };
  const state = new GuardedReads(replica as never, { user: "ann", permissionsRevision: 1 });
  expect(state.whenRoom({ deadlineMs: 0, ranges: () => [range("a"), range("b")] }, () => {})).toEqual([
    range("a"),
  ]);
});
