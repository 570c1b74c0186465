import { acquireLock, Client, PrefixCache } from "@rstore/client";
import { describe, expect, it } from "vitest";
import { useCluster } from "../cluster/use-cluster.ts";

/** Longer than a test, so that a key is never deleted because its lease has expired. */
const ttlMs = 3_600_000;

describe("the end of a block with `using`", () => {
  const cluster = useCluster(1);

  const count = async (prefix: string) => (await cluster().client().range({ prefix })).count;

  it("revokes a lease and releases a lock before it closes their client, also after an error", async () => {
    const block = async (given: Client): Promise<void> => {
      await using client = given;
      await using lease = await client.lease({ ttlMs });
      await using lock = await acquireLock(client, "thrown/lock", { ttlMs });
      await lock.put("thrown/key", "", { lease });
      throw new Error(`${await count("thrown/")} keys`);
    };
    const client = ownClient();
    await expect(block(client)).rejects.toThrow("2 keys");
    expect(await count("thrown/")).toBe(0n);
    await expect(client.get("a")).rejects.toMatchObject({ reason: "closed" });
  });

  it("keeps the error of the block if a lease or a lock can't be given up", async () => {
    const block = async (client: Client): Promise<void> => {
      await using _lease = await client.lease();
      await using _lock = await acquireLock(client, "kept");
      client.close();
      throw new Error("of the block");
    };
    await expect(block(ownClient())).rejects.toThrow("of the block");
  });

  // TypeScript refuses such a declaration. JavaScript would throw a TypeError, and renew the lease for ever.
  it.each([
    ["lease", (client: Client) => client.lease({ ttlMs })],
    ["lock", (client: Client) => acquireLock(client, "unawaited", { ttlMs })],
  ])("gives up a %s whose declaration lacks `await`", async (_kind, take) => {
    const held = await take(cluster().client());
    {
      using _held = held as unknown as Disposable;
    }
    await expect.poll(() => held.signal.aborted).toBe(true);
    await expect.poll(() => count("unawaited/")).toBe(0n);
  });

  it("ends a watch whose loop waits for a change", async () => {
    let next: Promise<IteratorResult<unknown>>;
    {
      using watch = cluster().client().watch({ key: "unchanged" });
      await watch.started();
      next = watch[Symbol.asyncIterator]().next();
    }
    expect((await next).done).toBe(true);
  });

  it("ends a watch that has no loop", async () => {
    const watch = cluster().client().watch({ key: "unchanged" });
    {
      await using started = watch;
      await started.started();
    }
    expect((await watch.changes().next()).done).toBe(true);
  });

  it("closes a cache", async () => {
    const cache = await PrefixCache.open(cluster().client().prefix("cached/"));
    {
      await using _closed = cache;
    }
    await expect(cache.reached(1n << 60n)).rejects.toThrow("the cache is closed");
  });

  it("does not release the lock of the next holder after an earlier release", async () => {
    const client = cluster().client();
    const first = await acquireLock(client, "twice", { ttlMs });
    const waiting = acquireLock(client, "twice", { ttlMs });
    await first.release();
    await using second = await waiting;
    await first[Symbol.asyncDispose]();
    await second.put("twice-written", "second");
    await expect(first.put("twice-written", "first")).rejects.toMatchObject({ reason: "lease-not-found" });
  });

  it("is what releases a lock, and the signal in its options is not", async () => {
    const client = cluster().client();
    const stopping = new AbortController();
    await using lock = await acquireLock(client, "aborted", { ttlMs, signal: stopping.signal });
    stopping.abort();
    expect(lock.signal.aborted).toBe(true);
    const other = acquireLock(client, "aborted", { ttlMs, waitMs: 0 });
    await expect(other).rejects.toMatchObject({ facts: { subject: "waitMs" } });
    expect(await count("aborted/")).toBe(1n);
  });

  function ownClient(): Client {
    return new Client({ endpoints: cluster().replicas.map(({ clientUrl }) => clientUrl) });
  }
});
