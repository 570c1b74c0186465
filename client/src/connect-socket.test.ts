import { createPrivateKey, X509Certificate } from "node:crypto";
import dns from "node:dns";
import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { createServer as createHttp2Server, createSecureServer } from "node:http2";
import { type AddressInfo, connect, createServer as createTcpServer, type Server } from "node:net";
import { dirname, join } from "node:path";
import { createSecureContext, createServer } from "node:tls";
import {
  createTestAuthority,
  type IssuedFiles,
  type TestAuthority,
} from "@rstore/proto/testing/test-authority";
import { afterAll, beforeAll, describe, expect, test, vi } from "vitest";
import { connectSocket } from "./connect-socket.ts";
import { runCli } from "./testing/cli-run.ts";
import { clientOf, ends, failure, replica } from "./testing/client-harness.ts";

/** OpenSSL detects a wrong passphrase by the padding, which is valid by chance for about 1 in 256. */
function wrongPassphrase(key: string | Buffer, isDetected: boolean): string {
  for (let number = 0; ; number++) {
    try {
      createSecureContext({ key, passphrase: String(number) });
    } catch (error) {
      if (String(error).includes("bad decrypt") === isDetected) return String(number);
    }
  }
}

let authority: TestAuthority;
let foreign: TestAuthority;
beforeAll(async () => {
  [authority, foreign] = await Promise.all([createTestAuthority(), createTestAuthority()]);
});
afterAll(() => {
  authority.close();
  foreign.close();
});

async function portOf(server: Server): Promise<number> {
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  ends.push(() => server.close());
  return (server.address() as AddressInfo).port;
}

/** A TLS proxy in front of a replica. With `ca` it accepts only callers with a certificate of this authority. */
async function tlsReplica({ cert, key }: IssuedFiles, ca?: string): Promise<string> {
  const { port: replicaPort } = new URL((await replica()).url);
  const asked = ca === undefined ? {} : { ca, requestCert: true, rejectUnauthorized: true };
  const server = createServer({ key, cert, ALPNProtocols: ["h2"], ...asked }, (outer) => {
    const inner = connect(Number(replicaPort), "127.0.0.1");
    outer.on("error", () => inner.destroy()).pipe(inner);
    inner.on("error", () => outer.destroy()).pipe(outer);
  });
  server.on("tlsClientError", () => {});
  return `https://127.0.0.1:${await portOf(server)}`;
}

const minuteMs = 60_000;

describe("a client over TLS", () => {
  test("calls a replica whose certificate is trusted, with a certificate of its own", async () => {
    const url = await tlsReplica(
      await authority.issue("server", { hosts: ["store.example"] }),
      authority.cert,
    );
    const { cert, key } = await authority.issue("client", { hosts: [] });
    const client = clientOf([url], { tls: { ca: authority.cert, cert, key, servername: "store.example" } });
    await client.put("a", "1");
    expect((await client.get("a")).keyValue?.value).toEqual(new Uint8Array(Buffer.from("1")));
  });

  test.each([
    ["of an unknown authority", () => foreign.issue("server"), /not from a trusted authority/],
    [
      "for other hosts",
      () => authority.issue("server", { hosts: ["a.example"] }),
      /other hosts: DNS:a.example/,
    ],
    [
      "that expired",
      () => authority.issue("server", { endsMs: Date.now() - minuteMs }),
      /its certificate or an authority of it has expired/,
    ],
    [
      "that is not valid yet",
      () => authority.issue("server", { startsMs: Date.now() + minuteMs }),
      /its certificate is not valid yet/,
    ],
  ])("refuses a certificate %s, and says why", async (_name, issue, expected) => {
    const url = await tlsReplica(await issue());
    const client = clientOf([url], { timeoutMs: 300, tls: { ca: authority.cert } });
    await expect.poll(async () => (await failure(client.put("a", "1"))).message).toMatch(expected);
  });

  test.each([
    ["without the final dot of its host, which servers in Go refuse (RFC 6066 §3)", {}],
    ["by its host if the option servername is undefined", { servername: undefined as never }],
  ])("names a server %s", async (_how, more) => {
    const lookup = vi.spyOn(dns, "lookup").mockImplementation((...args: unknown[]) => {
      process.nextTick(args.at(-1) as () => void, null, [{ address: "127.0.0.1", family: 4 }]);
    });
    ends.push(() => lookup.mockRestore());
    const { cert, key } = await authority.issue("server", { hosts: ["store.example"] });
    const server = createServer({ cert, key });
    const options = { ca: authority.cert, ...more };
    const socket = connectSocket(`https://store.example.:${await portOf(server)}`, options);
    ends.push(() => socket.destroy());
    const [[accepted]] = await Promise.all([once(server, "secureConnection"), once(socket, "secureConnect")]);
    expect([lookup.mock.lastCall?.[0], accepted.servername]).toEqual(["store.example.", "store.example"]);
  });

  test.each<[string, (pem: string) => string | Uint8Array]>([
    ["a path", () => authority.caFile],
    ["base64", (pem) => btoa(pem)],
    ["escaped line feeds", (pem) => pem.replaceAll("\n", "\\n")],
    ["UTF-16", (pem) => Buffer.from(pem, "utf16le")],
  ])("refuses %s in place of PEM, and names the option", (_name, convert) => {
    for (const name of ["ca", "cert", "key"]) {
      const tls = { [name]: convert(authority.cert) };
      expect(() => clientOf(["https://127.0.0.1:1"], { tls })).toThrow(`tls.${name} must be the contents`);
      expect(() => clientOf(["http://127.0.0.1:1"], { tls })).not.toThrow();
    }
  });

  test("reports options that Node.js refuses as invalid, and the write as not applied", async () => {
    const server = await authority.issue("server");
    const url = await tlsReplica(server, authority.cert);
    const { cert, key: plain } = await authority.issue("client", { hosts: [] });
    const passphrase = "secret";
    const key = createPrivateKey(plain).export({
      type: "pkcs8",
      format: "pem",
      cipher: "aes-256-cbc",
      passphrase,
    });
    const put = (tls: object) => clientOf([url], { tls, exactlyOnce: false }).put("a", "1");
    for (const [tls, text] of [
      [{ cert, key }, "tls.passphrase"],
      [{ cert, key, passphrase: wrongPassphrase(key, true) }, "tls.passphrase"],
      [{ cert, key: Buffer.from(key), passphrase: wrongPassphrase(key, false) }, "tls.passphrase"],
      [{ cert, key: cert }, "tls.key has no private key"],
      [{ cert, key: server.key }, "does not belong to the certificate"],
      [{ cert: plain, key: cert }, "tls.cert has no certificate"],
      [{ ca: Promise.resolve(authority.cert) }, "Promise"],
    ] as const) {
      const message = expect.stringContaining(text);
      expect(await failure(put(tls))).toMatchObject({
        reason: "invalid-argument",
        outcome: "not-applied",
        message,
      });
    }
    expect(await put({ ca: authority.cert, cert, key, passphrase })).toMatchObject({ revision: 2n });
  });

  test("uses a certificate that is assigned to its options later", async () => {
    const url = await tlsReplica(await authority.issue("server"), authority.cert);
    const expired = await authority.issue("client", { hosts: [], endsMs: Date.now() - minuteMs });
    const tls = { ca: authority.cert, cert: expired.cert, key: expired.key };
    const client = clientOf([url], { tls });
    await failure(client.get("a", { timeoutMs: 200 }));
    const { cert, key } = await authority.issue("client", { hosts: [] });
    Object.assign(tls, { cert, key });
    expect(await client.get("a")).toMatchObject({ keyValue: undefined });
  });

  test("reports a write as not applied if a getter of its options throws", async () => {
    const readCa = vi.fn(() => authority.cert);
    const tls = Object.defineProperty({}, "ca", { enumerable: true, get: readCa });
    const client = clientOf([await tlsReplica(await authority.issue("server"))], { tls, exactlyOnce: false });
    readCa.mockImplementation(() => readFileSync("/nowhere", "utf8"));
    expect(await failure(client.put("a", "1"))).toMatchObject({
      reason: "invalid-argument",
      outcome: "not-applied",
      message: expect.stringContaining("ENOENT"),
    });
  });

  test("takes `tls: true` for the default options, as in 0.1.0", () => {
    expect(() => clientOf(["https://127.0.0.1:1"], { tls: true as never })).not.toThrow();
  });

  test("does not check an authority that is unused, as in 0.1.0", () => {
    const tls = { ca: authority.caFile, rejectUnauthorized: false };
    expect(() => clientOf(["https://127.0.0.1:1"], { tls })).not.toThrow();
  });

  test("takes PEM with a byte-order mark and CRLF, and ignores an empty option", async () => {
    const url = await tlsReplica(await authority.issue("server"));
    const tls = { ca: `\uFEFF${authority.cert.replaceAll("\n", "\r\n")}`, cert: "" };
    await expect(clientOf([url], { tls }).put("a", "1")).resolves.toMatchObject({ revision: 2n });
  });

  // Node.js accepts a byte-order mark only if no other text precedes it. Bun and Deno never accept one.
  test.each([
    ["text", (pem: string) => pem],
    ["bytes", (pem: string) => new TextEncoder().encode(pem)],
    ["a list", (pem: string) => [pem]],
  ])("takes PEM as %s with a byte-order mark after a comment, as in joined files", async (_name, convert) => {
    const url = await tlsReplica(await authority.issue("server"));
    const { cert, key } = await authority.issue("client");
    const joined = (pem: string | Buffer) => convert(`# renewed\n\uFEFF${pem}`) as string;
    const tls = { ca: joined(authority.cert), cert: joined(cert), key: joined(key) };
    await expect(clientOf([url], { tls }).put("a", "1")).resolves.toMatchObject({ revision: 2n });
  });

  test("says that a replica does not speak TLS", async () => {
    const { url } = await replica();
    const client = clientOf([url.replace("http:", "https:")], { timeoutMs: 300 });
    await expect
      .poll(async () => (await failure(client.get("a"))).message)
      .toMatch(/does not speak TLS: use an http URL/);
  });

  test("repeats why a server refused the connection, without control characters", async () => {
    const server = createHttp2Server();
    server.on("session", (session) => session.goaway(0xc, 0, Buffer.from("use an https URL\x1b[2J")));
    const client = clientOf([`http://127.0.0.1:${await portOf(server)}`], { timeoutMs: 300 });
    await expect
      .poll(async () => (await failure(client.get("a"))).message)
      .toMatch(/refused the connection: use an https URL\?\[2J/);
  });
});

test("why a server refused the connection is not hidden by a last attempt that gets none", async () => {
  const { cert, key } = await authority.issue("server");
  const refusing = createSecureServer({ cert, key });
  refusing.on("session", (session) =>
    session.goaway(0xc, 0, Buffer.from("your certificate is not accepted")),
  );
  const port = await portOf(refusing);
  let connections = 0;
  const gate = createTcpServer((socket) => {
    socket.on("error", () => {});
    // The later connections stay silent.
    if (connections++ > 0) return;
    const server = connect(port, "127.0.0.1", () => socket.pipe(server).pipe(socket));
    server.on("error", () => {});
  });
  const url = `https://localhost:${await portOf(gate)}`;
  // On a busy machine the deadline can pass before the second connection.
  const message = await vi.waitUntil(async () => {
    connections = 0;
    const client = clientOf([url], { timeoutMs: 1_000, tls: { ca: authority.cert } });
    const error = await failure(client.get("a"));
    client.close();
    return connections > 1 && error.message;
  }, 60_000);
  expect(message).toMatch(/your certificate is not accepted/);
});

describe("the command line over TLS", () => {
  test("takes its files from options and from variables", async () => {
    const url = await tlsReplica(await authority.issue("server"), authority.cert);
    const { certFile, keyFile } = await authority.issue("client", { hosts: [] });
    const files = ["--ca-file", authority.caFile, "--cert-file", certFile, "--key-file", keyFile];
    expect(await runCli(["--endpoints", url, ...files, "put", "a", "1"])).toMatchObject({ code: 0 });
    vi.stubEnv("RSTORE_ENDPOINTS", url);
    vi.stubEnv("RSTORE_CA_FILE", authority.caFile);
    vi.stubEnv("RSTORE_CERT_FILE", certFile);
    vi.stubEnv("RSTORE_KEY_FILE", keyFile);
    ends.push(() => vi.unstubAllEnvs());
    expect(await runCli(["get", "a"])).toMatchObject({ code: 0, stdout: "1" });
  });

  test("takes an empty variable for a missing one", async () => {
    const { url } = await replica();
    for (const name of ["RSTORE_TIMEOUT", "RSTORE_CA_FILE", "RSTORE_USER", "RSTORE_TOKEN_FILE"]) {
      vi.stubEnv(name, "");
    }
    ends.push(() => vi.unstubAllEnvs());
    expect(await runCli(["--endpoints", url, "put", "a", "1"])).toMatchObject({ code: 0 });
  });

  test("says what is missing", async () => {
    const url = await tlsReplica(await authority.issue("server"));
    const at = ["--endpoints", url, "--timeout", "300ms"];
    await expect
      .poll(async () => (await runCli([...at, "get", "a"])).stderr)
      .toMatch(/not from a trusted authority.*--ca-file/s);
    expect(await runCli([...at, "--cert-file", "a", "get", "a"])).toMatchObject({
      code: 2,
      stderr: expect.stringContaining("--cert-file and --key-file together"),
    });
    expect(await runCli([...at, "--ca-file", "/nowhere", "get", "a"])).toMatchObject({
      code: 2,
      stderr: expect.stringContaining("--ca-file: ENOENT"),
    });
  });

  test("names the files of a certificate and a key that don't belong together", async () => {
    const [{ certFile }, { keyFile }] = [await authority.issue("one"), await authority.issue("other")];
    const files = ["--cert-file", certFile, "--key-file", keyFile];
    expect(await runCli(["--endpoints", "https://127.0.0.1:1", ...files, "get", "a"])).toMatchObject({
      code: 2,
      stderr: expect.stringContaining(
        `the key in ${keyFile} does not belong to the first certificate in ${certFile}`,
      ),
    });
  });

  test("reads certificates in UTF-16, and names a file that it can't use", async () => {
    const url = await tlsReplica(await authority.issue("server"));
    const file = join(dirname(authority.caFile), "saved.crt");
    const get = () => runCli(["--endpoints", url, "--ca-file", file, "get", "a"]);
    writeFileSync(file, Buffer.from(`\uFEFF${readFileSync(authority.caFile, "utf8")}`, "utf16le"));
    expect(await get()).toMatchObject({ code: 3 });
    writeFileSync(file, new X509Certificate(readFileSync(authority.caFile)).raw);
    expect(await get()).toMatchObject({
      code: 2,
      stderr: expect.stringContaining(`--ca-file: ${file} contains no certificate in PEM format`),
    });
  });
});
