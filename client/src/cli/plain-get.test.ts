import { createServer, type RequestListener, type Server } from "node:http";
import type { AddressInfo } from "node:net";
import { create, toJson } from "@bufbuild/protobuf";
import { KeyValueSchema } from "@rstore/proto/rstore/v1/kv";
import { afterEach, expect, test, vi } from "vitest";
import { keyValueFrom } from "../operations.ts";
import { plainGet } from "./plain-get.ts";

const key = new TextEncoder().encode("a");
const servers: Server[] = [];
afterEach(() => {
  vi.useRealTimers();
  for (const server of servers.splice(0)) {
    server.closeAllConnections();
    server.close();
  }
});

async function serve(listener: RequestListener): Promise<string> {
  const server = createServer(listener);
  servers.push(server);
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

/** Keeps a busy machine from using up the short time for which `plainGet` waits. */
function stopTimers(): void {
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
}

const header = { clusterId: "1" };
const whole = JSON.stringify({ header });

test("the request contains all read options, and fields missing in the JSON are zero", async () => {
  stopTimers();
  let asked = "";
  const url = await serve((request, response) => {
    request.on("data", (chunk) => (asked += chunk));
    request.on("end", () =>
      response.end(JSON.stringify({ header, keyValue: { key: "YQ==", modRevision: "9007199254740993" } })),
    );
  });
  const options = { consistency: "serializable", revision: 7n, minRevision: 3n, timeoutMs: 60_000 } as const;
  const answer = await plainGet(url, key, options);
  expect(JSON.parse(asked)).toEqual({
    key: "YQ==",
    consistency: "CONSISTENCY_SERIALIZABLE",
    revision: "7",
    minRevision: "3",
  });
  expect(answer?.keyValue).toMatchObject({ createRevision: 0n, modRevision: 9007199254740993n, version: 0n });
  expect(answer?.keyValue?.value).toHaveLength(0);
});

test("returns the same fields as the client library", async () => {
  stopTimers();
  const [value, createRevision, modRevision, version] = [Buffer.from("v"), 2n, 5n, 3n];
  for (const lease of [0n, 0x4d2n]) {
    const wire = create(KeyValueSchema, { key, value, createRevision, modRevision, version, lease });
    const url = await serve((_request, response) => {
      response.end(JSON.stringify({ header, keyValue: toJson(KeyValueSchema, wire) }));
    });
    const answer = await plainGet(url, key, { timeoutMs: 60_000 });
    const { value: bytes, key: name, ...numbers } = keyValueFrom(wire, 0);
    expect(answer?.keyValue).toEqual({ ...numbers, key: Buffer.from(name), value: Buffer.from(bytes) });
  }
});

test.each<[string, RequestListener]>([
  ["another server that accepts anything", (_request, response) => response.end("{}")],
  ["a server that sends no JSON", (_request, response) => response.end("<html>")],
  ["a refusal", (_request, response) => response.writeHead(503).end(whole)],
  ["a replica that never answers", () => {}],
  [
    "a connection that ends within the answer",
    (_request, response) => {
      response.writeHead(200, { "content-length": whole.length + 1 });
      response.write(whole, () => response.destroy());
    },
  ],
])("the client library is to ask after %s", async (_name, listener) => {
  expect(await plainGet(await serve(listener), key, { timeoutMs: 5_000 })).toBeUndefined();
});

test("returns undefined if nothing listens at the endpoint or if it uses TLS", async () => {
  expect(await plainGet("http://127.0.0.1:1", key, { timeoutMs: 5_000 })).toBeUndefined();
  expect(await plainGet("https://127.0.0.1:1", key, { timeoutMs: 5_000 })).toBeUndefined();
});
