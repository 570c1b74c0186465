import { once } from "node:events";
import { createServer, type Server } from "node:http";
import { createServer as createTlsServer, get } from "node:https";
import { type AddressInfo, connect } from "node:net";
import { pipeline } from "node:stream";
import { getCACertificates, setDefaultCACertificates } from "node:tls";
import { createTestAuthority } from "@rstore/proto/testing/test-authority";
import { expect, it, onTestFinished, vi } from "vitest";
import { agentFor } from "./s3-agent.ts";
import { openS3Target } from "./s3-target.ts";

async function listen(server: Server): Promise<number> {
  onTestFinished(() => {
    server.close();
    server.closeAllConnections();
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  return (server.address() as AddressInfo).port;
}

/** An S3 server with TLS, and a proxy that leads every tunnel of the user `ada` to it. */
async function startBehindProxy() {
  const authority = await createTestAuthority();
  onTestFinished(() => authority.close());
  const issued = await authority.issue("s3", { hosts: ["s3.example", "127.0.0.1"] });
  const port = await listen(
    createTlsServer(issued, (_, response) => {
      response.end("<ListBucketResult><KeyCount>0</KeyCount></ListBucketResult>");
    }),
  );
  const tunnels: string[] = [];
  /** The answers to the next requests for a tunnel. */
  const failures: string[] = [];
  const proxy = createServer().on("connect", ({ url, headers }, socket) => {
    tunnels.push(url!);
    if (failures.length > 0) {
      socket.end(failures.shift()!);
      return;
    }
    if (headers["proxy-authorization"] !== `Basic ${btoa("ada:p@ss")}`) {
      socket.end("HTTP/1.1 407 Proxy Authentication Required\r\n\r\n");
      return;
    }
    socket.write("HTTP/1.1 200 OK\r\n\r\n");
    pipeline(socket, connect(port, "127.0.0.1"), socket, () => {});
  });
  const env = {
    AWS_ENDPOINT_URL_S3: "https://s3.example",
    AWS_ACCESS_KEY_ID: "key",
    AWS_SECRET_ACCESS_KEY: "secret",
    AWS_CA_BUNDLE: authority.caFile,
  };
  const list = async (more: Record<string, string>) =>
    openS3Target("s3://bucket", { ...env, ...more }).list();
  return { list, tunnels, failures, port, address: `127.0.0.1:${await listen(proxy)}` };
}

it.each([
  ["HTTPS_PROXY", "http://"],
  ["https_proxy", ""],
])("reaches S3 through the proxy in %s, with the scheme %j", async (name, scheme) => {
  const { list, tunnels, address } = await startBehindProxy();
  expect(await list({ [name]: `${scheme}ada:p%40ss@${address}`, NO_PROXY: "xample" })).toEqual([]);
  expect(tunnels).toEqual(["s3.example:443"]);
});

it.each([
  ["is overloaded", "HTTP/1.1 503 Service Unavailable\r\n\r\n"],
  ["closes the connection", ""],
])("retries a request if the proxy %s", async (_, answer) => {
  const { list, tunnels, failures, address } = await startBehindProxy();
  failures.push(answer);
  expect(await list({ HTTPS_PROXY: `ada:p%40ss@${address}` })).toEqual([]);
  expect(tunnels).toHaveLength(2);
});

it("verifies the certificate of a server behind the proxy", async () => {
  const { list, address } = await startBehindProxy();
  const listed = list({ HTTPS_PROXY: `ada:p%40ss@${address}`, AWS_CA_BUNDLE: "" });
  await expect(listed).rejects.toThrow("not from a trusted authority");
});

it("names the variable for the authority of a proxy with TLS", async () => {
  const { list, port } = await startBehindProxy();
  await expect(list({ HTTPS_PROXY: `https://127.0.0.1:${port}` })).rejects.toThrow(
    /the proxy in HTTPS_PROXY .* NODE_EXTRA_CA_CERTS$/,
  );
});

it.each(["localhost, 127.0.0.1", "0.0.1", "*"])("leaves the proxy out with NO_PROXY=%s", async (NO_PROXY) => {
  const { list, tunnels, port, address } = await startBehindProxy();
  const AWS_ENDPOINT_URL_S3 = `https://127.0.0.1:${port}`;
  expect(await list({ AWS_ENDPOINT_URL_S3, HTTPS_PROXY: address, NO_PROXY })).toEqual([]);
  expect(tunnels).toEqual([]);
});

it("names a proxy that refuses or is invalid, without its password", async () => {
  const { list, tunnels, address } = await startBehindProxy();
  const refusal = await list({ HTTPS_PROXY: `ada:hunter2@${address}` }).catch(String);
  expect(refusal).toMatch(new RegExp(`${address}.*407`));
  expect(refusal).not.toContain("hunter2");
  expect(tunnels, "a refusal is not retried").toHaveLength(1);
  await expect(list({ HTTPS_PROXY: `socks5://ada:hunter2@${address}` })).rejects.toThrow(
    `HTTPS_PROXY: "socks5://***@${address}" is not the URL of an HTTP proxy`,
  );
});

/** The error of a request through the proxy at this port. */
async function errorThrough(port: number, connectMaxMs: number, scheme = "http"): Promise<string> {
  const read = (name: string) => (name === "HTTPS_PROXY" ? `${scheme}://127.0.0.1:${port}` : undefined);
  const [error] = await once(
    get("https://s3.example", { agent: agentFor(undefined, read, connectMaxMs) }),
    "error",
  );
  return error.message;
}

it("retries a request if a proxy with an unchecked certificate is overloaded", async () => {
  const { list } = await startBehindProxy();
  const authority = await createTestAuthority();
  vi.stubEnv("NODE_TLS_REJECT_UNAUTHORIZED", "0");
  onTestFinished(() => {
    vi.unstubAllEnvs();
    authority.close();
  });
  let tunnels = 0;
  const proxy = createTlsServer(await authority.issue("proxy")).on("connect", (_, socket) => {
    socket.end(`HTTP/1.1 ${++tunnels === 1 ? "503 Service Unavailable" : "403 Forbidden"}\r\n\r\n`);
  });
  await expect(list({ HTTPS_PROXY: `https://127.0.0.1:${await listen(proxy)}` })).rejects.toThrow("403");
  expect(tunnels).toBe(2);
});

/** Creates an authority that this process trusts until the test ends. */
async function createTrustedAuthority() {
  const authority = await createTestAuthority();
  const trusted = getCACertificates();
  setDefaultCACertificates([authority.cert]);
  onTestFinished(() => {
    setDefaultCACertificates(trusted);
    authority.close();
  });
  return authority;
}

it("names a proxy whose certificate is for other hosts", async () => {
  const authority = await createTrustedAuthority();
  const port = await listen(createTlsServer(await authority.issue("proxy", { hosts: ["other.example"] })));
  expect(await errorThrough(port, 10_000, "https")).toMatch(/^the proxy in HTTPS_PROXY .* for other hosts/);
});

it("closes the connection to a proxy with TLS that never answers", async () => {
  const authority = await createTrustedAuthority();
  onTestFinished(() => void vi.useRealTimers());
  const proxy = createTlsServer(await authority.issue("proxy"));
  const port = await listen(proxy);
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
  const error = errorThrough(port, 10_000, "https");
  const [, socket] = await once(proxy, "connect");
  onTestFinished(() => void socket.destroy());
  vi.advanceTimersByTime(10_000);
  expect(await error).toContain("no connection in time");
});

it("sets no time limit on an open connection to a host in NO_PROXY", async () => {
  const authority = await createTestAuthority();
  onTestFinished(() => {
    authority.close();
    vi.useRealTimers();
  });
  const server = createTlsServer(await authority.issue("s3"));
  const port = await listen(server);
  const env: Record<string, string> = {
    HTTPS_PROXY: `127.0.0.1:${port}`,
    NO_PROXY: "*",
    AWS_CA_BUNDLE: authority.caFile,
  };
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
  const agent = agentFor(undefined, (name) => env[name], 10_000);
  const answered = once(get(`https://127.0.0.1:${port}`, { agent }), "response");
  const [, response] = await once(server, "request");
  vi.advanceTimersByTime(10_000);
  response.end();
  expect((await answered)[0].statusCode).toBe(200);
});

it.each([
  ["never answers", ""],
  ["opens a tunnel to a silent server", "HTTP/1.1 200 OK\r\n\r\n"],
])("closes the connection to a proxy that %s", async (_, answer) => {
  const proxy = createServer();
  const port = await listen(proxy);
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
  onTestFinished(() => void vi.useRealTimers());
  const error = errorThrough(port, 10_000);
  const [, socket] = await once(proxy, "connect");
  const ended = once(socket.resume(), "end");
  if (answer !== "") {
    socket.write(answer);
    await once(socket, "data");
  }
  vi.advanceTimersByTime(10_000);
  expect(await error).toContain("no connection in time");
  await ended;
  socket.destroy();
});

it("names the proxy if nothing listens there", async () => {
  expect(await errorThrough(1, 600_000)).toContain(
    "can't reach the proxy in HTTPS_PROXY: connect ECONNREFUSED",
  );
});

it("closes the connection to a proxy that refuses the tunnel and keeps the connection alive", async () => {
  const proxy = createServer();
  const error = errorThrough(await listen(proxy), 600_000);
  const [, socket] = await once(proxy, "connect");
  const ended = once(socket.resume(), "end");
  socket.write("HTTP/1.1 407 Proxy Authentication Required\r\nContent-Length: 0\r\n\r\n");
  expect(await error).toContain("407");
  await ended;
  socket.destroy();
});

it("says how to write a percent sign in the password of a proxy", async () => {
  const { list, address } = await startBehindProxy();
  await expect(list({ HTTPS_PROXY: `ada:50%off@${address}` })).rejects.toThrow(
    'HTTPS_PROXY: write "%" in the user or the password as %25',
  );
});

it.each(["/", "?", "#"])("says how to write %s in the password of a proxy", async (sign) => {
  const { list, tunnels, address } = await startBehindProxy();
  const advice = 'HTTPS_PROXY: write "/", "?" and "#" in the user or the password as %2F, %3F and %23';
  await expect(list({ HTTPS_PROXY: `http://ada:pa${sign}ss@${address}` })).rejects.toThrow(advice);
  // "ada:123/ss@proxy" is a valid URL with the host "ada" and the port 123. Here that host is the test's proxy.
  await expect(list({ HTTPS_PROXY: `${address}${sign}ss@${address}` })).rejects.toThrow(advice);
  expect(tunnels).toEqual([]);
});

it.each(["127.0.0.1", "*"])("ignores a SOCKS proxy with NO_PROXY=%s", async (NO_PROXY) => {
  const { list, port, address } = await startBehindProxy();
  const AWS_ENDPOINT_URL_S3 = `https://127.0.0.1:${port}`;
  expect(await list({ AWS_ENDPOINT_URL_S3, HTTPS_PROXY: `socks5://${address}`, NO_PROXY })).toEqual([]);
});
