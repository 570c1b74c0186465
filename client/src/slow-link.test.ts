import { subscribe, unsubscribe } from "node:diagnostics_channel";
import { EventEmitter, once } from "node:events";
import type { Socket } from "node:net";
import { create, toBinary } from "@bufbuild/protobuf";
import { KvService } from "@rstore/proto/rstore/v1/kv";
import { WatchResponseSchema } from "@rstore/proto/rstore/v1/watch";
import { describe, expect, test, vi } from "vitest";
import { Backlog } from "./backlog.ts";
import { Connection } from "./connection.ts";
import { StoreClient } from "./store-client.ts";
import { clientOf, ends, replica } from "./testing/client-harness.ts";
import type { FakeHooks } from "./testing/fake-replica.ts";
import { TcpProxy } from "./testing/tcp-proxy.ts";
import type { ReplicaConnection, StreamOptions } from "./transport.ts";

const keyValue = { key: Buffer.from("a"), modRevision: 5n, version: 1n };
const large = Buffer.alloc(1_000_000);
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

test("a backlog lasts from a ping that is later than the round trip until one that is in time", () => {
  const pings: (() => void)[] = [];
  const backlog = new Backlog((answered) => pings.push(answered));
  const states = ["check", "check", "check", "answer", "check", "answer"].map((step) => {
    if (step === "check") backlog.check(1);
    else pings.shift()!();
    return backlog.exists;
  });
  expect(states).toEqual([false, false, true, true, true, false]);
});

async function slowUrl(hooks: FakeHooks): Promise<string> {
  const proxy = await new TcpProxy((await replica(hooks)).url, { bytesPerSecond: 10_000 }).start();
  ends.push(() => proxy.stop());
  return proxy.url;
}

test("a stream is notified while its connection has a backlog", async () => {
  const url = await slowUrl({
    watch: async function* () {
      yield { response: { case: "events", value: { events: [{ keyValue: { value: large } }] } } };
    },
  });
  const connection = new Connection(url);
  ends.push(() => connection.close());
  const options = { requestId: "1", signal: new AbortController().signal, onBacklog: vi.fn() };
  await connection.stream("/rstore.v1.WatchService/Watch", new Uint8Array(5), options);
  await expect.poll(() => options.onBacklog, { timeout: 15_000 }).toHaveBeenCalled();
}, 20_000);

test("a lease is renewed while a large response fills the connection, and `close` ends both connections", async () => {
  const sockets: Socket[] = [];
  const collect = (message: unknown) => sockets.push((message as { socket: Socket }).socket);
  subscribe("net.client.socket", collect);
  ends.push(() => unsubscribe("net.client.socket", collect));
  const url = await slowUrl({
    kv: { range: () => ({ keyValues: [{ ...keyValue, value: large }] }) },
    lease: { grant: () => ({ lease: 1n, ttlMs: 6_000n }), keepAlive: () => ({ ttlMs: [60_000n] }) },
  });
  const client = clientOf([url], { timeoutMs: 60_000 });
  const lease = await client.lease();
  client.range({ prefix: "a" }).catch(() => {});
  await expect.poll(() => lease.ttlMs, { timeout: 7_000 }).toBe(60_000);
  const ofClient = sockets.filter(({ remotePort }) => remotePort === Number(new URL(url).port));
  expect(ofClient.length).toBeGreaterThan(1);
  await client.close();
  await expect.poll(() => ofClient.every(({ destroyed }) => destroyed)).toBe(true);
}, 20_000);
