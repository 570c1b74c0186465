import { once } from "node:events";
import { Agent, request } from "node:http";
import { PassThrough } from "node:stream";
import { create, toBinary } from "@bufbuild/protobuf";
import { PutRequestSchema } from "@rstore/proto/rstore/v1/kv";
import { afterEach, describe, expect, it, onTestFinished, vi } from "vitest";
import { Admission, type AdmittedRequest } from "./admission.ts";
import { testLimits } from "./fake-replica.ts";
import { InputPacer, inputLimits } from "./input-pacer.ts";
import type { NodeRequest } from "./node-request.ts";
import { type Harness, rawCall, startHarness, until } from "./rpc-harness.ts";
import { defaultTimeouts } from "./timeouts.ts";

const chunk = Buffer.alloc(64 * 1024);
const turnChunks = inputLimits.turnMaxBytes / chunk.length;

const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

afterEach(() => vi.restoreAllMocks());

/** Connections that each send some chunks and end. `read` has the number of the connection for each chunk that was handled. */
function burst(pacer: InputPacer, connections: number, chunks: number) {
  const read: number[] = [];
  const ends = Array.from({ length: connections }, async (_, index) => {
    const socket = new PassThrough({ objectMode: true });
    pacer.read(socket, () => read.push(index));
    for (let count = 0; count < chunks; count++) socket.write(chunk);
    await once(socket.end(), "end");
    expect(read.filter((each) => each === index)).toHaveLength(chunks);
  });
  return { read, ended: Promise.all(ends) };
}

it("completes the first requests of a burst before it reads the last ones, and is overloaded only meanwhile", async () => {
  const pacer = new InputPacer();
  const { read, ended } = burst(pacer, 200, 8);
  for (let count = 0; count < 2; count++) await turn();
  expect(read.length).toBeLessThanOrEqual(4 * turnChunks);
  expect(pacer.overloadedSinceMs).toBeDefined();
  await ended;
  expect(read.lastIndexOf(50)).toBeLessThan(read.indexOf(150));
  expect(pacer.overloadedSinceMs).toBeUndefined();
});

it("lets no connection keep its place for ever", async () => {
  const { read, ended } = burst(new InputPacer(), 40, (2 * inputLimits.placeMaxBytes) / chunk.length);
  await ended;
  expect(read.indexOf(39)).toBeLessThan(read.lastIndexOf(0));
});

it("ends a turn early if its chunks take long", async () => {
  const { read, ended } = burst(new InputPacer(), 100, 1);
  vi.spyOn(performance, "now").mockImplementation(() => read.length * inputLimits.turnMaxMs);
  for (let count = 0; count < 3; count++) await turn();
  expect(read.length).toBeLessThan(2 * turnChunks);
  await ended;
});

it.each([
  ["a small chunk", inputLimits.placeBytes, inputLimits.smallMaxBytes, true],
  ["a large chunk of a connection that has sent little", chunk.length, chunk.length, true],
  ["a large chunk of a connection that has sent much", inputLimits.placeBytes, chunk.length, false],
])("whether %s passes a burst", async (_, earlierBytes, bytes, passes) => {
  const pacer = new InputPacer();
  const socket = new PassThrough();
  pacer.read(socket, () => {});
  socket.write(Buffer.alloc(earlierBytes));
  const others = burst(pacer, 400, 1);
  await turn();
  pacer.requestBegins(socket);
  await once(socket.end(Buffer.alloc(bytes)), "end");
  expect(others.read.length < 200).toBe(passes);
  await others.ended;
});

/** Sends a put on a connection of its own, and returns "ok" or the body of the error. */
type Put = (value: Buffer) => Promise<string>;

const putPath = "/rstore.v1.KvService/Put";
const headers = { "content-type": "application/proto" };
const encodePut = (value: Buffer): Uint8Array =>
  toBinary(PutRequestSchema, create(PutRequestSchema, { key: Buffer.from("a"), value }));

function overHttp2(harness: Harness): Put {
  const session = harness.session();
  return async (value) => {
    const { status, body } = await rawCall(session, putPath, headers, encodePut(value));
    return status === 200 ? "ok" : body.toString();
  };
}

function overHttp1({ baseUrl }: Harness, method: string, path: string): Put {
  const agent = new Agent({ keepAlive: true });
  return async (value) => {
    const call = request(baseUrl + path, { method, headers, agent }).end(encodePut(value));
    const [response] = await once(call, "response");
    const body = Buffer.concat(await response.toArray());
    return response.statusCode === 200 ? "ok" : body.toString();
  };
}

describe.each<[string, (harness: Harness) => Put]>([
  ["HTTP/2", overHttp2],
  ["Connect over HTTP/1.1", (harness) => overHttp1(harness, "POST", putPath)],
  ["a plain route", (harness) => overHttp1(harness, "PUT", "/key/a")],
])("large puts on many connections of %s", (_, open) => {
  const value = Buffer.alloc(50_000, "a");
  const defaultTimeoutMs = 60_000;

  /** Calls `written` for each large put that reaches the replica. */
  async function putAtOnce(written: () => void): Promise<string[]> {
    const limits = {
      requestMaxBytes: 2 * value.length,
      inflightMaxRequests: 1000,
      connectionsMax: 1000,
      defaultTimeoutMs,
      maxTimeoutMs: defaultTimeoutMs,
    };
    const harness = await startHarness({ limits, timeouts: { sweepIntervalMs: 3_600_000 } });
    onTestFinished(() => harness.close());
    const puts = Array.from({ length: 200 }, () => open(harness));
    await Promise.all(puts.map((put) => put(Buffer.from("a"))));
    const write = harness.api.write.bind(harness.api);
    harness.api.write = (...parameters) => {
      written();
      return write(...parameters);
    };
    return Promise.all(puts.map((put) => put(value)));
  }

  it("are spread over turns", async () => {
    const inTurns: number[] = [];
    let count = 0;
    const outcomes = await putAtOnce(() => {
      if (count++ > 0) return;
      setImmediate(() => {
        inTurns.push(count);
        count = 0;
      });
    });
    await until(() => count === 0, "the last turn is over");
    expect(new Set(outcomes)).toEqual(new Set(["ok"]));
    expect(Math.max(...inTurns) * value.length).toBeLessThan(3 * inputLimits.turnMaxBytes);
  });

  it("are refused, and not applied, once they have waited for half of their time", async () => {
    let count = 0;
    const now = performance.now.bind(performance);
    vi.spyOn(performance, "now").mockImplementation(() => now() + (count < 100 ? 0 : 0.6 * defaultTimeoutMs));
    const refusals = (await putAtOnce(() => count++)).filter((outcome) => outcome !== "ok");
    expect(refusals[0]).toContain("inflight_wait_max_ms");
    expect(count + refusals.length).toBe(200);
  });
});

it("completes requests while a burst still waits, if their data arrives between turns", async () => {
  const pacer = new InputPacer();
  const socket = new PassThrough();
  let chunks = 0;
  pacer.read(socket, () => chunks++);
  pacer.requestBegins(socket);
  const others = burst(pacer, 400, 1);
  for (let count = 0; count < 2; count++) await turn();
  for (let count = 0; count < 16; count++) socket.write(chunk);
  await new Promise((resolve) => process.nextTick(resolve));
  expect(chunks).toBe(16);
  await others.ended;
});

it("keeps the order of pipelined bodies of HTTP/1.1", async () => {
  const pacer = new InputPacer();
  const others = burst(pacer, 400, 1);
  await turn();
  const ofConnection = { httpVersionMajor: 1, socket: {} };
  const read: number[] = [];
  const bodies = [chunk, Buffer.alloc(1)].map(async (body) => {
    const request = Object.assign(new PassThrough().end(body), ofConnection) as unknown as NodeRequest;
    for await (const { length } of pacer.body(request)) read.push(length);
  });
  await Promise.all([...bodies, others.ended]);
  expect(read).toEqual([chunk.length, 1]);
});

it("shows a caller of HTTP/2 that its connection is alive while its input waits", async () => {
  const read = vi.spyOn(InputPacer.prototype, "read");
  const harness = await startHarness({ timeouts: { sweepIntervalMs: 10 } });
  onTestFinished(() => harness.close());
  const session = harness.session();
  await once(session, "remoteSettings");
  read.mock.calls[0]![0].pause();
  const [settings] = await once(session, "remoteSettings");
  expect(settings.maxConcurrentStreams).toBe(4096);
});

it("an overloaded port accepts few large requests at a time while memory is short", () => {
  const bytes = 16 * 1024 * 1024;
  const limits = { ...testLimits, requestMaxBytes: bytes, inflightMaxBytes: 10 * bytes };
  const admission = new Admission(limits, defaultTimeouts);
  vi.spyOn(admission.input, "overloadedSinceMs", "get").mockReturnValue(0);
  const requests: AdmittedRequest[] = [];
  const refusalOf = (bodyBytes: number): string | undefined => {
    const request = admission.enter(0, () => {}) as AdmittedRequest;
    requests.push(request);
    return (request.receive(bodyBytes) ?? request.received(Number.POSITIVE_INFINITY))?.detail.subject;
  };
  expect([refusalOf(bytes), refusalOf(bytes)]).toEqual([undefined, undefined]);
  admission.isMemoryShort = true;
  expect([refusalOf(bytes), refusalOf(1)]).toEqual(["inflight_low_memory_bytes", undefined]);
  for (const request of requests) request.leave();
  expect(refusalOf(bytes)).toBeUndefined();
});
