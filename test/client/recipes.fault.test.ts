import {
  type Client,
  lead,
  leaders,
  PrefixCache,
  Queue,
  RstoreError,
  type Turn,
  textFrom,
  withLock,
} from "@rstore/client";
import { describe, expect, it, onTestFinished } from "vitest";
import type { Cluster } from "../cluster/cluster.ts";
import { kvAt } from "../cluster/services.ts";
import { clusterForTest, useCluster } from "../cluster/use-cluster.ts";
import { Gate } from "./gate.ts";
import { PausedProgram } from "./paused-program.ts";

/** Replicas raise the TTL to their minimum. */
const ttlMs = 1;
const patient = { timeoutMs: 30_000 };

/** One replica, and a client that reaches it only through a gate. */
async function gated() {
  const gate = await Gate.open();
  onTestFinished(() => gate.close());
  const cluster = await clusterForTest(0);
  const replica = await cluster.addReplica({ clientAdvertise: gate.url });
  gate.leadTo(replica.clientUrl);
  await cluster.bootstrap(replica);
  return { gate, replica, client: cluster.client({ endpoints: [gate.url], ...patient }) };
}

/** Repeatedly kills the leader while the work continues. */
async function killLeaders(cluster: Cluster, times: number, progress: () => number): Promise<void> {
  for (let at = 0; at < times; at++) {
    const before = progress();
    await expect.poll(progress).toBeGreaterThan(before + 3);
    const leader = await cluster.leader();
    await leader.kill();
    await cluster.leader();
    await leader.start();
  }
}

describe("a lock", () => {
  it("has one holder at a time, with increasing tokens, while leaders are killed", async () => {
    const cluster = await clusterForTest(3);
    const clients = [cluster.client(patient), cluster.client(patient), cluster.client(patient)];
    const tokens: bigint[] = [];
    let isOver = false;
    let holders = 0;
    const work = async (client: Client) => {
      while (!isOver) {
        await withLock(client, "locks/a", async (lock) => {
          expect(++holders).toBe(1);
          const count = Number((await client.getText("count")) ?? 0);
          await lock.put("count", String(count + 1));
          tokens.push(lock.token);
          holders--;
        });
      }
    };
    const working = Promise.all(clients.map(work));
    await killLeaders(cluster, 2, () => tokens.length);
    isOver = true;
    await working;
    expect(Number(await clients[0]!.getText("count"))).toBe(tokens.length);
    expect(tokens).toEqual(tokens.toSorted((a, b) => Number(a - b)));
    expect(new Set(tokens).size).toBe(tokens.length);
  });

  it("passes to the next client when its holder is suspended, and the old holder can't write with it afterwards", async () => {
    const cluster = await clusterForTest(3);
    const client = cluster.client(patient);
    const endpoints = cluster.replicas.map(({ clientUrl }) => clientUrl);
    const holder = new PausedProgram(
      endpoints,
      `await rstore.withLock(client, "locks/b", async (lock) => {
        console.log(String(lock.token));
        // Like a long calculation, this does not check whether the lock is lost.
        const until = performance.now() + 500;
        for (let turns = 0; turns < 1e9 && performance.now() < until; turns++);
        await lock.put("written-by", "the first").then(() => console.log("written"), (e) => console.log(e.reason));
        console.log(lock.signal.aborted);
      }, { ttlMs: 1 }).catch(() => {});
      client.close();`,
    );
    await expect.poll(() => holder.lines.length).toBe(1);
    holder.pause();
    const token = await withLock(client, "locks/b", async (lock) => {
      await lock.put("written-by", "the second");
      return lock.token;
    });
    expect(token).toBeGreaterThan(BigInt(holder.lines[0]!));
    holder.resume();
    await expect.poll(() => holder.lines.slice(1)).toEqual(["lease-not-found", "true"]);
    expect(await client.getText("written-by")).toBe("the second");
  });

  it("informs its holder after it was cut off for too long", async () => {
    const { gate, client } = await gated();
    const got = Promise.withResolvers<Turn>();
    const held = withLock(
      client,
      "locks/c",
      async (lock) => {
        got.resolve(lock);
        await new Promise((resolve) => lock.signal.addEventListener("abort", resolve));
        return lock.signal.reason;
      },
      { ttlMs },
    );
    const lock = await got.promise;
    gate.cut();
    await expect.poll(() => lock.signal.aborted).toBe(true);
    gate.heal();
    expect(await held).toMatchObject({ reason: "lease-not-found" });
    const next = await withLock(client, "locks/c", (lock) => lock.token);
    expect(next).toBeGreaterThan(lock.token);
  });
});

describe("an election", () => {
  it("replaces a suspended leader, which takes part again afterwards", async () => {
    const cluster = await clusterForTest(3);
    const client = cluster.client(patient);
    const endpoints = cluster.replicas.map(({ clientUrl }) => clientUrl);
    const seen: (string | undefined)[] = [];
    const watching = new AbortController();
    const observing = (async () => {
      for await (const leader of leaders(client, "leaders/a", { signal: watching.signal })) seen.push(leader);
    })().catch(() => {});
    const first = new PausedProgram(
      endpoints,
      `await rstore.lead(client, "leaders/a", async (leader) => {
        console.log(String(leader.token));
        await new Promise((resolve) => leader.signal.addEventListener("abort", resolve));
      }, { value: "first", ttlMs: 1 });`,
    );
    await expect.poll(() => seen.at(-1)).toBe("first");
    // Others see the leader before it knows itself that it leads.
    await expect.poll(() => first.lines.length).toBe(1);
    const resigned = new AbortController();
    const elected = Promise.withResolvers<void>();
    const second = lead(
      client,
      "leaders/a",
      (leader) => {
        elected.resolve();
        return new Promise<bigint>((resolve) =>
          leader.signal.addEventListener("abort", () => resolve(leader.token)),
        );
      },
      // The TTL is long enough for the failover after a killed replica.
      { value: "second", ttlMs: 20_000, signal: resigned.signal },
    );
    first.pause();
    await expect.poll(() => seen.at(-1)).toBe("second");
    await elected.promise;
    await (await cluster.leader()).kill();
    first.resume();
    await cluster.leader();
    expect(seen.filter((leader) => leader !== undefined)).toEqual(["first", "second"]);
    resigned.abort();
    const token = await second;
    await expect.poll(() => seen.at(-1)).toBe("first");
    await expect.poll(() => first.lines.length).toBe(2);
    const [before, after] = first.lines.map(BigInt);
    expect([before! < token, token < after!]).toEqual([true, true]);
    watching.abort();
    await observing;
  });
});

describe("a queue", () => {
  it("loses no job while leaders are killed, and keeps their order for a single worker", async () => {
    const cluster = await clusterForTest(3);
    const client = cluster.client(patient);
    const queue = new Queue(client, "queues/a");
    const done: string[] = [];
    const stop = new AbortController();
    const working = (async () => {
      while (!stop.signal.aborted) {
        await queue
          .take(({ value }) => void done.push(textFrom(value)), { signal: stop.signal })
          .catch((error: unknown) => {
            if (error instanceof RstoreError && error.reason === "closed") stop.abort();
          });
      }
    })();
    let pushed = 0;
    let isOver = false;
    const pushing = (async () => {
      while (!isOver) await queue.push(String(pushed++), String(pushed++));
    })();
    await killLeaders(cluster, 2, () => done.length);
    isOver = true;
    await pushing;
    await expect.poll(() => new Set(done).size).toBe(pushed);
    stop.abort();
    await working;
    expect([...new Set(done)]).toEqual(Array.from({ length: pushed }, (_, at) => String(at)));
    expect(await queue.length()).toBe(0);
  });

  it("gives the job of a suspended worker to another one", async () => {
    const cluster = await clusterForTest(3);
    const client = cluster.client(patient);
    const queue = new Queue(client, "queues/b");
    await queue.push("job");
    const first = new PausedProgram(
      cluster.replicas.map(({ clientUrl }) => clientUrl),
      `const queue = new rstore.Queue(client, "queues/b");
      await queue.take(async ({ token, signal }) => {
        console.log(String(token));
        await new Promise((resolve) => signal.addEventListener("abort", resolve));
      }, { ttlMs: 1 }).catch((error) => console.log(error.reason));
      client.close();`,
    );
    await expect.poll(() => first.lines.length).toBe(1);
    first.pause();
    const token = await queue.take(({ value, token }) => {
      expect(textFrom(value)).toBe("job");
      return token;
    });
    expect(token).toBeGreaterThan(BigInt(first.lines[0]!));
    first.resume();
    await expect.poll(() => first.lines.at(-1)).toBe("lease-not-found");
    expect(await queue.length()).toBe(0);
  });
});

describe("a cache", () => {
  const mirrorOf = () => {
    const mirror = new Map<string, string>();
    const onChange = (events: readonly { type: string; key: Uint8Array; value: Uint8Array }[]) => {
      for (const { type, key, value } of events) {
        if (type === "put") mirror.set(textFrom(key), textFrom(value));
        else mirror.delete(textFrom(key));
      }
    };
    return { mirror, onChange };
  };
  const cluster = useCluster(3);

  async function expectEqual(cache: PrefixCache, client: Client, mirror: Map<string, string>): Promise<void> {
    await cache.reached((await client.put("c/last", "1")).revision);
    const { keyValues } = await client.range({ prefix: "c/" });
    const stored = keyValues.map(({ key, value }) => [textFrom(key).slice(2), textFrom(value)]);
    const cached = [...cache.values()].map(({ key, value }) => [textFrom(key), textFrom(value)]);
    expect(cached.toSorted()).toEqual(stored);
    expect([...mirror].toSorted()).toEqual(stored);
  }

  it("equals the store's content while leaders are killed", async () => {
    const client = cluster().client(patient);
    const { mirror, onChange } = mirrorOf();
    const cache = await PrefixCache.open(client.prefix("c/"), { onChange });
    let written = 0;
    let isOver = false;
    const writing = (async () => {
      for (; !isOver; written++) {
        if (written % 3 === 2) await client.delete(`c/${(written * 7) % 20}`);
        else await client.put(`c/${(written * 7) % 20}`, String(written));
      }
    })();
    await killLeaders(cluster(), 2, () => written);
    isOver = true;
    await writing;
    await expectEqual(cache, client, mirror);
    cache.close();
    await expect.poll(() => attempt(() => cache.get("1"))).toBe("closed");
  });

  it("is read again after it was cut off for longer than the history is kept", async () => {
    const { gate, replica, client } = await gated();
    await client.put("c/gone", "1");
    await client.put("c/stays", "1");
    const { mirror, onChange } = mirrorOf();
    const cache = await PrefixCache.open(client.prefix("c/"), { onChange });
    gate.cut();
    const kv = kvAt(replica.clientUrl);
    const bytes = (text: string) => new TextEncoder().encode(text);
    await kv.delete({ key: bytes("c/gone") });
    const { revision } = await kv.put({ key: bytes("c/new"), value: bytes("1") });
    await kv.compact({ revision });
    gate.heal();
    await expectEqual(cache, client, mirror);
    expect([...mirror.keys()].toSorted()).toEqual(["last", "new", "stays"]);
  });
});

function attempt(read: () => unknown): unknown {
  try {
    return read();
  } catch (error) {
    return (error as { readonly reason?: string }).reason;
  }
}
