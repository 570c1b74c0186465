import { once } from "node:events";
import { MemberKind } from "@rstore/proto/rstore/v1/cluster";
import { Outcome, Reason } from "@rstore/proto/rstore/v1/kv";
import type { WatchRequest } from "@rstore/proto/rstore/v1/watch";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { type Client, PrefixCache, RstoreError, textFrom } from "./index.ts";
import { clientOf, failure, replica } from "./testing/client-harness.ts";
import { wireError } from "./testing/fake-replica.ts";

/** Without keys, the replica reports progress. */
type Events = { readonly revision: bigint; readonly keys: string; readonly partial?: boolean };

/** Runs a watch against a replica that sends these events and closes the connection after each list. */
async function watched(streams: readonly (readonly Events[])[]) {
  const requests: WatchRequest[] = [];
  const left = [...streams];
  const fake = await replica({
    watch: async function* (request) {
      requests.push(request);
      const id = request.watches[0]!.id;
      const startRevision = request.watches[0]!.startRevision || 5n;
      yield { response: { case: "started", value: { id, startRevision } } };
      for (const { revision, keys, partial = false } of left.shift() ?? []) {
        const events = [...keys].map((key) => ({
          keyValue: { key: new TextEncoder().encode(key), modRevision: revision, version: 1n },
        }));
        if (keys === "") yield { response: { case: "progress", value: { revision } } };
        else yield { response: { case: "events", value: { id, revision, events, partial } } };
      }
      throw wireError(Reason.SHUTTING_DOWN, Outcome.UNSPECIFIED);
    },
  });
  return { requests, client: clientOf([fake]) };
}

describe("a watch whose stream fails", () => {
  const shutdown = wireError(Reason.SHUTTING_DOWN, Outcome.UNSPECIFIED);
  const tokenEnd = wireError(Reason.NOT_READY, Outcome.UNSPECIFIED, { subject: "access-ended" });
  const oneOutage = [expect.any(RstoreError), undefined];

  test.each([
    ["an outage once, and its end, if the stream is refused", shutdown, false, oneOutage],
    ["an outage once, and its end, if the stream is accepted and gets nothing", shutdown, true, oneOutage],
    ["an outage if each token ends before the watch has started", tokenEnd, false, oneOutage],
    ["no outage if each token ends before the first progress message", tokenEnd, true, []],
  ])("reports %s", async (_what, failure, isAccepted, expected) => {
    const now = performance.now.bind(performance);
    let attempts = 0;
    const clock = vi.spyOn(performance, "now").mockImplementation(() => now() + attempts * 3_000);
    onTestFinished(() => clock.mockRestore());
    const fake = await replica({
      watch: async function* () {
        const isOver = ++attempts === 5;
        if (isAccepted || isOver)
          yield { response: { case: "started", value: { id: 1, startRevision: 5n } } };
        if (isOver) yield { response: { case: "progress", value: { revision: 5n } } };
        throw failure;
      },
    });
    const reports: unknown[] = [];
    using watch = clientOf([fake], { onOutage: (error) => reports.push(error) }).watch({ prefix: "" });
    await watch.changes().next();
    expect(reports).toEqual(expected);
  });

  test.each([
    [20n, true, /waits for revision 20, but \S+ had only reached revision 7/],
    [8n, true, /a majority may be down/],
    [8n, false, /a proxy may buffer/],
  ])(
    "names the cause of its silence, from revision %s of 7, confirmed: %s",
    async (start, confirms, cause) => {
      const now = performance.now.bind(performance);
      let attempts = 0;
      const clock = vi.spyOn(performance, "now").mockImplementation(() => now() + attempts * 9_000);
      const later = setTimeout;
      const timers = vi
        .spyOn(globalThis, "setTimeout")
        .mockImplementation((run, ms) => later(run, ms === 9_000 ? 100 : ms));
      onTestFinished(() => {
        clock.mockRestore();
        timers.mockRestore();
      });
      const fake = await replica({
        watch: async function* (_, { signal }) {
          attempts++;
          const value = { id: 1, startRevision: start };
          if (confirms) yield { header: { revision: 7n }, response: { case: "started", value } };
          await once(signal, "abort");
        },
      });
      const onOutage = vi.fn();
      using watch = clientOf([fake], { onOutage }).watch({ prefix: "" }, { startRevision: start });
      watch.started().catch(() => {});
      await expect.poll(() => onOutage.mock.lastCall?.[0]?.message, { timeout: 4_000 }).toMatch(cause);
    },
  );

  test.each<[string, readonly (readonly Events[])[], string, readonly bigint[]]>([
    ["between revisions", [[{ revision: 5n, keys: "ab" }], [{ revision: 6n, keys: "c" }]], "abc", [0n, 6n]],
    [
      "within a revision that comes again whole",
      [[{ revision: 7n, keys: "ab", partial: true }], [{ revision: 7n, keys: "abc" }]],
      "abc",
      [0n, 7n],
    ],
    [
      "within it twice, in other parts each time",
      [
        [
          { revision: 7n, keys: "a", partial: true },
          { revision: 7n, keys: "b", partial: true },
        ],
        [{ revision: 7n, keys: "a", partial: true }],
        [{ revision: 7n, keys: "abc", partial: true }],
        [
          { revision: 7n, keys: "ab", partial: true },
          { revision: 7n, keys: "cd" },
        ],
      ],
      "abcd",
      [0n, 7n, 7n, 7n],
    ],
    ["after progress", [[{ revision: 7n, keys: "" }], [{ revision: 9n, keys: "a" }]], "a", [0n, 8n]],
    [
      "after progress that is before its start",
      [[{ revision: 2n, keys: "" }], [{ revision: 9n, keys: "a" }]],
      "a",
      [0n, 5n],
    ],
    ["before anything came", [[], [{ revision: 9n, keys: "a" }]], "a", [0n, 5n]],
  ])("%s goes on there", async (_where, streams, keys, starts) => {
    const { requests, client } = await watched(streams);
    let told = "";
    for await (const { key } of client.watch({ prefix: "" })) {
      told += textFrom(key);
      if (told.length === keys.length) break;
    }
    expect(told).toBe(keys);
    expect(requests.map(({ watches }) => watches[0]!.startRevision)).toEqual(starts);
  });
});

test("the revision of a watch leaves out changes that its loop has not got yet", async () => {
  const { client } = await watched([
    [
      { revision: 7n, keys: "ab" },
      { revision: 8n, keys: "c", partial: true },
      { revision: 8n, keys: "d" },
    ],
  ]);
  const watch = client.watch({ prefix: "" });
  await watch.started();
  const told = [watch.revision];
  for await (const _event of watch) {
    told.push(watch.revision);
    if (told.length === 5) break;
  }
  expect(told).toEqual([4n, 6n, 7n, 7n, 8n]);
});

test("a watch fails with the name of the limit if no replica has a free place", async () => {
  const fake = await replica({
    // biome-ignore lint/correctness/useYield: it is refused.
    watch: async function* () {
      throw wireError(Reason.LIMIT_EXCEEDED, Outcome.UNSPECIFIED, { subject: "watches_max", limit: 1n });
    },
  });
  const error = await failure(clientOf([fake]).watch({ key: "a" }).started());
  expect(error).toMatchObject({ reason: "limit-exceeded", facts: { subject: "watches_max" } });
});

test("a cache that reads its keys again waits until the replicas have a free place", async () => {
  const full = (subject: string) =>
    wireError(Reason.LIMIT_EXCEEDED, Outcome.UNSPECIFIED, { subject, limit: 1n });
  const readErrors = [undefined, full("streams_max"), full("streams_max")];
  const watchErrors = [
    wireError(Reason.COMPACTED, Outcome.UNSPECIFIED),
    full("watches_max"),
    full("watches_max"),
  ];
  const fake = await replica({
    kv: {
      rangeStream: async function* () {
        const error = readErrors.shift();
        if (error !== undefined) throw error;
        yield { header: fake.header(), revision: 5n };
      },
    },
    watch: async function* ({ watches: [target] }, { signal }) {
      const error = watchErrors.shift();
      if (error !== undefined) throw error;
      yield { header: fake.header(), response: { case: "started", value: { id: target!.id } } };
      yield { response: { case: "progress", value: { revision: 9n } } };
      await once(signal, "abort");
    },
  });
  using cache = await PrefixCache.open(clientOf([fake]));
  await cache.reached(9n);
  expect([readErrors, watchErrors]).toEqual([[], []]);
});

test("a watch ends with the reason compacted if another cluster answers after a failure", async () => {
  const clusterIds = [1n, 1n, 2n];
  const fake = await replica({
    watch: async function* ({ watches: [target] }) {
      const header = { clusterId: clusterIds.shift() ?? 2n };
      yield { header, response: { case: "started", value: { id: target!.id, startRevision: 5n } } };
      throw wireError(Reason.SHUTTING_DOWN, Outcome.UNSPECIFIED);
    },
  });
  const error = await failure(clientOf([fake]).watch({ key: "a" }).changes().next());
  expect(error).toMatchObject({ reason: "compacted", facts: { subject: "cluster" } });
  expect(clusterIds).toEqual([]);
});

test("a watch ends with the reason compacted if its state came from another cluster", async () => {
  const fake = await replica({
    watch: async function* ({ watches: [target] }) {
      yield { header: fake.header(), response: { case: "started", value: { id: target!.id } } };
      yield { response: { case: "progress", value: { revision: 9n } } };
    },
  });
  const changes = clientOf([fake]).watch({ key: "a" }, { current: true }).changes();
  await changes.next();
  fake.clusterId++;
  expect(await failure(changes.next())).toMatchObject({ reason: "compacted", facts: { subject: "cluster" } });
});

test("a watch keeps the options that it was created with, also on a new stream", async () => {
  const { requests, client } = await watched([[], [{ revision: 5n, keys: "a" }]]);
  const options: { only: "puts" | "deletes" } = { only: "puts" };
  const watch = client.watch({ key: "a" }, options);
  options.only = "deletes";
  await watch.changes().next();
  expect(requests.map(({ watches }) => watches[0]!.noPuts)).toEqual([false, false]);
});

test("a watch can be used by only one loop", async () => {
  const { client } = await watched([[{ revision: 5n, keys: "a" }]]);
  const watch = client.watch({ key: "a" });
  for await (const _ of watch) break;
  await expect(watch[Symbol.asyncIterator]().next()).rejects.toThrow(/one loop/);
});

test("a client that does nothing but watch learns the members, and goes on at one when its endpoint is gone", async () => {
  const other = await replica({
    watch: async function* ({ watches: [target] }) {
      const { id, startRevision } = target!;
      yield { response: { case: "started", value: { id, startRevision } } };
      const events = [{ keyValue: { key: new TextEncoder().encode("b"), modRevision: 6n, version: 1n } }];
      yield { response: { case: "events", value: { id, revision: 6n, events } } };
    },
  });
  const members = [{ id: 1n, clientUrl: other.url, kind: MemberKind.VOTER }];
  let client: Client | undefined;
  const given = await replica({
    cluster: { listMembers: () => ({ members }) },
    watch: async function* ({ watches: [target] }) {
      yield { response: { case: "started", value: { id: target!.id, startRevision: 5n } } };
      await expect.poll(() => client!.endpoints).toContain(other.url);
      void given.stop();
      throw wireError(Reason.SHUTTING_DOWN, Outcome.UNSPECIFIED);
    },
  });
  client = clientOf([given], { discover: true });
  for await (const { revision } of client.watch({ prefix: "" })) {
    expect(revision).toBe(6n);
    break;
  }
});

test.each(["", "app/"])(
  "a watch and a compare refuse an empty rangeEnd within the prefix %j, instead of taking one key",
  async (prefix) => {
    const store = clientOf([await replica()]).prefix(prefix);
    const keys = { key: "m", rangeEnd: "" };
    expect(() => store.watch(keys)).toThrow("rangeEnd must not be empty");
    const error = await failure(store.txn({ compares: [{ ...keys, exists: false }] }));
    expect(error).toMatchObject({ reason: "invalid-argument", facts: { subject: "rangeEnd" } });
  },
);
