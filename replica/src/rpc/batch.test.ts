import { create, type MessageInitShape } from "@bufbuild/protobuf";
import { Code } from "@connectrpc/connect";
import {
  BatchRequestSchema,
  type BatchResponse,
  Consistency,
  Outcome,
  Reason,
} from "@rstore/proto/rstore/v1/kv";
import { beforeEach, describe, expect, it } from "vitest";
import { ReplicaError } from "../runtime/replica-api.ts";
import { FakeReplica, testLimits } from "./fake-replica.ts";
import { KvCalls } from "./kv-calls.ts";

const deadlineMs = Number.MAX_SAFE_INTEGER;
const text = (bytes: Uint8Array | undefined) => bytes && Buffer.from(bytes).toString();
const put = (key: string, value: string | Buffer = "v") => ({
  operation: { case: "put" as const, value: { key: Buffer.from(key), value: Buffer.from(value) } },
});
const get = (key: string, init = {}) => ({
  operation: { case: "get" as const, value: { key: Buffer.from(key), ...init } },
});
const range = (init = {}) => ({ operation: { case: "range" as const, value: init } });

let api: FakeReplica;
let calls: KvCalls;
beforeEach(() => {
  api = new FakeReplica();
  calls = new KvCalls(api, testLimits);
});

function run(
  operations: NonNullable<MessageInitShape<typeof BatchRequestSchema>["operations"]>,
): Promise<BatchResponse> {
  return calls.batch(create(BatchRequestSchema, { operations }), { deadlineMs });
}

function cases(response: BatchResponse): (string | undefined)[] {
  return response.results.map(({ result }) => result.case);
}

describe("Batch", () => {
  it("returns results in the order of the operations, with one header", async () => {
    await run([put("a", "1")]);
    const response = await run([get("a"), put("b", "2"), range(), put("c", "3"), get("missing")]);
    expect(cases(response)).toEqual(["get", "put", "range", "put", "get"]);
    expect(response.header?.memberId).toBe(api.state.memberId);
    const [first, second, , fourth, last] = response.results.map(({ result }) => result.value);
    expect(first).toMatchObject({ keyValue: { value: Buffer.from("1") } });
    expect(second).toMatchObject({ revision: 2n });
    expect(fourth).toMatchObject({ revision: 3n });
    expect(last).not.toHaveProperty("keyValue");
  });

  it("sends all writes in one call, and waits once for each kind of read", async () => {
    await run([
      put("a"),
      get("a"),
      get("b"),
      get("c", { consistency: Consistency.SERIALIZABLE }),
      get("d", { minRevision: 1n }),
      put("e"),
      range(),
    ]);
    expect(api.calls.filter((call) => call.name === "write")).toEqual([
      { name: "write", options: { deadlineMs, forward: true }, size: 2 },
    ]);
    expect(api.calls.filter((call) => call.name === "read").map((call) => call.options)).toEqual([
      { consistency: "linearizable", minRevision: 0n, deadlineMs },
      { consistency: "serializable", minRevision: 0n, deadlineMs },
      { consistency: "linearizable", minRevision: 1n, deadlineMs },
    ]);
  });

  it("sends writes that return previous values in several calls, and stops at one that fails", async () => {
    const asking = (key: string) => ({
      operation: { case: "put" as const, value: { key: Buffer.from(key), previous: true } },
    });
    const operations = Array.from({ length: 40 }, (_, at) => asking(`${at}`));
    expect(new Set(cases(await run(operations)))).toEqual(new Set(["put"]));
    const sizes = () => api.calls.map((call) => "size" in call && call.size);
    expect(sizes()).toEqual([16, 16, 8]);
    api.before = () => {
      if (api.calls.length > 4) throw new ReplicaError("no-leader", "gone", { outcome: "not-applied" });
    };
    const failed = cases(await run(operations));
    expect(failed).toEqual(operations.map((_, at) => (at < 16 ? "put" : "error")));
    expect(sizes()).toHaveLength(5);
  });

  it("sends at most 10,000 writes in one call, however many operations the setting allows", async () => {
    calls = new KvCalls(api, { ...testLimits, batchMaxOperations: 999_999 });
    const operations = Array.from({ length: 10_001 }, (_, at) => put(`${at}`));
    expect(new Set(cases(await run(operations)))).toEqual(new Set(["put"]));
    expect(api.calls.map((call) => "size" in call && call.size)).toEqual([10_000, 1]);
  });

  it("returns one value that is larger than the limit for a response", async () => {
    calls = new KvCalls(api, { ...testLimits, responseMaxBytes: 1000 });
    const large = Buffer.alloc(2000, "x");
    await run([put("a", large), put("b", large)]);
    expect(cases(await run([get("a"), get("b")]))).toEqual(["get", "error"]);
    expect((await run([range()])).results[0]?.result.value).toMatchObject({ more: true, count: 1n });
    const replace = { case: "put" as const, value: { key: Buffer.from("a"), previous: true } };
    expect(cases(await run([{ operation: replace }]))).toEqual(["put"]);
  });

  it("reads while its writes are in progress", async () => {
    let release = (): void => {};
    const held = new Promise<void>((resolve) => {
      release = resolve;
    });
    api.before = (call) => {
      if (call.name === "read") release();
      return call.name === "write" ? held : undefined;
    };
    expect(cases(await run([put("a"), get("a")]))).toEqual(["put", "get"]);
  });

  it("returns an error for an invalid operation, and runs the others", async () => {
    const response = await run([put(""), {}, put("a"), get("a", { revision: 99n })]);
    expect(cases(response)).toEqual(["error", "error", "put", "error"]);
    expect(response.results.map(({ result }) => result.case === "error" && result.value)).toMatchObject([
      { code: Code.InvalidArgument, detail: { subject: "key", outcome: Outcome.NOT_APPLIED } },
      { code: Code.InvalidArgument, detail: { subject: "operation" } },
      false,
      { code: Code.OutOfRange, detail: { reason: Reason.FUTURE_REVISION } },
    ]);
    expect([...api.store.values()].map(({ key }) => text(key))).toEqual(["a"]);
  });

  it("returns the error of a failed write call for every write, and not for reads", async () => {
    api.before = (call) => {
      if (call.name === "write") throw new ReplicaError("no-quorum", "no quorum", { outcome: "unknown" });
    };
    const response = await run([put("a"), get("b"), put("c")]);
    expect(cases(response)).toEqual(["error", "get", "error"]);
    const detail = { reason: Reason.NO_QUORUM, outcome: Outcome.UNKNOWN };
    expect(response.results[2]?.result.value).toMatchObject({ code: Code.Unavailable, detail });
  });

  it("returns the error of a failed wait for every read of this kind", async () => {
    api.before = (call) => {
      if (call.name === "read") throw new ReplicaError("no-leader", "no leader");
    };
    expect(cases(await run([get("a"), put("b"), range()]))).toEqual(["error", "put", "error"]);
  });

  it("applies other operations if the condition of one is false", async () => {
    await run([put("a")]);
    const expected = { ...put("a").operation.value, expectedModRevision: 0n };
    const response = await run([{ operation: { case: "put", value: expected } }, put("b")]);
    expect(cases(response)).toEqual(["error", "put"]);
    const detail = { reason: Reason.COMPARE_FAILED, revision: 1n };
    expect(response.results[0]?.result.value).toMatchObject({ code: Code.Aborted, detail });
  });

  it("limits the response: ranges end early, and further reads fail", async () => {
    const large = Buffer.alloc(50_000, "x");
    await run(["a", "b", "c", "d", "e", "f", "g"].map((key) => put(key, large)));
    const response = await run([get("a"), get("b"), range(), range(), get("c")]);
    expect(cases(response)).toEqual(["get", "get", "range", "error", "get"]);
    expect(response.results[2]?.result.value).toMatchObject({ more: true, count: 2n });
    const detail = { reason: Reason.LIMIT_EXCEEDED, subject: "response_max_bytes" };
    expect(response.results[3]?.result.value).toMatchObject({ code: Code.ResourceExhausted, detail });
  });

  it("reports that a write was applied if its previous value doesn't fit into the response", async () => {
    const large = Buffer.alloc(60_000, "x");
    const keys = ["a", "b", "c", "d", "e"];
    await run(keys.map((key) => put(key, large)));
    const replace = keys.map((key) => ({
      operation: { case: "put" as const, value: { key: Buffer.from(key), previous: true } },
    }));
    const response = await run(replace);
    expect(cases(response)).toEqual(["put", "put", "put", "put", "error"]);
    expect(response.results[4]?.result.value).toMatchObject({ detail: { outcome: Outcome.UNKNOWN } });
    expect(api.store.get("e")?.value).toHaveLength(0);
  });

  it("returns no results for an empty batch", async () => {
    expect((await run([])).results).toEqual([]);
  });
});

describe("Range", () => {
  it("ends when the response is full, and sets `more`", async () => {
    const value = Buffer.alloc(50_000, "x");
    for (const key of ["a", "b", "c", "d", "e", "f", "g"]) await run([put(key, value)]);
    const request = create(BatchRequestSchema, { operations: [range()] }).operations[0]!.operation;
    if (request.case !== "range") throw new Error("not a range");
    const response = await calls.range(request.value, { deadlineMs });
    expect(response).toMatchObject({ more: true, count: 5n });
    expect(response.keyValues).toHaveLength(5);
  });
});
