import { once } from "node:events";
import { type IncomingMessage, request } from "node:http";
import { text } from "node:stream/consumers";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { ReplicaError } from "../runtime/replica-api.ts";
import { type EtcdHarness, startEtcdHarness } from "./etcd-harness.ts";

let etcd: EtcdHarness;
beforeAll(async () => {
  etcd = await startEtcdHarness();
});
afterAll(() => etcd.close());

const patroni = "Patroni/3.0.2 Python/3.11.2 Linux";
const paths = ["kv/range", "kv/put", "lease/grant", "lease/keepalive"];

function post(path: string, reason: ReplicaError["reason"], userAgent: string) {
  etcd.refuse(new ReplicaError(reason, "refused", { outcome: "not-applied" }));
  return send(etcd, path, userAgent);
}

async function send({ baseUrl }: EtcdHarness, path: string, userAgent: string, fields = {}) {
  const sent = request(`${baseUrl}/v3/${path}`, {
    method: "POST",
    headers: { "user-agent": userAgent },
  });
  sent.end(JSON.stringify({ key: "YQ==", ID: "7", TTL: 30, ...fields }));
  const [response] = (await once(sent, "response")) as [IncomingMessage];
  await text(response).catch(() => "");
  return { connection: response.headers.connection, isComplete: response.complete };
}

describe.each(["member-removed", "not-initialized"] as const)("a refusal with %s", (reason) => {
  it.each(paths)("of %s is complete, and ends the connection", async (path) => {
    expect(await post(path, reason, "curl/8")).toEqual({ connection: "close", isComplete: true });
  });

  it.each(paths)("of %s is incomplete for Patroni, which then goes to another member", async (path) => {
    expect(await post(path, reason, patroni)).toEqual({ connection: "close", isComplete: false });
  });

  it("of the list of members is complete for Patroni", async () => {
    expect(await post("cluster/member/list", reason, patroni)).toHaveProperty("isComplete", true);
  });
});

it("a replica that is not ready sends only Patroni away", async () => {
  expect(await post("kv/put", "not-ready", patroni)).toHaveProperty("isComplete", false);
  expect(await post("kv/put", "not-ready", "curl/8")).toEqual({ connection: "keep-alive", isComplete: true });
});

it("Patroni keeps its connection after other errors", async () => {
  expect(await post("kv/put", "no-space", patroni)).toEqual({ connection: "keep-alive", isComplete: true });
});

describe("a member that answers a write before it has applied it", () => {
  const served = { connection: "keep-alive", isComplete: true };
  let member: EtcdHarness;
  beforeAll(async () => {
    member = await startEtcdHarness();
  });
  afterAll(() => member.close());

  const memberKey = (role: string) => ({ value: btoa(JSON.stringify({ state: "running", role })) });

  it("fails the put of a Patroni standby, so that the standby moves to another member", async () => {
    const put = (userAgent: string) => send(member, "kv/put", userAgent, memberKey("replica"));
    member.lag(0n);
    expect(await put(patroni)).toEqual(served);
    member.lag(1n);
    expect(await put(patroni)).toEqual({ connection: "close", isComplete: false });
    expect(await put("curl/8")).toEqual(served);
  });

  it.each([
    ["kv/put", memberKey("primary")],
    ["kv/put", memberKey("standby_leader")],
    ["kv/put", { value: btoa("name of the leader") }],
    ["kv/txn", { success: [{ request_put: { key: "YQ==" } }] }],
    ["kv/range", {}],
    ["lease/grant", {}],
    ["lease/keepalive", {}],
  ])("serves %s with %j, so that a primary without another member keeps its lock", async (path, fields) => {
    member.lag(1n);
    expect(await send(member, path, patroni, fields)).toEqual(served);
  });
});
