import { type AddressInfo, connect, createServer } from "node:net";
import { duplexPair } from "node:stream";
import { expect, test } from "vitest";
import { RawCaller } from "../../testing/raw-caller.ts";
import { FloodGuard } from "./flood-guard.ts";
import { FrameWriter, frameFlags, frameTypes, preface } from "./frames.ts";
import { encodeHeaders } from "./header-encoder.ts";
import { ServerConnection } from "./server-connection.ts";
import { errorCodes } from "./types.ts";

const limits = {
  headersMaxBytes: 16_384,
  streamsMax: 100,
  streamWindowBytes: 65_535,
  connectionWindowBytes: 65_535,
  resetsMax: 200,
};
const request = encodeHeaders({ ":method": "POST", ":scheme": "http", ":path": "/" });

/** Sends frames and returns the code of the GOAWAY frame that closes the connection. */
async function refusal(write: (frames: FrameWriter) => void): Promise<number> {
  const server = createServer((socket) => {
    const handler = { data: () => {}, end: () => {}, closed: () => {} };
    new ServerConnection(socket, { limits, accept: () => handler, failed: () => {} });
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  const frames = new FrameWriter();
  frames.settings([]);
  write(frames);
  const socket = connect((server.address() as AddressInfo).port, "127.0.0.1");
  const chunks: Buffer[] = [];
  socket.on("data", (chunk: Buffer) => chunks.push(chunk));
  socket.write(Buffer.concat([preface, frames.take()]));
  await new Promise((resolve) => socket.once("end", resolve));
  socket.destroy();
  server.close();
  // GOAWAY is the last frame, and the code is its last number.
  return Buffer.concat(chunks).readUInt32BE(Buffer.concat(chunks).length - 4);
}

const flood = 10_001;

/** Repeats a frame often enough for a flood. */
function repeat(write: (frames: FrameWriter, count: number) => void): (frames: FrameWriter) => void {
  return (frames) => {
    for (let count = 0; count < flood; count++) write(frames, count);
  };
}

/** Opens a stream that the server resets, because its request has no path. */
function openMalformed(frames: FrameWriter, id: number): void {
  frames.headers(0, id, encodeHeaders({ ":method": "POST", ":scheme": "http" }));
}

test.each([
  ["PING", repeat((frames) => frames.frame(frameTypes.ping, 0, 0, Buffer.alloc(8)))],
  ["SETTINGS", repeat((frames) => frames.settings([]))],
  ["PRIORITY", repeat((frames) => frames.frame(frameTypes.priority, 0, 1, Buffer.alloc(5)))],
  ["frames of an unknown type", repeat((frames) => frames.frame(0xbe, 0, 1))],
  ["malformed requests", repeat((frames, count) => openMalformed(frames, 2 * count + 1))],
])("ends the connection of a caller that floods it with %s", async (_, write) => {
  expect(await refusal(write)).toBe(errorCodes.enhanceYourCalm);
});

test.each([
  ["empty DATA", 0, Buffer.alloc(0)],
  ["DATA that is all padding", frameFlags.padded, Buffer.from([1, 0])],
])(
  "ends the connection of a caller that floods a stream with %s, open or reset",
  async (_, flags, payload) => {
    const sendAll = repeat((frames) => frames.frame(frameTypes.data, flags, 1, payload));
    for (const open of [openMalformed, (frames: FrameWriter) => frames.headers(0, 1, request)]) {
      const code = await refusal((frames) => {
        open(frames, 1);
        sendAll(frames);
      });
      expect(code).toBe(errorCodes.enhanceYourCalm);
    }
  },
);

test("closes the connection of a caller that floods a reset stream with HEADERS", async () => {
  const code = await refusal((frames) => {
    openMalformed(frames, 1);
    repeat(() => frames.headers(0, 1, request))(frames);
  });
  expect(code).toBe(errorCodes.enhanceYourCalm);
});

test.each([
  ["only to reset them", (frames: FrameWriter, id: number) => frames.resetStream(id, errorCodes.cancel)],
  ["only to break a rule on each", (frames: FrameWriter, id: number) => frames.windowUpdate(id, 0)],
])("ends the connection of a caller that opens streams %s", async (_, giveUp) => {
  const code = await refusal((frames) => {
    for (let id = 1; id < 500; id += 2) {
      frames.headers(0, id, request);
      giveUp(frames, id);
    }
  });
  expect(code).toBe(errorCodes.enhanceYourCalm);
});

test("a sweep resets the limit for control frames", () => {
  const guard = new FloodGuard(1);
  const use = () => {
    for (let count = 1; count < flood; count++) guard.controlFrame();
    guard.reset();
  };
  use();
  guard.renew();
  use();
  expect(() => guard.controlFrame()).toThrow("too many control frames");
  expect(() => guard.reset()).toThrow("too many streams were canceled");
});

test("closes the connection of a caller that sends more data than the window allows", async () => {
  const code = await refusal((frames) => {
    frames.headers(0, 1, request);
    for (let count = 0; count < 5; count++) frames.frame(frameTypes.data, 0, 1, Buffer.alloc(16_384));
  });
  expect(code).toBe(errorCodes.flowControl);
});

test.each([
  ["in many frames", 20, 0],
  ["in large ones", 3, 16_384],
])("ends the connection of a caller whose header block has no end, %s", async (_, count, sizeBytes) => {
  const code = await refusal((frames) => {
    frames.frame(frameTypes.headers, frameFlags.endStream, 1, request);
    for (let sent = 0; sent < count; sent++) {
      frames.frame(frameTypes.continuation, 0, 1, Buffer.alloc(sizeBytes));
    }
  });
  expect(code).toBe(errorCodes.enhanceYourCalm);
});

test("closes the connection of a caller that keeps sending requests and reads no response", async () => {
  const [near, far] = duplexPair();
  const headers = encodeHeaders({ ":status": 200, large: "x".repeat(10_000) });
  new ServerConnection(far, {
    limits,
    accept: (stream) => ({ data() {}, end: () => stream.start(headers, true), closed() {} }),
    failed: () => {},
  });
  near.on("error", () => {});
  near.write(preface);
  const frames = new FrameWriter();
  let heldMaxBytes = 0;
  for (let id = 1; id < 4000 && !far.destroyed; id += 2) {
    frames.headers(frameFlags.endStream, id, request);
    near.write(frames.take());
    await new Promise((resolve) => setImmediate(resolve));
    heldMaxBytes = Math.max(heldMaxBytes, far.writableLength);
  }
  expect([far.destroyed, heldMaxBytes < 9 * 1024 * 1024]).toEqual([true, true]);
});

test("after the response, accepts at most one window of the rest of the request", async () => {
  const [near, far] = duplexPair();
  new ServerConnection(far, {
    limits,
    accept(stream) {
      stream.respond(encodeHeaders({ ":status": 413 }), Buffer.alloc(0));
      return { data: (chunk) => stream.consumed(chunk.length), end() {}, closed() {} };
    },
    failed: () => {},
  });
  const caller = new RawCaller(near);
  const grown: number[] = [];
  caller.heard = ({ type, streamId }) => {
    if (type === frameTypes.windowUpdate) grown.push(streamId);
  };
  caller.begin(65_535);
  caller.frames.headers(0, 1, request);
  for (let count = 0; count < 3; count++) caller.frames.frame(frameTypes.data, 0, 1, Buffer.alloc(16_384));
  caller.frames.frame(frameTypes.ping, 0, 0, Buffer.alloc(8));
  caller.flush();
  await expect.poll(() => caller.pings.length).toBe(1);
  // Other streams may send as many bytes again.
  expect(grown).toEqual([0]);
  near.destroy();
});

test("ignores late frames for any of many streams that it has reset", async () => {
  const [near, far] = duplexPair();
  const handler = { data: () => {}, end: () => {}, closed: () => {} };
  new ServerConnection(far, { limits, accept: () => handler, failed: () => {} });
  const caller = new RawCaller(near);
  caller.begin(65_535);
  const ids = Array.from({ length: 4000 }, (_, at) => 2 * at + 1);
  for (const id of ids) openMalformed(caller.frames, id);
  for (const id of ids) caller.frames.frame(frameTypes.data, frameFlags.endStream, id, Buffer.from("x"));
  caller.frames.frame(frameTypes.ping, 0, 0, Buffer.alloc(8));
  caller.flush();
  await expect.poll(() => caller.pings.length + caller.goAways.length).toBe(1);
  expect(caller.goAways).toEqual([]);
  near.destroy();
});

test.each([
  [1, []],
  [2, [errorCodes.enhanceYourCalm]],
])("a caller that sends %i PING after each response gets the errors %j", async (pings, codes) => {
  const [near, far] = duplexPair();
  const headers = encodeHeaders({ ":status": 200 });
  new ServerConnection(far, {
    // The caller does not wait for its responses.
    limits: { ...limits, streamsMax: flood + 1 },
    accept: (stream) => ({ data() {}, end: () => stream.respond(headers, Buffer.from("a")), closed() {} }),
    failed: () => {},
  });
  const caller = new RawCaller(near);
  caller.begin(limits.streamWindowBytes);
  for (let count = 0; count <= flood; count++) {
    caller.frames.headers(frameFlags.endStream, 2 * count + 1, request);
    for (let ping = 0; ping < pings; ping++) caller.frames.frame(frameTypes.ping, 0, 0, Buffer.alloc(8));
  }
  caller.flush();
  await expect.poll(() => caller.goAways.length > 0 || caller.answers.size > flood).toBe(true);
  expect(caller.goAways.map(({ code }) => code)).toEqual(codes);
  near.destroy();
});
