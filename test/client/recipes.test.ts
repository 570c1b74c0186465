import { getEventListeners, once } from "node:events";
import { lead, leaders, PrefixCache, Queue, type Turn, textFrom, withLock } from "@rstore/client";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { useCluster } from "../cluster/use-cluster.ts";

const ttlMs = 3_000;

describe("recipes with a real replica", () => {
  const cluster = useCluster(1);

  /** Changes keys during a task, and returns why the signal of the task was aborted. */
  const reasonAfter =
    (change: () => Promise<unknown>) =>
    async ({ signal }: Pick<Turn, "signal">) => {
      await Promise.all([once(signal, "abort"), change()]);
      return signal.reason.message;
    };

  /** Like the signal of the package abort-controller, this is no instance of AbortSignal and has no reason. */
  const foreignSignal = () => Object.assign(new EventTarget(), { aborted: false }) as AbortSignal;

  it("the signal of a polyfill ends watches, caches and waits", async () => {
    const client = cluster().client();
    const signal = foreignSignal();
    await withLock(client, "foreign/lock", async () => {
      const cache = await PrefixCache.open(client.prefix("foreign/"), { signal });
      const names = leaders(client, "foreign/election", { signal });
      await names.next();
      const waits = [
        cache.reached(1_000_000n),
        names.next(),
        client.watch({ key: "foreign/key" }, { signal })[Symbol.asyncIterator]().next(),
        withLock(client, "foreign/lock", () => {}, { signal }),
        new Queue(client, "foreign/queue").take(() => {}, { signal }),
      ].map((wait) => wait.catch((error) => error.reason));
      await expect.poll(() => cache.size).toBe(2);
      Object.assign(signal, { aborted: true }).dispatchEvent(new Event("abort"));
      expect(await Promise.all(waits)).toEqual(waits.map(() => "canceled"));
    });
  });

  it("finished and failed work leaves no listener on a signal that is never aborted", async () => {
    const client = cluster().client();
    const signal = foreignSignal();
    const queue = new Queue(client, "lasting/queue");
    await queue.push("job");
    for await (const _ of client.scan({ prefix: "lasting/", signal }));
    await queue.take(() => {}, { signal });
    await withLock(client, "lasting/lock", () => {}, { signal });
    client.close();
    const failing = [
      client.watch({ key: "lasting/key" }, { signal }).started(),
      PrefixCache.open(client, { signal }),
      leaders(client, "lasting/election", { signal }).next(),
    ];
    await Promise.all(failing.map((call) => expect(call).rejects.toMatchObject({ reason: "closed" })));
    expect(getEventListeners(signal, "abort")).toEqual([]);
  });

  it("a lock informs its holder when another client deletes its key", async () => {
    const client = cluster().client();
    const task = reasonAfter(() => client.delete("deleted/", { prefix: true }));
    expect(await withLock(client, "deleted", task, { ttlMs })).toMatch(/^the key deleted\/\w+ was deleted/);
  });

  it("a lock informs its holder when another client takes the lease off its key", async () => {
    const client = cluster().client();
    const task = reasonAfter(async () => {
      const { keyValues } = await client.range({ prefix: "replaced/" });
      await client.put(keyValues[0]!.key, "");
    });
    expect(await withLock(client, "replaced", task, { ttlMs })).toContain("or replaced");
  });

  it("the store refuses a write of a lock that is lost before its holder can notice", async () => {
    const client = cluster().client();
    const task = async (lock: Turn): Promise<void> => {
      await client.delete("fenced/", { prefix: true });
      await lock.put("unfenced", "1");
    };
    await expect(withLock(client, "fenced", task, { ttlMs: 600_000 })).rejects.toThrow("nothing was written");
    expect(await client.getText("unfenced")).toBeUndefined();
  });

  it("a client that gives up its wait for a lock leaves no key in the line", async () => {
    const client = cluster().client();
    await withLock(client, "given-up", async () => {
      const waiting = withLock(client, "given-up", () => {}, { waitMs: 0 });
      await expect(waiting).rejects.toMatchObject({ reason: "deadline-exceeded" });
      expect((await client.range({ prefix: "given-up/" })).keyValues).toHaveLength(1);
    });
  });

  it("the writes of a lock follow their options, and refuse those that they can't follow", async () => {
    const client = cluster().client();
    const lease = await client.lease();
    await withLock(client, "writer", async (lock) => {
      await lock.put("written/a", "1", { lease });
      const conditional = lock.put("written/a", "2", { expectedModRevision: 0n } as never);
      await expect(conditional).rejects.toMatchObject({ facts: { subject: "expectedModRevision" } });
      await expect(lock.txn({}, { signal: AbortSignal.abort() })).rejects.toMatchObject({
        reason: "canceled",
      });
      expect((await client.get("written/a")).keyValue).toMatchObject({ lease: lease.id, version: 1n });
      await lock.delete("written/", { prefix: true });
    });
    expect(await client.getText("written/a")).toBeUndefined();
  });

  it("a queue informs its worker when another client deletes the claim of its job", async () => {
    const client = cluster().client();
    const queue = new Queue(client, "claimed");
    await queue.push("job");
    const task = reasonAfter(() => client.delete("claimed/claim/", { prefix: true }));
    await expect(queue.take(task, { ttlMs })).rejects.toThrow("another worker repeats the job");
    expect(await queue.length()).toBe(1);
  });

  it("the claim of a job ends with the lease of its worker, and the job stays", async () => {
    const client = cluster().client();
    const queue = new Queue(client, "failed");
    await queue.push("job");
    await expect(queue.take(() => Promise.reject(new Error("the task fails")))).rejects.toThrow(
      "the task fails",
    );
    expect((await client.range({ prefix: "failed/claim/" })).keyValues).toEqual([]);
    expect(await queue.take(({ value }) => textFrom(value))).toBe("job");
  });

  it("a queue takes the jobs of many pushes at once, each at its first attempt", async () => {
    const client = cluster().client();
    const txn = vi.spyOn(Object.getPrototypeOf(client.prefix("many/")), "txn");
    onTestFinished(() => txn.mockRestore());
    await Promise.all(Array.from({ length: 50 }, (_, at) => new Queue(client, "many").push(String(at))));
    expect(txn).toHaveBeenCalledTimes(50);
    const { keyValues } = await client.range({ prefix: "many/job/" });
    expect(new Set(keyValues.map(({ value }) => textFrom(value))).size).toBe(50);
  });

  it("a queue keeps the jobs of a push together, and behind those of earlier pushes", async () => {
    const queue = new Queue(cluster().client(), "order");
    const take = () => queue.take(({ value }) => textFrom(value));
    const eleven = [..."abcdefghijk"];
    await queue.push(...eleven);
    const taken = [await take()];
    await Promise.all([queue.push("1", "2"), queue.push("1", "2")]);
    await queue.push("last");
    while ((await queue.length()) > 0) taken.push(await take());
    expect(taken).toEqual([...eleven, "1", "2", "1", "2", "last"]);
  });

  it("a queue keeps the order of pushes beside jobs that were put under other names", async () => {
    const client = cluster().client();
    const queue = new Queue(client, "foreign");
    const names = Array.from({ length: 12 }, (_, at) => `0a${at}`);
    await Promise.all(names.map((name) => client.put(`foreign/job/${name}`, "other")));
    const jobs = [..."abcdefghij"];
    for (const job of jobs) await queue.push(job);
    const { keyValues } = await client.range({ prefix: "foreign/job/", limit: jobs.length });
    expect(keyValues.map(({ value }) => textFrom(value))).toEqual(jobs);
  });

  it("a queue takes jobs that were put under names that are not UTF-8", async () => {
    const client = cluster().client();
    const queue = new Queue(client, "latin");
    for (const name of ["é", "ü"]) await client.put(Buffer.from(`latin/job/${name}`, "latin1"), name);
    const both = await queue.take(async (first) => [first, await queue.take((second) => second)]);
    expect(both.map(({ value }) => textFrom(value))).toEqual(["é", "ü"]);
    expect((await client.range({ prefix: "latin/" })).count).toBe(0n);
  });

  it("recipes refuse an option that they don't have", async () => {
    const client = cluster().client();
    const queue = new Queue(client, "options");
    await queue.push("job");
    const wrong: object = { timeoutMs: 500 };
    for (const call of [
      () => withLock(client, "options/lock", () => {}, wrong),
      () => lead(client, "options/leader", () => {}, { value: "", ...wrong }),
      () => leaders(client, "options/leader", wrong).next(),
      () => queue.take(() => {}, wrong),
      () => PrefixCache.open(client, wrong),
    ]) {
      await expect(call()).rejects.toMatchObject({
        reason: "invalid-argument",
        facts: { subject: "timeoutMs" },
      });
    }
  });

  it("workers that start at once claim the jobs of a queue in order, with at most three attempts each", async () => {
    const queue = new Queue(cluster().client(), "crowded");
    const jobs = Array.from({ length: 96 }, (_, at) => String(at));
    await queue.push(...jobs);
    const txn = vi.spyOn(Object.getPrototypeOf(cluster().client().prefix("")), "txn");
    onTestFinished(() => txn.mockRestore());
    const taken = await Promise.all(jobs.map(() => queue.take((job) => job)));
    taken.sort((a, b) => Number(a.token - b.token));
    expect(taken.map(({ value }) => textFrom(value))).toEqual(jobs);
    // One more transaction removes the job.
    expect(txn.mock.calls.length).toBeLessThanOrEqual(4 * jobs.length);
  });
});
