import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { type Keyspace, textFrom } from "@rstore/client";
import { describe, expect, it, onTestFinished } from "vitest";
import { adoptStores } from "../../examples/sharded/kubernetes.ts";
import type {} from "../../examples/sharded/main.ts";
import { Mover } from "../../examples/sharded/mover.ts";
import { ShardMap } from "../../examples/sharded/shard-map.ts";
import { ShardedKeys } from "../../examples/sharded/sharded-keys.ts";
import { chooseStore, shardOf, shards } from "../../examples/sharded/shards.ts";
import { acceptShard, expectOneStore, Stores } from "../../examples/sharded/stores.ts";
import { bodyMaxBytes } from "../../examples/sharded/values.ts";
import type { Cluster } from "../cluster/cluster.ts";
import { eventually } from "../cluster/eventually.ts";
import { clusterForTest, useCluster } from "../cluster/use-cluster.ts";
import { ShardedGateway } from "./sharded-gateway.ts";
import { readKey, ShardedWriter } from "./sharded-writer.ts";

const writerCount = 16;

/** The address of a store: the client URLs of all its replicas. */
const urlOf = (store: Cluster) => store.replicas.map(({ clientUrl }) => clientUrl).join();
const setStores = (map: Cluster, ...stores: readonly Cluster[]) =>
  map.client().put("sharded/map/stores", stores.map(urlOf).join(" "));

describe("examples/sharded", () => {
  it("loses and revives nothing while stores come and go, a gateway stands still, and another and the leader of a store are killed", async () => {
    const [first, second, third] = await Promise.all([
      clusterForTest(1),
      clusterForTest(3),
      clusterForTest(1),
    ]);
    // The count includes the shards that are on their way: up to eight for each gateway.
    const partlyMoved = (gateway: ShardedGateway, to: Cluster) =>
      eventually("some shards have moved", async () => (await gateway.status()).stores[urlOf(to)]! > 21, {
        intervalMs: 2,
      });

    await setStores(first, first);
    const [paused, killed] = await Promise.all([
      ShardedGateway.start(first, onTestFinished),
      ShardedGateway.start(first, onTestFinished),
    ]);
    const gateways = [paused, killed];
    const writers = Array.from({ length: writerCount }, (_, at) => new ShardedWriter(`w${at}`, gateways));
    await killed.settled([first].map(urlOf));

    await setStores(first, first, second);
    await partlyMoved(killed, second);
    gateways.splice(0, 1);
    paused.signal("SIGSTOP");
    await killed.settled([first, second].map(urlOf));

    await setStores(first, second, third);
    await partlyMoved(killed, third);
    gateways.splice(0, 1, paused);
    paused.signal("SIGCONT");
    killed.signal("SIGKILL");
    await (await second.leader()).kill();
    await paused.settled([second, third].map(urlOf));
    await Promise.all(writers.map((writer) => writer.end()));

    const reader = await ShardedGateway.start(first, onTestFinished);
    const wrong: string[] = writers.flatMap(({ wrongReads }) => wrongReads);
    let count = 0;
    for (const { possible } of writers) {
      await Promise.all(
        [...possible].map(async ([key, values]) => {
          const found = await readKey(reader, key);
          if (found !== undefined) count++;
          if (!values.includes(found)) wrong.push(`${key} is ${found}, not ${values.join(" or ")}`);
        }),
      );
    }
    expect(wrong).toEqual([]);
    const counts = [first, second, third].map((store) =>
      store.client().range({ prefix: "sharded/keys/", countOnly: true }),
    );
    const stored = (await Promise.all(counts)).map((range) => Number(range.count));
    expect(stored[0]).toBe(0);
    expect(stored[1]! + stored[2]!).toBe(count);
  });

  const store = useCluster(1);

  it("answers like a replica", async () => {
    const gateway = await ShardedGateway.start(store(), onTestFinished);
    expect(await gateway.status()).toMatchObject({ problem: expect.stringContaining("sharded/map/stores") });
    await setStores(store(), store());
    await gateway.settled([urlOf(store())]);
    const text = { "content-type": "text/plain" };
    const form = { "content-type": "application/x-www-form-urlencoded" };
    const requests: readonly (readonly [path: string, request?: RequestInit])[] = [
      ["/key/a%2Fb", { method: "PUT", body: '{"n": 12345678901234567890}' }],
      ["/key/a/b"],
      ["/key/a/b?raw"],
      ["/key/a/b?raw=true"],
      ["/key/a/b?raw=false"],
      ["/key/a/b?from=/?page=1&raw"],
      ["/key/a/b", { method: "HEAD" }],
      ["/key/%FF%00", { method: "PUT", body: new Uint8Array([0xff, 0x00]), headers: text }],
      ["/key/%FF%00"],
      ["/key/c", { method: "PUT", body: "just text", headers: text }],
      ["/key/c"],
      ["/key/c", { method: "DELETE" }],
      ["/key/c", { method: "DELETE" }],
      ["/key/c"],
      ["/key/c", { method: "POST", body: "1" }],
      ["/key/%EF%BB%BFd?other", { method: "PUT", body: "\ufeff1", headers: text }],
      ["/key/%EF%BB%BFd"],
      ["/key/e", { method: "PUT", body: Buffer.from("\ufeff1") }],
      ["/key/e"],
      ["/key/f", { method: "PUT", body: "1", headers: text }],
      ["/key/f", { method: "DELETE", body: "release=1.2", headers: form }],
    ];
    const refused: typeof requests = [
      ["/key/c", { method: "PUT", body: "just text", headers: { "content-type": "application/json" } }],
      ["/key/e?cas=0", { method: "PUT", body: "2", headers: text }],
      ["/key/e?from=/?page=1&cas=0", { method: "PUT", body: "2", headers: text }],
      ["/key/e?recurse", { method: "DELETE" }],
      ["/key/a/b?raw=0"],
      ["/key/e", { method: "DELETE", body: "prevIndex=7", headers: form }],
      ["/key/e", { method: "PUT", body: "2", headers: { "if-none-match": "*" } }],
      ["/key/e", { method: "DELETE", headers: { "if-match": '"7"' } }],
      ["/key/%"],
      ["/key/"],
      [`/key/${"x".repeat(1_025)}`],
      ["/key/c", { method: "PUT", body: new Uint8Array(2 ** 21), headers: text }],
    ];
    const ask = async (url: string, [path, request]: (typeof requests)[number]) => {
      const response = await fetch(`${url}${path}`, request);
      const type = response.headers.get("content-type");
      return { path, status: response.status, type, body: await response.text() };
    };
    for (const request of requests) {
      const expected = await ask(urlOf(store()), request);
      const answer = await ask(gateway.url, request);
      expect(withFields(answer)).toEqual(withFields(expected));
      // Numbers are not rounded.
      const number = "12345678901234567890";
      expect(answer.body.includes(number)).toBe(expected.body.includes(number));
    }
    for (const request of refused) {
      const expected = await ask(urlOf(store()), request);
      const answer = await ask(gateway.url, request);
      expect(answer.status, answer.path).toBe(expected.status);
      expect(JSON.parse(answer.body)).toMatchObject({ outcome: "not-applied" });
    }
    expect(await gateway.stop()).toBe(0);
  });

  it("lists a removed store while a shard is on its way there, because it may have the only copy", async () => {
    const keys = store().client().prefix("undone/");
    await keys.put("stores", "http://old");
    await keys.putJson("shards/00", { store: "http://new", epoch: 2, from: "http://old" });
    expect((await ShardMap.open(keys)).describe().stores).toEqual({ "http://old": 1, "http://new": 1 });
  });

  it("reports refused shards that no other gateway has moved, and refuses an address that mixes two stores", async () => {
    const target = await clusterForTest(1);
    const moverOf = async (prefix: string) => {
      const keys = target.client().prefix(prefix);
      await keys.put("stores", urlOf(target));
      const map = await ShardMap.open(keys);
      // This gateway's copy of the map lags.
      map.place = () => undefined;
      return new Mover(map, new Stores());
    };
    const [fast, slow, ofAnotherMap] = [await moverOf("a/"), await moverOf("a/"), await moverOf("b/")];
    for (const mover of [fast, slow, ofAnotherMap]) await mover.settleAll();
    expect(slow.problem ?? "").not.toContain("refuses shards");
    expect(ofAnotherMap.problem).toContain("refuses shards");

    const twoStores = `${urlOf(store())},${urlOf(target)}`;
    const keys = store().client().prefix("comma/");
    await keys.put("stores", twoStores);
    const stores = new Stores();
    const separate = { at: (one: string) => stores.at(one).prefix("comma/") };
    const mover = new Mover(await ShardMap.open(keys), separate as Stores);
    await mover.settleAll();
    expect((await keys.range({ prefix: "shards/", countOnly: true })).count).toBe(0n);
    expect(mover.problem).toContain("belong to different stores");

    // A replica that is down does not hold up the moves.
    await target.replica(0).kill();
    await expectOneStore(twoStores);
  });

  it.each([
    ["http://127.0.0.1:1,", "remove the space or the comma"],
    [",http://127.0.0.1:1", "remove the space or the comma"],
    ["htp://127.0.0.1:1", "not an http or https URL"],
  ])("moves no shard while the list has the malformed address %s", async (address, problem) => {
    const keys = store().client().prefix(`malformed/${address}/`);
    await keys.put("stores", `${address} ${urlOf(store())}`);
    const stores = new Stores();
    const separate = { at: (one: string) => stores.at(one).prefix(`${address}/`) };
    const mover = new Mover(await ShardMap.open(keys), separate as Stores);
    await mover.settleAll();
    expect((await keys.range({ prefix: "shards/", countOnly: true })).count).toBe(0n);
    expect(mover.problem).toContain(problem);
  });

  it("reports a silent store after its first shard, without waiting for all the others", async () => {
    const keys = store().client().prefix("silent/");
    await keys.put("stores", "http://silent");
    let calls = 0;
    const silent = {
      transact: () => (calls++ === 0 ? Promise.reject(new Error("no answer")) : new Promise(() => {})),
    };
    const mover = new Mover(await ShardMap.open(keys), { at: () => silent } as unknown as Stores);
    void mover.settleAll();
    await expect.poll(() => mover.problem).toContain("no answer");
  });

  it("blames neither a move nor the timeout of its last attempt if a store has lost its shards", async () => {
    const key = Buffer.from("name");
    const keys = store().client().prefix("emptied/");
    await keys.putJson(`shards/${shardOf(key)}`, { store: "http://empty", epoch: 1 });
    const empty = {
      txn: async (_: unknown, { timeoutMs }: { timeoutMs: number }) => {
        if (timeoutMs < 1_000) throw new Error("no answer in time");
        return { succeeded: false };
      },
    };
    const sharded = new ShardedKeys(await ShardMap.open(keys), { at: () => empty } as unknown as Stores);
    await expect(sharded.run(key, (stored) => ({ type: "get", key: stored }))).rejects.toThrow(
      /copy of the map is outdated.*has lost its data/,
    );
  });

  describe("the move of a shard", () => {
    const name = Buffer.from("name");
    const shard = shardOf(name);
    const to = chooseStore(shard, ["a", "b"])!;
    const from = to === "a" ? "b" : "a";
    const key = `keys/${shard}/name`;
    const state = `states/${shard}`;

    /** Runs before each call to a store. `call` has the method and its arguments. It may name another store to answer. */
    type Intercept = (address: string, call: string) => string | undefined | Promise<string | undefined>;

    async function prepareMove(step: 0 | 2) {
      const root = store().client().prefix(`${crypto.randomUUID()}/`);
      const at = (address: string) => root.prefix(`${address}/`);
      const others = shards.filter((one) => one !== shard).map((one) => `states/${one}`);
      await Promise.all([from, to].flatMap((address) => others.map((one) => at(address).put(one, "open 1"))));
      await at(from).put(state, "open 1");
      await at(from).put(key, "Alice");
      if (step === 2) await acceptShard(at(to), shard, 2);
      await at("map").put("stores", "a b");
      const first = step === 2 ? { store: to, epoch: 2, from } : { store: from, epoch: 1 };
      await at("map").putJson(`shards/${shard}`, first);
      const openMap = async () => {
        const map = await ShardMap.open(at("map"));
        const place = map.place.bind(map);
        // The other shards need no move.
        map.place = (one) =>
          one === shard ? place(one) : { store: chooseStore(one, map.stores)!, epoch: 1 };
        return map;
      };
      /** One round of a new gateway. Resolves to its problem. */
      const settle = async (intercept?: Intercept) => {
        const intercepted = (address: string) => {
          const choose = async (...call: unknown[]) =>
            at((await intercept?.(address, JSON.stringify(call))) ?? address);
          return {
            txn: async (txn) => (await choose("txn", txn)).txn(txn),
            transact: async (run) => (await choose("transact")).transact(run),
            getText: async (one) => (await choose("getText", one)).getText(one),
            async *rangePages(range) {
              yield* (await choose("rangePages", range)).rangePages(range);
            },
          } as Keyspace;
        };
        const mover = new Mover(await openMap(), { at: intercepted } as Stores);
        await mover.settleAll();
        return mover.problem;
      };
      const gateway = async () => new ShardedKeys(await openMap(), { at } as Stores);
      const read = async () => {
        const { result } = await (await gateway()).run(name, (stored) => ({ type: "get", key: stored }));
        return result.keyValue && textFrom(result.keyValue.value);
      };
      const giveUp = async (address: string) => {
        await root.delete(`${address}/`, { prefix: true });
        await at(address).put("given-up", "yes");
        await at("map").put("stores", address === to ? from : to);
      };
      return { at, settle, gateway, read, giveUp };
    }

    it("copies the largest value that the gateway accepts, under the longest key", async () => {
      const { at, settle } = await prepareMove(2);
      const longest = key.padEnd(1_024 - `${crypto.randomUUID()}/${from}/`.length, "x");
      await at(from).put(longest, new Uint8Array(bodyMaxBytes));
      expect(await settle()).toBeUndefined();
      expect((await at(to).get(longest)).keyValue?.value.length).toBe(bodyMaxBytes);
    });

    /** An empty store answers at the address, from the first call with `first` to the next one with `last`. */
    function emptied(address: string, first = "", last?: string): Intercept {
      let hasBegun = false;
      let hasEnded = false;
      return (one, call) => {
        if (one !== address || hasEnded) return undefined;
        hasBegun ||= call.includes(first);
        hasEnded = hasBegun && last !== undefined && call.includes(last);
        return hasBegun ? "empty" : undefined;
      };
    }

    it.each([
      { name: "target", address: to },
      { name: "target, only for the copy", address: to, first: "arriving 2", last: "arriving 2" },
      { name: "target, after the copy", address: to, first: "open 2" },
      { name: "target that is being removed", address: to, list: from },
      { name: "source", address: from },
      { name: "source, after the shard was closed", address: from, first: "rangePages" },
      { name: "source that is being removed", address: from, list: to },
    ])(
      "keeps the keys until an empty store has its data again: $name",
      async ({ address, first, last, list }) => {
        const { at, settle, read } = await prepareMove(2);
        if (list !== undefined) await at("map").put("stores", list);
        const problem = await settle(emptied(address, first, last));
        expect(await settle()).toBeUndefined();
        expect(await read()).toBe("Alice");
        expect(await at(to).getText(state)).toBe("open 2");
        expect(problem).toContain(`${address} has lost shard ${shard}`);
      },
    );

    it("keeps the keys if the source is back just after the gateway has read the empty store", async () => {
      const { at, settle } = await prepareMove(2);
      await at(from).put(state, "closed 2");
      await settle(emptied(from, "", "rangePages"));
      await settle();
      expect(await at(to).getText(key)).toBe("Alice");
    });

    it("does not begin if the target has lost its other shards", async () => {
      const { at, settle } = await prepareMove(0);
      const problem = await settle(emptied(to));
      expect(await at(from).getText(key)).toBe("Alice");
      expect(problem).toContain(`${to} has lost shard`);
    });

    it.each([
      { name: "target", lost: to, left: from, value: "Alice" },
      { name: "source", lost: from, left: to, value: undefined },
    ])("ends in the other store after the $name is given up", async ({ lost, left, value }) => {
      const { at, settle, read, giveUp } = await prepareMove(2);
      await giveUp(lost);
      await settle();
      await settle();
      expect(await at(left).getText(state)).toMatch(/^open/);
      expect(await read()).toBe(value);
    });

    it("is not finished by a stalled gateway whose copy was lost", async () => {
      const { settle, read, giveUp } = await prepareMove(2);
      await settle(async (_, call) => {
        if (!call.includes("open 2")) return undefined;
        await giveUp(to);
        // Another gateway repeats the move, but has copied nothing yet.
        await settle((address) => (address === from ? Promise.reject(new Error("killed")) : undefined));
        return undefined;
      });
      await settle();
      expect(await read()).toBe("Alice");
    });

    it("is not begun by a stalled gateway after the target was removed", async () => {
      const { at, settle } = await prepareMove(0);
      await settle(async () => void (await at("map").put("stores", from)));
      expect(await at("map").getJson(`shards/${shard}`)).toEqual({ store: from, epoch: 1 });
    });

    it("is not begun by a gateway whose copy of the list has changed since the first step", async () => {
      const { at } = await prepareMove(0);
      await at("map").put("stores", from);
      const map = await ShardMap.open(at("map"));
      expect(await map.changePlace(shard, map.place(shard), { store: to, epoch: 2, from })).toBe(false);
    });

    it("is finished although a late gateway tries to move the shard into its source store", async () => {
      const { at, settle, read } = await prepareMove(2);
      await at(from).put(state, "closed 2");
      await acceptShard(at(from), shard, 2);
      expect(await settle()).toBeUndefined();
      expect(await read()).toBe("Alice");
    });

    it("lets the source serve the keys until it has closed the shard, which a full store can't", async () => {
      const { settle, gateway, read } = await prepareMove(2);
      expect(await read()).toBe("Alice");
      await (await gateway()).run(name, (stored) => ({ type: "put", key: stored, value: "Bob" }));
      await settle();
      expect(await read()).toBe("Bob");
    });
  });

  it("follows the ReplicatedStores with a label, but not into an empty list", async () => {
    let names = ["red", "blue"];
    const asked: unknown[] = [];
    const server = createServer(({ url, headers }, response) => {
      asked.push([url, headers.authorization]);
      response.end(JSON.stringify({ items: names.map((name) => ({ metadata: { name } })) }));
    }).listen(0, "127.0.0.1");
    onTestFinished(() => void server.close());
    await once(server, "listening");
    const api = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
    const kubernetes = { api, namespace: "shop", token: async () => "secret" };
    const map = await ShardMap.open(store().client().prefix("label/"));
    const stores = ["http://blue.shop.svc:4001", "http://red.shop.svc:4001"];

    await adoptStores(map, kubernetes, "keys=shop");
    await expect.poll(() => map.stores).toEqual(stores);
    names = [];
    await adoptStores(map, kubernetes, "keys=shop");
    expect(await store().client().getText("label/stores")).toBe(stores.join(" "));
    const path = "/apis/rstore.dev/v1alpha1/namespaces/shop/replicatedstores?labelSelector=keys%3Dshop";
    expect(asked).toEqual([path, path].map((url) => [url, "Bearer secret"]));
  });
});

function withFields(answer: { readonly type: string | null; readonly body: string }): unknown {
  const isJson = answer.type === "application/json" && answer.body !== "";
  return { ...answer, body: isJson ? JSON.parse(answer.body) : answer.body };
}
