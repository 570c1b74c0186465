import { once } from "node:events";
import { createServer } from "node:https";
import type { AddressInfo } from "node:net";
import { connectNodeAdapter } from "@connectrpc/connect-node";
import { MembershipService } from "@rstore/proto/rstore/v1/membership";
import { createTestAuthority, type TestAuthority } from "@rstore/proto/testing/test-authority";
import { afterAll, beforeEach, describe, expect, it, onTestFinished, vi } from "vitest";
import { ReplicaClient } from "./replica-client.ts";

const [authority, foreign] = await Promise.all([createTestAuthority(), createTestAuthority()]);
afterAll(() => {
  authority.close();
  foreign.close();
});

const host = "demo-0.demo-peers.shop.svc";

/** Asks a member whose certificate `issuer` has made for its identity. */
async function askMember(
  issuer: TestAuthority,
  request: Parameters<TestAuthority["issue"]>[1] = {},
): Promise<bigint> {
  const adapter = connectNodeAdapter({
    routes: (router) => router.service(MembershipService, { getIdentity: () => ({ memberId: 7n }) }),
  });
  const server = createServer(await issuer.issue("member", { hosts: [host], ...request }), adapter);
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void server.close());
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const { cert, key } = await authority.issue("operator");
  const tls = { ca: authority.cert, cert, key, host, isRequired: true };
  return (await new ReplicaClient({ clientUrl: url, peerUrl: url, tls }).identity()).memberId;
}

describe("with NODE_TLS_REJECT_UNAUTHORIZED=0 the operator", () => {
  beforeEach(() => {
    vi.stubEnv("NODE_TLS_REJECT_UNAUTHORIZED", "0");
    return () => void vi.unstubAllEnvs();
  });

  it("accepts a member of the store", async () => {
    expect(await askMember(authority)).toBe(7n);
  });

  it("refuses a certificate of another authority", async () => {
    await expect(askMember(foreign)).rejects.toThrow("its certificate is not from a trusted authority");
  });

  it("refuses an expired certificate", async () => {
    await expect(askMember(authority, { endsMs: Date.now() - 1000 })).rejects.toThrow(/expired/);
  });

  it("refuses a certificate for another host", async () => {
    await expect(askMember(authority, { hosts: ["b.example"] })).rejects.toThrow(
      "its certificate is for other hosts: DNS:b.example",
    );
  });
});
