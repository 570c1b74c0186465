import type { MessageInitShape } from "@bufbuild/protobuf";
import { Code } from "@connectrpc/connect";
import {
  type RangeRequestSchema,
  RangeRequest_SortOrder as SortOrder,
  RangeRequest_SortTarget as SortTarget,
} from "@rstore/proto/etcd/rpc";
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished } from "vitest";
import { failureOf } from "../rpc/rpc-harness.ts";
import { type EtcdHarness, startEtcdHarness } from "./etcd-harness.ts";

const bytes = (text: string): Uint8Array => Buffer.from(text);
const END = bytes("\0");

let etcd: EtcdHarness;
beforeAll(async () => {
  etcd = await startEtcdHarness();
});
afterAll(() => etcd.close());

beforeEach(async () => {
  await etcd.kv.deleteRange({ key: END, rangeEnd: END });
});

async function put(...pairs: readonly string[]): Promise<bigint> {
  let revision = 0n;
  for (const pair of pairs) {
    const [key = "", value = ""] = pair.split("=");
    revision = (await etcd.kv.put({ key: bytes(key), value: bytes(value) })).header!.revision;
  }
  return revision;
}

async function range(request: MessageInitShape<typeof RangeRequestSchema>) {
  const { kvs, count, more } = await etcd.kv.range({ key: END, rangeEnd: END, ...request });
  return { keys: kvs.map(({ key }) => Buffer.from(key).toString()).join(), count: Number(count), more };
}

describe("Range", () => {
  it("counts all keys of the range, regardless of limit and filters", async () => {
    const revision = await put("a", "b", "c", "d");
    expect(await range({ limit: 2n })).toEqual({ keys: "a,b", count: 4, more: true });
    expect(await range({ limit: 4n })).toEqual({ keys: "a,b,c,d", count: 4, more: false });
    expect(await range({ minModRevision: revision })).toEqual({ keys: "d", count: 4, more: false });
    expect(await range({ countOnly: true })).toEqual({ keys: "", count: 4, more: false });
    expect(await range({ countOnly: true, keysOnly: true })).toEqual({ keys: "", count: 4, more: false });
  });

  it("counts the remaining keys for each page at an old revision", async () => {
    const revision = await put(...Array.from({ length: 10 }, (_, at) => `key${at}`));
    await put("key33", "key99");
    let key = END;
    const counts: number[] = [];
    for (;;) {
      const page = await etcd.kv.range({ key, rangeEnd: END, limit: 3n, revision });
      counts.push(Number(page.count));
      if (!page.more) break;
      key = Buffer.concat([page.kvs.at(-1)!.key, END]);
    }
    expect(counts).toEqual([10, 7, 4, 1]);
  });

  it("applies filters, then the order, then the limit", async () => {
    await put("a=3", "b=1", "c=2");
    const byValue = { sortTarget: SortTarget.VALUE, sortOrder: SortOrder.DESCEND };
    expect(await range({ ...byValue, limit: 2n })).toEqual({ keys: "a,c", count: 3, more: true });
    expect(await range({ sortOrder: SortOrder.DESCEND, limit: 1n })).toMatchObject({ keys: "c", more: true });
  });

  it("returns nothing if the end precedes the start, or if the key is longer than any key", async () => {
    await put("a", "b");
    expect(await range({ key: bytes("b"), rangeEnd: bytes("a") })).toMatchObject({ keys: "", count: 0 });
    expect(await range({ key: Buffer.alloc(5_000, "a"), rangeEnd: new Uint8Array(0) })).toMatchObject({
      count: 0,
    });
    expect(await range({ key: Buffer.alloc(5_000, "a") })).toMatchObject({ keys: "b" });
  });

  it("returns the store's revision, even if an old revision was requested", async () => {
    const first = await put("a=1");
    const last = await put("a=2");
    const { header, kvs } = await etcd.kv.range({ key: bytes("a"), revision: first });
    expect(header!.revision).toBe(last);
    expect(Buffer.from(kvs[0]!.value).toString()).toBe("1");
  });
});

describe("Txn", () => {
  it("returns for each operation the revision at its place in the transaction", async () => {
    const before = await put("a=1");
    const { header, responses } = await etcd.kv.txn({
      success: [
        { request: { case: "requestRange", value: { key: bytes("a") } } },
        { request: { case: "requestPut", value: { key: bytes("a"), value: bytes("2"), prevKv: true } } },
        { request: { case: "requestRange", value: { key: bytes("a") } } },
      ],
    });
    expect(header!.revision).toBe(before + 1n);
    expect(responses.map(({ response }) => response.value?.header?.revision)).toEqual([
      before,
      before + 1n,
      before + 1n,
    ]);
  });

  it("returns the new revision for a delete, which Kubernetes reports as the version of the deleted object", async () => {
    const before = await put("a=1");
    const { responses } = await etcd.kv.txn({
      success: [{ request: { case: "requestDeleteRange", value: { key: bytes("a") } } }],
    });
    expect(responses[0]!.response.value).toMatchObject({ deleted: 1n, header: { revision: before + 1n } });
  });

  it("refuses reads that need too much memory together", async () => {
    const small = await startEtcdHarness({ limits: { inflightMaxBytes: 200_000 } });
    try {
      await small.kv.put({ key: bytes("a"), value: Buffer.alloc(60_000) });
      const read = (request: MessageInitShape<typeof RangeRequestSchema>, times: number) => {
        const step = { request: { case: "requestRange" as const, value: request } };
        return small.kv.txn({ success: Array.from({ length: times }, () => step) });
      };
      expect((await read({ key: bytes("a") }, 2)).responses).toHaveLength(2);
      for (const request of [{ key: bytes("a") }, { key: END, rangeEnd: END }]) {
        const { code, rawMessage } = await failureOf(read(request, 4));
        expect([code, rawMessage]).toEqual([Code.ResourceExhausted, expect.stringContaining("set a limit")]);
      }
    } finally {
      await small.close();
    }
  });

  it("applies nothing of a refused transaction", async () => {
    const revision = await put("a=1");
    const puts = [bytes("b"), bytes("b")].map((key) => ({
      request: { case: "requestPut" as const, value: { key } },
    }));
    const error = await failureOf(etcd.kv.txn({ success: puts }));
    expect([error.code, error.rawMessage]).toEqual([
      Code.InvalidArgument,
      "etcdserver: duplicate key given in txn request",
    ]);
    expect((await etcd.kv.range({ key: bytes("b") })).header!.revision).toBe(revision);
  });
});

it("answers a physical compaction after the member has removed the history", async () => {
  for (let at = 0; at < 50; at++) await put("a");
  const revision = await put("a");
  await etcd.kv.compact({ revision, physical: true });
  expect(etcd.hasHistoryToRemove()).toBe(false);
});

it("a read of one key at a compacted revision is refused, although the key exists", async () => {
  const first = await put("a");
  await etcd.kv.compact({ revision: await put("a") });
  const read = etcd.kv.range({ key: bytes("a"), revision: first });
  await expect(read).rejects.toThrow("mvcc: required revision has been compacted");
});

describe("errors have the code and text of etcd", () => {
  it.each<[string, Code, () => Promise<unknown>]>([
    ["key is not provided", Code.InvalidArgument, () => etcd.kv.put({})],
    [
      "mvcc: required revision is a future revision",
      Code.OutOfRange,
      () => etcd.kv.range({ key: bytes("a"), revision: 1n << 40n }),
    ],
    ["mvcc: required revision has been compacted", Code.OutOfRange, () => etcd.kv.compact({ revision: -1n })],
    ["requested lease not found", Code.NotFound, () => etcd.kv.put({ key: bytes("a"), lease: 99n })],
    [
      "request is too large",
      Code.InvalidArgument,
      () => etcd.kv.put({ key: bytes("a"), value: new Uint8Array(1 << 21) }),
    ],
  ])("%s", async (text, code, call) => {
    const error = await failureOf(call());
    expect([error.rawMessage, error.code]).toEqual([`etcdserver: ${text}`, code]);
  });
});

it("refuses a transaction with more than 10,000 puts, however many operations the setting allows", async () => {
  const limits = { txnMaxOperations: 999_999, requestMaxBytes: 1024 * 1024 };
  const { kv, close } = await startEtcdHarness({ limits });
  onTestFinished(close);
  const success = Array.from({ length: 10_001 }, (_, at) => ({
    request: { case: "requestPut", value: { key: bytes(`k${at}`) } } as const,
  }));
  const error = await failureOf(kv.txn({ success }));
  expect(error.code).toBe(Code.ResourceExhausted);
  expect(error.message).toContain("txn_put_max_keys (10000)");
  expect((await kv.range({ key: END, rangeEnd: END })).count).toBe(0n);
});

describe("HashKV", () => {
  it("has the compacted revision -1 until the first compaction, as in etcd", async () => {
    const fresh = await startEtcdHarness();
    onTestFinished(() => fresh.close());
    const { revision } = (await fresh.kv.put({ key: bytes("a") })).header!;
    expect(await fresh.maintenance.hashKV({})).toMatchObject({ compactRevision: -1n });
    await fresh.kv.compact({ revision });
    expect(await fresh.maintenance.hashKV({})).toMatchObject({ compactRevision: revision });
  });
});
