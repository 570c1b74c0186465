import { duplexPair } from "node:stream";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { RawCaller } from "../../testing/raw-caller.ts";
import { frameFlags, frameTypes } from "./frames.ts";
import { encodeHeaders } from "./header-encoder.ts";
import { ServerConnection } from "./server-connection.ts";

const limits = {
  headersMaxBytes: 16_384,
  streamsMax: 100,
  streamWindowBytes: 65_535,
  connectionWindowBytes: 65_535,
  resetsMax: 200,
};

beforeEach(() => {
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout", "performance"] });
});
afterEach(() => {
  vi.useRealTimers();
});

/** Waits until the written data has arrived and was answered. */
async function settle(): Promise<void> {
  for (let turn = 0; turn < 10; turn++) await new Promise((resolve) => setImmediate(resolve));
}

/** A connection that the server has closed after a response, while the caller's side is open. */
async function ended() {
  const [near, far] = duplexPair({ allowHalfOpen: true });
  const connection = new ServerConnection(far, {
    limits,
    accept: (stream) => ({
      data() {},
      end: () => stream.respond(encodeHeaders({ ":status": 200 }), Buffer.from("answer")),
      closed() {},
    }),
    failed: () => {},
  });
  const caller = new RawCaller(near);
  caller.begin(65_535);
  const request = encodeHeaders({ ":method": "POST", ":scheme": "http", ":path": "/" });
  caller.frames.headers(frameFlags.endStream, 1, request);
  caller.flush();
  await settle();
  void connection.leave();
  await settle();
  caller.frames.frame(frameTypes.ping, frameFlags.ack, 0, caller.pings[0]!.payload);
  caller.flush();
  await settle();
  expect([caller.isEnded, far.destroyed]).toEqual([true, false]);
  /** Sends data, like a caller that is still reading. */
  const speak = async () => {
    caller.frames.windowUpdate(1, 1);
    caller.flush();
    await settle();
  };
  return { far, speak };
}

test("a closed connection is destroyed when the caller has been silent for a second", async () => {
  const { far, speak } = await ended();
  for (let count = 0; count < 10; count++) {
    vi.advanceTimersByTime(900);
    await speak();
    expect(far.destroyed).toBe(false);
  }
  vi.advanceTimersByTime(2000);
  expect(far.destroyed).toBe(true);
});

test("a closed connection is destroyed after half a minute, even if the caller continues to send", async () => {
  const { far, speak } = await ended();
  for (let count = 0; count < 35; count++) {
    vi.advanceTimersByTime(900);
    await speak();
  }
  expect(far.destroyed).toBe(true);
});
