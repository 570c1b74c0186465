import { once } from "node:events";
import { type IncomingMessage, request } from "node:http";
import { Code } from "@connectrpc/connect";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { envelope } from "../rpc/rpc-harness.ts";
import { type EtcdHarness, startEtcdHarness } from "./etcd-harness.ts";

let harness: EtcdHarness;
beforeAll(async () => {
  harness = await startEtcdHarness();
});
afterAll(() => harness.close());

/** Sends a message without fields over HTTP/1.1, and reads the whole response. */
async function call(method: string, contentType: string, staysOpen = false): Promise<IncomingMessage> {
  const headers = { "content-type": contentType };
  const sent = request(`${harness.baseUrl}/${method}`, { method: "POST", headers });
  onTestFinished(() => void sent.destroy());
  sent.write(envelope(Buffer.alloc(0)));
  if (!staysOpen) sent.end();
  const [response] = await once(sent, "response");
  await once(response.resume(), "end");
  return response;
}

async function leaseCount(): Promise<number> {
  return (await harness.lease.leaseLeases({})).leases.length;
}

test.each([
  ["Lease/LeaseGrant", "application/grpc", false],
  ["Lease/LeaseGrant", "application/grpc+proto", false],
  ["Lease/LeaseKeepAlive", "application/grpc", true],
  ["Watch/Watch", "application/grpc", true],
])("%s as %s over HTTP/1.1 is refused with advice about the proxy", async (method, type, staysOpen) => {
  const before = await leaseCount();
  const { trailers } = await call(`etcdserverpb.${method}`, type, staysOpen);
  expect(trailers["grpc-status"]).toBe(String(Code.Unimplemented));
  expect(trailers["grpc-message"]).toContain("mode tcp");
  expect(await leaseCount()).toBe(before);
});

test("gRPC-Web is served over HTTP/1.1", async () => {
  const before = await leaseCount();
  await call("etcdserverpb.Lease/LeaseGrant", "application/grpc-web+proto");
  expect(await leaseCount()).toBe(before + 1);
});

test("gRPC outside of the etcd API is served over HTTP/1.1", async () => {
  const { trailers } = await call("grpc.health.v1.Health/Check", "application/grpc");
  expect(trailers["grpc-status"]).toBe("0");
});
