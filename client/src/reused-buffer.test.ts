import { expect, test } from "vitest";
import { type Client, PrefixCache, Queue, RstoreError, textFrom } from "./index.ts";
import type { Keyspace } from "./keyspace.ts";
import { clientOf, replica } from "./testing/client-harness.ts";
import type { KeyValue, LeaseOptions, Txn } from "./types.ts";

const keys = ["a", "b", "c"];

/** Starts a call for each key, all with the same buffer. */
function withOneBuffer<T>(call: (buffer: Buffer) => Promise<T>): Promise<T[]> {
  const buffer = Buffer.alloc(1);
  return Promise.all(keys.map((key) => call(buffer.fill(key))));
}

/** A client that is not connected yet, so that its calls wait. */
async function newClient(): Promise<Client> {
  const fake = await replica();
  fake.store.deleteMaxKeys = 1;
  await clientOf([fake]).batch(keys.map((key) => ({ type: "put", key, value: key })));
  return clientOf([fake]);
}

function textsOf(keyValues: readonly KeyValue[]): string {
  return keyValues.map(({ value }) => textFrom(value)).join();
}

test("push copies each job, so the caller can reuse the buffer", async () => {
  const jobs: string[] = [];
  const txn = async ({ success = [] }: Txn) => {
    for (const job of success) if (job.type === "put") jobs.push(textFrom(job.value as Uint8Array));
  };
  const store = { prefix: () => store, watch() {}, rangePages: () => [], txn } as unknown as Keyspace;
  const queue = new Queue(store, "mail");
  await withOneBuffer((value) => queue.push(value));
  expect(jobs).toEqual(keys);
});

test("tx.getText and tx.list copy their argument, so the caller can reuse the buffer", async () => {
  const client = await newClient();
  expect(await client.transact((tx) => withOneBuffer((key) => tx.getText(key)))).toEqual(keys);
  const lists = await client.transact((tx) => withOneBuffer((prefix) => tx.list(prefix)));
  expect(lists.map(textsOf)).toEqual(keys);
});

test("scan copies its prefix, so the caller can reuse the buffer", async () => {
  const client = await newClient();
  const firsts = await withOneBuffer((prefix) => client.scan({ prefix }).next());
  expect(firsts.map(({ value }) => value && textFrom(value.key))).toEqual(keys);
});

test("rangePages ignores a change of the rangeEnd buffer during the loop", async () => {
  const client = await newClient();
  const rangeEnd = Buffer.from("c");
  const read: KeyValue[] = [];
  for await (const { keyValues } of client.rangePages({ key: "a", rangeEnd, pageSize: 1 })) {
    read.push(...keyValues);
    rangeEnd.fill("z");
  }
  expect(textsOf(read)).toBe("a,b");
});

const changesOfPage: Record<string, (keyValues: KeyValue[]) => unknown> = {
  "empties a page": (keyValues) => keyValues.splice(0),
  "reverses a page": (keyValues) => keyValues.reverse(),
  "replaces keys by text": (keyValues) =>
    keyValues.map((one) => Object.assign(one, { key: textFrom(one.key) })),
  "transfers keys to a worker": (keyValues) =>
    structuredClone(keyValues, { transfer: keyValues.map(({ key }) => key.buffer as ArrayBuffer) }),
};

test.each(Object.entries(changesOfPage))(
  "rangePages returns each key of its range once if the loop %s",
  async (_, change) => {
    const client = await newClient();
    await client.batch(["1", "2", "3", "4"].map((value) => ({ type: "put", key: `b/${value}`, value })));
    for (const reverse of [false, true]) {
      const pages: string[] = [];
      for await (const { keyValues } of client.rangePages({ prefix: "b/", pageSize: 2, limit: 3, reverse })) {
        pages.push(textsOf(keyValues));
        change(keyValues as KeyValue[]);
      }
      expect(pages).toEqual(reverse ? ["4,3", "2"] : ["1,2", "3"]);
    }
  },
);

test("deletePages ignores a change of the rangeEnd buffer during the loop", async () => {
  const client = await newClient();
  const rangeEnd = Buffer.from("c");
  for await (const _step of client.deletePages({ key: "a", rangeEnd })) rangeEnd.fill("z");
  expect(textsOf((await client.range()).keyValues)).toBe("c");
});

test("PrefixCache.open copies its options, so the caller can reuse the object", async () => {
  const fake = await replica({ watch: async function* () {} });
  const client = clientOf([fake]);
  await client.batch(keys.map((key) => ({ type: "put", key, value: key })));
  const heard: string[] = [];
  const options: { onChange?: () => void } = {};
  const opening = keys.map((key) => {
    options.onChange = () => heard.push(key);
    return PrefixCache.open(client.prefix(key), options);
  });
  for (const cache of await Promise.all(opening)) cache.close();
  expect(heard.toSorted()).toEqual(keys);
});

test("take copies its options, so a retry uses the signal of the call", async () => {
  const signals: unknown[] = [];
  const lease = async ({ signal }: LeaseOptions) => {
    signals.push(signal);
    throw new RstoreError(signals.length === 1 ? "no-leader" : "closed", "no lease");
  };
  const store = { prefix: () => store, watch() {}, lease, calls: {} } as unknown as Keyspace;
  const { signal } = new AbortController();
  const options = { signal };
  const taking = new Queue(store, "mail").take(() => {}, options);
  options.signal = AbortSignal.abort();
  await expect(taking).rejects.toMatchObject({ reason: "closed" });
  expect(signals[1]).toBe(signal);
});
