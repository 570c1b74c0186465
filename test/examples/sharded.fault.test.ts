import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import type { Keyspace } from "@rstore/client";
import { describe, expect, it, onTestFinished } from "vitest";
import { adoptStores } from "../../examples/sharded/kubernetes.ts";
import type {} from "../../examples/sharded/main.ts";
import { Mover } from "../../examples/sharded/mover.ts";
import { ShardMap } from "../../examples/sharded/shard-map.ts";
import { ShardedKeys } from "../../examples/sharded/sharded-keys.ts";
import { chooseStore, shardOf } from "../../examples/sharded/shards.ts";
import { Stores } from "../../examples/sharded/stores.ts";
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

  it("reports a store that refuses shards, but not if another gateway has moved them", async () => {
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

  it("does not blame a move if a store has lost its shards", async () => {
    const key = Buffer.from("name");
    const keys = store().client().prefix("emptied/");
    await keys.putJson(`shards/${shardOf(key)}`, { store: "http://empty", epoch: 1 });
    const empty = { txn: async () => ({ succeeded: false }) };
    const sharded = new ShardedKeys(await ShardMap.open(keys), { at: () => empty } as unknown as Stores);
    await expect(sharded.run(key, (stored) => ({ type: "get", key: stored }))).rejects.toThrow(
      /copy of the map is outdated.*has lost its data/,
    );
  });

  describe("when an empty store answers in place of a store during a move", () => {
    const shard = "00";
    const to = chooseStore(shard, ["a", "b"])!;
    const from = to === "a" ? "b" : "a";
    const key = `keys/${shard}/name`;

    /** A move after its second step. `isEmpty` is asked for each call to a store. */
    async function beginMove(prefix: string, isEmpty: (address: string) => boolean) {
      const at = (name: string) => store().client().prefix(`${prefix}/${name}/`);
      await at(from).put(`states/${shard}`, "open 1");
      await at(from).put(key, "Alice");
      await at(to).put(`states/${shard}`, "arriving 2");
      await at("map").put("stores", "a b");
      await at("map").putJson(`shards/${shard}`, { store: to, epoch: 2, from });
      const map = await ShardMap.open(at("map"));
      const place = map.place.bind(map);
      // The other shards need no move.
      map.place = (one) => (one === shard ? place(one) : { store: chooseStore(one, map.stores)!, epoch: 1 });
      const replaceable = (address: string) =>
        new Proxy(at(address), {
          get(real, method: "txn") {
            const keys: Keyspace = isEmpty(address) ? at("empty") : real;
            return keys[method].bind(keys);
          },
        });
      return { at, map, mover: new Mover(map, { at: replaceable } as Stores) };
    }

    it.each([
      { name: "target", address: to, first: 0, last: Infinity },
      { name: "target, only for the copy", address: to, first: 0, last: 0 },
      { name: "target, after the copy", address: to, first: 1, last: Infinity },
      { name: "source", address: from, first: 0, last: Infinity },
      { name: "source, after the shard was closed", address: from, first: 2, last: Infinity },
    ])("keeps the keys until the store is back: $name", async ({ name, address, first, last }) => {
      let call = -1;
      let isBack = false;
      const isEmpty = (one: string) => !isBack && one === address && ++call >= first && call <= last;
      const { at, mover } = await beginMove(name, isEmpty);
      await mover.settleAll();
      const { problem } = mover;
      isBack = true;
      await mover.settleAll();
      expect(await at(to).getText(key)).toBe("Alice");
      expect(await at(to).getText(`states/${shard}`)).toBe("open 2");
      expect(problem).toContain(`${address} has lost shard ${shard}`);
      expect(mover.problem).toBeUndefined();
    });

    it("keeps the keys if the source is back just after the gateway has read the empty store", async () => {
      let calls = 0;
      const { at, mover } = await beginMove("back", (one) => one === from && ++calls <= 2);
      await at(from).put(`states/${shard}`, "closed 2");
      await mover.settleAll();
      await mover.settleAll();
      expect(await at(to).getText(key)).toBe("Alice");
    });

    it.each([
      { name: "target", lost: to, left: from, value: "Alice" },
      { name: "source", lost: from, left: to, value: undefined },
    ])("serves the shard again after the $name is taken off the list", async ({ lost, left, value }) => {
      const { at, map, mover } = await beginMove(`without ${lost}`, (one) => one === lost);
      await map.setStores([left]);
      await eventually("the shard is in the remaining store", async () => {
        await mover.settleAll();
        return map.describe().stores[lost] === undefined;
      });
      expect(await at(left).getText(`states/${shard}`)).toMatch(/^open/);
      expect(await at(left).getText(key)).toBe(value);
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
