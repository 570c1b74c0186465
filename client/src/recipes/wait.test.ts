import { describe, expect, onTestFinished, test, vi } from "vitest";
import { RstoreError } from "../errors.ts";
import type { Keyspace } from "../keyspace.ts";
import { Outages } from "../outage.ts";
import { lead } from "./election.ts";
import { withLock } from "./lock.ts";
import { Queue } from "./queue.ts";

const denied = new RstoreError("permission-denied", "the user has lost the right");

/** Each write fails with the next error. Without an error, the client finds itself behind another one in the line. */
function storeWith(errors: (RstoreError | undefined)[]): Keyspace {
  const row = (key: string, number: bigint) => ({
    key: new TextEncoder().encode(key),
    createRevision: number,
    lease: number,
  });
  const write = async () => {
    const error = errors.shift();
    if (error !== undefined) throw error;
    return { revision: 2n };
  };
  let lost = new AbortController();
  const store = {
    prefix: () => store,
    lease: async () => {
      lost = new AbortController();
      return { id: 2n, signal: lost.signal, revoke: async () => {} };
    },
    put: write,
    txn: write,
    range: async ({ prefix }: { prefix: string }) => ({
      revision: 2n,
      keyValues: prefix === "job/" ? [row("job/1", 1n)] : [],
    }),
    async *rangePages() {
      yield { revision: 2n, keyValues: [row("name/1", 1n), row("name/2", 2n)] };
    },
    watch() {
      lost.abort();
      throw new RstoreError("canceled", "the lease could not be renewed in time");
    },
    calls: {},
  };
  return store as unknown as Keyspace;
}

describe.each(["session-not-found", "lease-not-found", "future-revision"] as const)(
  "after the error %s of a new cluster",
  (reason) => {
    const error = new RstoreError(reason, "unknown in this cluster");

    test("a candidate stays in the election", async () => {
      await expect(lead(storeWith([error, denied]), "name", () => {}, { value: "a" })).rejects.toBe(denied);
    });

    test("a client goes on waiting for a lock", async () => {
      await expect(withLock(storeWith([undefined, error, denied]), "name", () => {})).rejects.toBe(denied);
    });

    test("a worker goes on waiting for a job", async () => {
      await expect(new Queue(storeWith([error, denied]), "name").take(() => {})).rejects.toBe(denied);
    });
  },
);

test.each<[string, (store: Keyspace) => Promise<unknown>]>([
  ["a candidate", (store) => lead(store, "name", () => {}, { value: "a" })],
  ["a wait for a lock", (store) => withLock(store, "name", () => {})],
  ["a worker", (store) => new Queue(store, "name").take(() => {})],
])("%s keeps its lease and reads again if the replicas have no room for a watch", async (_, wait) => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const listener = vi.fn();
  const store = storeWith([]);
  store.calls.outages = new Outages(listener);
  const lease = vi.spyOn(store, "lease");
  vi.spyOn(store, "range").mockResolvedValue({ revision: 2n, keyValues: [] } as never);
  const errors = ["streams_max", "watches_max"].map(
    (subject) => new RstoreError("limit-exceeded", "no room", { facts: { subject } }),
  );
  const next = () => Promise.reject(errors.shift() ?? denied);
  vi.spyOn(store, "watch").mockReturnValue({ [Symbol.asyncIterator]: () => ({ next }) } as never);
  const ended = wait(store).catch((error: unknown) => error);
  await vi.advanceTimersByTimeAsync(500);
  expect(errors).toHaveLength(1);
  await vi.runAllTimersAsync();
  expect(await ended).toBe(denied);
  expect(lease).toHaveBeenCalledOnce();
  expect(listener).not.toHaveBeenCalled();
});

test.each<[string, (store: Keyspace) => Promise<unknown>]>([
  ["a candidate finds another leader", (store) => lead(store, "name", () => {}, { value: "a" })],
  ["a worker finds no job", (store) => new Queue(store, "name").take(() => {})],
])("an outage ends when %s", async (_, wait) => {
  const noLeader = new RstoreError("no-leader", "no leader");
  const listener = vi.fn();
  const store = storeWith([]);
  store.calls.outages = new Outages(listener);
  vi.spyOn(store, "lease").mockRejectedValueOnce(noLeader);
  vi.spyOn(store, "range").mockResolvedValue({ revision: 2n, keyValues: [] } as never);
  vi.spyOn(store, "watch").mockThrow(denied);
  await expect(wait(store)).rejects.toBe(denied);
  expect(listener.mock.calls).toEqual([[noLeader], [undefined]]);
});

test.each<[string, (store: Keyspace) => Promise<unknown>]>([
  ["a candidate", (store) => lead(store, "name", () => {}, { value: "a" })],
  ["a wait for a lock", (store) => withLock(store, "name", () => {})],
  ["a worker", (store) => new Queue(store, "name").take(() => {})],
])("%s reports an outage if a slow store lets each lease end before its first use", async (_, wait) => {
  let nowMs = 0;
  const clock = vi.spyOn(performance, "now").mockImplementation(() => nowMs);
  onTestFinished(() => clock.mockRestore());
  const causes = ["first", "second"].map((which) => new RstoreError("lease-not-found", `${which} lease`));
  const listener = vi.fn();
  const canceled = new RstoreError("canceled", "the lease has ended");
  const store = storeWith([canceled, canceled]);
  store.calls.outages = new Outages(listener);
  const lease = vi.spyOn(store, "lease").mockRejectedValue(denied);
  for (const cause of causes) {
    lease.mockImplementationOnce(async () => {
      nowMs += 4_000;
      return { id: 2n, signal: AbortSignal.abort(cause), revoke: async () => {} } as never;
    });
  }
  await expect(wait(store)).rejects.toBe(denied);
  expect(listener.mock.calls).toEqual([[causes[1]]]);
});
