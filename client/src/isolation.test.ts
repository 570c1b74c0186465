import { getEventListeners } from "node:events";
import { type Operation, Outcome, Reason } from "@rstore/proto/rstore/v1/kv";
import { describe, expect, test } from "vitest";
import { Client } from "./client.ts";
import { type BatchOperation, lead, leaders, Queue, type ReadOptions, withLock } from "./index.ts";
import { MembershipClient } from "./membership-client.ts";
import { clientOf, failure, replica } from "./testing/client-harness.ts";
import { wireError } from "./testing/fake-replica.ts";

/** Bypasses the compiler, like plain JavaScript. */
const any = (value: unknown) => value as never;

describe("an invalid call among simultaneous ones", () => {
  test.each<[string, string, (client: Client) => Promise<unknown>]>([
    ["a number as value", "value", (client) => client.put("bad", any(42))],
    ["no value", "value", (client) => client.put("bad", any(undefined))],
    ["wider elements than bytes", "value", (client) => client.put("bad", any(new Uint16Array([1, 300])))],
    ["floating-point elements", "value", (client) => client.put("bad", any(new Float64Array([1.5])))],
    ["half a surrogate pair in a value", "value", (client) => client.put("bad", "\ud83d")],
    ["half a surrogate pair in a key", "key", (client) => client.put("\udc00", "x")],
    ["no key", "key", (client) => client.get(any(null))],
    ["an empty key", "key", (client) => client.put("", "x")],
    ["a key that is too long", "key", (client) => client.delete("k".repeat(1_025))],
    ["a value larger than any replica takes", "value", (c) => c.put("bad", new Uint8Array(2 ** 26))],
    ["a negative revision", "expectedModRevision", (c) => c.put("bad", "x", { expectedModRevision: -1n })],
    ["65 bits", "expectedModRevision", (c) => c.put("bad", "x", { expectedModRevision: 2n ** 64n })],
    ["a fraction", "expectedModRevision", (c) => c.delete("bad", { expectedModRevision: any(1.5) })],
    ["no text for a number", "expectedModRevision", (c) => c.put("b", "", { expectedModRevision: any("") })],
    ["a read in the past of the first revision", "revision", (client) => client.get("a", { revision: -1n })],
    ["text for a switch", "toEnd", (client) => client.delete("a", { toEnd: any("false") })],
    ["no number as timeout", "timeoutMs", (client) => client.put("bad", "x", { timeoutMs: Number.NaN })],
    ["no signal", "signal", (client) => client.put("bad", "x", { signal: any({}) })],
    ["no request id", "requestId", (client) => client.put("bad", "x", { requestId: "a b" })],
    ["a negative limit", "limit", (client) => client.range({ limit: -1 })],
    ["a compaction below 0", "revision", (client) => client.compact(-1n)],
    ["a misspelled condition", "expectedRevision", (c) => c.put("bad", "", any({ expectedRevision: 5n }))],
    ["a misspelled prefix", "prefx", (client) => client.delete("bad", any({ prefx: true }))],
    ["a number for options", "the options of put", (client) => client.put("bad", "x", any(5n))],
    ["etcd's name for compares", "compare", (client) => client.txn(any({ compare: [{ key: "a" }] }))],
    [
      "a misspelled comparison",
      "relation",
      (client) => client.txn({ compares: [any({ key: "a", version: 1n, relation: ">" })] }),
    ],
    [
      "a misspelled range in a transaction",
      "rangEnd",
      (client) => client.txn({ success: [any({ type: "delete", key: "a", rangEnd: "b" })] }),
    ],
    ["a misspelled end", "rangEnd", (c) => c.deletePages(any({ key: "a", rangEnd: "b" })).next()],
    ["a scan of everything by mistake", "prefx", async (client) => client.scan(any({ prefx: "a" })).next()],
    ["a range of everything by mistake", "prefx", (client) => client.range(any({ prefx: "a", limit: 1 }))],
    ["pages of everything by mistake", "keyPrefix", (c) => c.rangePages(any({ keyPrefix: "a" })).next()],
    ["a key for the options of range", "the options of range", (client) => client.range(any("a"))],
    ["a lock without a task", "task", (client) => withLock(client, "a", any(undefined))],
    ["a lock without a name", "name", (client) => withLock(client, any(undefined), () => {})],
    [
      "an election without a task",
      "task",
      (client) => lead(client, "a", any({ value: "b" }), { value: "b" }),
    ],
    ["a queue without a name", "name", async (client) => new Queue(client, any(undefined))],
    ["a worker without a task", "task", (client) => new Queue(client, "a").take(any(undefined))],
    ["a TTL in seconds", "the options of lease", (client) => client.lease(any(5))],
    ["a list for a watch's keys", "the keys of a watch", async (client) => client.watch(any(["a", "b"]))],
    ["a key for a watch's keys", "the keys of a watch", async (client) => client.watch(any("a"))],
    ["a misspelled start", "revision", async (client) => client.watch({ key: "a" }, any({ revision: 5n }))],
    ["null for a client's options", "the options of Client", async () => new Client(any(null))],
    ["null for a put's options", "the options of put", (client) => client.put("bad", "x", any(null))],
    ["null for a get's options", "the options of get", (client) => client.get("a", any(null))],
    ["null for a range's options", "the options of range", (client) => client.range(any(null))],
    ["null for a transaction's options", "the options of txn", (client) => client.txn({}, any(null))],
    ["null for a status's options", "the options of status", (client) => client.status(any(null))],
    ["null for a hash's options", "the options of hash", (client) => client.hash(any(null))],
    ["null for a list's options", "the options of listMembers", (client) => client.listMembers(any(null))],
    ["null for a lock's options", "the options of withLock", (c) => withLock(c, "a", () => {}, any(null))],
    ["null for a comparison", "a comparison", (client) => client.txn({ compares: [any(null)] })],
    ["null for a batch", "operations", (client) => client.batch(any(null))],
    ["no signal for a lock", "signal", (c) => withLock(c, "a", () => {}, { signal: any({}) })],
    ["no signal for a watch", "signal", async (c) => c.watch({ key: "a" }, { signal: any(null) })],
    ["leaders without a name", "name", (client) => leaders(client, any(undefined)).next()],
    [
      "a worker whose task is a generator",
      "task",
      (client) => new Queue(client, "a").take(async function* () {}),
    ],
    ["a lock whose task is a generator", "task", (client) => withLock(client, "a", async function* () {})],
    ["transact with a generator", "task", (client) => client.transact(function* () {})],
    ["transact without a function", "task", (client) => client.transact(any(undefined))],
    ["a misspelled timeout of transact", "timeout", (c) => c.transact(() => {}, any({ timeout: 5 }))],
    [
      "a prefix for a delete in transact",
      "the options of tx.delete",
      (client) => client.transact((tx) => tx.delete("good/", any({ prefix: true }))),
    ],
  ])("%s fails alone, before anything is sent, and names the field", async (_name, field, call) => {
    const fake = await replica();
    const client = clientOf([fake]);
    const [first, error, last, read] = await Promise.all([
      client.put("good/1", "1"),
      failure(call(client)),
      client.put("good/2", "2"),
      client.get("good/1"),
    ]);
    expect(error).toMatchObject({ reason: "invalid-argument", outcome: "not-applied" });
    expect(error.facts.subject).toBe(field);
    expect(error.message).toMatch(new RegExp(`^${field} .*; nothing was sent$`));
    expect([first.revision, last.revision, read.header.term]).toEqual([2n, 3n, 1n]);
    expect(fake.batches.flatMap(({ operations }) => operations)).toHaveLength(3);
  });

  test("the error for a misspelled option of a write suggests only its options", async () => {
    const client = clientOf([await replica()]);
    const put = await failure(client.put("a", "1", any({ ttl: 5 })));
    expect(put.message).toContain(
      "use timeoutMs, requestId, signal, lease, previous or expectedModRevision;",
    );
    const deleted = await failure(client.delete("a", any({ recursive: true })));
    expect(deleted.message).toContain(
      "use timeoutMs, requestId, signal, rangeEnd, toEnd, prefix, previous or",
    );
  });

  test("names that are not known are ignored beside a condition, and options of reads always, as before", async () => {
    const client = clientOf([await replica()]);
    const options = { expectedModRevision: 0n, retries: 3 };
    await expect(client.put("a", "1", options)).resolves.toMatchObject({ revision: 2n });
    const shared: ReadOptions = { timeoutMs: 60_000, consistency: "linearizable", minRevision: 1n };
    await expect(client.put("a", "2", shared)).resolves.toMatchObject({ revision: 3n });
    await expect(client.range({ prefix: "a", ...options })).resolves.toMatchObject({ count: 1n });
  });

  test("an invalid element of batch() fails alone and deletes nothing", async () => {
    const client = clientOf([await replica()]);
    await client.put("a", "1");
    const results = await client.batch([
      { type: "put", key: "b", value: "2" },
      any({ type: "range", key: "a" }),
      any(null),
      { type: "get", key: "a" } satisfies BatchOperation,
    ]);
    expect(results.map(({ type }) => type)).toEqual(["put", "failed", "failed", "get"]);
    expect((await client.get("a")).keyValue).toBeDefined();
  });

  test("a timeout of 0 fails immediately without a request", async () => {
    const fake = await replica();
    const error = await failure(clientOf([fake]).put("a", "1", { timeoutMs: 0 }));
    expect(error).toMatchObject({ reason: "deadline-exceeded", outcome: "not-applied" });
    expect(fake.batches).toHaveLength(0);
  });

  test("null is accepted for a missing option", async () => {
    const client = clientOf([await replica()]);
    await client.put("a", "1", { timeoutMs: any(null) });
    expect((await client.delete("a", { rangeEnd: any(null), timeoutMs: any(null) })).deleted).toBe(1n);
  });

  test("transact takes the client's timeout if its own is undefined", async () => {
    expect(await clientOf([await replica()]).transact(() => 1, { timeoutMs: any(undefined) })).toBe(1);
  });

  test("an infinite timeout does not shorten the timeout of other calls", async () => {
    const gate = Promise.withResolvers<undefined>();
    const isWrite = (operation?: Operation) => operation?.operation.case === "put";
    const fake = await replica({
      batch: ({ operations: [first] }) => (isWrite(first) ? gate.promise : undefined),
    });
    const client = clientOf([fake]);
    const calls = [client.put("a", "1"), client.put("b", "1", { timeoutMs: Number.POSITIVE_INFINITY })];
    for (let i = 0; i < 10; i++) await client.get("a");
    gate.resolve(undefined);
    await Promise.all(calls);
  });

  test("a replica with a lower limit for batches gets smaller batches", async () => {
    const limit = 3n;
    const fake = await replica({
      batch: ({ operations }) => {
        if (operations.length <= limit) return undefined;
        const detail = { subject: "batch_max_operations", limit };
        throw wireError(Reason.LIMIT_EXCEEDED, Outcome.NOT_APPLIED, detail);
      },
    });
    const client = clientOf([fake]);
    await Promise.all(Array.from({ length: 7 }, (_, i) => client.put(`k${i}`, "v")));
    expect(fake.batches.map(({ operations }) => operations.length)).toEqual([7, 3, 3, 1]);
  });

  test("an invalid id fails a membership call before it is sent", async () => {
    const members = new MembershipClient((await replica()).url);
    try {
      const error = await failure(members.transferLeadership(-1n));
      expect(error).toMatchObject({ reason: "invalid-argument", outcome: "not-applied" });
      expect(error.message).toMatch(/target_id.*nothing was sent/);
    } finally {
      members.close();
    }
  });
});

test("all byte types of JavaScript are stored byte for byte, as they were at the time of the call", async () => {
  const client = clientOf([await replica()]);
  const memory = new Uint8Array([9, 0, 200, 255, 9]);
  const middle = { byteOffset: 1, byteLength: 3 };
  const forms = {
    ArrayBuffer: memory.buffer.slice(1, 4),
    DataView: new DataView(memory.buffer, middle.byteOffset, middle.byteLength),
    Buffer: Buffer.from(memory.buffer, middle.byteOffset, middle.byteLength),
    Uint8Array: memory.subarray(1, 4),
    Uint8ClampedArray: new Uint8ClampedArray(memory.buffer, middle.byteOffset, middle.byteLength),
    Int8Array: new Int8Array(memory.buffer, middle.byteOffset, middle.byteLength),
  };
  const puts = Object.entries(forms).map(([name, value]) => client.put(name, value as Uint8Array));
  memory.fill(7);
  await Promise.all(puts);
  for (const name of Object.keys(forms)) {
    expect((await client.get(name)).keyValue?.value, name).toEqual(new Uint8Array([0, 200, 255]));
  }
});

test.each([
  ["endpoints", { endpoints: "http://127.0.0.1:1" }],
  ["endpoints", { endpoints: [] }],
  ["endpoints", { endpoints: ["ftp://a"] }],
  ["batchMaxOperations", { batchMaxOperations: 0 }],
  ["timeoutMs", { timeoutMs: "5s" }],
  ["auth", { auth: "alice:secret" }],
  ["auth", { auth: null }],
  ["auth.user", { auth: { username: "alice", password: "secret" } }],
  ["auth.password", { auth: { user: "alice", password: undefined } }],
  ["auth.password", { auth: { user: "alice", password: 1234, token: undefined } }],
  ["auth.token", { auth: { token: undefined } }],
])("a client whose %s can't be used is not made", (field, options) => {
  const make = () => new Client({ endpoints: ["http://127.0.0.1:1"], ...options } as never);
  const facts = expect.objectContaining({ subject: field });
  expect(make).toThrow(expect.objectContaining({ reason: "invalid-argument", facts }));
});

test("a function that returns no token fails the call before anything is sent", async () => {
  const client = clientOf([await replica()], { auth: { token: () => undefined as never } });
  await expect(client.put("a", "1")).rejects.toMatchObject({
    reason: "unauthenticated",
    outcome: "not-applied",
    message: expect.stringContaining("auth.token must return a string"),
  });
});

test("a limit of a client may be infinite", async () => {
  const client = clientOf([await replica()], {
    batchMaxOperations: Number.POSITIVE_INFINITY,
    batchMaxBytes: Number.POSITIVE_INFINITY,
    inflightMaxRequests: Number.POSITIVE_INFINITY,
    queueMaxOperations: Number.POSITIVE_INFINITY,
  });
  expect((await client.put("a", "1")).revision).toBe(2n);
});

test("a signal from a polyfill or another realm cancels calls", async () => {
  class ForeignSignal extends EventTarget {
    aborted = false;
    readonly reason = undefined;
  }
  const fake = await replica();
  const client = clientOf([fake]);
  const foreign = new ForeignSignal();
  const signal = any(foreign);
  await client.put("a", "1", { signal });
  expect((await client.range({ signal })).keyValues).toHaveLength(1);
  const gate = Promise.withResolvers<undefined>();
  fake.hooks.batch = () => gate.promise;
  const call = failure(client.get("a", { signal }));
  foreign.aborted = true;
  foreign.dispatchEvent(new Event("abort"));
  expect(await call).toMatchObject({ reason: "canceled" });
  gate.resolve(undefined);
});

test("calls leave no listeners on the caller's signal", async () => {
  const client = clientOf([await replica()]);
  const { signal } = new AbortController();
  await client.put("a", "1", { signal });
  await Promise.all([client.get("a", { signal }), client.range({ signal })]);
  for await (const _ of client.scan({ signal })) break;
  expect(getEventListeners(signal, "abort")).toEqual([]);
});
