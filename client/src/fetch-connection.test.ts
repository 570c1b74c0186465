import { create, toBinary } from "@bufbuild/protobuf";
import {
  BatchResponseSchema,
  OpenSessionResponseSchema,
  Outcome,
  RangeResponseSchema,
  Reason,
} from "@rstore/proto/rstore/v1/kv";
import { expect, onTestFinished, test, vi } from "vitest";
import { Client } from "./browser.ts";
import { connectByFetch } from "./fetch-connection.ts";
import { operationError } from "./testing/fake-replica.ts";

function responseOf(body: Uint8Array, headers: Record<string, string> = {}): Response {
  return new Response(body.slice(), { headers: { "content-type": "application/proto", ...headers } });
}

function clientWith(fetch: (url: string) => Response, options: { exactlyOnce?: boolean } = {}): Client {
  vi.stubGlobal("fetch", async (url: string) => fetch(url));
  const client = new Client({ endpoints: ["http://a:4001"], discover: false, ...options });
  onTestFinished(() => {
    client.close();
    vi.unstubAllGlobals();
  });
  return client;
}

test.each([
  ["ot=th:8", "ot=th:8"],
  ["a=1\nb=2", undefined],
])("a request has the trace context of its span, with the state %j as %j", async (traceState, sent) => {
  const range = toBinary(RangeResponseSchema, create(RangeResponseSchema, { count: 2n }));
  const fetch = vi.fn(async (_url: string, _init: RequestInit) => responseOf(range));
  vi.stubGlobal("fetch", fetch);
  onTestFinished(() => void vi.unstubAllGlobals());
  const span = { traceParent: "00-1-2-01", traceState, end() {} };
  const tracing = { call: () => span, request: () => span };
  using client = new Client({ endpoints: ["http://a:4001"], discover: false, tracing });
  await client.range({ prefix: "a/", countOnly: true });
  const { traceparent, tracestate } = fetch.mock.calls[0]![1].headers as Record<string, string>;
  expect([traceparent, tracestate]).toEqual(["00-1-2-01", sent]);
});

test.each<Record<string, string>>([{}, { "content-length": "" }, { "content-length": "92" }])(
  "a range is read again if the connection has ended within the header fields %j",
  async (headers) => {
    const range = toBinary(RangeResponseSchema, create(RangeResponseSchema, { count: 2n }));
    const responses = [responseOf(new Uint8Array(0), headers), responseOf(range)];
    const client = clientWith(() => responses.shift()!);
    expect(await client.range({ prefix: "a/", countOnly: true })).toMatchObject({ count: 2n });
  },
);

test("a redirect to a login page is reported without its query, and a redirect to a replica is followed", async () => {
  const redirected = (url: string, response: Response) =>
    Object.defineProperties(response, { redirected: { value: true }, url: { value: url } });
  const responses = [
    redirected("http://a/login?state=1", responseOf(new Uint8Array(1), { "content-type": "text/html" })),
    redirected("http://b/", responseOf(new Uint8Array(0), { "content-length": "0" })),
  ];
  const client = clientWith(() => responses.shift()!, { exactlyOnce: false });
  await expect(client.put("a", "1")).rejects.toThrow(
    "redirects to the page http://a/login; this client sends no cookies",
  );
  expect(await client.range({ prefix: "a/" })).toMatchObject({ count: 0n });
});

test("a range is read again if it is shorter than its content-length, unless a proxy has compressed it", async () => {
  const rangeOf = (count: bigint) => toBinary(RangeResponseSchema, create(RangeResponseSchema, { count }));
  const responses = [
    responseOf(rangeOf(1n), { "content-length": "22" }),
    responseOf(rangeOf(2n), { "content-length": "22", "content-encoding": "gzip" }),
  ];
  const client = clientWith(() => responses.shift()!);
  expect(await client.range({ prefix: "a/", countOnly: true })).toMatchObject({ count: 2n });
});

test("a compressed range is read again if it is shorter than the replica has declared", async () => {
  const rangeOf = (count: bigint) => toBinary(RangeResponseSchema, create(RangeResponseSchema, { count }));
  const responses = [
    responseOf(rangeOf(1n), { "rstore-body-length": "22", "content-encoding": "gzip" }),
    responseOf(rangeOf(2n), { "rstore-body-length": "2", "content-encoding": "gzip" }),
  ];
  const client = clientWith(() => responses.shift()!);
  expect(await client.range({ prefix: "a/", countOnly: true })).toMatchObject({ count: 2n });
});

test.each([
  [Reason.NOT_INITIALIZED, "unknown"],
  [Reason.COMPARE_FAILED, "not-applied"],
])(
  "a write that is refused with reason %i is %s, because the browser may have sent it twice",
  async (reason, outcome) => {
    const session = create(OpenSessionResponseSchema, { session: 1n, ttlMs: 60_000n, answersMax: 100 });
    const results = [{ result: operationError(reason, Outcome.NOT_APPLIED) }];
    const client = clientWith((url) =>
      responseOf(
        url.endsWith("/Batch")
          ? toBinary(BatchResponseSchema, create(BatchResponseSchema, { results }))
          : toBinary(OpenSessionResponseSchema, session),
      ),
    );
    await expect(client.put("a", "1", { timeoutMs: 1_000 })).rejects.toMatchObject({ outcome });
  },
);

test("a stream gives its connection back when the user leaves the page, and may be retried", async () => {
  const page = new EventTarget();
  onTestFinished(() => void vi.unstubAllGlobals());
  vi.stubGlobal("addEventListener", page.addEventListener.bind(page));
  vi.stubGlobal("fetch", async (_: string, { signal }: { signal: AbortSignal }) => {
    page.dispatchEvent(new Event("pagehide"));
    signal.throwIfAborted();
    return new Response();
  });
  const options = { requestId: "1", signal: new AbortController().signal };
  const stream = connectByFetch("http://a:4001", () => {}).stream("/watch", new Uint8Array(0), options);
  await expect(stream).rejects.toMatchObject({ reason: "unavailable" });
});

test.each([
  ["https://a:4001", true],
  ["http://a:4001", false],
])("a failed request to %s advises to check the certificate: %s", async (url, isAdvised) => {
  vi.stubGlobal("fetch", () => Promise.reject(new TypeError("Failed to fetch")));
  const client = new Client({ endpoints: [url], discover: false, exactlyOnce: false });
  onTestFinished(() => {
    client.close();
    vi.unstubAllGlobals();
  });
  const message = await client.put("k", "v").then(String, String);
  expect(message).toContain("allows this page's origin");
  expect(message).toContain("the browser's console shows the cause");
  expect(message.includes("trusts its certificate")).toBe(isAdvised);
});

test.each([
  ["accepts", "no-store"],
  ["refuses", undefined],
])("if the runtime %s the option `cache` of a request, the option is %s", async (_accepts, cache) => {
  class RuntimeRequest {
    constructor(_url: string, options: RequestInit) {
      if (options.cache !== cache) throw new Error("The 'cache' field is not implemented.");
    }
  }
  const fetch = vi.fn(async (_url: string, _options: RequestInit) => new Response());
  onTestFinished(() => void vi.unstubAllGlobals());
  vi.stubGlobal("Request", RuntimeRequest);
  vi.stubGlobal("fetch", fetch);
  const options = { requestId: "1", signal: new AbortController().signal };
  await connectByFetch("http://a:4001", () => {}).stream("/watch", new Uint8Array(0), options);
  expect(fetch.mock.calls[0]![1].cache).toBe(cache);
});

test("the signal of a finished request is aborted, so that a substitute for AbortSignal.any releases it", async () => {
  const client = clientWith(() => responseOf(new Uint8Array(0), { "content-length": "0" }));
  const fetch = vi.spyOn(globalThis, "fetch");
  await client.range({ prefix: "a/" });
  expect(fetch.mock.calls[0]![1]?.signal?.aborted).toBe(true);
});

test("a polyfill of fetch without streams is named as the cause, and no write is sent", async () => {
  const fetch = () => Object.defineProperty(responseOf(new Uint8Array(0)), "body", { value: undefined });
  const message = expect.stringContaining("can't stream responses");
  const client = clientWith(fetch);
  const put = () => client.put("a", "1", { timeoutMs: 200 }).catch((error) => error);
  await expect.poll(put).toMatchObject({ message, outcome: "not-applied" });
});
