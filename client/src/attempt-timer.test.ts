import { createServer } from "node:http2";
import type { AddressInfo } from "node:net";
import { create, toBinary } from "@bufbuild/protobuf";
import { BatchResponseSchema } from "@rstore/proto/rstore/v1/kv";
import { expect, onTestFinished, test, vi } from "vitest";
import { Client as FetchClient } from "./browser.ts";
import { clientOf, ends, failure } from "./testing/client-harness.ts";

/** Answers each get with one byte every 10 ms. After `stallsAt` bytes, the first response stalls. */
async function slowReplica(valueBytes: number, stallsAt = Number.POSITIVE_INFINITY) {
  const keyValue = { key: Buffer.from("a"), value: Buffer.alloc(valueBytes) };
  const results = [{ result: { case: "get" as const, value: { keyValue } } }];
  const body = toBinary(BatchResponseSchema, create(BatchResponseSchema, { header: {}, results }));
  const replica = { url: "", requests: 0 };
  const server = createServer((_, response) => {
    const end = ++replica.requests === 1 ? stallsAt : Number.POSITIVE_INFINITY;
    response.writeHead(200, { "content-type": "application/proto" });
    let sent = 0;
    const link = setInterval(() => {
      if (sent === body.length) response.end();
      else if (sent < end) response.write(body.subarray(sent, ++sent));
    }, 10);
    response.on("close", () => clearInterval(link));
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  ends.push(() => server.close());
  replica.url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  return replica;
}

test("a get is not sent again while its response is arriving", async () => {
  const replica = await slowReplica(200);
  const { keyValue } = await clientOf([replica], { timeoutMs: 60_000 }).get("a");
  expect(keyValue?.value).toHaveLength(200);
  expect(replica.requests).toBe(1);
});

test("a get is sent again if its response stalls", async () => {
  const replica = await slowReplica(10, 5);
  await clientOf([replica], { readAttemptTimeoutMs: 200, timeoutMs: 60_000 }).get("a");
  expect(replica.requests).toBeGreaterThan(1);
});

test("a response that is still arriving does not extend the timeout of the call", async () => {
  const client = clientOf([await slowReplica(100_000)], { readAttemptTimeoutMs: 200, timeoutMs: 1_000 });
  expect(await failure(client.get("a"))).toMatchObject({ reason: "deadline-exceeded" });
});

test("a timeout says that a part of the response has arrived", async () => {
  const client = clientOf([await slowReplica(100_000)], { readAttemptTimeoutMs: 60_000, timeoutMs: 5_000 });
  const { message } = await failure(client.get("a"));
  expect(message).toMatch(/^no complete answer from \S+ before the timeout of 5000 ms ended/);
});

test("a timeout of `fetch` says that a part of the response has arrived", async () => {
  onTestFinished(() => void vi.unstubAllGlobals());
  vi.stubGlobal("fetch", async (_: string, { signal }: { signal: AbortSignal }) => {
    const start = (body: ReadableStreamDefaultController): void => {
      body.enqueue(new Uint8Array(1));
      signal.addEventListener("abort", () => body.error(signal.reason));
    };
    return new Response(new ReadableStream({ start }));
  });
  using client = new FetchClient({ endpoints: ["http://a:4001"], discover: false, timeoutMs: 1_000 });
  expect((await failure(client.get("a"))).message).toMatch(/^no complete answer from /);
});
