import { EventEmitter, once } from "node:events";
import { create, toBinary } from "@bufbuild/protobuf";
import { KvService } from "@rstore/proto/rstore/v1/kv";
import { WatchResponseSchema } from "@rstore/proto/rstore/v1/watch";
import { describe, expect, test, vi } from "vitest";
import { StoreClient } from "./store-client.ts";
import { ends } from "./testing/client-harness.ts";
import type { ReplicaConnection, StreamOptions } from "./transport.ts";
import { withinSilence } from "./within-silence.ts";

const keyValue = { key: Buffer.from("a"), modRevision: 5n, version: 1n };
const { output } = KvService.method.rangeStream;
const keys = toBinary(output, create(output, { revision: 5n, keyValues: [keyValue] }));
const events = toBinary(
  WatchResponseSchema,
  create(WatchResponseSchema, {
    response: { case: "events", value: { revision: 5n, events: [{ keyValue }] } },
  }),
);

describe.each([
  ["watch", events, (client: StoreClient) => client.watch({ key: "a" }).changes()],
  ["scan", keys, (client: StoreClient) => client.scan()],
])("a %s", (_name, message, read) => {
  const clock = new EventEmitter();
  const frame = Uint8Array.of(0, 0, 0, 0, message.length, ...message);

  /** Returns the number of requests until the first result, which must come within two minutes of the fake clock. */
  async function requestsFor(chunks: (options: StreamOptions) => AsyncGenerator<Uint8Array>) {
    vi.useFakeTimers();
    ends.push(() => vi.useRealTimers());
    const contentType = "application/connect+proto";
    const stream = vi.fn(async (_path, _body, options) => ({
      status: 200,
      contentType,
      chunks: chunks(options),
    }));
    const connection = { stream, close: async () => {} } as unknown as ReplicaConnection;
    const client = new StoreClient({ endpoints: ["http://replica"], discover: false }, () => connection);
    ends.push(() => client.close());
    const got = vi.fn();
    read(client)
      .next()
      .then(got, () => {});
    for (let second = 0; second < 120; second++) {
      await vi.advanceTimersByTimeAsync(1_000);
      clock.emit("second");
    }
    expect(got).toHaveBeenCalled();
    return stream.mock.calls.length;
  }

  test("waits for a message whose bytes keep arriving", async () => {
    const requests = await requestsFor(async function* ({ signal }) {
      for (const byte of frame) {
        await once(clock, "second", { signal });
        yield Uint8Array.of(byte);
      }
    });
    expect(requests).toBe(1);
  });

  test("waits for a message behind those of other streams", async () => {
    const requests = await requestsFor(async function* ({ signal, onBacklog }) {
      for (let second = 0; second < 30; second++) {
        await once(clock, "second", { signal });
        onBacklog?.();
      }
      yield frame;
    });
    expect(requests).toBe(1);
  });

  test("leaves a replica that stops within a message", async () => {
    let attempts = 0;
    const requests = await requestsFor(async function* ({ signal }) {
      yield attempts++ === 0 ? frame.subarray(0, -1) : frame;
      await once(signal, "abort");
    });
    expect(requests).toBe(2);
  });
});

test("progress starts no timer while the consumer of a stream has the turn", async () => {
  vi.useFakeTimers();
  ends.push(() => vi.useRealTimers());
  async function* source(onProgress: () => void) {
    yield onProgress;
  }
  const { value: onProgress } = await withinSilence(source, 1_000, () => new Error("silent")).next();
  onProgress!();
  expect(vi.getTimerCount()).toBe(0);
});
