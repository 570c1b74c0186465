import type { MessageInitShape } from "@bufbuild/protobuf";
import {
  type BatchRequestSchema,
  Consistency,
  type OperationSchema,
  Reason,
  Relation,
  type TxnRequestSchema,
} from "@rstore/proto/rstore/v1/kv";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { type MemberHarness, startMemberHarness } from "./member-harness.ts";
import { detailOf, failureOf } from "./rpc-harness.ts";

type OperationInit = MessageInitShape<typeof OperationSchema>;
type TxnInit = MessageInitShape<typeof TxnRequestSchema>;

const bytes = (text: string): Uint8Array<ArrayBuffer> => new TextEncoder().encode(text);
const text = (data: Uint8Array | undefined): string | undefined => data && Buffer.from(data).toString();

const put = (key: string, value = "v"): OperationInit => ({
  operation: { case: "put", value: { key: bytes(key), value: bytes(value) } },
});
const get = (key: string): OperationInit => ({ operation: { case: "get", value: { key: bytes(key) } } });
const del = (key: string, end = ""): OperationInit => ({
  operation: { case: "delete", value: { key: bytes(key), rangeEnd: bytes(end) } },
});
const range = (prefix: string, limit = 0): OperationInit => ({
  operation: { case: "range", value: { key: bytes(prefix), prefix: true, limit } },
});
const txn = (value: TxnInit): OperationInit => ({ operation: { case: "txn", value } }) as OperationInit;

let harness: MemberHarness;
beforeAll(async () => {
  harness = await startMemberHarness();
});
afterAll(() => harness.close());

const lastIndex = () => harness.member.machine.appliedIndex;

describe("a transaction", () => {
  it("runs the operations that its compares select, at one revision, and reads its own writes", async () => {
    const { revision: before } = await harness.kv.put({ key: bytes("a"), value: bytes("1") });
    const request = {
      compares: [
        { key: bytes("a"), target: { case: "modRevision", value: before } },
        { key: bytes("none"), relation: Relation.LESS, target: { case: "version", value: 1n } },
      ],
      success: [put("a", "2"), get("a"), put("ab"), range("a", 1), txn({ success: [del("gone")] })],
      failure: [get("a")],
    } as const satisfies TxnInit;
    const first = await harness.kv.txn(request);
    expect(first).toMatchObject({ succeeded: true, revision: before + 1n });
    expect(first.header!.revision).toBeGreaterThanOrEqual(first.revision);
    expect(first.results.map(({ result }) => result.case)).toEqual(["put", "get", "put", "range", "txn"]);
    const [, got, , ranged, nested] = first.results;
    expect(got!.result.value).toMatchObject({ keyValue: { value: bytes("2"), modRevision: before + 1n } });
    expect(ranged!.result.value).toMatchObject({ count: 1n, more: true, revision: before + 1n });
    expect(nested!.result.value).toMatchObject({ succeeded: true, revision: before + 1n });

    const second = await harness.kv.txn(request);
    expect(second).toMatchObject({ succeeded: false, revision: before + 1n });
    expect(second.results).toHaveLength(1);
  });

  it("without writes adds no log entry, and reads at one revision", async () => {
    const { revision } = await harness.kv.put({ key: bytes("r/1"), value: bytes("x") });
    const indexBefore = lastIndex();
    const answer = await harness.kv.txn({
      compares: [{ key: bytes("r/1"), target: { case: "value", value: bytes("x") } }],
      success: [get("r/1"), txn({ success: [range("r/")] })],
    });
    expect(answer).toMatchObject({ succeeded: true, revision, header: { revision } });
    expect(answer.results[1]!.result.value).toMatchObject({
      results: [{ result: { case: "range", value: { count: 1n, revision } } }],
    });
    expect(lastIndex()).toBe(indexBefore);
    await harness.kv.txn({ success: [], failure: [put("r/2")] });
    expect(lastIndex()).toBe(indexBefore + 1n);
  });

  it("runs in a batch with other operations, and its errors don't affect them", async () => {
    const { results } = await harness.kv.batch({
      operations: [
        txn({ success: [put("b/1"), get("b/1")] }),
        put("b/2"),
        txn({ success: [put("b/3"), put("b/3")] }),
        txn({ success: [range("b/none")] }),
        get("a"),
      ],
    } as MessageInitShape<typeof BatchRequestSchema>);
    expect(results.map(({ result }) => result.case)).toEqual(["txn", "put", "error", "txn", "get"]);
    expect(results[2]!.result.value).toMatchObject({ detail: { reason: Reason.INVALID_ARGUMENT } });
    expect((await harness.kv.get({ key: bytes("b/3") })).keyValue).toBeUndefined();
  });

  it("has a result in a batch even if the response is full, because it is applied", async () => {
    for (const key of ["large/1", "large/2", "large/3"]) {
      await harness.kv.put({ key: bytes(key), value: new Uint8Array(50_000) });
    }
    const large = txn({ success: [put("b/4"), range("large/")] });
    const request = { operations: [large, large, large] } as MessageInitShape<typeof BatchRequestSchema>;
    const { results } = await harness.kv.batch(request);
    expect(results.map(({ result }) => result.case)).toEqual(["txn", "txn", "txn"]);
  });

  it("changes nothing if one of its leases doesn't exist", async () => {
    const leased: OperationInit = {
      operation: { case: "put", value: { key: bytes("l/2"), value: bytes("v"), lease: 99n } },
    };
    const error = await failureOf(harness.kv.txn({ success: [put("l/1"), leased] }));
    expect(detailOf(error)).toMatchObject({ reason: Reason.LEASE_NOT_FOUND });
    expect((await harness.kv.get({ key: bytes("l/1") })).keyValue).toBeUndefined();
  });

  it.each<[string, TxnInit, string]>([
    ["a key that is put twice", { success: [put("k"), put("k")] }, "key"],
    ["a key that is put and deleted", { success: [put("k"), del("k")] }, "key"],
    ["a key that is deleted by a range and put", { success: [del("a", "z"), put("k")] }, "key"],
    [
      "a key in two nested transactions",
      {
        success: [txn({ success: [put("k")] }), txn({ failure: [del("a", "z")] })],
      },
      "key",
    ],
    ["a put in both a list and a nested one", { failure: [put("k"), txn({ failure: [put("k")] })] }, "key"],
    ["an empty key", { success: [put("k"), get("")] }, "success[1].get.key"],
    ["a compare without a target", { compares: [{ key: bytes("k") }] }, "compares[0].target"],
    ["an empty operation", { success: [txn({ success: [{}] })] }, "success[0].txn.success[0].operation"],
    [
      "a consistency in a nested operation",
      {
        success: [
          { operation: { case: "get", value: { key: bytes("k"), consistency: Consistency.SERIALIZABLE } } },
        ],
      },
      "success[0].get.consistency",
    ],
    [
      "a condition in a nested operation",
      {
        success: [{ operation: { case: "put", value: { key: bytes("k"), expectedModRevision: 1n } } }],
      },
      "success[0].put.expected_mod_revision",
    ],
  ])("is refused before it is proposed if it contains %s", async (_name, request, subject) => {
    const indexBefore = lastIndex();
    const error = await failureOf(harness.kv.txn(request));
    expect(detailOf(error)).toMatchObject({ reason: Reason.INVALID_ARGUMENT, subject });
    expect(lastIndex()).toBe(indexBefore);
  });

  // gRPC sends an error in headers, and gRPC for Java fails with INTERNAL if they exceed 8 KiB.
  it.each([
    ["text", bytes("k"), '"k"'],
    ["bytes", Uint8Array.of(0xff, 1), '"0xff01"'],
    ["1,024 bytes", new Uint8Array(1024).fill(0xff), `"0x${"ff".repeat(63)}…"`],
  ])("is refused with a short, readable form of a duplicate key of %s", async (_, key, shown) => {
    const operation = { case: "put", value: { key } } as const;
    const error = await failureOf(harness.kv.txn({ success: [{ operation }, { operation }] }));
    expect(error.rawMessage).toContain(`key ${shown} is a duplicate key`);
  });

  it("can change the same keys in both lists, because only one runs, and can delete a key twice", async () => {
    const either = txn({ success: [put("s/k")], failure: [del("s/k")] });
    const answer = await harness.kv.txn({
      success: [either, del("t/k"), del("t/", "t0")],
      failure: [put("s/k")],
    });
    expect(answer.succeeded).toBe(true);
  });

  it("can have as many operations in a list as the setting allows, minus those of the lists that contain it", async () => {
    const reads = (count: number) => Array.from({ length: count }, () => get("a"));
    await harness.kv.txn({ success: reads(16) });
    await harness.kv.txn({ success: [txn({ success: reads(15) })] });
    for (const request of [{ success: reads(17) }, { success: [txn({ failure: reads(16) })] }]) {
      const error = await failureOf(harness.kv.txn(request));
      expect(detailOf(error)).toMatchObject({ subject: "txn_max_operations", limit: 16n });
    }
  });
});

it("a repeated write gets the first result", async () => {
  const { session } = await harness.kv.openSession({});
  const request = {
    key: bytes("once"),
    value: bytes("x"),
    previous: true,
    requestId: { session, sequence: 1n, floor: 1n },
  };
  const first = await harness.kv.put(request);
  await harness.kv.put({ key: bytes("once"), value: bytes("between") });
  const again = await harness.kv.put(request);
  expect(again.revision).toBe(first.revision);
  expect(again.previous).toBeUndefined();
  expect(text((await harness.kv.get({ key: bytes("once") })).keyValue?.value)).toBe("between");

  const other = await failureOf(harness.kv.delete({ key: bytes("once"), requestId: request.requestId }));
  expect(detailOf(other)).toMatchObject({ reason: Reason.INVALID_ARGUMENT, subject: "request_id.sequence" });
  await harness.kv.closeSession({ session });
  const late = await failureOf(harness.kv.put(request));
  expect(detailOf(late)).toMatchObject({ reason: Reason.SESSION_NOT_FOUND });
});

describe("in a cluster that may contain older replicas", () => {
  let old: MemberHarness;
  beforeAll(async () => {
    old = await startMemberHarness({ clusterVersion: 2 });
  });
  afterAll(() => old.close());

  const key = bytes("k");
  const requestId = { session: 1n, sequence: 1n, floor: 1n };
  it.each<[string, () => Promise<unknown>]>([
    ["a transaction", () => old.kv.txn({ success: [put("k")] })],
    ["a put with a lease", () => old.kv.put({ key, lease: 1n })],
    ["keep_value", () => old.kv.put({ key, keepValue: true })],
    ["keep_lease", () => old.kv.put({ key, keepLease: true })],
    ["a put with a request id", () => old.kv.put({ key, requestId })],
    ["a delete with a request id", () => old.kv.delete({ key, requestId })],
    ["a session", () => old.kv.openSession({})],
    ["a lease", () => old.lease.grant({ ttlMs: 1000n })],
    ["a renewal", () => old.lease.keepAlive({ leases: [1n] })],
  ])("%s is refused before it is proposed", async (_name, call) => {
    const before = old.member.machine.appliedIndex;
    const error = await failureOf(call());
    expect(detailOf(error)).toMatchObject({ reason: Reason.UNSUPPORTED_VERSION, subject: "cluster version" });
    expect(old.member.machine.appliedIndex).toBe(before);
  });

  it("the other operations of a batch are applied", async () => {
    const { results } = await old.kv.batch({
      operations: [put("k"), txn({ success: [put("x")] }), get("y")],
    });
    expect(results.map(({ result }) => result.case)).toEqual(["put", "error", "get"]);
  });
});

it("a transaction puts at most 10,000 keys, also in nested lists, however many operations the setting allows", async () => {
  const limits = { txnMaxOperations: 999_999, requestMaxBytes: 1024 * 1024 };
  const { kv, close } = await startMemberHarness({ limits });
  onTestFinished(close);
  const puts = (prefix: string) => Array.from({ length: 5000 }, (_, at) => put(`${prefix}${at}`));
  const most = [...puts("a"), txn({ success: puts("b"), failure: puts("c") })];
  const error = await failureOf(kv.txn({ success: [...most, put("d")] }));
  expect(detailOf(error)).toMatchObject({ subject: "txn_put_max_keys", limit: 10_000n });
  expect((await kv.txn({ success: most }, { timeoutMs: 60_000 })).succeeded).toBe(true);
});
