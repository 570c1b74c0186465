import { create, toBinary } from "@bufbuild/protobuf";
import { WatchResponseSchema, WatchService } from "@rstore/proto/rstore/v1/watch";
import { expect, test } from "vitest";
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
