import { createClient } from "@connectrpc/connect";
import { createGrpcTransport } from "@connectrpc/connect-node";
import { Maintenance } from "@rstore/proto/etcd/rpc";
import { expect, test } from "vitest";
import { eventually } from "../cluster/eventually.ts";
import { clusterForTest } from "../cluster/use-cluster.ts";
import { EtcdApi } from "../import/etcd-server.ts";

test("a full store accepts the first put after the compaction and defragmentation of etcd's manual", async () => {
  const cluster = await clusterForTest(1, { settings: { quotaBytes: "8MiB" } });
  const api = new EtcdApi(cluster.replica(0).clientUrl);
  const maintenance = createClient(Maintenance, createGrpcTransport({ baseUrl: api.url }));
  const value = Buffer.alloc(1_000_000, "x");
  await eventually("the store is full", () =>
    expect(api.put("key", value))
      .rejects.toThrow("database space exceeded")
      .then(() => true),
  );
  // A defragmentation also succeeds if it frees nothing.
  await maintenance.defragment({});
  expect((await maintenance.alarm({})).alarms).toHaveLength(1);

  await api.kv.compact({ revision: await api.revision() });
  await maintenance.defragment({});
  expect((await maintenance.alarm({})).alarms).toEqual([]);
  await api.put("key", "1");
});
