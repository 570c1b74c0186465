import { create } from "@bufbuild/protobuf";
import { Code } from "@connectrpc/connect";
import { createAsyncIterable } from "@connectrpc/connect/protocol";
import { WatchRequestSchema, type WatchResponse } from "@rstore/proto/etcd/rpc";
import { isCollected } from "@rstore/proto/testing/is-collected";
import { afterEach, beforeEach, expect, it, vi } from "vitest";
import { unknownKey } from "../guard/tokens.ts";
import { CallerCredentials } from "../rpc/caller-credentials.ts";
import { loginEnded, loginTooNew, permissionDenied, userUnknown } from "../runtime/access-errors.ts";
import type { ReplicaError, WatchRequest } from "../runtime/replica-api.ts";
import { DeskHarness } from "../runtime/watch-desk-harness.ts";
import type { WatchOutput } from "../watch/watch-call.ts";
import type { EtcdParts } from "./etcd-parts.ts";
import { followChanges } from "./follow-changes.ts";
import { answerWatches } from "./watch-calls.ts";

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

it("reads no more requests while the caller takes no responses", async () => {
  const notes: unknown[] = [];
  const arrived = Promise.withResolvers<void>();
  const stream = {
    insert: (note: unknown) => notes.push({ type: "note", note }),
    next: async () => {
      await arrived.promise;
      return notes.shift();
    },
    close() {},
  };
  const state = { clusterId: 1n, memberId: 1n, revision: 9, term: 1n };
  const parts = { api: { watch: async () => stream, answerState: () => state } } as unknown as EtcdParts;
  let read = 0;
  async function* requests() {
    const value = { key: Buffer.from("a"), startRevision: -1n };
    for (; read < 5_000; read++)
      yield create(WatchRequestSchema, { requestUnion: { case: "createRequest", value } });
  }
  const context = { needsLeader: false, signal: new AbortController().signal, callOptions: () => ({}) };
  const responses = answerWatches(parts, requests(), context as never);
  const first = responses.next();
  await vi.advanceTimersByTimeAsync(100);
  expect(read).toBe(1_000);
  arrived.resolve();
  expect(await first).toMatchObject({ value: { canceled: true } });
  for (let taken = 1; taken < 5_000; taken++) await responses.next();
  expect(read).toBe(5_000);
  await expect(responses.next()).rejects.toThrow("etcdserver: watch canceled");
});

it("sends earlier events some time after the response, because clients lose what arrives together with it", async () => {
  const added = Promise.withResolvers<void>();
  const outputs: WatchOutput[] = [
    { type: "started", id: 0, start: 5 },
    { type: "events", id: 0, revision: 5, events: [], partial: false, bytes: 0 },
  ];
  const stream = {
    add: added.resolve,
    next: () => added.promise.then(() => outputs.shift()),
    close() {},
  };
  const state = { clusterId: 1n, memberId: 1n, revision: 9, term: 1n };
  const parts = { api: { watch: async () => stream, answerState: () => state } } as unknown as EtcdParts;
  async function* requests() {
    const value = { key: Buffer.from("a"), startRevision: 5n };
    yield create(WatchRequestSchema, { requestUnion: { case: "createRequest", value } });
  }
  const context = { needsLeader: false, signal: new AbortController().signal, callOptions: () => ({}) };
  const responses = answerWatches(parts, requests(), context as never);

  expect(await responses.next()).toMatchObject({ value: { created: true, header: { revision: 4n } } });
  let isSent = false;
  const events = responses.next().then(({ value }) => {
    isSent = true;
    return value;
  });
  await vi.advanceTimersByTimeAsync(10);
  expect(isSent).toBe(false);
  await vi.advanceTimersByTimeAsync(100);
  expect(await events).toMatchObject({ created: false, header: { revision: 5n } });
});

/** The responses of a member whose guard refuses the watch with `error`. */
function refusedStream(
  error: ReplicaError,
  leaderId: bigint,
  problems: string[] = [],
  call = {},
  guard = {},
) {
  let next = Promise.withResolvers<unknown>();
  const stream = {
    add() {
      throw error;
    },
    ...guard,
    insert: (note: unknown) => next.resolve({ type: "note", note }),
    async next() {
      const output = await next.promise;
      next = Promise.withResolvers();
      return output;
    },
    close: () => next.resolve(undefined),
  };
  const state = { clusterId: 1n, memberId: 1n, revision: 9, term: 1n, leaderId };
  const api = { watch: async () => stream, answerState: () => state, readiness: () => problems };
  const parts = { api } as unknown as EtcdParts;
  async function* requests() {
    const value = { key: Buffer.from("a") };
    yield create(WatchRequestSchema, { requestUnion: { case: "createRequest", value } });
  }
  const context = { needsLeader: false, signal: new AbortController().signal, callOptions: () => call };
  return answerWatches(parts, requests(), context as never);
}

const refusedWatch = (...member: Parameters<typeof refusedStream>) => refusedStream(...member).next();

it("a watch is judged only after the member has the newest rights, because its right may just have been granted", async () => {
  const newest = Promise.withResolvers<void>();
  const guard = {
    awaitRights: vi.fn(() => newest.promise),
    add: vi.fn(() => {
      throw permissionDenied();
    }),
  };
  const response = refusedWatch(permissionDenied(), 1n, [], {}, guard);
  await vi.advanceTimersByTimeAsync(0);
  expect(guard.add).not.toHaveBeenCalled();
  newest.resolve();
  expect(await response).toMatchObject({ value: { canceled: true } });
});

it.each([
  ["Unavailable", "invalid auth token", loginEnded()],
  ["Canceled", "permission denied", permissionDenied()],
] as const)(
  "a stream ends with %s after %s, because jetcd resumes a watch only after Unavailable",
  async (code, reason, error) => {
    const responses = refusedStream(error, 1n);
    expect(await responses.next()).toMatchObject({
      value: { cancelReason: expect.stringContaining(reason) },
    });
    await expect(responses.next()).rejects.toMatchObject({ code: Code[code] });
  },
);

/** The codes that end 12 streams with invalid tokens. */
async function endsOfStreams(pauseMs: number, callerOf: (index: number) => [token: string, socket: object]) {
  const codes: Code[] = [];
  for (let index = 0; index < 12; index++) {
    const [token, socket] = callerOf(index);
    const credentials = new CallerCredentials({ token }, socket);
    const responses = refusedStream(loginEnded(), 1n, [], { requests: [{ credentials }] });
    await responses.next();
    await responses.next().catch(({ code }) => codes.push(code));
    vi.advanceTimersByTime(pauseMs);
  }
  return [...new Set(codes)];
}

it("streams end with Canceled if the caller keeps its invalid token, because jetcd would retry ever faster", async () => {
  const socket = {};
  expect(await endsOfStreams(500, () => ["fixed", socket])).toEqual([Code.Unavailable, Code.Canceled]);
});

it.each<[string, number, (index: number, socket: object) => [string, object]]>([
  ["many watches are refused at once", 10, (_, socket) => ["same", socket]],
  ["a token is refused only now and then", 60_000, (_, socket) => ["same", socket]],
  ["the caller changes its token", 500, (index, socket) => [`token ${index}`, socket]],
  ["several callers have the same token", 500, () => ["same", {}]],
])("streams keep ending with Unavailable if %s", async (_, pauseMs, callerOf) => {
  const socket = {};
  expect(await endsOfStreams(pauseMs, (index) => callerOf(index, socket))).toEqual([Code.Unavailable]);
});

it("a member that does not know the login yet ends the stream, because clients retry a stream but not a cancelled watch", async () => {
  await expect(refusedWatch(loginTooNew(), 1n)).rejects.toMatchObject({ reason: "not-ready" });
});

it.each([permissionDenied(), userUnknown("ann")])(
  "only a ready member with a leader cancels a watch for lack of a user or right, because others may know newer ones (%#)",
  async (error) => {
    expect(await refusedWatch(error, 1n)).toMatchObject({ value: { canceled: true } });
    await expect(refusedWatch(error, 0n)).rejects.toMatchObject({ reason: "not-ready" });
    const problems = ["has no connection to the peer port of the leader"];
    await expect(refusedWatch(error, 1n, problems)).rejects.toMatchObject({ reason: "not-ready" });
  },
);

it("a member with a leader cancels a watch whose token has an unknown key, because clients retry a stream silently", async () => {
  const error = unknownKey({ issuer: "https://issuer.example" });
  expect(await refusedWatch(error, 1n)).toMatchObject({
    value: { canceled: true, cancelReason: expect.stringContaining("rstore access set-issuer") },
  });
  await expect(refusedWatch(error, 0n)).rejects.toBe(error);
  await expect(refusedWatch(error, 1n, ["has not caught up since its start"])).rejects.toBe(error);
});

it.each<[string, (parts: EtcdParts, context: never) => AsyncGenerator<unknown>]>([
  ["watches", (parts, context) => answerWatches(parts, createAsyncIterable([]), context)],
  [
    "a lock",
    ({ api }, context) => followChanges(api, { start: Buffer.from("a"), end: undefined }, 1n, context),
  ],
])("closes the stream of %s if the caller disconnects while it is identified", async (_, open) => {
  const caller = new AbortController();
  const stream = { next: () => expect.unreachable("this would wait for ever"), close: vi.fn() };
  const watch = async () => {
    caller.abort(new Error("disconnected"));
    return stream;
  };
  const context = { signal: caller.signal, callOptions: () => ({}), isJson: true };
  const responses = open({ api: { watch } } as unknown as EtcdParts, context as never);
  await expect(responses.next()).rejects.toThrow("disconnected");
  expect(stream.close).toHaveBeenCalled();
});

it("keeps no event that it has sent while it waits for the next one", async () => {
  vi.useRealTimers();
  const harness = new DeskHarness();
  const state = { clusterId: 1n, memberId: 1n, revision: 1, term: 1n };
  const api = {
    watch: async (request: WatchRequest) => harness.desk.open(request),
    answerState: () => state,
  };
  const request = create(WatchRequestSchema, {
    requestUnion: { case: "createRequest", value: { key: Buffer.from("k") } },
  });
  const context = { needsLeader: false, signal: new AbortController().signal, callOptions: () => ({}) };
  const responses = answerWatches({ api } as never, createAsyncIterable([request]), context as never);
  await responses.next();
  await harness.put("k");
  // The loops of the transports also keep their last response.
  const response: WatchResponse = (await responses.next()).value;
  const key = new WeakRef(response.events[0]!.kv!.key);
  void responses.next();
  expect(await isCollected(key)).toBe(true);
  expect(response.watchId).toBe(0n);
});
