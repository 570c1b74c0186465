import { spawnSync } from "node:child_process";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { type AddressInfo, createServer } from "node:net";
import { text } from "node:stream/consumers";
import { type ConnectionOptions, connect } from "node:tls";
import { createAuthority, issueCertificate } from "@rstore/proto/certificates/issue";
import {
  createTestAuthority,
  opensslAuthority,
  type TestAuthority,
} from "@rstore/proto/testing/test-authority";
import { afterAll, beforeAll, expect, it, onTestFinished } from "vitest";
import { ReplicaEvents } from "../events.ts";
import type { CertificateFiles } from "./certificate.ts";
import { ServerCertificate } from "./server-certificate.ts";
import { TlsAcceptor } from "./tls-acceptor.ts";

let authority: TestAuthority;
beforeAll(async () => {
  authority = await createTestAuthority();
});
afterAll(() => authority.close());

/** Returns a port that sends `served` or the refusal, and logs to `lines`. */
async function listen(files: CertificateFiles, lines: string[] = []): Promise<number> {
  const certificate = await ServerCertificate.open({ files, port: "clients" });
  onTestFinished(() => certificate.close());
  const log = new ReplicaEvents({ level: "info", write: (_level, _fields, line) => lines.push(line) });
  const acceptor = new TlsAcceptor({ certificate, isRequired: true, protocols: ["h2"], log });
  const server = createServer((socket) =>
    acceptor.accept(socket, (secured, refusal) => secured.end(refusal ?? "served")),
  ).listen(0, "127.0.0.1");
  onTestFinished(() => void server.close());
  await once(server, "listening");
  return (server.address() as AddressInfo).port;
}

async function call(port: number, options: ConnectionOptions) {
  const socket = connect({ host: "127.0.0.1", port, rejectUnauthorized: false, ...options });
  let session: Buffer | undefined;
  socket.on("session", (received: Buffer) => (session = received));
  await once(socket, "secureConnect");
  const isResumed = socket.isSessionReused();
  return { isResumed, answer: await text(socket), session };
}

it.each(["TLSv1.2", "TLSv1.3"] as const)(
  "checks the caller's certificate at each connection with %s, also if the caller offers an earlier session",
  async (maxVersion) => {
    const port = await listen({ ...(await authority.issue("server")), caFile: authority.caFile });
    const valid = await authority.issue("alice");
    const { answer, session } = await call(port, { maxVersion, cert: valid.cert, key: valid.key });
    expect(answer).toBe("served");
    const { cert, key } = await authority.issue("alice", { endsMs: Date.now() - 60_000 });
    expect(await call(port, { maxVersion, cert, key, session })).toMatchObject({
      isResumed: false,
      answer: expect.stringContaining("it expired at"),
    });
  },
);

it("logs each refused certificate once, with its subject, issuer and end", async () => {
  const lines: string[] = [];
  const port = await listen({ ...(await authority.issue("server")), caFile: authority.caFile }, lines);
  const times = { startsMs: Date.UTC(2020, 0), endsMs: Date.UTC(2021, 0) };
  const alice = await authority.issue("alice", times);
  const bob = await authority.issue("bob", times);
  for (const { cert, key } of [alice, alice, bob]) await call(port, { cert, key });
  expect(lines.map((line) => line.replace(/.*accepted: /, ""))).toEqual([
    'CERT_HAS_EXPIRED (subject "CN=alice", issuer "CN=test authority", expiry date 2021-01-01T00:00:00.000Z)',
    'CERT_HAS_EXPIRED (subject "CN=bob", issuer "CN=test authority", expiry date 2021-01-01T00:00:00.000Z)',
  ]);
});

it.each([
  ["long", `a\n${"b".repeat(5000)}`, /subject "CN=a\\+0Ab{150,200}…", issuer "CN=test authority"/],
  ["empty", "", /subject "(CN=)?", issuer/],
])("logs a refused certificate with a %s name in one short line", async (_, name, shown) => {
  const lines: string[] = [];
  const port = await listen({ ...(await authority.issue("server")), caFile: authority.caFile }, lines);
  const times = { startsMs: Date.UTC(2020, 0), endsMs: Date.UTC(2021, 0) };
  const issuer = await createAuthority("test authority", times);
  const { cert, key } = await issueCertificate(issuer, { name, hosts: ["localhost"], ...times });
  await call(port, { cert, key });
  expect(lines).toEqual([expect.stringMatching(shown)]);
});

it("resumes sessions at a port that asks for no certificates", async () => {
  const port = await listen({ ...(await authority.issue("server")), caFile: undefined });
  const { session } = await call(port, {});
  expect(await call(port, { session })).toMatchObject({ isResumed: true, answer: "served" });
});

it("refuses cipher suites without forward secrecy, as etcd 3.6 does", async () => {
  const { certFile, keyFile } = await authority.issue("rsa");
  const { cert, key } = opensslAuthority({ name: "rsa" });
  writeFileSync(certFile, cert);
  writeFileSync(keyFile, key);
  const port = await listen({ certFile, keyFile, caFile: undefined });
  const callWith = (ciphers: string) => call(port, { maxVersion: "TLSv1.2", ciphers });
  expect(await callWith("ECDHE-RSA-AES128-GCM-SHA256")).toMatchObject({ answer: "served" });
  await expect(callWith("AES128-GCM-SHA256")).rejects.toThrow("handshake failure");
});

it("accepts a list of cipher suites that has only those of TLS 1.3", async () => {
  const { certFile, keyFile } = await authority.issue("server");
  const script = `
    import { readFileSync } from "node:fs";
    import { TlsAcceptor } from ${JSON.stringify(import.meta.resolve("./tls-acceptor.ts"))};
    const [cert, key] = process.argv.slice(1).map((file) => readFileSync(file));
    new TlsAcceptor({ certificate: { current: {}, useIn: (use) => use({ cert, key }) }, protocols: ["h2"] });`;
  const args = [
    "--tls-cipher-list=TLS_AES_256_GCM_SHA384",
    "--input-type=module",
    "--eval",
    script,
    certFile,
    keyFile,
  ];
  expect(spawnSync(process.execPath, args, { encoding: "utf8" })).toMatchObject({ status: 0, stderr: "" });
});
