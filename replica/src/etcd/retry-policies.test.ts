import { connect } from "node:http2";
import { Code } from "@connectrpc/connect";
import { afterAll, beforeAll, describe, expect, it, vi } from "vitest";
import { envelope, type RawAnswer, rawCall } from "../rpc/rpc-harness.ts";
import { ReplicaError } from "../runtime/replica-api.ts";
import { unknownOutcomeError } from "../runtime/write-queue.ts";
import { type EtcdHarness, startEtcdHarness } from "./etcd-harness.ts";
import { KvCalls } from "./kv-calls.ts";

const unavailable = String(Code.Unavailable);

describe.each([
  ["the fast path", {}],
  ["the general path", { "grpc-encoding": "gzip" }],
])("%s", (_name, ofPath) => {
  let etcd: EtcdHarness;
  beforeAll(async () => {
    etcd = await startEtcdHarness();
  });
  afterAll(() => etcd.close());

  async function call(method: string, body: Buffer, metadata = {}): Promise<RawAnswer> {
    const session = connect(etcd.baseUrl);
    const headers = { ...ofPath, ...metadata, "content-type": "application/grpc" };
    return rawCall(session, `/etcdserverpb.${method}`, headers, body).finally(() => session.destroy());
  }

  it("refuses a stream without a leader in its headers, so that gRPC can retry it (gRFC A6)", async ({
    onTestFinished,
  }) => {
    etcd.cutOff(true);
    onTestFinished(() => etcd.cutOff(false));
    const { headers } = await call("Lease/LeaseKeepAlive", Buffer.alloc(0), { hasleader: "true" });
    expect(headers).toMatchObject({ "grpc-status": unavailable, "grpc-message": "etcdserver: no leader" });
  });

  it.each([
    ["request timed out", unknownOutcomeError("the leader has changed")],
    ["server stopped", new ReplicaError("shutting-down", "the leader stops", { outcome: "unknown" })],
  ])(
    "sends %s after the headers if the write may have been applied, so that no proxy repeats it",
    async (text, error) => {
      const put = vi.spyOn(KvCalls.prototype, "put");
      put.mockRejectedValueOnce(error);
      const { headers, trailers } = await call("KV/Put", envelope(Buffer.from([0x0a, 1, 0x6b])));
      put.mockRestore();
      expect(headers["grpc-status"]).toBeUndefined();
      expect(trailers).toMatchObject({
        "grpc-status": unavailable,
        "grpc-message": `etcdserver: ${text}`,
        "grpc-retry-pushback-ms": "-1",
      });
    },
  );
});
