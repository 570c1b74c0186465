import { readFileSync } from "node:fs";
import { createClient } from "@connectrpc/connect";
import { createGrpcTransport } from "@connectrpc/connect-node";
import { KV, Lease, Maintenance, Cluster as Members } from "@rstore/proto/etcd/rpc";
import { expect, test } from "vitest";
import { clusterWithClientCertificates } from "../cluster/client-certificates.ts";
import { EtcdApi } from "../import/etcd-server.ts";

test("a certificate that names no user passes etcdctl's health checks, and reads no keys or leases", async () => {
  const { cluster, authority } = await clusterWithClientCertificates();
  const { cert, key } = await authority.issue("probe");
  const { auth, url } = new EtcdApi(cluster.replica(0).clientUrl);
  await auth.userAdd({ name: "root", password: "secret" });
  await auth.userGrantRole({ user: "root", role: "root" });
  await auth.authEnable({});

  const nodeOptions = { ca: readFileSync(authority.caFile), cert, key };
  const transport = createGrpcTransport({ baseUrl: url.replace("http:", "https:"), nodeOptions });
  const maintenance = createClient(Maintenance, transport);
  expect(await maintenance.alarm({})).toMatchObject({ alarms: [] });
  expect(await maintenance.status({})).toMatchObject({ errors: [] });
  expect((await createClient(Members, transport).memberList({})).members).toHaveLength(1);
  const denied = "permission denied";
  await expect(createClient(KV, transport).range({ key: Buffer.from("health") })).rejects.toThrow(denied);
  await expect(createClient(Lease, transport).leaseLeases({})).rejects.toThrow(denied);
  await expect(maintenance.defragment({})).rejects.toThrow(denied);
});
