import {
  type ClientHttp2Session,
  connect,
  createServer as createHttp2Server,
  type Http2Server,
  type ServerHttp2Session,
  type ServerHttp2Stream,
} from "node:http2";
import { type AddressInfo, createServer, type Server, type Socket, connect as tcpConnect } from "node:net";
import { text } from "node:stream/consumers";
import { encodeHeaders } from "@rstore/proto/http2/header-encoder";
import { ServerConnection } from "@rstore/proto/http2/server-connection";
import { errorCodes } from "@rstore/proto/http2/types";
import { RawCaller } from "@rstore/proto/testing/raw-caller";
import { afterEach, expect, test } from "vitest";
import { Bridge } from "./bridge.ts";
import { rawCall } from "./rpc-harness.ts";

const limits = {
  headersMaxBytes: 16_384,
  streamsMax: 1000,
  streamWindowBytes: 65_535,
  connectionWindowBytes: 1024 * 1024,
  resetsMax: 2000,
};
const mebibyte = 1024 * 1024;
const closers: (() => void)[] = [];

afterEach(() => {
  for (const close of closers.splice(0).reverse()) close();
});

interface Port {
  readonly port: number;
  /** The open streams of node:http2. */
  readonly open: Set<ServerHttp2Stream>;
  readonly sessions: Set<ServerHttp2Session>;
  /** The codes of closed streams. */
  readonly codes: (number | undefined)[];
  /** Bytes that were written to the caller, and are not yet in the system's buffers. */
  heldBytes(): number;
  session(): ClientHttp2Session;
}

/** Opens a port that passes every request over the bridge to `answer`. */
async function listen(answer: (stream: ServerHttp2Stream, path: string) => void): Promise<Port> {
  const open = new Set<ServerHttp2Stream>();
  const codes: (number | undefined)[] = [];
  const sessions = new Set<ServerHttp2Session>();
  const general: Http2Server = createHttp2Server({ maxSessionMemory: 64 });
  general.on("session", (session) => {
    sessions.add(session);
    session.on("close", () => sessions.delete(session));
  });
  general.on("stream", (stream: ServerHttp2Stream, headers) => {
    open.add(stream);
    stream.on("error", () => {});
    stream.on("close", () => {
      open.delete(stream);
      codes.push(stream.rstCode);
    });
    answer(stream, headers[":path"] ?? "");
  });
  let held: Socket | undefined;
  const server: Server = createServer((socket) => {
    held = socket;
    const bridge = new Bridge(general, socket);
    const accept = bridge.accept.bind(bridge);
    new ServerConnection(socket, { limits, accept, failed: () => {} });
    socket.once("close", () => bridge.close());
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  closers.push(() => server.close());
  const { port } = server.address() as AddressInfo;
  return {
    port,
    open,
    sessions,
    codes,
    heldBytes: () => held?.writableLength ?? 0,
    session() {
      const session = connect(`http://127.0.0.1:${port}`, { maxSessionMemory: 64 });
      session.on("error", () => {});
      closers.push(() => session.destroy());
      return session;
    },
  };
}

function rawCaller(port: number): RawCaller {
  const socket = tcpConnect(port, "127.0.0.1");
  closers.push(() => socket.destroy());
  return new RawCaller(socket);
}

const fields = { ":method": "POST", ":scheme": "http", ":path": "/", ":authority": "a" };

test("many concurrent calls with large bodies and trailers work in both directions", async () => {
  const port = await listen((stream) => {
    stream.respond({ ":status": 200 }, { waitForTrailers: true });
    stream.on("wantTrailers", () => stream.sendTrailers({ "grpc-status": "0" }));
    stream.pipe(stream);
  });
  const session = port.session();
  const bodies = Array.from({ length: 30 }, (_, at) => Buffer.alloc(mebibyte + at, at));
  const answers = await Promise.all(bodies.map((body) => rawCall(session, "/", {}, body)));
  for (const [at, { body, trailers }] of answers.entries()) {
    expect([at, body.equals(bodies[at]!), trailers["grpc-status"]]).toEqual([at, true, "0"]);
  }
  await expect.poll(() => port.open.size).toBe(0);
});

test("trailers are sent later if the socket is full", async () => {
  const port = await listen((stream, path) => {
    const isLong = path === "/long";
    stream.respond({ ":status": 200 }, { waitForTrailers: true });
    stream.on("wantTrailers", () => stream.sendTrailers({ "grpc-status": "5" }));
    stream.resume();
    stream.end(isLong ? Buffer.alloc(64 * mebibyte) : undefined);
  });
  const caller = rawCaller(port.port);
  caller.begin(2 ** 31 - 1);
  caller.socket.pause();
  caller.frames.headers(1, 1, encodeHeaders({ ...fields, ":path": "/long" }));
  caller.flush();
  await expect.poll(() => port.heldBytes()).toBeGreaterThanOrEqual(64 * 1024);
  caller.frames.headers(1, 3, encodeHeaders({ ...fields, ":path": "/short" }));
  caller.flush();
  await expect.poll(() => port.codes).toEqual([0]);
  caller.socket.resume();
  await expect.poll(() => [1, 3].map((id) => caller.answer(id).isEnded)).toEqual([true, true]);
  expect(caller.answer(3)).toMatchObject({ headerBlocks: 2, resetCode: undefined });
});

test("a slow caller receives its whole response, even after node:http2 has ended the stream", async () => {
  const port = await listen((stream) => {
    stream.respond({ ":status": 200 });
    stream.end(Buffer.alloc(20_000, "x"));
    stream.resume();
  });
  const caller = rawCaller(port.port);
  caller.begin(1000);
  caller.frames.headers(1, 1, encodeHeaders(fields));
  caller.flush();
  await expect.poll(() => caller.answer(1).bytes).toBe(1000);
  // The stream behind the bridge has ended, while its response waits for the caller.
  await expect.poll(() => port.codes).toEqual([0]);
  caller.frames.windowUpdate(1, 100_000);
  caller.flush();
  await expect.poll(() => caller.answer(1)).toMatchObject({ bytes: 20_000, isEnded: true });
  expect(caller.answer(1).resetCode).toBeUndefined();
});

test("a caller that doesn't read its response pauses node:http2, but not other calls", async () => {
  let writtenBytes = 0;
  const port = await listen((stream, path) => {
    stream.respond({ ":status": 200 });
    stream.resume();
    if (path === "/short") stream.end("short");
    const write = () => {
      while (writtenBytes < 64 * mebibyte) {
        writtenBytes += 16_384;
        if (!stream.write(Buffer.alloc(16_384))) return;
      }
      stream.end();
    };
    if (path !== "/short") stream.on("drain", write) && write();
  });
  const caller = rawCaller(port.port);
  caller.begin(1000);
  caller.frames.headers(1, 1, encodeHeaders({ ...fields, ":path": "/long" }));
  caller.flush();
  await expect.poll(() => caller.answer(1).bytes).toBe(1000);
  for (let id = 3; id < 40; id += 2) {
    caller.frames.headers(1, id, encodeHeaders({ ...fields, ":path": "/short" }));
    caller.flush();
    await expect.poll(() => caller.answer(id).isEnded).toBe(true);
  }
  expect(writtenBytes).toBeLessThan(mebibyte);
  caller.frames.windowUpdate(1, 2 ** 30);
  caller.flush();
  await expect.poll(() => caller.answer(1)).toMatchObject({ bytes: 64 * mebibyte, isEnded: true });
});

test("calls are served while many callers of the same connection don't read their responses", async () => {
  const port = await listen((stream, path) => {
    stream.respond({ ":status": 200 });
    stream.resume();
    stream.end(Buffer.alloc(path === "/short" ? 1 : 60_000));
  });
  const caller = rawCaller(port.port);
  caller.begin(1);
  const long = Array.from({ length: 400 }, (_, at) => 2 * at + 1);
  for (const id of long) caller.frames.headers(1, id, encodeHeaders(fields));
  caller.flush();
  await expect.poll(() => long.every((id) => caller.answer(id).bytes === 1)).toBe(true);
  caller.frames.headers(1, 801, encodeHeaders({ ...fields, ":path": "/short" }));
  caller.flush();
  await expect.poll(() => caller.answer(801)).toMatchObject({ bytes: 1, isEnded: true });
  for (const id of long) caller.frames.windowUpdate(id, 60_000);
  caller.flush();
  await expect.poll(() => long.every((id) => caller.answer(id).isEnded)).toBe(true);
});

test("a server that doesn't read pauses the caller", async () => {
  const streams: ServerHttp2Stream[] = [];
  const port = await listen((stream) => streams.push(stream));
  const request = port.session().request({ ":method": "POST" });
  let takenBytes = 0;
  const write = () => {
    while (takenBytes < 16 * mebibyte) {
      takenBytes += 16_384;
      if (!request.write(Buffer.alloc(16_384))) return;
    }
    request.end();
  };
  request.on("drain", write);
  write();
  await expect.poll(() => streams.length).toBe(1);
  const other = await new Promise((resolve) => request.session!.ping(resolve));
  expect(other).toBeNull();
  expect(takenBytes).toBeLessThan(mebibyte);
  let receivedBytes = 0;
  streams[0]!.on("data", (chunk: Buffer) => {
    receivedBytes += chunk.length;
  });
  streams[0]!.on("end", () => streams[0]!.respond({ ":status": 200 }, { endStream: true }));
  await new Promise((resolve) => request.on("close", resolve).resume());
  expect(receivedBytes).toBe(16 * mebibyte);
});

test.each([
  ["CANCEL", errorCodes.cancel],
  ["NO_ERROR", errorCodes.none],
])("if a caller resets a stream with %s, the stream behind the bridge ends", async (_, code) => {
  const port = await listen((stream) => {
    stream.respond({ ":status": 200 });
    stream.write("first");
  });
  const caller = rawCaller(port.port);
  caller.begin(65_535);
  for (const id of [1, 3]) caller.frames.headers(id === 1 ? 0 : 1, id, encodeHeaders(fields));
  caller.flush();
  await expect.poll(() => [1, 3].map((id) => caller.answer(id).bytes)).toEqual([5, 5]);
  for (const id of [1, 3]) caller.frames.resetStream(id, code);
  caller.flush();
  await expect.poll(() => port.open.size).toBe(0);
});

test.each([
  ["before the response", false],
  ["during the response", true],
])("if the server resets a stream %s, the caller gets the same code", async (_, isBegun) => {
  const port = await listen((stream) => {
    if (isBegun) stream.respond({ ":status": 200 });
    if (isBegun) stream.write("first", () => stream.close(errorCodes.enhanceYourCalm));
    else stream.close(errorCodes.enhanceYourCalm);
  });
  const caller = rawCaller(port.port);
  caller.begin(65_535);
  caller.frames.headers(0, 1, encodeHeaders(fields));
  caller.flush();
  await expect.poll(() => caller.answer(1).resetCode).toBe(errorCodes.enhanceYourCalm);
});

test("a response before the end of the request arrives whole, and tells the caller to stop sending", async () => {
  const port = await listen((stream) => {
    stream.respond({ ":status": 413 });
    stream.end(Buffer.alloc(20_000), () => stream.close(errorCodes.none));
  });
  const caller = rawCaller(port.port);
  caller.begin(1000);
  caller.frames.headers(0, 1, encodeHeaders(fields));
  caller.frames.frame(0, 0, 1, Buffer.alloc(10_000));
  caller.flush();
  await expect.poll(() => caller.answer(1).bytes).toBe(1000);
  await expect.poll(() => port.open.size).toBe(0);
  caller.frames.windowUpdate(1, 100_000);
  caller.flush();
  await expect.poll(() => caller.answer(1).resetCode).toBe(errorCodes.none);
  expect(caller.answer(1)).toMatchObject({ bytes: 20_000, isEnded: true });
});

test.each<[string, (caller: RawCaller) => void]>([
  ["cancels it", ({ frames }) => frames.resetStream(1, errorCodes.cancel)],
  ["cancels it without an error", ({ frames }) => frames.resetStream(1, errorCodes.none)],
  ["disconnects", ({ socket }) => void socket.destroy()],
])("half of a request never looks like a whole one when the caller %s", async (_, cut) => {
  const bodies: string[] = [];
  const port = await listen((stream) => {
    text(stream).then(
      (body) => bodies.push(body),
      () => bodies.push("cut off"),
    );
  });
  const caller = rawCaller(port.port);
  caller.begin(65_535);
  caller.frames.headers(0, 1, encodeHeaders(fields));
  caller.frames.frame(0, 0, 1, Buffer.from("half"));
  caller.flush();
  await expect.poll(() => port.open.size).toBe(1);
  cut(caller);
  if (!caller.socket.destroyed) caller.flush();
  await expect.poll(() => bodies).toEqual(["cut off"]);
});

test("a broken connection ends all its streams behind the bridge", async () => {
  const port = await listen((stream) => {
    stream.respond({ ":status": 200 });
    stream.write("first");
  });
  const session = port.session();
  const streams = Array.from({ length: 50 }, () => session.request({ ":method": "POST" }));
  for (const stream of streams) stream.on("error", () => {});
  await expect.poll(() => port.open.size).toBe(50);
  session.destroy();
  await expect.poll(() => port.open.size).toBe(0);
});

test("if node:http2 closes a session, its streams continue, and new requests get a new session", async () => {
  const port = await listen((stream, path) => {
    stream.respond({ ":status": 200 });
    stream.resume();
    if (path === "/short") stream.end("short");
    else stream.write("first");
  });
  const session = port.session();
  const long = session.request({ ":method": "POST", ":path": "/long" });
  long.on("error", () => {});
  const chunks: string[] = [];
  long.on("data", (chunk: Buffer) => chunks.push(chunk.toString()));
  await expect.poll(() => chunks).toEqual(["first"]);
  const [stream] = port.open;
  stream!.session!.close();
  for (let count = 0; count < 5; count++) {
    expect((await rawCall(session, "/short", {}, Buffer.from("x"))).body.toString()).toBe("short");
  }
  stream!.write("second");
  await expect.poll(() => chunks).toEqual(["first", "second"]);
  session.destroy();
  await expect.poll(() => [port.open.size, port.sessions.size]).toEqual([0, 0]);
});

test("callers that disconnect at any time end only their own calls", async () => {
  const port = await listen((stream) => {
    stream.respond({ ":status": 200 });
    // Writes until the stream reports that the caller has disconnected.
    const write = () => {
      if (stream.destroyed) return;
      stream.write("more");
      setImmediate(write);
    };
    write();
  });
  for (let turns = 0; turns < 60; turns++) {
    const caller = rawCaller(port.port);
    caller.begin(65_535);
    for (const id of [1, 3, 5]) caller.frames.headers(id === 1 ? 0 : 1, id, encodeHeaders(fields));
    caller.flush();
    await expect.poll(() => caller.answer(5).bytes).toBeGreaterThan(0);
    for (let turn = 0; turn < turns % 12; turn++) await new Promise((resolve) => setImmediate(resolve));
    caller.socket.destroy();
  }
  await expect.poll(() => [port.open.size, port.sessions.size]).toEqual([0, 0]);
});

test("a request that ends without a response is reset, and the others on its connection go on", async () => {
  const { session } = await listen((stream, path) => {
    if (path === "/none") stream.close();
    else stream.end("answered");
  });
  const caller = session();
  const none = caller.request({ ":path": "/none" });
  none.on("error", () => {});
  const other = caller.request({ ":path": "/other" });
  await new Promise((resolve) => none.once("close", resolve));
  expect(none.rstCode).not.toBe(errorCodes.none);
  expect(await text(other)).toBe("answered");
});
