import * as fc from "fast-check";
import { expect, test } from "vitest";
import { type KeySpan, RangeIndex, spanOfRange } from "./range-index.ts";

const key = fc.string({ unit: fc.constantFrom("\0", "a", "b", "\xff"), maxLength: 3 });
const bytes = (text: string): Uint8Array => Buffer.from(text, "latin1");
const span = fc.oneof(
  key.map((start) => spanOfRange({ start: bytes(start), end: undefined })),
  key.map((start) => spanOfRange({ start: bytes(start), end: bytes("") })),
  fc.tuple(key, key).map(([start, end]) => ({ start, end })),
);

test("the index finds the same spans as a list, after any additions and removals", async () => {
  const change = fc.record({ add: fc.boolean(), span, item: fc.nat(3) });
  await fc.assert(
    fc.property(fc.array(change, { maxLength: 200, size: "max" }), fc.array(key), (changes, keys) => {
      const index = new RangeIndex<number>();
      const list = new Map<string, { readonly span: KeySpan; readonly item: number }>();
      for (const { add, span, item } of changes) {
        const id = JSON.stringify([span, item]);
        if (add) {
          index.add(span, item);
          list.set(id, { span, item });
        } else {
          index.remove(span, item);
          list.delete(id);
        }
      }
      for (const key of keys) {
        const found: number[] = [];
        index.match(key, (item) => found.push(item));
        const expected = [...list.values()].filter(({ span }) => span.start <= key && key < span.end);
        expect(found.sort()).toEqual(expected.map(({ item }) => item).sort());
      }
    }),
    { numRuns: 500 },
  );
});

test("the index stays balanced when spans are added and removed in order", () => {
  const index = new RangeIndex<number>();
  const count = 50_000;
  const spans = Array.from({ length: count }, (_, at) => {
    const start = String(at).padStart(8, "0");
    return { start, end: `${start}/` };
  });
  // An unbalanced tree would be as deep as a list, and would overflow the stack.
  spans.forEach((span, at) => void index.add(span, at));
  const found: number[] = [];
  index.match("00030000.", (item) => found.push(item));
  expect(found).toEqual([30_000]);
  spans.slice(1).forEach((span, at) => void index.remove(span, at + 1));
  index.match("00000000.", (item) => found.push(item));
  expect(found).toEqual([30_000, 0]);
});
