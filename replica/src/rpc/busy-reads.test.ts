import { create } from "@bufbuild/protobuf";
import { RangeRequestSchema as EtcdRange, TxnRequestSchema as EtcdTxn } from "@rstore/proto/etcd/rpc";
import {
  BatchRequestSchema,
  CompactRequestSchema,
  GetRequestSchema,
  PutRequestSchema,
  RangeRequestSchema,
  RangeStreamRequestSchema,
  TxnRequestSchema,
} from "@rstore/proto/rstore/v1/kv";
import { ListLeasesRequestSchema } from "@rstore/proto/rstore/v1/lease";
import { afterAll, beforeAll, beforeEach, expect, it, vi } from "vitest";
import { Answers } from "../etcd/answers.ts";
import type { EtcdParts } from "../etcd/etcd-parts.ts";
import { KvCalls as EtcdCalls } from "../etcd/kv-calls.ts";
import { LeaseCalls as EtcdLeaseCalls } from "../etcd/lease-calls.ts";
import { Store } from "../mvcc/store.ts";
import { limits as runtimeLimits } from "../runtime/limits.ts";
import { openLoneMember } from "../runtime/lone-member-harness.ts";
import type { Replica } from "../runtime/replica.ts";
import type { CallOptions } from "../runtime/replica-api.ts";
import { testLimits } from "./fake-replica.ts";
import { KvCalls } from "./kv-calls.ts";
import { LeaseCalls } from "./lease-calls.ts";
import { replicaOf } from "./member-harness.ts";
import { ResponseBudget } from "./response-budget.ts";
import { until } from "./rpc-harness.ts";
import { StreamMemory } from "./stream-memory.ts";

const mib = 1024 * 1024;
const limits = {
  ...testLimits,
  batchMaxOperations: 10_000,
  requestMaxBytes: 2 * mib,
  responseMaxBytes: 1.5 * mib,
  inflightMaxBytes: 16 * mib,
};
const call = { deadlineMs: Number.POSITIVE_INFINITY };
const large = { key: Buffer.from("l"), rangeEnd: Buffer.from("m") };
const many = { key: Buffer.from("n"), rangeEnd: Buffer.from("o") };
const none = { key: Buffer.from("x"), rangeEnd: Buffer.from("y") };

let lone: Awaited<ReturnType<typeof openLoneMember>>;
const realNow = performance.now.bind(performance);
let skippedMs = 0;
let api: Replica;
let kv: KvCalls;
let etcd: EtcdCalls;

const operations = (count: number, kind: string, value: object): never[] =>
  Array(count).fill({ operation: { case: kind, value } }) as never[];
const batch = (list: never[]) => kv.batch(create(BatchRequestSchema, { operations: list }), call);
const txn = (success: never[]) => kv.txn(create(TxnRequestSchema, { success }), call);

beforeAll(async () => {
  lone = await openLoneMember({ support: { clusterVersionSupported: 3 } });
  await until(() => lone.member.clusterVersion.applied === 3, "cluster version 3");
  api = replicaOf(lone);
  kv = new KvCalls(api, limits);
  etcd = new EtcdCalls({ api, limits } as unknown as EtcdParts, new Answers(256 * mib));
  await batch(operations(1, "put", { key: large.key, value: Buffer.alloc(mib) }));
  await batch(
    Array.from({ length: 2500 }, (_, n) => operations(1, "put", { key: Buffer.from(`n${n}`) })).flat(),
  );
});
beforeEach(() => {
  vi.restoreAllMocks();
  vi.spyOn(performance, "now").mockImplementation(() => realNow() + skippedMs);
});
afterAll(() => {
  vi.restoreAllMocks();
  return lone.close();
});

/** The most steps of ranges in one turn of the event loop, without first steps. With `stepMs`, all steps, which take this time. */
async function mostStepsInTurn(run: () => Promise<unknown>, stepMs = 0): Promise<number> {
  const { rangeStep } = Store.prototype;
  let steps = 0;
  let most = 0;
  vi.spyOn(Store.prototype, "rangeStep").mockImplementation(function (this: Store, query) {
    skippedMs += stepMs;
    if (stepMs > 0 || !many.key.equals(query.start)) most = Math.max(most, ++steps);
    return rangeStep.call(this, query);
  });
  let isDone = false;
  const done = run().finally(() => {
    isDone = true;
  });
  for (; !isDone; steps = 0) await new Promise(setImmediate);
  await done;
  expect(most).toBeGreaterThan(0);
  return most;
}

it.each<[string, () => Promise<unknown>]>([
  ["counts", () => kv.range(create(RangeRequestSchema, { ...many, countOnly: true }), call)],
  [
    "of etcd's pages, which count the other keys,",
    () => etcd.range(create(EtcdRange, { ...many, limit: 1n }), call),
  ],
  [
    "of etcd's ranges with a filter",
    () => etcd.range(create(EtcdRange, { ...many, maxModRevision: 1n }), call),
  ],
  ["of etcd's lists", () => etcd.range(create(EtcdRange, many), call)],
])("of 40 %s at once, few take a step in each turn", async (_, read) => {
  expect(await mostStepsInTurn(() => Promise.all(Array.from({ length: 40 }, read)))).toBeLessThanOrEqual(
    8 + runtimeLimits.longRangesMax,
  );
});

it.each<[string, () => Promise<unknown>]>([
  ["a batch", () => batch(operations(8, "range", none))],
  ["a transaction", () => txn(operations(8, "range", none))],
  [
    "etcd's transaction",
    () =>
      etcd.txn(
        create(EtcdTxn, { success: Array(8).fill({ request: { case: "requestRange", value: none } }) }),
        call,
      ),
  ],
])("%s with many slow reads lets other calls run", async (_, read) => {
  const most = await mostStepsInTurn(read, runtimeLimits.readTurnMaxMs + 1);
  expect(most).toBeLessThanOrEqual(2);
});

it.each(["get", "range"] as const)(
  "a batch stops reading when the results of %s no longer fit",
  async (kind) => {
    const reads = vi.spyOn(api, kind);
    const { results } = await batch(operations(200, kind, large));
    expect(reads).toHaveBeenCalledTimes(65);
    expect(results[0]?.result.case).toBe(kind);
    expect(results.at(-1)?.result.value).toMatchObject({ detail: { subject: "response_max_bytes" } });
  },
);

it.each(["get", "range"])(
  "a transaction that a compaction starts again has room for its %s",
  async (kind) => {
    const range = api.range.bind(api);
    const ranges = vi.spyOn(api, "range").mockImplementation(async (request, options) => {
      if (none.key.equals(request.start)) {
        ranges.mockRestore();
        await kv.put(create(PutRequestSchema, { key: Buffer.from("a") }), call);
        await kv.compact(create(CompactRequestSchema, { revision: api.answerState().revision }), call);
      }
      return range(request, options);
    });
    const before = api.answerState().revision;
    const { revision } = await txn([...operations(1, kind, large), ...operations(1, "range", none)]);
    expect(revision).toBe(before + 1n);
  },
);

it("paused range streams share a limit, which spares small ones, and release it however they end", async () => {
  const begin = async (range: object) => {
    const abort = new AbortController();
    const stream = kv
      .rangeStream(create(RangeStreamRequestSchema, { range }), call, abort.signal)
      [Symbol.asyncIterator]();
    await stream.next();
    return { abort, stream };
  };
  for (let round = 0; round < 2; round++) {
    const [first, second] = [await begin(large), await begin(large)];
    await expect(begin(large)).rejects.toMatchObject({ detail: { subject: "range_streams_max_bytes" } });
    await begin({ ...large, keysOnly: true });
    first.abort.abort();
    await second.stream.next();
  }
});

it("a read that has waited is not answered from the store of another member", async () => {
  const unsent = vi.spyOn(api.readMemory, "unsentBytes").mockReturnValue(Number.POSITIVE_INFINITY);
  const read = kv.get(create(GetRequestSchema, { key: large.key }), call);
  await until(() => unsent.mock.calls.length > 0, "a waiting read");
  vi.spyOn(lone.lifecycle, "expectMember").mockReturnValue({ machine: lone.member.machine } as never);
  unsent.mockRestore();
  await expect(read).rejects.toThrow("was reset while the read waited");
});

it("of 40 streams of a large value at once, few begin in each turn", async () => {
  const reads = vi.spyOn(api, "rangeStep");
  const abort = new AbortController();
  const request = create(RangeStreamRequestSchema, { range: large });
  const firsts = Array.from({ length: 40 }, () =>
    kv.rangeStream(request, call, abort.signal)[Symbol.asyncIterator]().next(),
  );
  await Promise.any(firsts);
  await new Promise(setImmediate);
  const begun = reads.mock.calls.length;
  await Promise.allSettled(firsts);
  abort.abort();
  expect(begun).toBeLessThan(20);
});

it("a batch does not continue in the store of another member", async () => {
  const state = api.answerState();
  vi.spyOn(api, "range").mockImplementationOnce(async () => {
    vi.spyOn(api, "answerState").mockReturnValue({ ...state, memberId: state.memberId + 1n });
    return { keyValues: [], count: 0, more: false, revision: state.revision };
  });
  const { results } = await batch(operations(2, "range", none));
  expect(results.map(({ result }) => result.case)).toEqual(["range", "error"]);
});

it("lists of leases wait for their turn like reads of keys", async () => {
  const paced = vi.spyOn(api, "whenRoom");
  await new LeaseCalls(api, limits).listLeases(create(ListLeasesRequestSchema), call);
  await new EtcdLeaseCalls({ api } as unknown as EtcdParts, new Answers(mib)).leases(call);
  expect(paced).toHaveBeenCalledTimes(2);
});

it("etcd's sorted range needs a place to load large values", async () => {
  await batch(operations(1, "put", { key: Buffer.from("k"), value: Buffer.alloc(mib) }));
  const places = vi.spyOn(api, "takeRangePlace");
  await etcd.range(create(EtcdRange, { ...large, key: Buffer.from("k"), minModRevision: 1n }), call);
  expect(places).toHaveBeenCalledOnce();
});

const countMany = { ...many, countOnly: true };
const readsInSteps: Record<string, (call: CallOptions) => Promise<unknown>> = {
  "a range": (call) => kv.range(create(RangeRequestSchema, { ...many, limit: 2000 }), call),
  "a count": (call) => kv.range(create(RangeRequestSchema, countMany), call),
  "a count in a transaction": (call) =>
    kv.txn(create(TxnRequestSchema, { success: operations(1, "range", countMany) }), call),
  "a count in a batch": async (call) => {
    const request = create(BatchRequestSchema, { operations: operations(1, "range", countMany) });
    const { result } = (await kv.batch(request, call)).results[0]!;
    if (result.case === "error") throw new Error(result.value.message);
  },
  "a hash": (call) => api.hash(undefined, call),
  "etcd's list": (call) => etcd.range(create(EtcdRange, many), call),
  "etcd's filter": (call) => etcd.range(create(EtcdRange, { ...many, minModRevision: 1_000_000n }), call),
};

it.each(Object.entries(readsInSteps))("%s ends when its caller disconnects", async (_, read) => {
  const caller = { isClosed: false };
  await read({ ...call, caller });
  caller.isClosed = true;
  await expect(read({ ...call, caller })).rejects.toThrow("deadline");
});

it("a read leaves the wait for memory when its caller disconnects", async () => {
  vi.spyOn(api.readMemory, "unsentBytes").mockReturnValue(Number.POSITIVE_INFINITY);
  const read = kv.get(create(GetRequestSchema, large), { ...call, caller: { isClosed: true } });
  await expect(read).rejects.toThrow("the read waited for other large reads");
});

it("a range stream whose caller has left takes no memory", async () => {
  const stream = kv.rangeStream(
    create(RangeStreamRequestSchema, { range: large }),
    call,
    AbortSignal.abort(),
  );
  await expect(
    stream[Symbol.asyncIterator]()
      .next()
      .then(() => "sent"),
  ).rejects.toThrow("aborted");
});

it("a batch counts all keys that it cuts from a range", async () => {
  const discard = vi.spyOn(ResponseBudget.prototype, "discard");
  const request = create(BatchRequestSchema, { operations: operations(1, "range", { ...many, limit: 10 }) });
  await new KvCalls(api, { ...limits, responseMaxBytes: 1 }).batch(request, call);
  expect(discard).toHaveBeenCalledTimes(9);
});

it("a transaction finds a key missing after a value that is larger than a response", async () => {
  const success = [...operations(1, "get", large), ...operations(1, "get", none)];
  const calls = new KvCalls(api, { ...limits, responseMaxBytes: 1 });
  expect((await calls.txn(create(TxnRequestSchema, { success }), call)).results).toHaveLength(2);
});

it("a range stream counts the messages that it has sent", async () => {
  const share = { collect: vi.fn(), sent: vi.fn(), release: vi.fn() };
  vi.spyOn(StreamMemory.prototype, "open").mockReturnValue(share);
  const request = create(RangeStreamRequestSchema, { range: large });
  for await (const { keyValues } of kv.rangeStream(request, call, new AbortController().signal))
    expect(keyValues).toHaveLength(1);
  expect(share.sent.mock.lastCall?.[0]).toBeGreaterThan(mib);
});
