import { createClient } from "@connectrpc/connect";
import { createGrpcTransport } from "@connectrpc/connect-node";
import { Auth } from "@rstore/proto/etcd/rpc";
import { expect, it, onTestFinished } from "vitest";
import { startEtcdHarness } from "./etcd-harness.ts";

it("a login that requires a leader is refused only when a stream would be, and other calls at once", async () => {
  const etcd = await startEtcdHarness();
  onTestFinished(() => etcd.close());
  const { baseUrl } = etcd;
  const headers = { hasleader: "true" };
  const user = { name: "alice", password: "secret" };
  const auth = createClient(Auth, createGrpcTransport({ baseUrl }));
  const loginByJson = async () => {
    const request = {
      method: "POST",
      headers: { "grpc-metadata-hasleader": "true" },
      body: JSON.stringify(user),
    };
    return (await fetch(`${baseUrl}/v3/auth/authenticate`, request)).text();
  };

  etcd.forgetLeader("election");
  await expect(auth.authenticate(user, { headers })).rejects.toThrow("authentication is not enabled");
  expect(await loginByJson()).toContain("authentication is not enabled");
  await expect(etcd.kv.put({ key: Buffer.from("a") }, { headers })).rejects.toThrow("etcdserver: no leader");

  etcd.cutOff(true);
  await expect(auth.authenticate(user, { headers })).rejects.toThrow("etcdserver: no leader");
  expect(await loginByJson()).toContain("etcdserver: no leader");
});

it("a member that has just started refuses a write that requires a leader only when it stays without one", async () => {
  const etcd = await startEtcdHarness();
  onTestFinished(() => etcd.close());
  const put = () => etcd.kv.put({ key: Buffer.from("a") }, { headers: { hasleader: "true" } });
  etcd.forgetLeader("start");
  await expect(put()).resolves.toHaveProperty("header");
  etcd.cutOff(true);
  await expect(put()).rejects.toThrow("etcdserver: no leader");
});

it("a member that has just started refuses a read that requires a leader at once", async () => {
  const etcd = await startEtcdHarness();
  onTestFinished(() => etcd.close());
  etcd.forgetLeader("start");
  for (const serializable of [true, false]) {
    const read = etcd.kv.range({ key: Buffer.from("a"), serializable }, { headers: { hasleader: "true" } });
    await expect(read).rejects.toThrow("etcdserver: no leader");
  }
});

it("a member that has just started refuses a transaction at once only if it would answer from its own data", async () => {
  const etcd = await startEtcdHarness();
  onTestFinished(() => etcd.close());
  etcd.forgetLeader("start");
  const txn = (serializable: boolean) => {
    const request = { case: "requestRange", value: { key: Buffer.from("a"), serializable } } as const;
    return etcd.kv.txn({ success: [{ request }] }, { headers: { hasleader: "true" } });
  };
  await expect(txn(true)).rejects.toThrow("etcdserver: no leader");
  await expect(txn(false)).resolves.toMatchObject({ succeeded: true });
});
