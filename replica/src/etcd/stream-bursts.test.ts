import type { DescMethod } from "@bufbuild/protobuf";
import { createAsyncIterable } from "@connectrpc/connect/protocol";
import { Lease, Watch } from "@rstore/proto/etcd/rpc";
import { expect, it } from "vitest";
import { Metrics } from "../metrics.ts";
import { testLimits } from "../rpc/fake-replica.ts";
import { createEtcdCalls } from "./etcd-calls.ts";
import type { EtcdParts } from "./etcd-parts.ts";

const turn = () => new Promise((resolve) => setImmediate(resolve));

/** Returns a function that opens a stream with `count` equal requests and receives all responses. */
function streamsOf(api: object, method: DescMethod, request: object): (count: number) => Promise<void> {
  const config = { dataDir: "unused", reserveBytes: 0 };
  const parts = {
    api,
    config,
    limits: testLimits,
    metrics: new Metrics({ processMetrics: false }),
  } as EtcdParts;
  const { run } = createEtcdCalls(parts).hotStreams.find((call) => call.method === method)!;
  return async (count) => {
    const { signal } = new AbortController();
    const context = { needsLeader: false, signal, callOptions: () => ({ deadlineMs: Infinity }) };
    for await (const _ of run(createAsyncIterable(Array(count).fill(request)), context));
  };
}

it("spreads the requests of many watch streams over turns", async () => {
  let taken = 0;
  const stream = { requestProgress: () => taken++, next: () => new Promise(() => {}), close() {} };
  const request = { requestUnion: { case: "progressRequest" } };
  const open = streamsOf({ watch: async () => stream }, Watch.method.watch, request);
  for (let streams = 0; streams < 20; streams++) void open(100);
  await turn();
  expect(taken).toBeLessThan(1100);
  await expect.poll(() => taken, { timeout: 60_000 }).toBe(2000);
});

it("limits the renewals of all streams together, and still serves a further stream", async () => {
  let begun = 0;
  const committed = Promise.withResolvers<object>();
  const api = {
    answerState: () => ({ clusterId: 1n, memberId: 1n, revision: 1n, term: 1n }),
    write() {
      begun++;
      return committed.promise;
    },
  };
  const open = streamsOf(api, Lease.method.leaseKeepAlive, { ID: 1n });
  const streams = Array.from({ length: 10 }, () => open(1000));
  await turn();
  expect(begun).toBeLessThan(1100);
  for (let turns = 0; turns < 30; turns++) await turn();
  const before = begun;
  expect(before).toBeLessThan(9000);
  streams.push(open(1));
  await turn();
  expect(begun).toBe(before + 1);
  committed.resolve([{ type: "lease-renew", lease: 1n, ttlMs: 1000 }]);
  await Promise.all(streams);
  expect(begun).toBe(10_001);
});
