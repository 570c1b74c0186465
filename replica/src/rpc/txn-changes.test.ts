import { expect, test } from "vitest";
import type { TxnOperation, TxnStep } from "../apply/operation.ts";
import { changedTwice } from "./txn-changes.ts";

const put = (key: string) => ({ type: "put", key: Buffer.from(key) }) as unknown as TxnStep;
const del = (key: string) => ({ type: "delete", start: Buffer.from(key) }) as unknown as TxnStep;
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
