import { create, type MessageInitShape, toBinary } from "@bufbuild/protobuf";
import { Code, ConnectError, createClient, type Transport } from "@connectrpc/connect";
import {
  createConnectTransport,
  createGrpcTransport,
  createGrpcWebTransport,
} from "@connectrpc/connect-node";
import { ErrorDetailSchema, KvService, Reason } from "@rstore/proto/rstore/v1/kv";
import { WatchRequestSchema, type WatchResponse, WatchService } from "@rstore/proto/rstore/v1/watch";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import type { ReplicaConfig } from "../runtime/config.ts";
import type { RuntimeLimits } from "../runtime/limits.ts";
import { type LoneReplica, openLoneMember } from "../runtime/lone-member-harness.ts";
import { noMetrics } from "../runtime/runtime-metrics.ts";
import { replicaOf } from "./member-harness.ts";
import { envelope, type Harness, startHarness, until } from "./rpc-harness.ts";

const text = (bytes: Uint8Array | undefined): string => Buffer.from(bytes ?? []).toString();
const bytes = (value: string): Uint8Array => Buffer.from(value);

let lone: LoneReplica;
let harness: Harness;

async function serve(
  options: { config?: Partial<ReplicaConfig>; limits?: Partial<RuntimeLimits>; fastPath?: boolean } = {},
): Promise<void> {
  lone = await openLoneMember({ ...options, support: { clusterVersionSupported: 3 } });
  harness = await startHarness({ api: replicaOf(lone), fastPath: options.fastPath ?? true });
}

afterEach(async () => {
  await lone.close();
  await harness.close();
});

const transports: Record<string, (baseUrl: string) => Transport> = {
  gRPC: (baseUrl) => createGrpcTransport({ baseUrl }),
  "Connect over HTTP/2": (baseUrl) => createConnectTransport({ baseUrl, httpVersion: "2" }),
  "Connect over HTTP/1.1 with JSON": (baseUrl) =>
    createConnectTransport({ baseUrl, httpVersion: "1.1", useBinaryFormat: false }),
  "gRPC-Web over HTTP/1.1": (baseUrl) => createGrpcWebTransport({ baseUrl, httpVersion: "1.1" }),
};

/** Formats a response as a line of text for comparisons. */
function show({ response }: WatchResponse): string {
  switch (response.case) {
    case "started":
      return `${response.value.id} from ${response.value.startRevision}`;
    case "events": {
      const { id, revision, events, partial } = response.value;
      const changes = events.map(({ keyValue, previous }) => {
        const change = keyValue!.version === 0n ? "deleted" : text(keyValue!.value);
        return `${text(keyValue!.key)}=${change}${previous ? ` was ${text(previous.value)}` : ""}`;
      });
      return `${id} at ${revision}${partial ? " in part" : ""}: ${changes.join(", ")}`;
    }
    case "ended":
      return `${response.value.id} ended: ${response.value.error?.detail?.reason}, from ${response.value.error?.detail?.revision}`;
    default:
      return `${response.case} ${response.value?.revision}`;
  }
}

describe.each([true, false])("with the fast path: %s", (fastPath) => {
  beforeEach(() => serve({ fastPath }));

  it.each(Object.entries(transports))("watches over %s", async (_, createTransport) => {
    const transport = createTransport(harness.baseUrl);
    const kv = createClient(KvService, transport);
    await kv.put({ key: bytes("a/1"), value: bytes("old") });
    const caller = new AbortController();
    const watches = [
      { id: 1, key: bytes("a/"), prefix: true, previous: true },
      { id: 2, key: bytes("b") },
      { id: 3, key: bytes("a/"), prefix: true, startRevision: 2n, noDeletes: true },
    ];
    const answers = createClient(WatchService, transport)
      .watch({ watches }, { signal: caller.signal })
      [Symbol.asyncIterator]();
    const next = async () => show((await answers.next()).value);
    expect([await next(), await next(), await next(), await next()]).toEqual([
      "1 from 3",
      "2 from 3",
      "3 from 2",
      "3 at 2: a/1=old",
    ]);
    await kv.put({ key: bytes("a/1"), value: bytes("new") });
    expect([await next(), await next()].sort()).toEqual(["1 at 3: a/1=new was old", "3 at 3: a/1=new"]);
    await kv.put({ key: bytes("c"), value: bytes("x") });
    await kv.delete({ key: bytes("a/"), prefix: true });
    expect(await next()).toBe("1 at 5: a/1=deleted was new");
    await kv.put({ key: bytes("b"), value: bytes("x") });
    expect(await next()).toBe("2 at 6: b=x");
    caller.abort();
    await expect(answers.next()).rejects.toMatchObject({ code: Code.Canceled });
    await until(() => lone.lifecycle.member!.watches.reading().open === 0, "the watches end with the call");
  });
});

describe.each([true, false])("a stream of watches, with the fast path: %s", (fastPath) => {
  beforeEach(() => serve({ fastPath }));

  const grpc = (): Transport => createGrpcTransport({ baseUrl: harness.baseUrl });
  const all = { id: 1, prefix: true };

  async function open(request: MessageInitShape<typeof WatchRequestSchema>, transport = grpc()) {
    const answers = createClient(WatchService, transport).watch(request)[Symbol.asyncIterator]();
    return {
      next: async () => (await answers.next()).value as WatchResponse,
      close: () => answers.return?.(),
    };
  }

  /** Reads until this revision, inclusive. */
  async function revisionsUntil(last: bigint, next: () => Promise<WatchResponse>): Promise<bigint[]> {
    const revisions: bigint[] = [];
    while (revisions.at(-1) !== last) {
      const { response } = await next();
      if (response.case === "events")
        revisions.push(...response.value.events.map((one) => one.keyValue!.modRevision));
    }
    return revisions;
  }

  /**
   * Writes until a watch waits for its caller, and then more than twice what a stream holds. Returns the revisions, and
   * how many of them were written before the watch waited.
   */
  async function outrunSlowCaller(written: (revision: bigint) => Promise<void> | void = () => {}) {
    const kv = createClient(KvService, grpc());
    const value = new Uint8Array(60_000);
    const revisions: bigint[] = [];
    const put = async () => {
      const { revision } = await kv.put({ key: bytes(`k${revisions.length % 7}`), value });
      revisions.push(revision);
      await written(revision);
    };
    while (lone.lifecycle.member!.watches.reading().waiting === 0) {
      // 6 MB allow for the windows and buffers on the way.
      expect(revisions.length, "puts before a watch waits").toBeLessThan(100);
      await put();
    }
    const beforeWaiting = revisions.length;
    for (let i = 0; i < 40; i++) await put();
    return { revisions, beforeWaiting };
  }

  it("sends every event to a slow caller, holds little data for it, and doesn't delay others", async () => {
    const [slow, fast] = [await open({ watches: [all] }), await open({ watches: [all] })];
    await Promise.all([slow.next(), fast.next()]);
    const sentBefore = noMetrics.watchEvents.value;
    const { revisions, beforeWaiting } = await outrunSlowCaller(async (revision) => {
      expect(await revisionsUntil(revision, fast.next)).toEqual([revision]);
    });
    expect(noMetrics.watchEvents.value - sentBefore - revisions.length).toBeLessThanOrEqual(beforeWaiting);
    expect(lone.lifecycle.member!.watches.reading()).toMatchObject({ open: 2, waiting: 1 });
    expect(await revisionsUntil(revisions.at(-1)!, slow.next)).toEqual(revisions);
  });

  it("tells a slow caller the revision to start from if its history is compacted", async () => {
    const slow = await open({ watches: [all] });
    await slow.next();
    const { revisions } = await outrunSlowCaller();
    await createClient(KvService, grpc()).compact({ revision: revisions.at(-2)! });
    const { store } = lone.lifecycle.member!.machine;
    await until(() => !store.compactionPending, "the history is removed");
    for (;;) {
      const response = await slow.next();
      if (response.response.case !== "ended") continue;
      expect(show(response)).toBe(`1 ended: ${Reason.COMPACTED}, from ${store.changesKeptFrom}`);
      break;
    }
    // No watch is left, so the call ends without an error.
    expect(await slow.next()).toBeUndefined();
  });

  it("reports the watch that can't start, and serves the others", async () => {
    const kv = createClient(KvService, grpc());
    for (let i = 0; i < 4; i++) await kv.put({ key: bytes("k"), value: bytes("x") });
    await kv.compact({ revision: 4n });
    const { store } = lone.lifecycle.member!.machine;
    const watches = [
      { ...all, startRevision: 3n },
      { ...all, id: 2 },
    ];
    const { next } = await open({ watches });
    expect(show(await next())).toBe(`1 ended: ${Reason.COMPACTED}, from ${store.changesKeptFrom}`);
    expect(show(await next())).toBe("2 from 6");
  });

  it("sends its progress at each interval, and never before the events (D4)", async () => {
    const kv = createClient(KvService, grpc());
    const { next } = await open({
      watches: [all, { id: 2, key: bytes("k"), startRevision: 9n }],
      progressIntervalMs: 100n,
    });
    expect([show(await next()), show(await next())]).toEqual(["1 from 2", "2 from 9"]);
    expect([show(await next()), show(await next())]).toEqual(["progress 1", "progress 1"]);
    let seen = 1n;
    const written = Promise.all(
      Array.from({ length: 5 }, () => kv.put({ key: bytes("k"), value: bytes("x") })),
    );
    for (;;) {
      const { response } = await next();
      if (response.case === "events") seen = response.value.revision;
      if (response.case !== "progress") continue;
      expect(response.value.revision).toBeLessThanOrEqual(seen);
      if (seen === 6n) break;
    }
    await written;
  });

  it("sends no early progress if the interval is too long for a timer", async () => {
    const rare = await open({ watches: [all], progressIntervalMs: 2n ** 31n });
    await rare.next();
    // A timer that overflows fires after 1 ms, so before the first progress of this later stream.
    const frequent = await open({ watches: [all], progressIntervalMs: 100n });
    await frequent.next();
    await frequent.next();
    await createClient(KvService, grpc()).put({ key: bytes("k"), value: bytes("x") });
    expect(show(await rare.next())).toBe("1 at 2: k=x");
  });

  it("ends with Unavailable when the replica stops", async () => {
    const { next } = await open({ watches: [all] });
    await next();
    const end = next().catch((error: unknown) => ConnectError.from(error));
    await lone.lifecycle.stop();
    const error = (await end) as ConnectError;
    expect(error.code).toBe(Code.Unavailable);
    expect(error.findDetails(ErrorDetailSchema)[0]?.reason).toBe(Reason.SHUTTING_DOWN);
  });

  it("ends its watches if the caller's connection breaks", async () => {
    const { watches } = lone.lifecycle.member!;
    const session = harness.session();
    const request = session.request({
      ":method": "POST",
      ":path": "/rstore.v1.WatchService/Watch",
      "content-type": "application/grpc",
    });
    request.on("error", () => {});
    const body = toBinary(WatchRequestSchema, create(WatchRequestSchema, { watches: [all] }));
    const started = new Promise((resolve) => request.once("data", resolve));
    request.end(envelope(body));
    await started;
    expect(watches.reading().open).toBe(1);
    session.destroy();
    await until(() => watches.reading().open === 0, "the watch ends");
    await until(async () => /^rstore_rpc_streams 0$/m.test(await harness.scrape()), "its place is free");
  });

  it("ends with an error if the member was removed", async () => {
    const { next } = await open({ watches: [all] });
    await next();
    const end = next().catch((error: unknown) => ConnectError.from(error));
    lone.lifecycle.removedAt(9n);
    const error = (await end) as ConnectError;
    expect(error.findDetails(ErrorDetailSchema)[0]?.reason).toBe(Reason.MEMBER_REMOVED);
  });

  it.each<[string, MessageInitShape<typeof WatchRequestSchema>]>([
    ["watches", {}],
    ["progress_interval_ms", { watches: [all], progressIntervalMs: 1n }],
    ["id", { watches: [all, all] }],
    ["key", { watches: [{ id: 1 }] }],
    ["range_end", { watches: [{ id: 1, key: bytes("b"), rangeEnd: bytes("a") }] }],
    ["to_end", { watches: [{ id: 1, prefix: true, toEnd: true }] }],
    ["start_revision", { watches: [{ ...all, startRevision: 2n ** 60n }] }],
    ["no_deletes", { watches: [{ ...all, noPuts: true, noDeletes: true }] }],
  ])("refuses a request and names %s", async (field, request) => {
    const { next } = await open(request);
    const error = ConnectError.from(await next().catch((thrown: unknown) => thrown));
    expect([error.code, error.findDetails(ErrorDetailSchema)[0]?.subject]).toEqual([
      Code.InvalidArgument,
      field,
    ]);
  });
});

describe("limits of watches", () => {
  const watches = (count: number) => Array.from({ length: count }, (_, id) => ({ id, key: bytes("k") }));

  it("are named in the error, and closed watches release their places", async () => {
    await serve({ config: { watchesMax: 5, watchesPerStreamMax: 3 } });
    const client = createClient(WatchService, createGrpcTransport({ baseUrl: harness.baseUrl }));
    const refusal = async (count: number) => {
      const error = await client
        .watch({ watches: watches(count) })
        [Symbol.asyncIterator]()
        .next()
        .catch(ConnectError.from);
      const detail = (error as ConnectError).findDetails(ErrorDetailSchema)[0];
      return [detail?.reason, detail?.subject, detail?.limit];
    };
    expect(await refusal(4)).toEqual([Reason.LIMIT_EXCEEDED, "watches_per_stream_max", 3n]);
    const caller = new AbortController();
    await client
      .watch({ watches: watches(3) }, { signal: caller.signal })
      [Symbol.asyncIterator]()
      .next();
    expect(await refusal(3)).toEqual([Reason.LIMIT_EXCEEDED, "watches_max", 5n]);
    caller.abort();
    await until(() => lone.lifecycle.member!.watches.reading().open === 0, "the first stream is closed");
    expect(
      (
        await client
          .watch({ watches: watches(3) })
          [Symbol.asyncIterator]()
          .next()
      ).value.response.case,
    ).toBe("started");
  });
});
