import { once } from "node:events";
import { request as httpRequest } from "node:http";
import { PassThrough } from "node:stream";
import { create, toBinary } from "@bufbuild/protobuf";
import { Code, ConnectError, createClient, type Transport } from "@connectrpc/connect";
import { createGrpcTransport, Http2SessionManager } from "@connectrpc/connect-node";
import { Health, HealthCheckResponse_ServingStatus as Status } from "@rstore/proto/grpc/health/v1/health";
import { ServerReflection } from "@rstore/proto/grpc/reflection/v1/reflection";
import { KvService } from "@rstore/proto/rstore/v1/kv";
import { WatchRequestSchema } from "@rstore/proto/rstore/v1/watch";
import { afterEach, beforeEach, expect, it } from "vitest";
import { testLimits } from "./fake-replica.ts";
import { envelope, type Harness, rawCall, startHarness, until } from "./rpc-harness.ts";

let harness: Harness;
let connection: Http2SessionManager;
let transport: Transport;
beforeEach(async () => {
  harness = await startHarness();
  connection = new Http2SessionManager(harness.baseUrl);
  transport = createGrpcTransport({ baseUrl: harness.baseUrl, sessionManager: connection });
});
afterEach(async () => {
  connection.abort();
  await harness.close();
});

const { streamsMax } = testLimits;

async function reading(name: string): Promise<number> {
  return Number(new RegExp(`^rstore_rpc_${name} (\\d+)`, "m").exec(await harness.scrape())?.[1]);
}
const streams = () => reading("streams");
const inflight = () => reading("inflight_requests");
const nothingIsOpen = () =>
  until(async () => (await inflight()) + (await streams()) === 0, "no request under way");

async function watch(signal?: AbortSignal) {
  const answers = createClient(Health, transport)
    .watch({}, signal && { signal })
    [Symbol.asyncIterator]();
  expect((await answers.next()).value).toMatchObject({ status: Status.SERVING });
  return answers;
}

it("answers the requests of a stream in order, while the connection also has watches and writes", async () => {
  const caller = new AbortController();
  const watches = await Promise.all(Array.from({ length: 50 }, () => watch(caller.signal)));
  const questions = new PassThrough({ objectMode: true });
  const answers = createClient(ServerReflection, transport)
    .serverReflectionInfo(questions)
    [Symbol.asyncIterator]();
  const kv = createClient(KvService, transport);
  for (const value of ["rstore.v1.KvService", "grpc.health.v1.Health", "no.such.Service"]) {
    questions.write({ host: "", messageRequest: { case: "fileContainingSymbol", value } });
    const expected = value.startsWith("no") ? "errorResponse" : "fileDescriptorResponse";
    expect((await answers.next()).value.messageResponse.case).toBe(expected);
    await kv.put({ key: Buffer.from(value), value: Buffer.from("x") });
  }
  questions.end();
  expect(await answers.next()).toMatchObject({ done: true });
  harness.api.notReady = ["no leader is known"];
  const changes = await Promise.all(watches.map((one) => one.next()));
  expect(changes.every(({ value }) => value.status === Status.NOT_SERVING)).toBe(true);
  expect([await streams(), await inflight()]).toEqual([50, 0]);
  caller.abort();
  await nothingIsOpen();
});

it.each([
  ["fast", "application/connect+proto"],
  ["general", "application/grpc-web+proto"],
])("asks proxies not to buffer or compress a stream on the %s path", async (_, contentType) => {
  const request = harness.session().request({
    ":method": "POST",
    ":path": "/rstore.v1.WatchService/Watch",
    "content-type": contentType,
  });
  const watches = [{ id: 1, key: Buffer.from("a") }];
  request.end(envelope(toBinary(WatchRequestSchema, create(WatchRequestSchema, { watches }))));
  const [headers] = await once(request, "response");
  request.close();
  expect(headers).toMatchObject({ "x-accel-buffering": "no", "cache-control": "no-store, no-transform" });
});

it("releases the places of cancelled streams", async () => {
  for (let round = 0; round < 3; round++) {
    const caller = new AbortController();
    const watches = await Promise.all(Array.from({ length: streamsMax }, () => watch(caller.signal)));
    expect([await streams(), await inflight()]).toEqual([streamsMax, 0]);
    const ends = watches.map((one) => one.next().catch((error: unknown) => ConnectError.from(error).code));
    caller.abort();
    expect(new Set(await Promise.all(ends))).toEqual(new Set([Code.Canceled]));
    await nothingIsOpen();
  }
});

it("releases the places of streams whose connection breaks", async () => {
  await Promise.all(Array.from({ length: streamsMax }, () => watch()));
  const session = harness.session();
  const path = "/grpc.health.v1.Health/Watch";
  const refused = await rawCall(session, path, { "content-type": "application/grpc" }, Buffer.alloc(5));
  expect(refused.headers["grpc-status"] ?? refused.trailers["grpc-status"]).toBe(
    String(Code.ResourceExhausted),
  );
  connection.abort();
  await nothingIsOpen();
});

it("ends a stream at its deadline, with a status", async () => {
  const path = "/grpc.health.v1.Health/Watch";
  const headers = { "content-type": "application/grpc", "grpc-timeout": "300m" };
  const { trailers, resetCode } = await rawCall(harness.session(), path, headers, Buffer.alloc(5));
  expect([trailers["grpc-status"], resetCode]).toEqual([String(Code.DeadlineExceeded), 0]);
  await nothingIsOpen();
});

it.each([
  { "content-type": "application/grpc", "grpc-timeout": "720H" },
  { "content-type": "application/grpc", "grpc-timeout": "99999999H" },
  { "content-type": "application/connect+proto", "connect-timeout-ms": "9999999999" },
])("keeps a stream open whose deadline is too far for a timer: %j", async (headers) => {
  const path = "/grpc.health.v1.Health/Watch";
  const session = harness.session();
  const request = session.request({ ":method": "POST", ":path": path, ...headers });
  await once(request.end(Buffer.alloc(5)), "data");
  // A timer that overflows fires after 1 ms, so before the deadline of this later call.
  await rawCall(
    session,
    path,
    { "content-type": "application/grpc", "grpc-timeout": "50m" },
    Buffer.alloc(5),
  );
  expect(request.readableEnded).toBe(false);
  request.close();
});

it("a stream that ends with unread requests sends its status and no longer counts as open", async () => {
  const session = harness.session();
  const calls = Array.from({ length: 40 }, async () => {
    const request = session.request({
      ":method": "POST",
      ":path": "/grpc.reflection.v1.ServerReflection/ServerReflectionInfo",
      "content-type": "application/grpc",
    });
    let status: unknown;
    const record = (fields: Record<string, unknown>) => (status ??= fields["grpc-status"]);
    request.on("response", record).on("trailers", record).resume();
    const listServices = envelope(Buffer.from([0x3a, 0]));
    const malformed = envelope(Buffer.from([0xff]));
    request.write(Buffer.concat([listServices, malformed, Buffer.alloc(100_000)]));
    await once(request, "end");
    request.close();
    return status;
  });
  expect(new Set(await Promise.all(calls))).toEqual(new Set([String(Code.Internal)]));
  await nothingIsOpen();
});

it.each([
  [415, { "content-type": "text/plain" }],
  [501, { "content-type": "application/json", "content-encoding": "unknown" }],
])("answers %i over HTTP/1.1 without waiting for the body", async (status, headers) => {
  const url = `${harness.baseUrl}/rstore.v1.KvService/Put`;
  const request = httpRequest(url, { method: "POST", headers });
  request.write("{");
  const [response] = await once(request, "response");
  request.destroy();
  expect(response.statusCode).toBe(status);
  await nothingIsOpen();
});

it("answers a refused request before its end, and releases its place", async () => {
  const session = harness.session();
  const path = "/rstore.v1.KvService/Put";
  const body = Buffer.alloc(200_000, " ");
  const calls = Array.from({ length: 20 }, () =>
    rawCall(session, path, { "content-type": "application/json" }, body),
  );
  const answers = await Promise.all(calls);
  expect(answers.map(({ body }) => JSON.parse(body.toString()).code)).toEqual(
    answers.map(() => "resource_exhausted"),
  );
  await nothingIsOpen();
  expect(await harness.scrape()).toContain("rstore_rpc_inflight_bytes 0\n");
});
