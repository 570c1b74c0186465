import { EventEmitter, once } from "node:events";
import { createServer as createHttpServer, type Server as HttpServer } from "node:http";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { PassThrough } from "node:stream";
import { text } from "node:stream/consumers";
import { beforeEach, describe, expect, it, onTestFinished, vi } from "vitest";
import { createConnectionListener } from "./connection-listener.ts";

let routed: string[];
beforeEach(() => {
  routed = [];
});

function listener(firstBytesTimeoutMs = 60_000) {
  const http1 = new EventEmitter();
  http1.on("connection", () => routed.push("http1"));
  return createConnectionListener({
    http1: http1 as HttpServer,
    http2: () => routed.push("http2"),
    firstBytesTimeoutMs,
  });
}

/** Sends the pieces separately. Each one is read before the next is sent. */
async function send(socket: PassThrough, ...pieces: string[]): Promise<void> {
  for (const piece of pieces) {
    socket.write(piece);
    await new Promise((resolve) => setImmediate(resolve));
  }
}

describe("a connection is passed to the server of its protocol", () => {
  it.each([
    ["http2", ["PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"]],
    ["http2", [..."PRI * HTTP/2.0\r\n\r\n"]],
    ["http1", ["GET / HTTP/1.1\r\n"]],
    ["http1", [..."PUT /key/a HTTP/1.1\r\n"]],
    ["http1", ["P", "R", "OPFIND / HTTP/1.1\r\n"]],
  ])("to %s after %j, with every byte", async (protocol, pieces) => {
    const socket = new PassThrough();
    listener().accept(socket as unknown as Socket);
    await send(socket, ...pieces);
    expect(routed).toEqual([protocol]);
    const bytes: Buffer[] = [];
    for (let chunk = socket.read(); chunk !== null; chunk = socket.read()) bytes.push(chunk);
    expect(Buffer.concat(bytes).toString()).toBe(pieces.join(""));
  });

  it("but not while its protocol is ambiguous", async () => {
    const socket = new PassThrough();
    listener().accept(socket as unknown as Socket);
    await send(socket, "PRI * HTTP/2.");
    expect(routed).toEqual([]);
    await send(socket, "0\r\n");
    expect(routed).toEqual(["http2"]);
  });
});

describe("a connection whose protocol is unknown", () => {
  it("is closed after the timeout (C9)", async () => {
    const socket = new PassThrough();
    listener(20).accept(socket as unknown as Socket);
    await send(socket, "PRI");
    await vi.waitFor(() => expect(socket.destroyed).toBe(true), 60_000);
  });

  it("is closed with the server, unlike connections whose protocol is known", async () => {
    const { accept, closeUndecided } = listener();
    const [silent, speaking] = [new PassThrough(), new PassThrough()];
    accept(silent as unknown as Socket);
    accept(speaking as unknown as Socket);
    await send(speaking, "GET / HTTP/1.1\r\n");
    closeUndecided();
    expect([silent.destroyed, speaking.destroyed]).toEqual([true, false]);
  });
});

it("serves a burst of connections in several turns, and skips one that fails while it waits", async () => {
  const { accept } = listener();
  const sockets = Array.from({ length: 100 }, () => new PassThrough());
  for (const socket of sockets) accept(socket as unknown as Socket);
  await Promise.all(sockets.map((socket) => send(socket, "PRI * HTTP/2.0")));
  expect(routed.length).toBeLessThan(50);
  sockets[98]!.destroy(new Error("reset"));
  await expect.poll(() => routed.length).toBe(99);
  expect(String(sockets[99]!.read())).toBe("PRI * HTTP/2.0");
});

it("answers a burst of HTTP/1 callers that end their side after the request", async () => {
  const http1 = createHttpServer((_, response) => queueMicrotask(() => response.end("served")));
  const { accept } = createConnectionListener({ http1, http2() {}, firstBytesTimeoutMs: 60_000 });
  const accepted = vi.fn(accept);
  const server = createServer({ allowHalfOpen: true }, accepted).listen(0, "127.0.0.1");
  onTestFinished(() => void server.close());
  await once(server, "listening");
  const { port } = server.address() as AddressInfo;
  const callers = Array.from({ length: 100 }, () => connect(port, "127.0.0.1"));
  await vi.waitFor(() => expect(accepted).toHaveBeenCalledTimes(100), 60_000);
  const responses = await Promise.all(callers.map((caller) => text(caller.end("GET / HTTP/1.0\r\n\r\n"))));
  expect(responses.filter((response) => response.endsWith("served"))).toHaveLength(100);
});

it("closes an HTTP/1 response that still waits when its caller ends its side", async () => {
  const http1 = createHttpServer();
  const { accept } = createConnectionListener({ http1, http2() {}, firstBytesTimeoutMs: 60_000 });
  const server = createServer({ allowHalfOpen: true }, accept).listen(0, "127.0.0.1");
  onTestFinished(() => void server.close());
  await once(server, "listening");
  const caller = connect((server.address() as AddressInfo).port, "127.0.0.1");
  caller.end("GET / HTTP/1.1\r\nhost: localhost\r\n\r\n");
  const [, response] = await once(http1, "request");
  await once(response, "close");
  expect(await text(caller)).toBe("");
});
