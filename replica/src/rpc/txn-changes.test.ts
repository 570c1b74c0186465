import { CountedTexts } from "@rstore/proto/testing/counted-texts";
import * as fc from "fast-check";
import { expect, test, vi } from "vitest";
import type { TxnOperation, TxnStep } from "../apply/operation.ts";
import { changedTwice } from "./txn-changes.ts";

const put = (key: string) => ({ type: "put", key: Buffer.from(key) }) as unknown as TxnStep;
const del = (key: string) => ({ type: "delete", start: Buffer.from(key) }) as unknown as TxnStep;
const delRange = (start: string, end: string) =>
  ({ type: "delete", start: Buffer.from(start), end: Buffer.from(end) }) as unknown as TxnStep;
const txn = (success: TxnStep[], failure: TxnStep[]): TxnOperation => ({
  type: "txn",
  compares: [],
  success,
  failure,
});

test("a key that is put and deleted is found among 200,000 deletes, in either order", () => {
  const deletes = txn(
    [],
    Array.from({ length: 200_000 }, (_, at) => del(`k${at}`)),
  );
  expect(changedTwice(txn([put("k"), deletes], []))).toBeUndefined();
  expect(changedTwice(txn([put("k7"), deletes], []))).toBe("k7");
  expect(changedTwice(txn([deletes, put("k7")], []))).toBe("k7");
});

test("the check for duplicate keys does not compare each put with each deleted range", () => {
  const count = 1000;
  const steps = Array.from({ length: count }, (_, at) => [
    put(`${at}.`),
    delRange(`${at}/`, `${at}0`),
  ]).flat();
  expect(changedTwice(txn(steps, []))).toBeUndefined();
  expect(changedTwice(txn([put("7/a"), ...steps], []))).toBe("7/a");

  const texts = new CountedTexts();
  const spy = vi.spyOn(Buffer.prototype, "toString").mockImplementation(function (this: unknown) {
    return texts.of(String.fromCharCode(...(this as Buffer)));
  });
  try {
    changedTwice(txn(steps, []));
  } finally {
    spy.mockRestore();
  }
  // The lower limit fails if nothing was counted. The upper one fails if each put is compared with each range.
  expect(texts.comparisons).toBeGreaterThan(count);
  expect(texts.comparisons).toBeLessThan(5 * count * Math.log2(count));
});

/** The puts and deletes of every possible run. */
function runsOf(step: TxnStep): TxnStep[][] {
  if (step.type !== "txn") return [[step]];
  return [step.success, step.failure].flatMap((steps) =>
    steps.reduce<TxnStep[][]>(
      (runs, next) => runs.flatMap((run) => runsOf(next).map((rest) => [...run, ...rest])),
      [[]],
    ),
  );
}

function changes(step: TxnStep, key: Uint8Array): boolean {
  if (step.type === "put") return Buffer.compare(step.key, key) === 0;
  if (step.type !== "delete") return false;
  const { start, end } = step;
  if (end === undefined) return Buffer.compare(start, key) === 0;
  return Buffer.compare(start, key) <= 0 && (end.length === 0 || Buffer.compare(key, end) < 0);
}

test("a key is reported exactly if some run of a nested transaction changes it twice", async () => {
  const key = fc.constantFrom(..."abcdefgh");
  const range = fc
    .tuple(key, fc.oneof(key, key, fc.constant("")))
    .map(([start, end]) => delRange(start, end));
  const plain = fc.oneof(key.map(put), key.map(del), range);
  const txnOf = (step: fc.Arbitrary<TxnStep>) => {
    const list = fc.array(step, { maxLength: 3 });
    return fc.tuple(list, list).map(([success, failure]) => txn(success, failure));
  };
  const property = fc.property(txnOf(fc.oneof(plain, txnOf(fc.oneof(plain, txnOf(plain))))), (whole) => {
    const twice = runsOf(whole).flatMap((run) =>
      run.flatMap((step) =>
        step.type === "put" && run.filter((one) => changes(one, step.key)).length > 1 ? [`${step.key}`] : [],
      ),
    );
    if (twice.length === 0) expect(changedTwice(whole)).toBeUndefined();
    else expect(twice).toContain(changedTwice(whole));
  });
  await fc.assert(property, { numRuns: 2000 });
});
