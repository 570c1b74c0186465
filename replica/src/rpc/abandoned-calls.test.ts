import { once } from "node:events";
import { request } from "node:http";
import { type Client, createClient } from "@connectrpc/connect";
import { createConnectTransport, createGrpcTransport } from "@connectrpc/connect-node";
import { KvService } from "@rstore/proto/rstore/v1/kv";
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from "vitest";
import { type CallOptions, ReplicaError } from "../runtime/replica-api.ts";
import { abandonPipelined, cutOffCalls } from "../transport/http2/cancelled-calls-harness.ts";
import { failureOf, type Harness, startHarness, until } from "./rpc-harness.ts";

let harness: Harness;
let release: () => void;
beforeEach(async () => {
  harness = await startHarness();
  const held = new Promise<void>((resolve) => {
    release = resolve;
  });
  harness.api.before = async () => {
    await held;
    throw new ReplicaError("deadline-exceeded", "a read ends like this when its caller has disconnected");
  };
});
afterEach(() => {
  vi.restoreAllMocks();
  return harness.close();
});

const call = { key: Buffer.from("a"), value: Buffer.from("b") };

/**
 * HTTP/2 keeps the order of a connection: when the next call is answered, the server has seen the end of the first one.
 */
async function nextIsAnswered(client: Client<typeof KvService>): Promise<void> {
  harness.api.before = () => {};
  await client.get({ key: call.key });
}

/** In HTTP/1.1, a caller that stops waiting closes the connection. */
const connectionIsClosed = () =>
  until(async () => (await harness.scrape()).includes("rstore_rpc_connections 0\n"), "a closed connection");

/** Sets the server's clock ahead. A timeout that is short enough to wait for can pass before its call arrives. */
function skip(ms: number): void {
  const now = performance.now.bind(performance);
  vi.spyOn(performance, "now").mockImplementation(() => now() + ms);
}

/** Checks the code of the only call. */
async function expectCounted(code: string): Promise<void> {
  const counted = async () =>
    /^rstore_rpc_requests_total.*code="(\w+)"\} 1$/m.exec(await harness.scrape())?.[1];
  await until(async () => (await counted()) !== undefined, "a counted call");
  expect(await counted()).toBe(code);
}

describe.each([
  ["gRPC", () => createGrpcTransport({ baseUrl: harness.baseUrl }), nextIsAnswered],
  [
    "Connect over HTTP/2",
    () => createConnectTransport({ baseUrl: harness.baseUrl, httpVersion: "2" }),
    nextIsAnswered,
  ],
  [
    "Connect over HTTP/1.1",
    () => createConnectTransport({ baseUrl: harness.baseUrl, httpVersion: "1.1" }),
    connectionIsClosed,
  ],
] as const)("a %s call whose caller disconnects before the response", (_name, transport, noticed) => {
  const timeoutMs = 600_000;

  async function counted(waitedMs: number, code: string) {
    const client = createClient(KvService, transport());
    const caller = new AbortController();
    const failure = failureOf(client.put(call, { timeoutMs, signal: caller.signal }));
    await until(() => harness.api.calls.length === 1, "a call");
    skip(waitedMs);
    caller.abort();
    await failure;
    await noticed(client);
    expect(harness.api.calls[0]).toMatchObject({ options: { caller: { isClosed: true } } });
    release();
    const line = `{service="rstore.v1.KvService",method="Put",code="${code}"} 1\n`;
    await until(async () => (await harness.scrape()).includes(line), line);
  }

  // The caller's clock starts before the call arrives, so the server sees less than the whole timeout.
  it("is counted as deadline_exceeded if its own deadline passed, because the store was too slow", () =>
    counted(0.75 * timeoutMs, "deadline_exceeded"));

  it("is counted as canceled if it had time left", () => counted(0.25 * timeoutMs, "canceled"));
});

it("a plain HTTP read that ends because its caller has disconnected is counted as canceled", async () => {
  const caller = new AbortController();
  const answer = fetch(`${harness.baseUrl}/key/a`, { signal: caller.signal });
  await until(() => harness.api.calls.length === 1, "a call");
  const context = (harness.api.calls[0]!.options as CallOptions).caller;
  expect(context!.isClosed).toBe(false);
  // A read of the etcd API may run longer than the default deadline.
  skip(30_000);
  caller.abort();
  await expect(answer).rejects.toThrow("aborted");
  await until(() => context!.isClosed, "a closed request");
  release();
  await expectCounted("canceled");
});

describe.each([
  ["PUT", "/key/a", "application/json"],
  ["POST", "/rstore.v1.KvService/Put", "application/json"],
  ["POST", "/rstore.v1.KvService/Put", "application/grpc-web"],
  ["POST", "/rstore.v1.LeaseService/Grant", "application/proto"],
])("%s %s as %s, whose caller disconnects in the middle of the body,", (method, path, type) => {
  const hasArrived = () =>
    until(
      async () => (await harness.scrape()).includes("rstore_rpc_inflight_bytes 1\n"),
      "a part of the body",
    );

  // Other codes count as failures of the store, and raise an alert.
  async function expectCanceled(): Promise<void> {
    await expectCounted("canceled");
    expect(harness.api.calls).toEqual([]);
  }

  it("is counted as canceled over HTTP/1.1", async () => {
    const call = request(`${harness.baseUrl}${path}`, { method, headers: { "content-type": type } });
    call.on("error", () => {}).write("\0");
    await hasArrived();
    call.destroy();
    await expectCanceled();
  });

  it("is counted as canceled over HTTP/2", async () => {
    const caller = new AbortController();
    const headers = { ":method": method, ":path": path, "content-type": type };
    const call = harness.session().request(headers, { signal: caller.signal });
    call.on("error", () => {}).write("\0");
    await hasArrived();
    caller.abort();
    await expectCanceled();
  });
});

// An error without a listener would end the replica. Here it fails the run as an unhandled error.
it.each([
  ["two requests", ""],
  ["two requests and CONNECT", "CONNECT a:1 HTTP/1.1\r\nhost: a\r\n\r\n"],
])("frees the places of a caller that sends %s at once and disconnects (C10)", async (_what, rest) => {
  await abandonPipelined(harness.port, "/rstore.v1.KvService/Get", rest);
  const isFree = /method="Get",code="\w+"\} [1-9].*rstore_rpc_inflight_requests 0\n/s;
  await until(async () => isFree.test(await harness.scrape()), "counted calls, and none in progress");
});

it("answers `expect: 100-continue`, unless the call has already ended (C10)", async () => {
  // Behind the fast path, the start and the end of a call only sometimes arrive together.
  const general = await startHarness({ fastPath: false });
  onTestFinished(() => general.close());
  await cutOffCalls(general.port, "/key/a", { expect: "100-continue" });
  const call = general.session().request({ ":method": "PUT", ":path": "/key/a", expect: "100-continue" });
  call.once("continue", () => call.end("1"));
  expect(await once(call, "response")).toMatchObject({ 0: { ":status": 200 } });
});
