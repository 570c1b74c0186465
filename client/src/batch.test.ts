import { expect, test, vi } from "vitest";
import { runBatch } from "./batch.ts";
import { textFrom } from "./bytes.ts";
import { RstoreError } from "./errors.ts";
import { clientOf, replica } from "./testing/client-harness.ts";
import type { BatchOperation, BatchResult, BytesLike } from "./types.ts";

const put = (key: BytesLike, value: BytesLike = "1"): BatchOperation => ({ type: "put", key, value });
const get = (key: BytesLike): BatchOperation => ({ type: "get", key });
const clear = (key: string): BatchOperation => ({ type: "delete", key, prefix: true });
const done = { type: "put" } as BatchResult;

/** The number of the step in which each operation runs. */
async function stepsOf(operations: readonly BatchOperation[]): Promise<number[]> {
  let [step, running] = [-1, 0];
  const results = await runBatch(operations, async () => {
    if (running++ === 0) step++;
    const own = step;
    await new Promise((resolve) => setImmediate(resolve));
    running--;
    return own as unknown as BatchResult;
  });
  return results as unknown as number[];
}

test.each<[string, BatchOperation[], number[]]>([
  ["different keys at once", [put("a"), get("b"), { type: "delete", key: "c" }], [0, 0, 0]],
  ["reads of one key at once", [get("a"), get("a"), put("a"), get("a"), get("a")], [0, 0, 1, 2, 2]],
  ["writes of one key in turn", [put("a"), put("b"), put("a"), put("b"), put("c")], [0, 0, 1, 1, 0]],
  ["a key in turn, as text or as bytes", [put("ä"), put(Buffer.from("ä"))], [0, 1]],
  ["a write after the last read", [put("a"), get("a"), get("a"), put("a")], [0, 1, 1, 2]],
  [
    "a prefix and its keys in turn",
    [get("a1"), clear("a"), put("a"), get("a2"), clear("a")],
    [0, 1, 2, 2, 3],
  ],
  ["different prefixes at once", [clear("a"), put("a1"), clear("b"), put("b1"), put("c")], [0, 1, 0, 1, 0]],
  ["nested prefixes in turn", [clear("a1"), clear("a"), clear("a2"), put("a1x")], [0, 1, 2, 2]],
  ["a delete to the end first", [{ type: "delete", key: "a", toEnd: true }, put("b")], [0, 1]],
  [
    "a delete of a range first",
    [{ type: "delete", key: "a1", rangeEnd: "a3" }, put("a2"), put("b")],
    [0, 1, 0],
  ],
])("a batch runs %s", async (_name, operations, steps) => {
  expect(await stepsOf(operations)).toEqual(steps);
});

test.each([
  ["outcome-unknown", "unknown", "deadline-exceeded"],
  ["internal", "unknown", "internal"],
  ["unavailable", "not-applied", "unavailable"],
] as const)("the later steps are not sent after %s", async (reason, outcome, laterReason) => {
  const cause = new RstoreError(reason, "failed", { outcome });
  const run = vi.fn(async () => done).mockRejectedValueOnce(cause);
  expect(await runBatch([put("a"), put("a"), put("b")], run)).toMatchObject([
    { type: "failed", error: cause },
    { type: "failed", error: { reason: laterReason, outcome: "not-applied", cause } },
    done,
  ]);
  expect(run).toHaveBeenCalledTimes(2);
});

test("a get that times out does not hold back a later write", async () => {
  const run = vi.fn(async () => done).mockRejectedValueOnce(new RstoreError("deadline-exceeded", "late"));
  expect(await runBatch([get("a"), put("a")], run)).toMatchObject([{ type: "failed" }, done]);
});

test("a get sees an earlier put with the bytes that it had at the call, also after a failed compare", async () => {
  const client = clientOf([await replica()]);
  const [key, value] = [Buffer.from("a"), Buffer.from("2")];
  const batch = client.batch([
    { type: "put", key, value: "1", expectedModRevision: 7n },
    put(key, value),
    get(key),
  ]);
  key.fill("x");
  value.fill("x");
  const [refused, , read] = await batch;
  expect(refused).toMatchObject({ error: { reason: "compare-failed" } });
  expect(read?.type === "get" && textFrom(read.keyValue!.value)).toBe("2");
});
