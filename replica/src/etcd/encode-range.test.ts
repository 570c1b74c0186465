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
  TxnRequestSchema,
  TxnResponseSchema,
} from "@rstore/proto/etcd/rpc";
import { afterAll, afterEach, beforeAll, expect, it, vi } from "vitest";
import { binaryRange, jsonRange } from "./encode-range.ts";
import { type EtcdHarness, startEtcdHarness } from "./etcd-harness.ts";

type Request = MessageInitShape<typeof RangeRequestSchema>;

const KEYS = 600;
const STEP_KEYS = 256;
const keyAt = (at: number): Uint8Array => Buffer.from(`k${1000 + at}`);
const all = { key: keyAt(0), rangeEnd: Buffer.from("l") };

const rangeStep = (options: Request = {}) =>
  ({ request: { case: "requestRange", value: { ...all, ...options } } }) as const;
const txnStep = (value: MessageInitShape<typeof TxnRequestSchema>) =>
  ({ request: { case: "requestTxn", value } }) as const;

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
  ["gRPC with a filter", binaryRange, () => etcd.kv.range({ ...all, minModRevision: 1n })],
  ["gRPC with a sort target", binaryRange, () => etcd.kv.range({ ...all, sortTarget: SortTarget.VALUE })],
  ["gRPC in a transaction", binaryRange, () => etcd.kv.txn({ success: [rangeStep()] })],
])("a long range by %s leaves only its last step to be encoded at the end", async (_, encoder, read) => {
  const finish = vi.spyOn(encoder, "range");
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
  ["sorted keys without values", { keysOnly: true, sortTarget: SortTarget.VALUE }],
  ["a filtered page of whole steps", { limit: BigInt(2 * STEP_KEYS), minModRevision: 1n }],
])("the response with %s equals one that is encoded at once", async (_, options) => {
  const request = { ...all, ...options };
  const atOnce = textOf(await byConnect(request, "1.1"));
  expect(textOf(await etcd.kv.range(request))).toBe(atOnce);
  expect(textOf(await byConnect(request, "2"))).toBe(atOnce);
  expect(await byJson(request)).toBe(atOnce);
});

it("the response of nested transactions with long ranges equals one that is encoded at once", async () => {
  const request = create(TxnRequestSchema, {
    success: [
      rangeStep({ countOnly: true }),
      rangeStep({ sortOrder: SortOrder.DESCEND }),
      txnStep({}),
      txnStep({
        compare: [{ key: keyAt(0) }],
        success: [rangeStep()],
        failure: [rangeStep({ limit: 500n, sortTarget: SortTarget.VALUE }), rangeStep({ keysOnly: true })],
      }),
      // From a megabyte on, the last keys of each range are encoded early, too.
      ...Array(8).fill(rangeStep({ key: keyAt(100) })),
      rangeStep({ key: keyAt(KEYS) }),
      rangeStep({ rangeEnd: Buffer.of() }),
    ],
  });
  const transport = createConnectTransport({ baseUrl: etcd.baseUrl, httpVersion: "1.1" });
  const options = { useProtoFieldName: true };
  const atOnce = toJsonString(TxnResponseSchema, await createClient(KV, transport).txn(request), options);
  expect(toJsonString(TxnResponseSchema, await etcd.kv.txn(request), options)).toBe(atOnce);
  const body = toJsonString(TxnRequestSchema, request);
  const response = await fetch(`${etcd.baseUrl}/v3/kv/txn`, { method: "POST", body });
  expect(await response.text()).toBe(`${atOnce}\n`);
});
