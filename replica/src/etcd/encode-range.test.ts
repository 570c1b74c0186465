import { create, type MessageInitShape, toJsonString } from "@bufbuild/protobuf";
import { createClient } from "@connectrpc/connect";
import { createConnectTransport } from "@connectrpc/connect-node";
import {
  KV,
  RangeRequestSchema,
  type RangeResponse,
  RangeResponseSchema,
  RangeRequest_SortOrder as SortOrder,
  RangeRequest_SortTarget as SortTarget,
} from "@rstore/proto/etcd/rpc";
import { afterAll, afterEach, beforeAll, expect, it, vi } from "vitest";
import { binaryRange, jsonRange } from "./encode-range.ts";
import { type EtcdHarness, startEtcdHarness } from "./etcd-harness.ts";

type Request = MessageInitShape<typeof RangeRequestSchema>;

const KEYS = 600;
const STEP_KEYS = 256;
const keyAt = (at: number): Uint8Array => Buffer.from(`k${1000 + at}`);
const all = { key: keyAt(0), rangeEnd: Buffer.from("l") };

let etcd: EtcdHarness;
beforeAll(async () => {
  etcd = await startEtcdHarness({ limits: { txnMaxOperations: KEYS } });
  const success = Array.from({ length: KEYS }, (_, at) => ({
    request: { case: "requestPut", value: { key: keyAt(at), value: keyAt(KEYS - at) } } as const,
  }));
  await etcd.kv.txn({ success });
});
afterAll(() => etcd.close());
afterEach(() => void vi.restoreAllMocks());

const textOf = (response: RangeResponse): string =>
  `${toJsonString(RangeResponseSchema, response, { useProtoFieldName: true })}\n`;

async function byJson(request: Request): Promise<string> {
  const body = toJsonString(RangeRequestSchema, create(RangeRequestSchema, request));
  const response = await fetch(`${etcd.baseUrl}/v3/kv/range`, { method: "POST", body });
  expect(response.headers.get("content-type")).toBe("application/json");
  return response.text();
}

function byConnect(request: Request, httpVersion: "1.1" | "2"): Promise<RangeResponse> {
  return createClient(KV, createConnectTransport({ baseUrl: etcd.baseUrl, httpVersion })).range(request);
}

it.each([
  ["gRPC", binaryRange, () => etcd.kv.range(all)],
  ["gRPC that requires a leader", binaryRange, () => etcd.kv.range(all, { headers: { hasleader: "true" } })],
  ["JSON", jsonRange, () => byJson(all)],
])("a long range by %s leaves only its last step to be encoded at the end", async (_, encoder, read) => {
  const finish = vi.spyOn(encoder, "finish");
  await read();
  expect(finish).toHaveBeenCalledOnce();
  expect(finish.mock.calls[0]![1].kvs.length).toBeLessThanOrEqual(STEP_KEYS);
});

it.each<[string, Request]>([
  ["all keys", {}],
  ["no keys", { key: keyAt(KEYS) }],
  ["whole steps", { rangeEnd: keyAt(2 * STEP_KEYS) }],
  ["a page", { limit: 500n }],
  ["a page of whole steps", { limit: BigInt(2 * STEP_KEYS) }],
  ["descending keys without values", { keysOnly: true, sortOrder: SortOrder.DESCEND }],
  ["keys that are sorted after the limit", { limit: 500n, sortTarget: SortTarget.VALUE }],
])("the response with %s equals one that is encoded at once", async (_, options) => {
  const request = { ...all, ...options };
  const atOnce = textOf(await byConnect(request, "1.1"));
  expect(textOf(await etcd.kv.range(request))).toBe(atOnce);
  expect(textOf(await byConnect(request, "2"))).toBe(atOnce);
  expect(await byJson(request)).toBe(atOnce);
});
