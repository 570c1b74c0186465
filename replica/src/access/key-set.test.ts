import * as fc from "fast-check";
import { expect, test } from "vitest";
import type { KeyRange } from "../mvcc/types.ts";
import { KeySet } from "./key-set.ts";

const bytes = (text: string): Uint8Array => Buffer.from(text);

/** All keys of up to three letters. */
const letters = ["a", "b", "c"];
const keys = letters.flatMap((a) => [
  a,
  ...letters.flatMap((b) => [a + b, ...letters.map((c) => a + b + c)]),
]);

const bound = fc.constantFrom("", ...keys, "d");
const range = fc.record({ start: bound, end: fc.option(bound, { nil: undefined }) });

interface Range {
  readonly start: string;
  readonly end: string | undefined;
}

function has({ start, end }: Range, key: string): boolean {
  if (end === undefined) return key === start;
  return key >= start && (end === "" || key < end);
}

const toBytes = ({ start, end }: Range): KeyRange => ({
  start: bytes(start),
  end: end === undefined ? undefined : bytes(end),
});

test("a set never includes a range with a key that none of its ranges has", async () => {
  await fc.assert(
    fc.property(fc.array(range, { maxLength: 5 }), range, (permitted, asked) => {
      const missing = keys.filter((key) => has(asked, key) && !permitted.some((own) => has(own, key)));
      if (missing.length > 0) expect(new KeySet(permitted.map(toBytes)).includes(toBytes(asked))).toBe(false);
    }),
    { numRuns: 2000 },
  );
});

test("a set includes each of its ranges and each of their keys", async () => {
  await fc.assert(
    fc.property(fc.array(range, { minLength: 1, maxLength: 5 }), (permitted) => {
      const set = new KeySet(permitted.map(toBytes));
      for (const own of permitted) {
        if (keys.some((key) => has(own, key))) expect(set.includes(toBytes(own))).toBe(true);
      }
      for (const key of keys) {
        if (permitted.some((own) => has(own, key)))
          expect(set.includes({ start: bytes(key), end: undefined })).toBe(true);
      }
    }),
  );
});

test("ranges that touch permit a range across both", () => {
  const set = new KeySet([
    { start: bytes("a"), end: bytes("b") },
    { start: bytes("b"), end: bytes("c") },
  ]);
  expect(set.includes({ start: bytes("a"), end: bytes("c") })).toBe(true);
  expect(set.includes({ start: bytes("a"), end: bytes("c\0") })).toBe(false);
});

test("the right to one key is not the right to all keys from it on (GHSA-xg4h-6gfc-h4m8)", () => {
  const set = new KeySet([{ start: bytes("a"), end: undefined }]);
  expect(set.includes({ start: bytes("a"), end: new Uint8Array(0) })).toBe(false);
  expect(set.includes({ start: bytes("a"), end: undefined })).toBe(true);
});
