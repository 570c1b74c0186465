import { textFrom } from "@rstore/client";
import { describe, expect, it } from "vitest";
import { useCluster } from "../cluster/use-cluster.ts";

describe("the client with real replicas", () => {
  const cluster = useCluster(1);

  it("transactions return results with the types of their operations", async () => {
    const client = cluster().client();
    const { revision } = await client.put("t/a", "1");
    const result = await client.txn({
      compares: [
        { key: "t/a", modRevision: revision },
        { key: "t/b", exists: false },
        { prefix: "t/", version: 2n, is: "<" },
      ],
      success: [
        { type: "put", key: "t/b", value: "2", previous: true },
        { type: "get", key: "t/b" },
        { type: "range", prefix: "t/" },
        { type: "txn", compares: [{ key: "t/a", value: "2" }], failure: [{ type: "delete", key: "t/a" }] },
      ],
      failure: [{ type: "get", key: "t/a" }],
    });
    if (!result.succeeded) throw new Error("a compare failed");
    const [put, get, range, txn] = result.results;
    expect(put.previous).toBeUndefined();
    expect(textFrom(get.keyValue!.value)).toBe("2");
    expect(range.keyValues.map(({ key }) => textFrom(key))).toEqual(["t/a", "t/b"]);
    expect(txn).toMatchObject({ succeeded: false, results: [{ type: "delete", deleted: 1n }] });
    const other = await client.txn({
      compares: [{ key: "t/a", exists: true }],
      failure: [{ type: "get", key: "t/b" }],
    });
    expect(other.succeeded).toBe(false);
    expect(other.results[0]).toMatchObject({ type: "get", keyValue: { modRevision: result.revision } });
  });

  it("transact: concurrent increments are all counted", async () => {
    const clients = Array.from({ length: 4 }, () => cluster().client({ timeoutMs: 60_000 }));
    const count = (client: (typeof clients)[number]) =>
      client.transact(async (tx) => {
        const left = Number((await tx.getText("count")) ?? 0);
        tx.put("count", String(left + 1));
        expect(await tx.getText("count")).toBe(String(left + 1));
      });
    await Promise.all(Array.from({ length: 40 }, (_, at) => count(clients[at % 4]!)));
    expect(await clients[0]!.getText("count")).toBe("40");
  });

  it("transact: detects a key that was added to a list or removed from it", async () => {
    const client = cluster().client();
    await client.put("list/a", "1");
    for (const change of [() => client.put("list/b", "1"), () => client.delete("list/a")]) {
      let calls = 0;
      await client.transact(async (tx) => {
        const { length } = await tx.list("list/");
        if (calls++ === 0) await change();
        tx.put("length", String(length));
      });
      expect(calls).toBe(2);
    }
    expect(await client.getText("length")).toBe("1");
  });

  // The keys that a restore brings back have old revisions. Only the compacted history shows that there was one.
  it.each(["listed/", ""])(
    "transact: lists %j again if the history was compacted meanwhile",
    async (prefix) => {
      const client = cluster().client();
      let calls = 0;
      await client.prefix("restored/").transact(async (tx) => {
        await tx.list(prefix);
        if (calls++ === 0) await client.compact((await client.put("elsewhere", "1")).revision);
        tx.put("calls", String(calls));
      });
      expect(await client.getText("restored/calls")).toBe("2");
    },
  );

  it("transact: gives up if other clients change the key each time, and writes nothing", async () => {
    const client = cluster().client();
    const work = client.transact(
      async (tx) => {
        await tx.get("busy");
        await client.put("busy", "other");
        tx.put("busy", "mine");
      },
      { attemptsMax: 3 },
    );
    await expect(work).rejects.toMatchObject({ reason: "compare-failed", outcome: "not-applied" });
    await expect(work).rejects.toThrow(/3 times in a row.* or raise attemptsMax$/);
    expect(await client.getText("busy")).toBe("other");
  });

  it("keeps a lease alive, and its keys are deleted with it", async () => {
    const client = cluster().client();
    // Long enough for renewals on a busy machine.
    const ttlMs = 3_000;
    const lease = await client.lease({ ttlMs });
    await client.put("leased", "1", { lease });
    expect((await client.get("leased")).keyValue?.lease).toBe(lease.id);
    const started = performance.now();
    // This is longer than the lease lasts without a renewal.
    await expect.poll(() => performance.now() - started, { timeout: 60_000 }).toBeGreaterThan(3 * ttlMs);
    expect(await client.getText("leased")).toBe("1");
    expect(lease.signal.aborted).toBe(false);
    await lease.revoke();
    expect(lease.signal.aborted).toBe(true);
    expect(await client.getText("leased")).toBeUndefined();
    await expect(client.put("leased", "2", { lease })).rejects.toMatchObject({ reason: "lease-not-found" });
  });

  it("removes the prefix from keys in all calls of a keyspace with a prefix", async () => {
    const client = cluster().client();
    const app = client.prefix("app/").prefix("x/");
    await client.put("app/y", "outside");
    const watch = app.watch({ prefix: "" });
    await watch.started();
    await app.putJson("a", { deep: [1] });
    await app.put("b", "2");
    expect(await client.getJson("app/x/a")).toEqual({ deep: [1] });
    expect(await app.getJson("a")).toEqual({ deep: [1] });
    const keys = async (keyValues: AsyncIterable<{ readonly key: Uint8Array }>) => {
      const all: string[] = [];
      for await (const { key } of keyValues) all.push(textFrom(key));
      return all;
    };
    expect((await app.range()).keyValues.map(({ key }) => textFrom(key))).toEqual(["a", "b"]);
    expect(await keys(app.scan())).toEqual(["a", "b"]);
    expect(await keys(app.scan({ key: "b", reverse: true }))).toEqual(["b"]);
    const { results } = await app.txn({ success: [{ type: "range", key: "a" }] });
    expect(results[0]!.type === "range" && results[0]!.keyValues.length).toBe(2);
    expect(
      (await app.delete("a", { toEnd: true, previous: true })).previous.map(({ key }) => textFrom(key)),
    ).toEqual(["a", "b"]);
    expect(await client.getText("app/y")).toBe("outside");
    const seen: string[] = [];
    for await (const { type, key } of watch) if (seen.push(`${type} ${textFrom(key)}`) === 4) break;
    expect(seen).toEqual(["put a", "put b", "delete a", "delete b"]);
  });

  it("scans more keys than fit into a response, at one revision", async () => {
    const client = cluster().client({ timeoutMs: 120_000 });
    const value = new Uint8Array(100_000);
    await Promise.all(Array.from({ length: 100 }, (_, i) => client.put(`s/${100 + i}`, value)));
    let count = 0;
    for await (const { key } of client.scan({ prefix: "s/" })) {
      if (count === 0) await client.delete("s/", { prefix: true });
      expect(textFrom(key)).toBe(`s/${100 + count}`);
      count++;
    }
    expect(count).toBe(100);
  });
});
