import { expect, it, onTestFinished } from "vitest";
import { until } from "../rpc/rpc-harness.ts";
import { type EtcdHarness, startEtcdHarness } from "./etcd-harness.ts";

const name = Buffer.from("a");

async function start(): Promise<EtcdHarness> {
  const etcd = await startEtcdHarness({ limits: { inflightMaxRequests: 2 } });
  onTestFinished(() => etcd.close());
  return etcd;
}

function post({ baseUrl }: EtcdHarness, path: string): Promise<Response> {
  return fetch(`${baseUrl}/v3/${path}`, {
    method: "POST",
    body: JSON.stringify({ name: name.toString("base64") }),
  });
}

/** Begins as many calls as may be in progress. Returns the first result. */
async function fill(etcd: EtcdHarness, call: () => Promise<unknown>): Promise<{ first: Promise<unknown> }> {
  const isInProgress = async (count: number) =>
    (await etcd.scrape()).includes(`rstore_rpc_inflight_requests ${count}\n`);
  await until(() => isInProgress(0), "earlier calls have ended");
  const first = Promise.race([call(), call()]);
  first.catch(() => {});
  await until(() => isInProgress(2), "both calls are in progress");
  return { first };
}

it.each([
  ["gRPC", (etcd: EtcdHarness) => etcd.lock.lock({ name }), { key: expect.any(Uint8Array) }],
  ["JSON", (etcd: EtcdHarness) => post(etcd, "lock/lock"), { status: 200 }],
])("the holder can unlock while the most calls by %s wait for the lock", async (_, lock, locked) => {
  const etcd = await start();
  const { key } = await etcd.lock.lock({ name });
  const { first } = await fill(etcd, () => lock(etcd));
  await etcd.lock.unlock({ key });
  expect(await first).toMatchObject(locked);
});

it("a candidate can campaign while the most calls by JSON wait for a leader", async () => {
  const etcd = await start();
  const { first } = await fill(etcd, () => post(etcd, "election/observe"));
  await etcd.election.campaign({ name });
  expect(await first).toMatchObject({ status: 200 });
});

it("the number of calls that wait for a lock is limited", async () => {
  const etcd = await start();
  await etcd.lock.lock({ name });
  await fill(etcd, () => etcd.lock.lock({ name }));
  await expect(etcd.lock.lock({ name })).rejects.toThrow("too many requests");
});
