import { expect, onTestFinished, test, vi } from "vitest";
import { bytesFrom, jsonFrom, textFrom } from "../bytes.ts";
import { RstoreError } from "../errors.ts";
import type { Keyspace } from "../keyspace.ts";
import { Outages } from "../outage.ts";
import type { WatchEvent } from "../types.ts";
import { PrefixCache } from "./cache.ts";
import { leaders } from "./election.ts";

/** The key "limit" has these values at the revisions 1, 2 and so on. The first one is the state. */
function storeWith(...texts: readonly string[]): Keyspace {
  async function* changes(): AsyncGenerator<unknown> {
    for (const [at, text] of texts.entries()) {
      const revision = BigInt(at + 1);
      const keyValue = { key: bytesFrom("limit"), value: bytesFrom(text), modRevision: revision };
      yield { events: [{ ...keyValue, keyValue, revision }], isState: at === 0, partial: false, revision };
    }
    await new Promise(() => {});
  }
  return { watch: () => ({ changes }), calls: {} } as unknown as Keyspace;
}

test("a cache goes on after onChange has thrown, and reports the error as uncaught", async () => {
  const report = vi.spyOn(globalThis, "queueMicrotask").mockImplementation(() => {});
  onTestFinished(() => report.mockRestore());
  const limits: number[] = [];
  const onChange = ([event]: readonly WatchEvent[]): void => void limits.push(jsonFrom(event!.value));
  const cache = await PrefixCache.open(storeWith("1", "{", "3"), { onChange });
  await cache.reached(3n);
  expect([limits, cache.getText("limit")]).toEqual([[1, 3], "3"]);
  expect(report.mock.lastCall![0]).toThrow(SyntaxError);
});

test("a cache does not open if onChange throws for the first keys", async () => {
  const onChange = ([event]: readonly WatchEvent[]): void => jsonFrom(event!.value);
  await expect(PrefixCache.open(storeWith("{"), { onChange })).rejects.toThrow(SyntaxError);
});

test("a cache takes a state or a revision that arrives in parts only as a whole", async () => {
  async function* changes(): AsyncGenerator<unknown> {
    for (const revision of [1n, 2n]) {
      for (const key of ["from", "to"]) {
        const keyValue = { key: bytesFrom(key), value: bytesFrom(`${revision}`), modRevision: revision };
        const events = [{ ...keyValue, keyValue, revision }];
        yield { events, isState: revision === 1n, partial: key === "from", revision };
      }
    }
    await new Promise(() => {});
  }
  const store = { watch: () => ({ changes }), calls: {} } as unknown as Keyspace;
  const updates: string[][] = [];
  const onChange = (events: readonly WatchEvent[]): void =>
    void updates.push(events.map(({ key, value }) => `${textFrom(key)}=${textFrom(value)}`));
  const cache = await PrefixCache.open(store, { onChange });
  await cache.reached(2n);
  expect(updates).toEqual([
    ["from=1", "to=1"],
    ["from=2", "to=2"],
  ]);
});

/** Each state comes from another cluster, and has one key of the revision 2. `replace` ends the present cluster. */
function replacedStore(
  ...states: readonly { revision: bigint; key: string; text: string; lease?: bigint }[]
) {
  const left = [...states];
  let ended = Promise.withResolvers<never>();
  async function* changes(): AsyncGenerator<unknown> {
    const { revision, key, text, lease } = left.shift()!;
    const keyValue = {
      key: bytesFrom(key),
      value: bytesFrom(text),
      createRevision: 2n,
      modRevision: 2n,
      lease,
    };
    ended = Promise.withResolvers();
    yield { events: [{ ...keyValue, keyValue, revision: 2n }], isState: true, partial: false, revision };
    await ended.promise;
  }
  const store = { watch: () => ({ changes }), prefix: () => store, calls: {} } as unknown as Keyspace;
  return { store, replace: () => ended.reject(new RstoreError("compacted", "another cluster answers")) };
}

test("a cache reports the new value of a key that has the same revision in another cluster", async () => {
  const { store, replace } = replacedStore(
    { revision: 9n, key: "limit", text: "1" },
    { revision: 2n, key: "limit", text: "2" },
  );
  const texts: string[] = [];
  await PrefixCache.open(store, { onChange: ([event]) => void texts.push(textFrom(event!.value)) });
  replace();
  await expect.poll(() => texts).toEqual(["1", "2"]);
});

test("a cache waits for a free place for its watch only after it has opened", async () => {
  const state = { revision: 2n, key: "limit", text: "1" };
  const { store, replace } = replacedStore(state, state);
  const watch = vi.spyOn(store, "watch");
  await PrefixCache.open(store);
  replace();
  await expect.poll(() => watch.mock.results.map(({ value }) => value.waitsForPlace)).toEqual([false, true]);
});

test("a cache that reads its keys again reports a delete with a later revision than the put of that key", async () => {
  const { store, replace } = replacedStore(
    { revision: 2n, key: "old", text: "1" },
    { revision: 9n, key: "new", text: "1" },
  );
  const events: WatchEvent[] = [];
  const cache = await PrefixCache.open(store, { onChange: (some) => void events.push(...some) });
  replace();
  await cache.reached(9n);
  expect(events.filter(({ key }) => textFrom(key) === "old")).toMatchObject([
    { value: bytesFrom("1"), revision: 2n },
    { type: "delete", revision: 9n },
  ]);
});

/** Returns the reports of a cache whose watches end with a compaction, each during or after a read of five seconds. */
async function outagesOf(...compactions: readonly ("during" | "after")[]): Promise<(string | undefined)[]> {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  let reads = 0;
  async function* changes(): AsyncGenerator<unknown> {
    vi.advanceTimersByTime(5_000);
    const compaction = compactions[reads++];
    if (compaction !== "during") yield { events: [], isState: true, partial: false, revision: BigInt(reads) };
    if (compaction !== undefined) throw new RstoreError("compacted", "the history was compacted");
    await new Promise(() => {});
  }
  const reports: (string | undefined)[] = [];
  const outages = new Outages((cause) => reports.push(cause?.message));
  const store = { watch: () => ({ changes }), calls: { outages } } as unknown as Keyspace;
  await (await PrefixCache.open(store)).reached(BigInt(compactions.length + 1));
  return reports;
}

test("a cache reports an outage while compactions interrupt each read of its keys", async () => {
  expect(await outagesOf("during", "during")).toEqual([
    expect.stringContaining("keep more history"),
    undefined,
  ]);
});

test("a cache reports no outage if a compaction interrupts only one read of its keys", async () => {
  expect(await outagesOf("during")).toEqual([]);
  expect(await outagesOf("after", "after")).toEqual([]);
  expect(await outagesOf("after", "during")).toEqual([]);
});

test("an observer reports the leader in another cluster, whose revision is lower", async () => {
  const { store, replace } = replacedStore(
    { revision: 9n, key: "a", text: "old", lease: 0xan },
    { revision: 2n, key: "b", text: "new", lease: 0xbn },
  );
  const observer = leaders(store, "billing");
  expect((await observer.next()).value).toBe("old");
  replace();
  expect((await observer.next()).value).toBe("new");
});

test("an observer reports a new value of the same leader", async () => {
  const { store, replace } = replacedStore(
    { revision: 2n, key: "a", text: "host:1", lease: 0xan },
    { revision: 3n, key: "a", text: "host:2", lease: 0xan },
  );
  const observer = leaders(store, "billing");
  expect((await observer.next()).value).toBe("host:1");
  replace();
  expect((await observer.next()).value).toBe("host:2");
});

test.each([
  ["a transaction", false],
  ["a new read of all keys", true],
])("a loop over the values of a cache sees one revision while %s changes them", async (_, isState) => {
  const group = (revision: bigint, texts: Record<string, string>) => {
    const events = Object.entries(texts).map(([key, text]) => {
      const keyValue = { key: bytesFrom(key), value: bytesFrom(text), modRevision: revision };
      return { ...keyValue, keyValue, revision };
    });
    return { events, isState: revision === 1n || isState, partial: false, revision };
  };
  const loopBegun = Promise.withResolvers<void>();
  async function* changes(): AsyncGenerator<unknown> {
    yield group(1n, { ada: "50", bob: "50" });
    await loopBegun.promise;
    yield group(2n, { ada: "0", bob: "100" });
    await new Promise(() => {});
  }
  const cache = await PrefixCache.open({ watch: () => ({ changes }), calls: {} } as unknown as Keyspace);
  const texts: string[] = [];
  for (const { value } of cache.values()) {
    texts.push(textFrom(value));
    loopBegun.resolve();
    await cache.reached(2n);
  }
  expect(texts).toEqual(["50", "50"]);
});
