import { createSecretKey } from "node:crypto";
import { expect, test, vi } from "vitest";
import * as browser from "./browser.ts";
import * as library from "./index.ts";
import { acquireLock, Client, lead, leaders, PrefixCache, Queue, withLock } from "./index.ts";
import { Keyspace } from "./keyspace.ts";
import { Lease } from "./leases.ts";
import { Turn } from "./recipes/line.ts";
import { StoreClient } from "./store-client.ts";
import { clientOf, ends, failure, replica } from "./testing/client-harness.ts";
import { Transaction } from "./transact.ts";
import { Watch } from "./watch.ts";

/** Bypasses the compiler, like plain JavaScript. */
const any = (value: unknown) => value as never;
const task = (): void => {};
const endpoints = ["http://127.0.0.1:1"];
const deletion = { success: [{ type: "delete", key: "app/a" }] } as const;

function turnOf(client: Client): Turn {
  const { signal } = new AbortController();
  return new Turn(client, { key: "lock/1", token: 1n, signal, lease: any({ signal, lose: task }) });
}

/** The method, a mistake of its caller, the field that the error names, and the call. */
type Row = readonly [string, string, string, (client: Client) => unknown];

// biome-ignore format: one row per line
const rows: readonly Row[] = [
  ["Client", "tracing that is not called", "tracing", () => new Client({ endpoints, tracing: any(task) })],
  ["StoreClient.compact", "no revision", "revision", (c) => c.compact(any(undefined))],
  ["StoreClient.status", "an empty endpoint", "endpoint", (c) => c.status({ endpoint: "" })],
  ["StoreClient.hash", "an empty endpoint", "endpoint", (c) => c.hash({ endpoint: "" })],
  ["StoreClient.listMembers", "an empty endpoint", "endpoint", (c) => c.listMembers({ endpoint: "" })],
  ["Keyspace.prefix", "no prefix", "prefix", (c) => c.prefix(any(undefined))],
  ["Keyspace.put", "null as a lease", "lease", (c) => c.put("a", "1", { lease: any(null) })],
  ["Keyspace.putJson", "a bigint", "value", (c) => c.putJson("a", { revision: 1n })],
  ["Keyspace.putJson", "a promise", "value", (c) => c.putJson("a", Promise.resolve(1))],
  ["Keyspace.putJson", "a Set in a field", "value", (c) => c.putJson("a", { tags: new Set([1]) })],
  ["Keyspace.putJson", "an iterator", "value", (c) => c.putJson("a", new Map([[1, 2]]).values())],
  ["Keyspace.putJson", "a File", "value", (c) => c.putJson("a", new File(["1"], "a"))],
  ["Keyspace.putJson", "an ArrayBuffer", "value", (c) => c.putJson("a", new ArrayBuffer(1))],
  ["Keyspace.putJson", "the response of fetch", "value", (c) => c.putJson("a", new Response("1"))],
  ["Keyspace.putJson", "a Request", "value", (c) => c.putJson("a", new Request("http://app.example"))],
  ["Keyspace.putJson", "a body that was not read", "value", (c) => c.putJson("a", new Response("1").body)],
  ["Keyspace.putJson", "a SharedArrayBuffer", "value", (c) => c.putJson("a", new SharedArrayBuffer(1))],
  ["Keyspace.putJson", "a WeakMap", "value", (c) => c.putJson("a", new WeakMap())],
  ["Keyspace.putJson", "a KeyObject", "value", (c) => c.putJson("a", createSecretKey("secret", "utf8"))],
  ["Keyspace.putJson", "a CryptoKey", "value", async (c) => c.putJson("a", await crypto.subtle.generateKey({ name: "AES-GCM", length: 128 }, true, ["encrypt"]))],
  ["Keyspace.get", "no key", "key", (c) => c.get(any(undefined))],
  ["Keyspace.getText", "an empty key", "key", (c) => c.getText("")],
  ["Keyspace.getJson", "null as a key", "key", (c) => c.getJson(any(null))],
  ["Keyspace.delete", "an empty prefix", "key", (c) => c.delete("", { prefix: true })],
  ["Keyspace.delete", "an empty prefix in a scope", "key", (c) => c.prefix("app/").delete("", { prefix: true })],
  ["Keyspace.delete", "an empty start in a scope", "key", (c) => c.prefix("app/").delete("", { toEnd: true })],
  ["Keyspace.deletePages", "an empty prefix in a scope", "prefix", (c) => c.prefix("app/").deletePages({ prefix: "" }).next()],
  ["Keyspace.batch", "one operation for a list", "operations", (c) => c.batch(any(deletion.success[0]))],
  ["Keyspace.range", "null as a prefix", "prefix", (c) => c.range({ prefix: any(null) })],
  ["Keyspace.rangePages", "NaN as a limit", "limit", (c) => c.rangePages({ limit: Number.NaN }).next()],
  ["Keyspace.rangePages", "a negative page size", "pageSize", (c) => c.rangePages({ pageSize: -1 }).next()],
  ["Keyspace.scan", "a limit", "limit", (c) => c.scan(any({ limit: 1 }))],
  ["Keyspace.txn", "a condition in the options", "compares", (c) => c.txn(deletion, any({ compares: [] }))],
  ["Keyspace.txn", "null for exists", "exists", (c) => c.txn({ compares: [{ key: "a", exists: any(null) }] })],
  ["Keyspace.transact", "a lease", "lease", (c) => c.transact(task, any({ lease: 1n }))],
  ["Keyspace.watch", "no prefix", "key", (c) => c.watch({ prefix: any(undefined) })],
  ["Keyspace.lease", "an infinite TTL", "ttlMs", (c) => c.lease({ ttlMs: Number.POSITIVE_INFINITY })],
  ["Transaction.get", "a revision", "the options of tx.get", (c) => c.transact((tx) => tx.get("a", any({ revision: 1n })))],
  ["Transaction.getText", "options", "the options of tx.get", (c) => c.transact((tx) => tx.getText("a", any({})))],
  ["Transaction.getJson", "options", "the options of tx.get", (c) => c.transact((tx) => tx.getJson("a", any({})))],
  ["Transaction.list", "a limit", "the options of tx.list", (c) => c.transact((tx) => tx.list("a", any({ limit: 1 })))],
  ["Transaction.put", "a lease as options", "the options of tx.put", (c) => c.transact((tx) => tx.put("a", "1", any(7n)))],
  ["Transaction.putJson", "a bigint", "value", (c) => c.transact((tx) => tx.putJson("a", 1n))],
  ["Transaction.putJson", "a Map", "value", (c) => c.transact((tx) => tx.putJson("a", new Map([[1, 2]])))],
  ["Transaction.delete", "no key", "key", (c) => c.transact((tx) => tx.delete(any(undefined)))],
  ["withLock", "no client", "store", () => withLock(any(undefined), "a", task)],
  ["withLock", "an empty name", "name", (c) => withLock(c, "", task)],
  ["acquireLock", "no client", "store", () => acquireLock(any(undefined), "a")],
  ["acquireLock", "the task of withLock", "the options of acquireLock", (c) => acquireLock(c, "a", any(task))],
  ["lead", "an object as a name", "name", (c) => lead(c, any({}), task, { value: "a" })],
  ["leaders", "no client", "store", () => leaders(any(undefined), "a").next()],
  ["Turn.put", "a lease as options", "the options of a turn's put", (c) => turnOf(c).put("a", "1", any(7n))],
  ["Turn.delete", "true as options", "the options of a turn's delete", (c) => turnOf(c).delete("a", any(true))],
  ["Turn.txn", "no transaction", "a transaction", (c) => turnOf(c).txn(any(undefined))],
  ["Queue", "no client", "store", () => new Queue(any(undefined), "a")],
  ["Queue", "a TTL", "the options of Queue", (c) => new Queue(c, "a", any({ ttlMs: 60_000 }))],
  ["Queue.push", "no value", "value", (c) => new Queue(c, "a").push(any(undefined))],
  ["Queue.length", "null as a signal", "signal", (c) => new Queue(c, "a").length({ signal: any(null) })],
  ["Queue.take", "the wait of a lock", "waitMs", (c) => new Queue(c, "a").take(task, any({ waitMs: 1 }))],
  ["PrefixCache.open", "a prefix for a client", "store", () => PrefixCache.open(any("app/"))],
  ["PrefixCache.open", "a name for a listener", "onChange", (c) => PrefixCache.open(c, { onChange: any("a") })],
  ["PrefixCache.reached", "no revision", "revision", () => unopenedCache().reached(any(undefined))],
  ["PrefixCache.get", "no key", "key", () => unopenedCache().get(any(undefined))],
  ["PrefixCache.getText", "no key", "key", () => unopenedCache().getText(any(undefined))],
];

/** The fake replica has no watches. */
function unopenedCache(): PrefixCache {
  return Reflect.construct(PrefixCache, []);
}

const withoutRow = {
  "takes no keys": [
    ...["StoreClient.close", "Lease.revoke", "Watch.started", "Watch.changes"],
    ...["PrefixCache", "PrefixCache.values", "PrefixCache.close", "RstoreError"],
  ],
  "converts a value": ["bytesFrom", "idFromText", "idText", "jsonFrom", "textFrom", "textFromUtf8"],
  "is internal": [
    "Lease.renew",
    "Lease.lose",
    "Lease.loseIfLate",
    "Transaction.commit",
    "PrefixCache.nextUpdate",
  ],
};

function functionsOf(owner: object): string[] {
  return Object.getOwnPropertyNames(owner).filter((name) => {
    const { value, get } = Object.getOwnPropertyDescriptor(owner, name)!;
    const isExport = get !== undefined && Symbol.toStringTag in owner;
    return name !== "constructor" && typeof (isExport ? get() : value) === "function";
  });
}

test("every public function and method has a row, or a reason to have none", () => {
  const classes = [Client, browser.Client, StoreClient, Keyspace, Transaction, Watch, Lease, Turn];
  const methods = [...classes, Queue, PrefixCache].flatMap((type) =>
    [...functionsOf(type), ...functionsOf(type.prototype)].map((name) => `${type.name}.${name}`),
  );
  const listed = [...rows.map(([method]) => method), ...Object.values(withoutRow).flat()];
  expect(new Set([...functionsOf(library), ...functionsOf(browser), ...methods])).toEqual(new Set(listed));
});

test.each(rows)("%s refuses %s, and changes nothing", async (_method, _mistake, field, call) => {
  const client = clientOf([await replica()]);
  const { revision } = await client.put("app/a", "1");
  const error = await failure((async () => call(client))());
  expect(error).toMatchObject({ reason: "invalid-argument", facts: { subject: field } });
  expect((await client.get("app/a")).header.revision).toBe(revision);
});

test("the error for a lease that was not awaited names the promise", async () => {
  const lease = any(Promise.resolve({ id: 7n }));
  const error = await failure(clientOf([await replica()]).put("a", "1", { lease }));
  expect(error.message).toBe("lease must be a lease or its id, not Promise; nothing was sent");
});

test("putJson takes an empty object, and a Set that has toJSON", async () => {
  const client = clientOf([await replica()]);
  await client.putJson("a", [{}, Object.assign(new Set([1]), { toJSON: () => [1] })]);
  expect(await client.getText("a")).toBe("[{},[1]]");
});

test("rangePages takes null as no limit", async () => {
  const client = clientOf([await replica()]);
  await client.put("a", "1");
  expect((await client.rangePages({ limit: any(null) }).next()).value?.count).toBe(1n);
});

test("a call with a number as its request id is sent", async () => {
  const client = clientOf([await replica()]);
  await expect(client.put("a", "1", { requestId: any(7) })).resolves.toMatchObject({ revision: 2n });
});

test("an infinite connectTimeoutMs does not overflow the timer, which would then fire at once", async () => {
  const warn = vi.spyOn(process, "emitWarning");
  ends.push(() => warn.mockRestore());
  await clientOf([await replica()], { connectTimeoutMs: Number.POSITIVE_INFINITY }).get("a");
  expect(warn).not.toHaveBeenCalled();
});

test.each([
  [new Response("1").body, "the ReadableStream would become {}, so read it first"],
  [{ secret: createSecretKey("a", "utf8") }, 'the KeyObject at "secret" would become {}, so export it first'],
])("the error of putJson says how to get the contents: %#", async (value, advice) => {
  expect((await failure(clientOf([await replica()]).putJson("a", value))).message).toContain(advice);
});
