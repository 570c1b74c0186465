import { request } from "node:http";
import { brotliCompressSync, gzipSync } from "node:zlib";
import { create, toBinary } from "@bufbuild/protobuf";
import { compressionBrotli, compressionGzip } from "@connectrpc/connect-node";
import { PutRequestSchema } from "@rstore/proto/rstore/v1/kv";
import { afterAll, beforeAll, expect, it, onTestFinished, vi } from "vitest";
import { envelope, type Harness, rawCall, startHarness, until } from "./rpc-harness.ts";

let harness: Harness;
beforeAll(async () => {
  harness = await startHarness();
});
afterAll(() => harness.close());

const put = toBinary(PutRequestSchema, create(PutRequestSchema, { key: Buffer.from("a") }));
const zipped = envelope(gzipSync(put), 1);

async function isWritten(body: Buffer, headers: Record<string, string>): Promise<boolean> {
  harness.api.calls.length = 0;
  const usual = { "content-type": "application/grpc", "content-length": String(body.length) };
  await rawCall(harness.session(), "/rstore.v1.KvService/Put", { ...usual, ...headers }, body);
  return harness.api.calls.some(({ name }) => name === "write");
}

it.each([
  ["application/grpc", compressionGzip, zipped],
  ["application/grpc-web", compressionBrotli, envelope(brotliCompressSync(put), 1)],
  ["application/proto", compressionGzip, gzipSync(put)],
  ["application/json", compressionBrotli, brotliCompressSync('{"key":"YQ=="}')],
])("connect-es does not decompress a checked message of %s again", async (type, compression, body) => {
  const decompress = vi.spyOn(compression, "decompress");
  onTestFinished(() => decompress.mockRestore());
  const header = type.includes("grpc") ? "grpc-encoding" : "content-encoding";
  expect(await isWritten(body, { "content-type": type, [header]: compression.name })).toBe(true);
  expect(decompress).not.toHaveBeenCalled();
});

it.each([
  ["the encoding header of another protocol", zipped, { "content-encoding": "gzip" }],
  ["an unknown encoding", zipped, { "grpc-encoding": "zip" }],
  ["another encoding than it names", zipped, { "grpc-encoding": "br" }],
  ["a second message", Buffer.concat([zipped, zipped]), { "grpc-encoding": "gzip" }],
])("a compressed request with %s is refused", async (_, body, headers) => {
  expect(await isWritten(body, headers)).toBe(false);
});

it.each([
  ["an unknown encoding", "zip", gzipSync(put), "unknown compression"],
  ["a plain body", "gzip", put, "decompression failed"],
  ["a body without its end", "gzip", gzipSync(put).subarray(0, -4), "decompression failed"],
  ["too large a message", "gzip", gzipSync(Buffer.alloc(8 * 1024 * 1024)), "resource_exhausted"],
])("a compressed request of Connect with %s gets the reason", async (_, encoding, body, reason) => {
  const headers = { "content-type": "application/proto", "content-encoding": encoding };
  const response = await rawCall(harness.session(), "/rstore.v1.KvService/Put", headers, body);
  expect(String(response.body)).toContain(reason);
});

it("a compressed body that ends before its content-length is not written", async () => {
  const { api, baseUrl, close, scrape } = await startHarness();
  onTestFinished(close);
  // A gzip body may consist of several complete parts, so a truncated one can still be valid.
  const start = gzipSync(put);
  const headers = {
    "content-type": "application/proto",
    "content-encoding": "gzip",
    "content-length": 2 * start.length,
  };
  const call = request(`${baseUrl}/rstore.v1.KvService/Put`, { method: "POST", headers });
  call.on("error", () => {});
  call.write(start, () => call.socket?.end());
  await until(async () => /method="Put".*code=.* 1$/m.test(await scrape()), "the call has ended");
  expect(api.calls).toEqual([]);
});
