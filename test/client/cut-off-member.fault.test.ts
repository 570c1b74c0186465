import type { Client, ClientOptions } from "@rstore/client";
import { Consistency } from "@rstore/proto/rstore/v1/kv";
import { beforeAll, describe, expect, it } from "vitest";
import { eventually } from "../cluster/eventually.ts";
import type { ReplicaProcess } from "../cluster/replica-process.ts";
import { accessAt, kvAt, watchAt } from "../cluster/services.ts";
import { useCluster } from "../cluster/use-cluster.ts";

/** A call that waits at the wrong member fails after any timeout. */
const patient = { timeoutMs: 20_000 };

describe("while clients still reach a member that is cut off from the others", () => {
  const cluster = useCluster(3, { proxied: true });
  let cutOff: ReplicaProcess;
  let other: ReplicaProcess;
  let underWay: Promise<unknown>;

  /** One of the two clients begins at the member that is cut off. */
  function newClients(options: Partial<ClientOptions> = {}): Client[] {
    const urls = [cutOff.clientUrl, other.clientUrl];
    return [urls, urls.toReversed()].map((endpoints) =>
      cluster().client({ ...patient, endpoints, discover: false, ...options }),
    );
  }

  beforeAll(async () => {
    const client = cluster().client(patient);
    await client.put("before", "1");
    cutOff = await cluster().leader();
    other = cluster().replicas.find((replica) => replica !== cutOff)!;
    cluster().links!.isolate(cutOff.name);
    underWay = client.put("under way", "1").catch((error: unknown) => error);
    await eventually(
      "the old leader steps down",
      async () => (await cutOff.status()).header?.leaderId === 0n,
    );
  });

  it("a write that the old leader has taken is applied once by the new one", async () => {
    expect(await underWay).not.toBeInstanceOf(Error);
    const { keyValue } = await cluster().client(patient).get("under way");
    expect(keyValue?.version).toBe(1n);
  });

  it.each([true, false])("a new client writes, with exactlyOnce: %s", async (exactlyOnce) => {
    const key = `written ${exactlyOnce}`;
    for (const client of newClients({ exactlyOnce })) await client.put(key, "1");
    expect((await cluster().client(patient).get(key)).keyValue?.version).toBe(2n);
  });

  it("a new client lists the members", async () => {
    for (const client of newClients()) expect((await client.listMembers()).members).toHaveLength(3);
  });

  it("a read that needs a newer revision goes on at another member", async () => {
    const { revision } = await cluster().client(patient).put("newer", "1");
    const read = { prefix: "newer", consistency: "serializable", minRevision: revision } as const;
    for (const client of newClients()) expect((await client.range(read)).keyValues).toHaveLength(1);
  });

  it("a watch ends at that member if its caller can go to another one", async () => {
    const request = { watches: [{ key: Buffer.from("never") }] };
    const options = { ...patient, headers: { "rstore-failover": "true" } };
    const responses = watchAt(cutOff.clientUrl).watch(request, options);
    const read = async () => {
      for await (const _ of responses);
    };
    await expect(read()).rejects.toThrow(/no leader/);
  });

  it("the write of a caller that knows no other member waits until its deadline", async () => {
    const waiting = kvAt(cutOff.clientUrl).put({ key: Buffer.from("waited") }, patient);
    const bounced = { ...patient, headers: { "rstore-failover": "true" } };
    await expect(kvAt(cutOff.clientUrl).put({ key: Buffer.from("bounced") }, bounced)).rejects.toThrow(
      /no leader/,
    );
    cluster().links!.heal();
    expect((await waiting).header?.revision).toBeGreaterThan(0n);
  });
});

describe("a member that is cut off while users change", () => {
  const cluster = useCluster(3, { proxied: true });
  const alice = { user: "alice", password: "secret" };
  const bob = { user: "bob", password: "secret" };

  it("sends a new user, and one with a new right, to the other members", async () => {
    const [leader, cutOff] = [await cluster().leader(), await cluster().follower()];
    const access = accessAt(leader.clientUrl);
    const root = { headers: { authorization: `Basic ${btoa("root:secret")}` } };
    for (const user of ["root", "bob"])
      await access.changeAccess({ change: { case: "addUser", value: { user, password: "secret" } } });
    const makeRoot = (user: string) =>
      access.changeAccess({ change: { case: "grantRole", value: { user, role: "root" } } }, root);
    await makeRoot("root");
    await access.changeAccess({ change: { case: "enable", value: {} } });
    await accessAt(cutOff.clientUrl).login(bob);
    cluster().links!.isolate(cutOff.name);
    await access.changeAccess({ change: { case: "addUser", value: alice } }, root);
    await Promise.all([makeRoot("alice"), makeRoot("bob")]);
    await eventually(
      "the member misses its leader",
      async () => (await cutOff.status()).header?.leaderId === 0n,
    );
    const as = async (user: typeof alice) => ({
      headers: { authorization: `Bearer ${(await access.login(user)).token}`, "rstore-failover": "true" },
    });
    const [kv, key] = [kvAt(cutOff.clientUrl), Buffer.from("a")];
    const read = kv.get({ key, consistency: Consistency.SERIALIZABLE }, await as(alice));
    await expect(read).rejects.toThrow(/unavailable.*does not know the login yet/);
    await expect(kv.put({ key }, await as(bob))).rejects.toThrow(/unavailable.*no leader/);
    const urls = [cutOff.clientUrl, leader.clientUrl];
    for (const endpoints of [urls, urls.toReversed()])
      await cluster()
        .client({ ...patient, endpoints, auth: alice })
        .put(key, "1");
  });
});
