import { once } from "node:events";
import { createServer } from "node:https";
import type { AddressInfo } from "node:net";
import { Code, ConnectError } from "@connectrpc/connect";
import { connectNodeAdapter } from "@connectrpc/connect-node";
import { ErrorDetailSchema, Reason } from "@rstore/proto/rstore/v1/kv";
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

type Request = Parameters<TestAuthority["issue"]>[1];

/** Starts a member with a certificate of `issuer`. It accepts only callers of `authority`. Returns its URL. */
async function startMember(issuer: TestAuthority, request: Request = {}): Promise<string> {
  const adapter = connectNodeAdapter({
    routes: (router) =>
      router.service(MembershipService, {
        getIdentity: () => ({ memberId: 7n }),
        bootstrap: () => ({}),
        transferLeadership: () => {
          const details = [{ desc: ErrorDetailSchema, value: { reason: Reason.NO_LEADER } }];
          throw new ConnectError("no leader is known", Code.Unavailable, undefined, details);
        },
      }),
  });
  const { cert, key } = await issuer.issue("member", { hosts: [host], ...request });
  const server = createServer({ cert, key, ca: authority.cert, requestCert: true }, adapter);
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void server.close());
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

/** Asks a member whose certificate `issuer` has made for its identity. */
async function askMember(issuer: TestAuthority, request?: Request): Promise<bigint> {
  const url = await startMember(issuer, request);
  const { cert, key } = await authority.issue("operator");
  const tls = { ca: authority.cert, cert, key, host, isRequired: true };
  return (await new ReplicaClient({ clientUrl: url, peerUrl: url, tls }).identity()).memberId;
}

it("uses the fallback certificate for questions, and never for changes", async () => {
  const url = await startMember(authority);
  const [{ cert, key }, fallback] = await Promise.all([foreign.issue("operator"), authority.issue("member")]);
  const tls = { ca: authority.cert, cert, key, host, isRequired: true, fallback };
  const replica = new ReplicaClient({ clientUrl: url, peerUrl: url, tls });
  expect((await replica.identity()).memberId).toBe(7n);
  await expect(replica.bootstrap(1n, 7n)).rejects.toThrow("may not trust the new authority");
});

it("does not blame a new authority for the refusal of a replica that accepts the certificate", async () => {
  const url = await startMember(authority);
  const { cert, key } = await authority.issue("operator");
  const tls = { ca: authority.cert, cert, key, host, isRequired: true, fallback: { cert, key } };
  const replica = new ReplicaClient({ clientUrl: url, peerUrl: url, tls });
  await expect(replica.transferLeadership(7n)).rejects.toThrow(`${url}: no leader is known`);
});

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
