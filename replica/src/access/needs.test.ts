import { describe, expect, it } from "vitest";
import type { Compare, DeleteOperation, PutOperation, TxnOperation, TxnStep } from "../apply/operation.ts";
import { type Need, needsOf } from "./needs.ts";

const bytes = (text: string): Uint8Array => Buffer.from(text);

function put(key: string, changed: Partial<PutOperation> = {}): PutOperation {
  const plain = { value: bytes("1"), lease: 0n, previous: false, expectedModRevision: undefined };
  return { type: "put", key: bytes(key), ...plain, ...changed };
}

function remove(start: string, changed: Partial<DeleteOperation> = {}): DeleteOperation {
  const plain = { end: undefined, previous: false, expectedModRevision: undefined };
  return { type: "delete", start: bytes(start), ...plain, ...changed };
}

function txn(parts: Partial<TxnOperation>): TxnOperation {
  return { type: "txn", compares: [], success: [], failure: [], ...parts };
}

/** As text: `read a`, `write b`, `write-leased 7`. */
function textOf(need: Need): string {
  if (need.type === "read" || need.type === "write")
    return `${need.type} ${Buffer.from(need.range.start).toString()}`;
  return need.type === "write-leased" ? `${need.type} ${need.lease}` : need.type;
}

const compare = { start: bytes("a"), end: undefined } as Compare;
const range = { type: "range", start: bytes("a"), end: undefined } as TxnStep;

/** The random requests of test/access/rights.test.ts do not meet each of these in every run. */
describe("the rights that a write needs (D8)", () => {
  it.each<[what: string, action: Parameters<typeof needsOf>[0], needs: readonly string[]]>([
    ["a put", put("a"), ["write a"]],
    ["a put that returns the previous value", put("a", { previous: true }), ["write a", "read a"]],
    ["a put that tells the revision", put("a", { expectedModRevision: 0n }), ["write a", "read a"]],
    ["a put with a lease", put("a", { lease: 7n }), ["write a", "write-leased 7"]],
    ["a delete", remove("a"), ["write a"]],
    ["a delete that returns the previous values", remove("a", { previous: true }), ["write a", "read a"]],
    ["the end of a lease", { type: "lease-revoke", lease: 7n }, ["write-leased 7"]],
    ["a compare", txn({ compares: [compare], success: [put("b")] }), ["read a", "write b"]],
    [
      "the steps that are not chosen",
      txn({ success: [put("a")], failure: [put("b")] }),
      ["write a", "write b"],
    ],
    [
      "puts with leases in a transaction",
      txn({ success: [put("a", { lease: 7n })], failure: [put("b", { lease: 8n })] }),
      ["write a", "write-leased 7", "write b", "write-leased 8"],
    ],
    ["a read in a transaction", txn({ success: [range] }), ["read a"]],
    [
      "an inner transaction",
      txn({ success: [txn({ compares: [compare], failure: [put("b", { previous: true })] })] }),
      ["read a", "write b", "read b"],
    ],
  ])("%s", (_, action, needs) => {
    expect(needsOf(action).map(textOf)).toEqual(needs);
  });
});
