import { once } from "node:events";
import { Readable } from "node:stream";
import { describe, expect, test } from "vitest";
import { type Client, leaders } from "./index.ts";
import { clientOf, failure, replica } from "./testing/client-harness.ts";

/** A replica whose watches never have an event. */
async function quietReplica() {
  const watching = Promise.withResolvers<AbortSignal>();
  const fake = await replica({
    watch: async function* (_request, { signal }) {
      watching.resolve(signal);
      yield { response: { case: "started", value: { id: 1, startRevision: 5n } } };
      await once(signal, "abort");
    },
  });
  return { client: clientOf([fake]), watching: watching.promise };
}

describe.each<[string, (client: Client) => AsyncGenerator<unknown, void, undefined>]>([
  ["a watch", (client) => client.watch({ key: "a" })[Symbol.asyncIterator]()],
  ["the changes of a watch", (client) => client.watch({ key: "a" }).changes()],
  ["leaders", (client) => leaders(client, "a")],
])("the iterator of %s", (_name, iterate) => {
  test.each([
    ["return", undefined],
    ["throw", new Error("the reader has gone")],
  ])("ends its call at %s, also while it waits for a change", async (_method, error) => {
    const { client, watching } = await quietReplica();
    // A stream calls `throw` if it is destroyed with an error, and otherwise `return`.
    const stream = Readable.from(iterate(client)).resume();
    stream.on("error", () => {});
    const call = await watching;
    stream.destroy(error);
    await expect.poll(() => [call.aborted, stream.closed]).toEqual([true, true]);
  });

  test("resolves a waiting next() without an error when return() is called", async () => {
    const { client, watching } = await quietReplica();
    const iterator = iterate(client);
    // `leaders` first reports that nobody leads.
    const rest = (async () => {
      while ((await iterator.next()).done !== true);
    })();
    await watching;
    await iterator.return();
    await expect(rest).resolves.toBeUndefined();
  });
});

test.each<[string, (second: AsyncGenerator<unknown, void, undefined>) => unknown]>([
  ["was refused", (second) => failure(second.next())],
  ["has not begun", () => {}],
])("the end of a second loop that %s does not stop the first loop", async (_state, use) => {
  const { client, watching } = await quietReplica();
  const watch = client.watch({ key: "a" });
  const second = watch.changes();
  const first = watch.changes().next();
  await watching;
  await use(second);
  await second.return();
  client.close();
  expect(await failure(first)).toMatchObject({ reason: "closed" });
});

test("a loop fails if an iterator that was never read has ended its watch", async () => {
  const { client } = await quietReplica();
  const watch = client.watch({ key: "a" });
  await watch.changes().return();
  expect((await failure(watch.changes().next())).message).toContain("create another watch");
});

describe("a loop that has received more than it has taken", () => {
  const keyValues = [5n, 6n].map((modRevision) => ({
    key: Buffer.from(`${modRevision}`),
    modRevision,
    version: 1n,
  }));

  async function busyClient(): Promise<Client> {
    const fake = await replica({
      kv: {
        rangeStream: async function* () {
          yield { revision: 6n, keyValues };
        },
      },
      watch: async function* (_request, { signal }) {
        const events = keyValues.map((keyValue) => ({ keyValue }));
        yield { response: { case: "started", value: { id: 1, startRevision: 5n } } };
        yield { response: { case: "events", value: { id: 1, revision: 6n, events } } };
        yield { response: { case: "progress", value: { id: 1, revision: 7n } } };
        await once(signal, "abort");
      },
    });
    return clientOf([fake]);
  }

  test("gets no key of a scan after an abort", async () => {
    const ending = new AbortController();
    const keys = (await busyClient()).scan({ signal: ending.signal });
    await keys.next();
    ending.abort();
    expect(await failure(keys.next())).toMatchObject({ reason: "canceled" });
  });

  test("gets no event after an abort, and the watch's revision stays before the dropped events", async () => {
    const ending = new AbortController();
    const watch = (await busyClient()).watch({ prefix: "" }, { signal: ending.signal });
    const events = watch[Symbol.asyncIterator]();
    await events.next();
    ending.abort();
    expect(await failure(events.next())).toMatchObject({ reason: "canceled" });
    expect(watch.revision).toBe(5n);
  });

  test("gets no group of changes after an abort, and the watch's revision stays before the dropped group", async () => {
    const ending = new AbortController();
    const watch = (await busyClient()).watch({ prefix: "" }, { signal: ending.signal });
    const groups = watch.changes();
    await groups.next();
    ending.abort();
    expect(await failure(groups.next())).toMatchObject({ reason: "canceled" });
    expect(watch.revision).toBe(6n);
  });

  test("ends without an error when the watch is disposed of", async () => {
    const watch = (await busyClient()).watch({ prefix: "" });
    const events = watch[Symbol.asyncIterator]();
    await events.next();
    watch[Symbol.dispose]();
    expect(await events.next()).toEqual({ done: true, value: undefined });
  });
});
