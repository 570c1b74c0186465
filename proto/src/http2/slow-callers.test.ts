import { type AddressInfo, connect, createServer, type Server, type Socket } from "node:net";
import { afterEach, expect, test } from "vitest";
import { RawCaller } from "../../testing/raw-caller.ts";
import { frameFlags, frameTypes, settingIds } from "./frames.ts";
import { encodeHeaders } from "./header-encoder.ts";
import { ServerConnection } from "./server-connection.ts";
import type { ServerStream } from "./server-stream.ts";
import { errorCodes, type StreamHandler } from "./types.ts";

const limits = {
  headersMaxBytes: 16_384,
  streamsMax: 100,
  streamWindowBytes: 65_535,
  connectionWindowBytes: 1024 * 1024,
  resetsMax: 200,
};
const mebibyte = 1024 * 1024;
const request = encodeHeaders({ ":method": "POST", ":scheme": "http", ":path": "/" });
const ok = encodeHeaders({ ":status": 200 });
const servers: Server[] = [];
const sockets: Socket[] = [];

afterEach(() => {
  for (const socket of sockets.splice(0)) socket.destroy();
  for (const server of servers.splice(0)) server.close();
});

interface Port {
  readonly connections: ServerConnection[];
  /** The streams that were closed, with their codes. */
  readonly closes: [streamId: number, code: number][];
  /** The maximum number of bytes that the server's sockets have buffered. */
  heldMaxBytes: number;
  caller(): RawCaller;
}

/** Calls `answer` for each complete request. */
async function listen(
  answer: (stream: ServerStream) => void,
  drain: (stream: ServerStream) => void = () => {},
): Promise<Port> {
  const accept = (stream: ServerStream): StreamHandler => ({
    data: (chunk) => stream.consumed(chunk.length),
    end: () => answer(stream),
    drain: () => drain(stream),
    closed: (code) => port.closes.push([stream.id, code]),
  });
  const server = createServer({ allowHalfOpen: true }, (socket) => {
    sockets.push(socket);
    const write = socket.write.bind(socket) as Socket["write"];
    socket.write = ((...parameters: Parameters<Socket["write"]>) => {
      const isFree = write(...parameters);
      port.heldMaxBytes = Math.max(port.heldMaxBytes, socket.writableLength);
      return isFree;
    }) as Socket["write"];
    port.connections.push(new ServerConnection(socket, { limits, accept, failed: () => {} }));
  });
  servers.push(server);
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  const { port: number } = server.address() as AddressInfo;
  const port: Port = {
    connections: [],
    closes: [],
    heldMaxBytes: 0,
    caller() {
      const socket = connect({ port: number, host: "127.0.0.1", allowHalfOpen: true });
      sockets.push(socket);
      return new RawCaller(socket);
    },
  };
  return port;
}

function ask(caller: RawCaller, ...streamIds: number[]): void {
  for (const id of streamIds) caller.frames.headers(frameFlags.endStream, id, request);
  caller.flush();
}

const thirty = Array.from({ length: 30 }, (_, at) => 2 * at + 1);

test("30 large responses arrive completely, although the caller sends nothing that would trigger the server", async () => {
  const bodies = thirty.map((id) => Buffer.alloc(2 * mebibyte, id));
  const port = await listen((stream) => stream.respond(ok, bodies[(stream.id - 1) / 2]!));
  const caller = port.caller();
  caller.begin(4 * mebibyte);
  ask(caller, ...thirty);
  await expect.poll(() => thirty.filter((id) => caller.answer(id).isEnded)).toEqual(thirty);
  expect(thirty.every((id, at) => caller.body(id).equals(bodies[at]!))).toBe(true);
  await expect.poll(() => port.closes).toHaveLength(30);
  expect(port.closes.every(([, code]) => code === 0)).toBe(true);
});

test("for a caller that does not read, the server buffers little data, and it serves other callers", async () => {
  const body = Buffer.alloc(8 * mebibyte, "x");
  const port = await listen((stream) => stream.respond(ok, body));
  const slow = port.caller();
  slow.begin(2 ** 31 - 1);
  slow.socket.pause();
  ask(slow, ...thirty);
  const other = port.caller();
  other.begin(2 ** 31 - 1);
  ask(other, 1);
  await expect.poll(() => other.answer(1).isEnded).toBe(true);
  // Bodies wait beyond one mebibyte. The frame that crosses the limit and the headers are added to it.
  expect(port.heldMaxBytes).toBeGreaterThan(0);
  expect(port.heldMaxBytes).toBeLessThan(1.1 * mebibyte);
  slow.socket.resume();
  await expect.poll(() => thirty.filter((id) => slow.answer(id).isEnded)).toEqual(thirty);
  expect(thirty.every((id) => slow.answer(id).bytes === body.length)).toBe(true);
  expect(port.heldMaxBytes).toBeLessThan(1.1 * mebibyte);
});

test("a stream with an exhausted window delays no other stream, and its handler is told when it can write again", async () => {
  const drains: number[] = [];
  const port = await listen(
    (stream) => {
      stream.start(ok);
      if (stream.write(Buffer.alloc(1500, "a"))) stream.end();
    },
    (stream) => {
      drains.push(stream.id);
      stream.end(Buffer.from("z"));
    },
  );
  const caller = port.caller();
  caller.begin(1000);
  ask(caller, 1, 3);
  await expect.poll(() => [caller.answer(1).bytes, caller.answer(3).bytes]).toEqual([1000, 1000]);
  caller.frames.windowUpdate(3, 501);
  caller.flush();
  await expect.poll(() => caller.answer(3).isEnded).toBe(true);
  expect([drains, caller.answer(1).bytes, caller.answer(3).bytes]).toEqual([[3], 1000, 1501]);
});

test("after the window shrinks, data in transit is subtracted before more is sent (RFC 9113 §6.9.2)", async () => {
  const port = await listen((stream) => stream.respond(ok, Buffer.alloc(5000)));
  const caller = port.caller();
  caller.begin(3000);
  ask(caller, 1);
  await expect.poll(() => caller.answer(1).bytes).toBe(3000);
  // The stream's window is now -2000 bytes.
  caller.frames.settings([[settingIds.initialWindowSize, 1000]]);
  caller.frames.windowUpdate(1, 2000);
  caller.frames.frame(frameTypes.ping, 0, 0, Buffer.from("window 0"));
  caller.flush();
  await expect.poll(() => caller.pings.length).toBe(1);
  expect(caller.answer(1).bytes).toBe(3000);
  caller.frames.windowUpdate(1, 1);
  caller.flush();
  await expect.poll(() => caller.answer(1).bytes).toBe(3001);
  caller.frames.settings([[settingIds.initialWindowSize, 10_000]]);
  caller.flush();
  await expect.poll(() => caller.answer(1)).toMatchObject({ bytes: 5000, isEnded: true });
});

test("when a caller disappears, each of its streams is closed once, including those with a response in transit", async () => {
  const body = Buffer.alloc(8 * mebibyte);
  const port = await listen((stream) => {
    // Some streams wait for the socket, some for a window, and some for their handler.
    if (stream.id % 3 === 0) stream.start(ok);
    else stream.respond(ok, body);
  });
  const caller = port.caller();
  caller.begin(2 ** 31 - 1);
  caller.socket.pause();
  ask(caller, ...thirty);
  await expect.poll(() => port.heldMaxBytes).toBeGreaterThan(0);
  const finished = port.closes.length;
  (caller.socket as Socket).resetAndDestroy();
  await expect.poll(() => port.closes).toHaveLength(30);
  expect(new Set(port.closes.map(([id]) => id)).size).toBe(30);
  expect(port.closes.slice(finished).every(([, code]) => code === errorCodes.cancel)).toBe(true);
});

test("a caller that has closed its side receives the responses to its complete requests", async () => {
  const streams: ServerStream[] = [];
  const port = await listen((stream) => streams.push(stream));
  const caller = port.caller();
  caller.begin(4 * mebibyte);
  caller.frames.headers(0, 1, request);
  ask(caller, 3);
  caller.socket.end();
  await expect.poll(() => port.closes).toEqual([[1, errorCodes.cancel]]);
  streams[0]!.respond(ok, Buffer.alloc(3 * mebibyte));
  await expect.poll(() => caller.isEnded).toBe(true);
  expect(caller.answer(3)).toMatchObject({ bytes: 3 * mebibyte, isEnded: true });
  expect(port.closes).toEqual([
    [1, errorCodes.cancel],
    [3, 0],
  ]);
});

test("`leave` serves streams that were opened before the caller received the notice, and then closes the connection", async () => {
  const streams: ServerStream[] = [];
  const port = await listen((stream) => streams.push(stream));
  const caller = port.caller();
  caller.begin(4 * mebibyte);
  ask(caller, 1);
  await expect.poll(() => streams).toHaveLength(1);
  port.connections[0]!.leave();
  await expect.poll(() => caller.pings).toHaveLength(1);
  ask(caller, 3);
  caller.frames.frame(frameTypes.ping, frameFlags.ack, 0, caller.pings[0]!.payload);
  ask(caller, 5);
  await expect.poll(() => caller.goAways.map(({ lastStreamId }) => lastStreamId)).toEqual([2 ** 31 - 1, 3]);
  expect(streams.map(({ id }) => id)).toEqual([1, 3]);
  for (const stream of streams) stream.respond(ok, Buffer.alloc(mebibyte));
  await expect.poll(() => caller.isEnded).toBe(true);
  expect([1, 3].map((id) => caller.answer(id).bytes)).toEqual([mebibyte, mebibyte]);
});

test("a caller that still sends requests when the connection closes receives all completed responses", async () => {
  // More data than the system buffers for a caller that does not read.
  const port = await listen((stream) => stream.respond(ok, Buffer.alloc(64 * mebibyte)));
  const caller = port.caller();
  caller.begin(2 ** 31 - 1);
  caller.socket.pause();
  ask(caller, 1);
  await expect.poll(() => port.heldMaxBytes).toBeGreaterThan(0);
  port.connections[0]!.leave();
  // The answer to the ping that `leave` sends.
  caller.frames.frame(frameTypes.ping, frameFlags.ack, 0, Buffer.from("leaving."));
  caller.flush();
  for (let count = 0; count < 3; count++) {
    caller.frames.frame(frameTypes.ping, 0, 0, Buffer.alloc(8));
    caller.flush();
  }
  caller.socket.resume();
  await expect.poll(() => caller.isEnded).toBe(true);
  expect(caller.answer(1)).toMatchObject({ bytes: 64 * mebibyte, isEnded: true });
});

test("the server confirms a part of a body, so that a caller on a slow link sees that the connection works", async () => {
  const caller = (await listen(() => {})).caller();
  const grown: number[] = [];
  caller.heard = ({ type, streamId, payload }) => {
    if (type === frameTypes.windowUpdate && streamId === 0) grown.push(payload.readUInt32BE(0));
  };
  caller.begin(mebibyte);
  caller.frames.headers(0, 1, Buffer.concat([request, encodeHeaders({ "content-length": mebibyte })]));
  caller.frames.frame(frameTypes.data, 0, 1, Buffer.alloc(1_000));
  caller.flush();
  await expect.poll(() => grown).toContain(1_000);
});
