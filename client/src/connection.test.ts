import { spawn } from "node:child_process";
import { connect, createServer, type ServerHttp2Stream } from "node:http2";
import * as net from "node:net";
import { KvService } from "@rstore/proto/rstore/v1/kv";
import { expect, test, vi } from "vitest";
import { Connection, connectWith } from "./connection.ts";
import { Endpoints } from "./endpoints.ts";
import { clientOf, ends, failure, replica } from "./testing/client-harness.ts";
import type { FakeReplica } from "./testing/fake-replica.ts";
import { TcpProxy } from "./testing/tcp-proxy.ts";
import { callUnary } from "./unary.ts";

async function proxyTo(fake: FakeReplica): Promise<TcpProxy> {
  const proxy = await new TcpProxy(fake.url).start();
  ends.push(() => proxy.stop());
  return proxy;
}

async function distantReplica(roundTripMs: number): Promise<TcpProxy> {
  const proxy = await new TcpProxy((await replica()).url, { roundTripMs }).start();
  ends.push(() => proxy.stop());
  return proxy;
}

/** A listener that accepts connections but never sends anything, like a load balancer in front of a stopped host. */
async function silentUrl(): Promise<string> {
  const sockets = new Set<net.Socket>();
  const server = net.createServer((socket) => sockets.add(socket));
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  ends.push(() => {
    for (const socket of sockets) socket.destroy();
    server.close();
  });
  return `http://127.0.0.1:${(server.address() as net.AddressInfo).port}`;
}

test("a read without an answer opens a new connection", async () => {
  const proxy = await proxyTo(await replica());
  const client = clientOf([proxy], { readAttemptTimeoutMs: 200, timeoutMs: 20_000 });
  await client.put("a", "1");
  await client.get("a");
  proxy.forget();
  expect((await client.get("a")).keyValue).toBeDefined();
  expect(proxy.connections).toBe(2);
});

test("a call reports the chunks of its response", async () => {
  const fake = await replica();
  await clientOf([fake]).put("a", "x".repeat(100_000));
  const endpoints = new Endpoints([fake.url], connectWith());
  ends.push(() => endpoints.close());
  const onChunk = vi.fn();
  await callUnary(
    endpoints,
    KvService.method.range,
    { key: Buffer.from("a") },
    {
      write: false,
      timeoutMs: 20_000,
      pick: (nowMs) => endpoints.any(nowMs),
      wait: (_, send) => send(onChunk),
      header: ({ header }) => header,
    },
  );
  expect(onChunk.mock.calls.length).toBeGreaterThan(1);
});

test("a connection that was idle for long is checked before a write uses it", async () => {
  const fake = await replica();
  const proxy = await proxyTo(fake);
  const endpoints = new Endpoints([proxy.url], connectWith({ silenceMaxMs: 0 }));
  ends.push(() => endpoints.close());
  const write = () =>
    callUnary(
      endpoints,
      KvService.method.compact,
      { revision: 1n },
      { write: true, timeoutMs: 20_000, pick: () => endpoints.at(proxy.url), header: () => undefined },
    );
  await write();
  await write();
  expect(proxy.connections).toBe(1);
  proxy.forget();
  await write();
  expect(proxy.connections).toBe(2);
});

test("calls use a connection that opens after the timeout for connecting", async () => {
  const client = clientOf([await distantReplica(300)], { connectTimeoutMs: 100, timeoutMs: 10_000 });
  await client.put("a", "1");
  expect((await client.get("a")).keyValue).toBeDefined();
});

test("only one connection to a silent replica stays open after the timeout for connecting", async () => {
  const closed: net.Socket[] = [];
  const server = net.createServer((socket) => socket.resume().on("close", () => closed.push(socket)));
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  ends.push(() => server.close());
  const url = `http://127.0.0.1:${(server.address() as net.AddressInfo).port}`;
  const connection = new Connection(url, { connectTimeoutMs: 200 });
  const late = {
    message: expect.stringContaining("no connection within 200 ms"),
    facts: { subject: "connection" },
  };
  for (let i = 0; i < 3; i++) await expect(connection.open()).rejects.toMatchObject(late);
  await expect.poll(() => closed.length).toBe(2);
  await connection.close();
  await expect.poll(() => closed.length).toBe(3);
});

test("a connection whose round trip is longer than the time for pings is kept", async () => {
  const proxy = await distantReplica(1_500);
  const connect = connectWith({ connectTimeoutMs: 60_000, pingIntervalMs: 200, silenceMaxMs: 0 });
  const endpoints = new Endpoints([proxy.url], connect);
  ends.push(() => endpoints.close());
  const options = {
    write: true,
    timeoutMs: 20_000,
    pick: () => endpoints.at(proxy.url),
    header: () => undefined,
  };
  // The second call checks the connection with a ping before it is sent.
  for (let i = 0; i < 2; i++) await callUnary(endpoints, KvService.method.compact, { revision: 1n }, options);
  expect(proxy.connections).toBe(1);
});

test.each([0, 1, 2])(
  "a new client is not delayed by an endpoint at position %i of three that does not answer",
  async (place) => {
    const fakes = [await replica(), await replica()];
    const endpoints: (FakeReplica | string)[] = [...fakes];
    endpoints.splice(place, 0, await silentUrl());
    // Only another connection can answer within the timeout, and each call uses one request.
    const client = clientOf(endpoints, { connectTimeoutMs: 60_000, timeoutMs: 10_000 });
    for (let i = 0; i < 6; i++) await client.put(`k${i}`, "v");
    await client.range();
    expect(fakes.reduce((sum, { batches }) => sum + batches.length, 0)).toBe(6);
  },
);

test("a program can exit while a slower connection is still being opened", async () => {
  const endpoints = [(await replica()).url, await silentUrl()];
  const program = `
    import { Client } from ${JSON.stringify(new URL("./index.ts", import.meta.url).href)};
    const client = new Client({ endpoints: ${JSON.stringify(endpoints)}, connectTimeoutMs: 600_000 });
    await client.put("a", "1");
    await client.get("a");`;
  const child = spawn(process.execPath, ["--input-type=module", "--eval", program], { stdio: "inherit" });
  ends.push(() => child.kill("SIGKILL"));
  expect(await new Promise((resolve) => child.once("exit", resolve))).toBe(0);
});

test("a call that is canceled while the connection opens is not sent", async () => {
  const fake = await replica();
  const { hostname, port } = new URL(fake.url);
  const asked = Promise.withResolvers<void>();
  const gate = Promise.withResolvers<void>();
  const slow = net.createServer(async (inner) => {
    asked.resolve();
    await gate.promise;
    inner.on("error", () => {});
    inner.pipe(net.connect(Number(port), hostname)).pipe(inner);
  });
  await new Promise<void>((resolve) => slow.listen(0, "127.0.0.1", resolve));
  ends.push(() => slow.close());
  const client = clientOf([`http://127.0.0.1:${(slow.address() as net.AddressInfo).port}`]);
  const control = new AbortController();
  const givenUp = failure(client.put("a", "1", { signal: control.signal }));
  const other = client.put("b", "1");
  await asked.promise;
  control.abort();
  expect(await givenUp).toMatchObject({ reason: "canceled", outcome: "not-applied" });
  gate.resolve();
  await other;
  expect((await client.get("a")).keyValue).toBeUndefined();
});

test("a call to a specific replica waits for that replica", async () => {
  const silent = await silentUrl();
  const client = clientOf([await replica(), silent], { timeoutMs: 300 });
  await expect(client.status({ endpoint: silent })).rejects.toMatchObject({
    reason: "deadline-exceeded",
    message: expect.stringContaining(`no connection to ${silent}`),
  });
});

test("a login that takes too long is not reported as a missing connection", async () => {
  const fake = await replica();
  const auth = { user: "alice", password: () => new Promise<string>(() => {}) };
  const client = clientOf([fake], { timeoutMs: 300, auth });
  await expect
    .poll(async () => (await failure(client.get("a"))).message)
    .toContain(`the login at ${fake.url} did not end in time: the function for the password or the token`);
});

test("a stream opens another connection if the server accepts no more on the present one", async () => {
  const server = createServer({ settings: { maxConcurrentStreams: 2 } });
  let sessions = 0;
  server.on("session", (session) => {
    sessions++;
    ends.push(() => session.destroy());
  });
  server.on("stream", (stream: ServerHttp2Stream) => {
    stream.on("error", () => {});
    stream.respond({ ":status": 200, "content-type": "application/connect+proto" });
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  ends.push(() => server.close());
  const connection = connectWith()(
    `http://127.0.0.1:${(server.address() as net.AddressInfo).port}`,
    () => {},
  );
  ends.push(() => connection.close());
  const { signal } = new AbortController();
  for (let open = 0; open < 5; open++)
    await connection.stream("/a", new Uint8Array(0), { requestId: "1", signal });
  expect(sessions).toBe(3);
});

/** Passes the first request of a method on without its body, as Apache httpd does when it repeats a request. */
async function proxyThatLosesBody(fake: FakeReplica, method: string): Promise<string> {
  const server = createServer();
  server.on("session", (session) => ends.push(() => session.destroy()));
  let hasLost = false;
  server.on("stream", (stream: ServerHttp2Stream, headers) => {
    const upstream = connect(fake.url).on("error", () => {});
    ends.push(() => upstream.destroy());
    const request = upstream.request(headers);
    stream.on("error", () => {});
    request.on("error", (error) => stream.destroy(error));
    request.on("response", (fields) => {
      if (stream.destroyed) return;
      stream.respond(fields);
      request.pipe(stream);
    });
    const loses = !hasLost && headers[":path"]!.endsWith(`/${method}`);
    hasLost ||= loses;
    if (loses) request.end();
    else stream.pipe(request);
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  ends.push(() => server.close());
  return `http://127.0.0.1:${(server.address() as net.AddressInfo).port}`;
}

test("deletePages keeps other keys if a proxy loses the body of its range request", async () => {
  const fake = await replica();
  const direct = clientOf([fake]);
  await direct.batch(["keep", "old/1"].map((key) => ({ type: "put", key, value: "1" })));
  const client = clientOf([await proxyThatLosesBody(fake, "Range")], { discover: false, timeoutMs: 20_000 });
  for await (const _step of client.deletePages({ prefix: "old/" }));
  expect([await direct.getText("keep"), await direct.getText("old/1")]).toEqual(["1", undefined]);
});

test("a stream declares the length of its request", async () => {
  const server = createServer();
  server.on("session", (session) => ends.push(() => session.destroy()));
  let length: string | undefined;
  server.on("stream", (stream: ServerHttp2Stream, headers) => {
    length = headers["content-length"];
    stream.on("error", () => {}).respond({ ":status": 200 });
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  ends.push(() => server.close());
  const connection = new Connection(`http://127.0.0.1:${(server.address() as net.AddressInfo).port}`);
  ends.push(() => connection.close());
  await connection.stream("/a", new Uint8Array(7), { requestId: "1", signal: new AbortController().signal });
  expect(length).toBe("7");
});
