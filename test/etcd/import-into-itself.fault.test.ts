import { afterAll, beforeAll, expect, test } from "vitest";
import { Cluster } from "../cluster/cluster.ts";
import { eventually } from "../cluster/eventually.ts";
import { EtcdApi } from "../import/etcd-server.ts";
import { ImportRun } from "../import/import-run.ts";

let cluster: Cluster;
let url: string;
beforeAll(async () => {
  cluster = await Cluster.boot(1);
  url = cluster.replica(0).clientUrl;
  await new EtcdApi(url).put("a/key", "1");
});
afterAll(() => cluster?.dispose());

test.each([
  ["all keys", []],
  ["a dry run", ["--dry-run"]],
  ["a destination within the source", ["--prefix", "a/", "--dest-prefix", "a/copy/"]],
])("an import of a store into itself is refused: %s", async (_, flags) => {
  const stderr = expect.stringContaining("give the address of the etcd");
  expect(await new ImportRun(url, [url], ...flags).end()).toMatchObject({ code: 2, stderr });
});

test("an import copies keys of a store to a separate prefix of the same store", async () => {
  const run = new ImportRun(url, [url], "--prefix", "a/", "--dest-prefix", "b/");
  expect(await run.end()).toMatchObject({ code: 0, result: { written: 1 } });
});

test("an import within one store does not keep the leases of ended programs alive", async () => {
  const api = new EtcdApi(url);
  const run = new ImportRun(url, [url], "--prefix", "locks/", "--dest-prefix", "moved/", "--follow");
  await run.tells("following etcd");
  const { ID } = await api.lease.leaseGrant({ TTL: 5n });
  await api.put("locks/a", "1", ID);
  await eventually("the lease expires", async () => (await api.lease.leaseTimeToLive({ ID })).TTL < 0n);
  run.signal("SIGINT");
  expect(await run.end()).toMatchObject({ code: 0, result: { keys: 0 } });
});
