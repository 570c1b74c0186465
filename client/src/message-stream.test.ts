import { create, toBinary } from "@bufbuild/protobuf";
import { ErrorDetailSchema, Reason } from "@rstore/proto/rstore/v1/kv";
import { WatchResponseSchema, WatchService } from "@rstore/proto/rstore/v1/watch";
import { expect, test, vi } from "vitest";
import type { AttemptError } from "./attempt-error.ts";
import type { Endpoint } from "./endpoints.ts";
import { streamMessages } from "./message-stream.ts";

test("a stream delivers an event whose value and previous value have the largest size", async () => {
  const keyValue = { value: new Uint8Array(64 * 1024 * 1024) };
  const response = { case: "events" as const, value: { events: [{ keyValue, previous: keyValue }] } };
  const message = toBinary(WatchResponseSchema, create(WatchResponseSchema, { response }));
  const head = Buffer.alloc(5);
  head.writeUInt32BE(message.length, 1);
  async function* chunks() {
    yield head;
    yield message;
  }
  const stream = async () => ({ status: 200, contentType: "application/connect+proto", chunks: chunks() });
  const endpoint = { url: "http://replica", connection: { stream } } as unknown as Endpoint;
  const messages = streamMessages(
    endpoint,
    WatchService.method.watch,
    {},
    new AbortController().signal,
    false,
  );
  const { value } = await messages.next();
  expect(value?.response.case).toBe("events");
});

const started = toBinary(
  WatchResponseSchema,
  create(WatchResponseSchema, { response: { case: "started", value: {} } }),
);
const detail = toBinary(ErrorDetailSchema, create(ErrorDetailSchema, { reason: Reason.UNAUTHENTICATED }));
const details = [{ type: ErrorDetailSchema.typeName, value: Buffer.from(detail).toString("base64") }];
const frames = {
  started: frameOf(0, started),
  end: frameOf(2, Buffer.from("{}")),
  refused: frameOf(2, Buffer.from(JSON.stringify({ error: { code: "unauthenticated", details } }))),
};

function frameOf(flag: number, message: Uint8Array): Uint8Array {
  const head = Buffer.from([flag, 0, 0, 0, 0]);
  head.writeUInt32BE(message.length, 1);
  return Buffer.concat([head, message]);
}

/** Reads a stream from a replica that gives these answers to one request after another. */
async function readFrom(...answers: readonly (readonly Uint8Array[])[]) {
  const left = [...answers];
  const stream = vi.fn(async () => {
    const chunks = ReadableStream.from(left.shift()!);
    return { status: 200, contentType: "application/connect+proto", chunks, renewLogin: () => true };
  });
  const endpoint = { url: "http://replica", connection: { stream } } as unknown as Endpoint;
  const { signal } = new AbortController();
  const seen: unknown[] = [];
  try {
    for await (const { response } of streamMessages(endpoint, WatchService.method.watch, {}, signal, false)) {
      seen.push(response.case);
    }
  } catch (error) {
    seen.push((error as AttemptError).reason);
  }
  return { seen, requests: stream.mock.calls.length };
}

test("a stream whose login is refused logs in at the same replica, which may be of a restored cluster", async () => {
  const read = await readFrom([frames.refused], [frames.started, frames.end]);
  expect(read).toEqual({ seen: ["started"], requests: 2 });
});

test("a stream whose new login is refused as well fails, so that its caller tries another replica", async () => {
  expect(await readFrom([frames.refused], [frames.refused])).toEqual({ seen: ["not-ready"], requests: 2 });
});

test("a stream whose login ends after a message is not repeated, because its position has moved", async () => {
  const read = await readFrom([frames.started, frames.refused]);
  expect(read).toEqual({ seen: ["started", "not-ready"], requests: 1 });
});
