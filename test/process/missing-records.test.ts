import { join } from "node:path";
import { hideRecord, misdirectLookups } from "@rstore/replica/internal/storage/testing/hide-record";
import { expect, it } from "vitest";
import { clusterForTest } from "../cluster/use-cluster.ts";

/** Calls etcd's API without a login, and returns the HTTP status. */
async function post(url: string, path: string, body: object): Promise<number> {
  const response = await fetch(`${url}/v3/${path}`, { method: "POST", body: JSON.stringify(body) });
  await response.arrayBuffer();
  return response.status;
}

it("a replica whose disk has lost a key that nobody reads ends, and has the key again after its next start (B7)", async () => {
  const cluster = await clusterForTest(3);
  await cluster.write("key", "a value");
  await cluster.write("other", "the hidden value");
  await cluster.expectConverged();
  const follower = await cluster.follower();
  await follower.stop();
  hideRecord(join(follower.dataDir, "store", "data.mdb"), "the hidden value");

  follower.spawn();
  expect(await follower.exit).toMatchObject({ code: 74 });
  expect(follower.log()).toMatch(/store\/ is damaged: a change of revision \d+ is missing/);

  await follower.start();
  await cluster.expectConverged();
  const client = cluster.client({ endpoints: [follower.clientUrl], discover: false });
  expect(await client.getText("other", { consistency: "serializable" })).toBe("the hidden value");
});

it("a flipped bit that hides the settings of access control does not switch it off (B7)", async () => {
  const cluster = await clusterForTest(1);
  const replica = await cluster.leader();
  const url = replica.clientUrl;
  // The roles fill several pages, so that the record of the applied index is in another page than the settings.
  for (let i = 0; i < 100; i++) await post(url, "auth/role/add", { name: `${i}`.padEnd(100, "r") });
  await post(url, "auth/user/add", { name: "root", password: "a password" });
  await post(url, "auth/user/grant", { user: "root", role: "root" });
  expect(await post(url, "auth/enable", {})).toBe(200);
  await replica.stop();
  misdirectLookups(join(replica.dataDir, "store", "data.mdb"), "access/role/");

  replica.spawn();
  expect(await replica.exit).toMatchObject({ code: 74 });
  await replica.start();
  await cluster.leader();
  expect(await post(url, "kv/range", { key: btoa("key") })).toBe(400);
  expect(replica.log()).toContain("a record of meta is not found by its key");
});

it("a running replica whose disk loses a lease ends, and has the lease again after its next start (B7)", async () => {
  const cluster = await clusterForTest(1);
  const replica = await cluster.leader();
  const ids = Array.from({ length: 300 }, (_, i) => i + 1);
  await Promise.all(ids.map((ID) => post(replica.clientUrl, "lease/grant", { ID, TTL: 3600 })));
  await replica.stop();
  await replica.start();
  replica.pause();
  hideRecord(join(replica.dataDir, "store", "data.mdb"), "lease/\0\0\0\0\0\0\0d");
  replica.resume();
  expect(await replica.exit).toMatchObject({ code: 74 });
  expect(replica.log()).toMatch(/store\/ is damaged: meta has \d+ records instead of/);

  await replica.start();
  await cluster.leader();
  const revoked = await Promise.all(ids.map((ID) => post(replica.clientUrl, "lease/revoke", { ID })));
  expect(new Set(revoked)).toEqual(new Set([200]));
});
