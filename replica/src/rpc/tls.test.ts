import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { type ClientHttp2Session, connect as connectHttp2, constants } from "node:http2";
import { request } from "node:https";
import { connect, type Socket } from "node:net";
import { Duplex } from "node:stream";
import { text } from "node:stream/consumers";
import { connect as connectTls, type PeerCertificate, type TLSSocket } from "node:tls";
import { Code, createClient } from "@connectrpc/connect";
import { createGrpcTransport } from "@connectrpc/connect-node";
import { KvService } from "@rstore/proto/rstore/v1/kv";
import {
  createTestAuthority,
  type IssuedFiles,
  type TestAuthority,
} from "@rstore/proto/testing/test-authority";
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from "vitest";
import { ReplicaEvents } from "../events.ts";
import { Metrics } from "../metrics.ts";
import { ServerCertificate } from "../tls/server-certificate.ts";
import { TlsAcceptor } from "../tls/tls-acceptor.ts";
import { FakeReplica } from "./fake-replica.ts";
import { createMetricsServer } from "./metrics-server.ts";
import { failureOf, type Harness, rawCall, startHarness, until } from "./rpc-harness.ts";

let authority: TestAuthority;
let foreign: TestAuthority;
let files: IssuedFiles;
let lines: { readonly msgId?: unknown; readonly why?: unknown }[];
const ends: (() => unknown)[] = [];

beforeAll(async () => {
  [authority, foreign] = await Promise.all([createTestAuthority(), createTestAuthority()]);
});
afterAll(() => {
  authority.close();
  foreign.close();
});
beforeEach(async () => {
  lines = [];
  files = await authority.issue("server");
});
afterEach(async () => {
  for (const end of ends.splice(0).reverse()) await end();
});

interface TlsHarness extends Harness {
  readonly certificate: ServerCertificate;
  readonly url: string;
}

async function start(
  options: { isRequired?: boolean; caFile?: string } & Parameters<typeof startHarness>[0] = {},
): Promise<TlsHarness> {
  const { isRequired = true, caFile, ...rest } = options;
  const log = new ReplicaEvents({ level: "info", write: (_level, fields) => lines.push(fields) });
  const certificate = await ServerCertificate.open({
    files: { ...files, caFile },
    port: "clients",
    log,
    readEveryMs: 60_000,
  });
  const tls = new TlsAcceptor({ certificate, isRequired, protocols: ["h2", "http/1.1"], log });
  const harness = await startHarness({ ...rest, tls, log });
  ends.push(() => {
    certificate.close();
    return harness.close();
  });
  return { ...harness, certificate, url: `https://127.0.0.1:${harness.port}` };
}

function sessionTo(url: string, identity: { cert?: string; key?: string } = {}): ClientHttp2Session {
  const session = connectHttp2(url, { ca: authority.cert, ...identity });
  session.on("error", () => {});
  ends.push(() => session.destroy());
  return session;
}

/** The code with which the server ends a connection after its first request. */
function refusalOf(session: ClientHttp2Session): Promise<unknown> {
  session.request({ ":path": "/status" }).on("error", () => {});
  return new Promise((resolve) => session.on("goaway", resolve));
}

/** The value of a key that is put and read over HTTP/2, with the fast path and with JSON. */
async function putAndGet(session: ClientHttp2Session): Promise<unknown> {
  const json = { "content-type": "application/json" };
  await rawCall(session, "/rstore.v1.KvService/Put", json, Buffer.from('{"key":"YQ==","value":"MQ=="}'));
  const answer = await rawCall(session, "/rstore.v1.KvService/Get", json, Buffer.from('{"key":"YQ=="}'));
  return JSON.parse(answer.body.toString()).keyValue?.value;
}

/** Sends a request by HTTP/1.1 with TLS and returns the status and the body. */
function get(url: string, identity: { cert?: string; key?: string } = {}): Promise<[number, string]> {
  return new Promise((resolve, reject) => {
    const call = request(url, { ca: authority.cert, agent: false, ...identity }, (response) => {
      let body = "";
      response.on("data", (chunk) => {
        body += chunk;
      });
      response.on("end", () => resolve([response.statusCode ?? 0, body]));
    });
    call.on("error", reject).end();
  });
}

/** Everything that a plain connection gets in answer to these bytes. */
function exchange(port: number, bytes: string): Promise<Buffer> {
  return new Promise((resolve, reject) => {
    const chunks: Buffer[] = [];
    connect(port, "127.0.0.1")
      .on("data", (chunk: Buffer) => chunks.push(chunk))
      .on("end", () => resolve(Buffer.concat(chunks)))
      .on("error", reject)
      .write(bytes);
  });
}

function plainSocket(port: number): Socket {
  const socket = connect(port, "127.0.0.1");
  ends.push(() => socket.destroy());
  return socket.on("error", () => {});
}

describe("a port with TLS", () => {
  it("answers a burst of HTTP/1 callers that end their side after the request, and closes their connections", async () => {
    const { port } = await start({ timeouts: { keepAliveTimeoutMs: 600_000 } });
    const callers = Array.from({ length: 64 }, () => connectTls(port, "127.0.0.1", { ca: authority.cert }));
    // The server sends a session ticket when it has finished the handshake.
    await Promise.all(callers.map((caller) => once(caller, "session")));
    const responses = await Promise.all(
      callers.map((caller) => text(caller.end("GET /status HTTP/1.1\r\nhost: localhost\r\n\r\n"))),
    );
    expect(responses.filter((response) => response.startsWith("HTTP/1.1 200"))).toHaveLength(callers.length);
  });

  it("serves HTTP/2 and HTTP/1.1, and prefers HTTP/2", async () => {
    const { url, port } = await start();
    expect(await putAndGet(sessionTo(url))).toBe("MQ==");
    expect((await get(`${url}/status`))[0]).toBe(200);
    const options = { ca: authority.cert, ALPNProtocols: ["http/1.1", "h2"] };
    const socket = await new Promise<TLSSocket>((resolve, reject) => {
      const opened = connectTls(port, "127.0.0.1", options, () => resolve(opened)).on("error", reject);
    });
    expect(socket.alpnProtocol).toBe("h2");
    socket.destroy();
  });

  it("also serves plain connections if TLS is optional", async () => {
    const { url, port, baseUrl } = await start({ isRequired: false });
    expect(await putAndGet(sessionTo(url))).toBe("MQ==");
    expect(await putAndGet(sessionTo(baseUrl))).toBe("MQ==");
    const answer = await exchange(port, "GET /status HTTP/1.1\r\nhost: a\r\nconnection: close\r\n\r\n");
    expect(answer.toString()).toMatch(/^HTTP\/1.1 200/);
  });

  it("tells a plain caller to use https if TLS is required", async () => {
    const { port, baseUrl } = await start();
    const answer = (await exchange(port, "GET /status HTTP/1.1\r\n\r\n")).toString();
    expect(answer).toMatch(/^HTTP\/1.1 400 .*use an https URL\n$/s);
    expect(await refusalOf(sessionTo(baseUrl))).toBe(constants.NGHTTP2_INADEQUATE_SECURITY);
    const grpc = createClient(KvService, createGrpcTransport({ baseUrl }));
    const refusal = await failureOf(grpc.get({ key: Buffer.from("a") }));
    expect([refusal.code, refusal.rawMessage]).toEqual([
      Code.FailedPrecondition,
      "this port requires TLS: use an https URL",
    ]);
    expect(lines).toContainEqual(expect.objectContaining({ msgId: "tls.refused", why: "it speaks no TLS" }));
  });

  it("logs why a handshake failed", async () => {
    const { port } = await start();
    const socket = connectTls(port, "127.0.0.1", { ca: authority.cert, ALPNProtocols: ["other"] });
    await new Promise((resolve) => socket.on("error", resolve));
    await until(() => lines.some(({ why }) => /application protocol/.test(String(why))), "a line of the log");
  });

  it("logs the address of a caller that resets its connection after an alert", async () => {
    const { port } = await start();
    const socket = plainSocket(port);
    const sendOnly = new Duplex({
      read: () => {},
      write: (chunk, _encoding, done) => socket.write(chunk, done),
    });
    const client = connectTls({ socket: sendOnly, maxVersion: "TLSv1.2" });
    ends.push(() => client.destroy());
    await once(socket, "data");
    // The fatal alert unknown_ca (RFC 5246 §7.2).
    socket.write(Buffer.from([0x15, 0x03, 0x03, 0x00, 0x02, 0x02, 0x30]));
    socket.resetAndDestroy();
    await expect
      .poll(() => lines.find(({ msgId }) => msgId === "tls.refused"))
      .toMatchObject({ from: "127.0.0.1", why: expect.stringContaining("unknown ca") });
  });

  it("closes a connection that does not finish its handshake", async () => {
    const { port } = await start({ timeouts: { headersTimeoutMs: 50 } });
    const socket = plainSocket(port);
    // The header of a handshake record without its content.
    socket.write(Buffer.from([0x16, 0x03, 0x01, 0x02, 0x00]));
    await until(() => socket.closed, "closed");
  });

  it("closes handshakes in progress when the server closes, and finishes calls", async () => {
    const { port, url, server } = await start();
    const socket = plainSocket(port);
    socket.write(Buffer.from([0x16, 0x03, 0x01, 0x02, 0x00]));
    const session = sessionTo(url);
    expect(await putAndGet(session)).toBe("MQ==");
    const beganMs = performance.now();
    await server.close(60_000);
    expect(performance.now() - beganMs).toBeLessThan(30_000);
    await until(() => socket.closed && session.closed, "closed");
  });

  it("counts its connections, and refuses those above the limit", async () => {
    const { url, scrape } = await start({ limits: { connectionsMax: 1 } });
    expect(await putAndGet(sessionTo(url))).toBe("MQ==");
    await expect(get(`${url}/status`)).rejects.toThrow();
    expect(await scrape()).toMatch(/^rstore_rpc_connections_refused_total 1$/m);
  });
});

describe("the metrics port with TLS", () => {
  it("serves its pages, and closes the oldest silent connection when there are many", async () => {
    const certificate = await ServerCertificate.open({
      files: { ...files, caFile: undefined },
      port: "metrics",
    });
    const server = await createMetricsServer({
      api: new FakeReplica(),
      metrics: new Metrics({ processMetrics: false }),
      listen: { host: "127.0.0.1", port: 0 },
      tls: new TlsAcceptor({ certificate, isRequired: true, protocols: ["http/1.1"] }),
    });
    ends.push(() => {
      certificate.close();
      return server.close();
    });
    const { port } = server.address;
    const first = plainSocket(port);
    await once(first, "connect");
    for (let at = 0; at < 64; at++) plainSocket(port);
    await until(() => first.closed, "closed");
    expect((await get(`https://127.0.0.1:${port}/readyz`))[0]).toBe(200);
    expect((await exchange(port, "GET /readyz HTTP/1.1\r\n\r\n")).toString()).toContain("use an https URL");
  });
});

describe("certificates of clients", () => {
  it("are accepted from the given authority, and clients without one are served", async () => {
    const { url } = await start({ caFile: authority.caFile });
    expect(await putAndGet(sessionTo(url, await authority.issue("one", { hosts: [] })))).toBe("MQ==");
    expect(await putAndGet(sessionTo(url))).toBe("MQ==");
    expect((await get(`${url}/status`, await authority.issue("one", { hosts: [] })))[0]).toBe(200);
  });

  it.each([
    [
      "of a foreign authority",
      () => foreign.issue("one"),
      "it is not from an authority that the port trusts",
    ],
    ["that expired", () => authority.issue("old", { endsMs: Date.now() - 60_000 }), "it expired at 2"],
    [
      "that is not yet valid",
      () => authority.issue("new", { startsMs: Date.now() + 60_000 }),
      "it is not valid before 2",
    ],
  ])(
    "%s are refused with the reason, also when the caller offers an earlier TLS session",
    async (_name, issue, why) => {
      const { url } = await start({ caFile: authority.caFile });
      const identity = await issue();
      expect(await get(`${url}/status`, identity)).toEqual([
        400,
        expect.stringContaining(`the certificate of the caller is not accepted: ${why}`),
      ]);
      expect(await refusalOf(sessionTo(url, identity))).toBe(constants.NGHTTP2_INADEQUATE_SECURITY);
      const ticket = await ticketFrom(url, identity);
      expect((await get(`${url}/status`, { ...identity, session: ticket } as object))[0]).toBe(400);
    },
  );

  it("that are refused get a response with the reason over HTTP/2 too, because curl shows no GOAWAY frame", async () => {
    const { url } = await start({ caFile: authority.caFile });
    const session = sessionTo(url, await authority.issue("old", { endsMs: Date.now() - 60_000 }));
    const stream = session.request({ ":path": "/status", accept: "*/*" }).on("error", () => {});
    const [[fields], [body]] = await Promise.all([once(stream, "response"), once(stream, "data")]);
    expect([fields[":status"], String(body)]).toEqual([400, expect.stringContaining("it expired at")]);
  });
});

function ticketFrom(url: string, identity: { cert: string; key: string }): Promise<Buffer> {
  return new Promise((resolve, reject) => {
    const { hostname, port } = new URL(url);
    const options = { ca: authority.cert, cert: identity.cert, key: identity.key };
    const socket = connectTls(Number(port), hostname, options).on("error", reject);
    socket.once("session", (session) => {
      resolve(session);
      socket.destroy();
    });
    socket.write("GET /status HTTP/1.1\r\n");
  });
}

describe("new files of a certificate", () => {
  const serial = (url: string): Promise<string> =>
    new Promise((resolve, reject) => {
      const { hostname, port } = new URL(url);
      const socket = connectTls(Number(port), hostname, { ca: authority.cert }, () => {
        resolve((socket.getPeerCertificate() as PeerCertificate).serialNumber);
        socket.destroy();
      }).on("error", reject);
    });

  it("are used for new connections, and open ones stay open", async () => {
    const { url, certificate } = await start();
    const session = sessionTo(url);
    expect(await putAndGet(session)).toBe("MQ==");
    const before = await serial(url);
    await authority.issue("server");
    const calls = Array.from({ length: 20 }, () => putAndGet(session));
    await certificate.read();
    expect(await serial(url)).not.toBe(before);
    expect(new Set(await Promise.all(calls))).toEqual(new Set(["MQ=="]));
    expect(await putAndGet(session)).toBe("MQ==");
  });

  it.each([
    ["a damaged certificate", () => writeFileSync(files.certFile, files.cert.replace(/\n.{20}/, "\nAAAA"))],
    ["an empty file", () => writeFileSync(files.certFile, "")],
    [
      "the key of another certificate",
      async () => {
        const other = await authority.issue("other");
        writeFileSync(files.keyFile, readFileSync(other.keyFile));
      },
    ],
    ["an expired certificate", () => authority.issue("server", { endsMs: Date.now() - 1000 })],
    [
      "a certificate that is not yet valid",
      () => authority.issue("server", { startsMs: Date.now() + 60_000 }),
    ],
  ])("are refused with %s: the old one stays, and the log says why once", async (_name, damage) => {
    const { url, certificate } = await start();
    const before = await serial(url);
    const refused = () => lines.filter(({ msgId }) => msgId === "certificate.refused");
    await damage();
    await certificate.read();
    // Certificate and key may be written one after the other.
    expect(refused()).toHaveLength(0);
    await certificate.read();
    await certificate.read();
    expect(refused()).toHaveLength(1);
    expect(await serial(url)).toBe(before);
    await authority.issue("server");
    await certificate.read();
    expect(await serial(url)).not.toBe(before);
  });

  it("are refused without calling the old certificate valid, because it may have expired", async () => {
    const texts: string[] = [];
    const log = new ReplicaEvents({ level: "error", write: (_level, _fields, text) => texts.push(text) });
    const certificate = await ServerCertificate.open({
      files: { ...files, caFile: undefined },
      port: "clients",
      log,
      readEveryMs: 60_000,
    });
    ends.push(() => certificate.close());
    writeFileSync(files.keyFile, "");
    await certificate.read();
    await certificate.read();
    expect(texts).toEqual([expect.stringMatching(/the old one stays in use, with the expiry date 2/)]);
  });
});
