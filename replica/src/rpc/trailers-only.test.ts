import { Code, createClient } from "@connectrpc/connect";
import { createGrpcTransport, createGrpcWebTransport } from "@connectrpc/connect-node";
import { KvService, Outcome } from "@rstore/proto/rstore/v1/kv";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { ReplicaError } from "../runtime/replica-api.ts";
import { unknownOutcomeError } from "../runtime/write-queue.ts";
import { detailOf, envelope, failureOf, type Harness, rawCall, startHarness } from "./rpc-harness.ts";

const noLeader = new ReplicaError("no-leader", "there is no leader", { outcome: "not-applied" });
/** A PutRequest with the key "k". */
const put = envelope(Buffer.from([0x0a, 1, 0x6b]));

describe.each([
  ["the fast path", {}],
  ["the general path", { "grpc-encoding": "gzip" }],
])("%s", (_name, ofPath) => {
  let harness: Harness;
  beforeAll(async () => {
    harness = await startHarness();
  });
  afterAll(() => harness.close());

  function failWith(error: ReplicaError): void {
    harness.api.before = () => {
      throw error;
    };
  }

  const callPut = () =>
    rawCall(
      harness.session(),
      "/rstore.v1.KvService/Put",
      { ...ofPath, "content-type": "application/grpc" },
      put,
    );

  it("sends UNAVAILABLE with the headers, so that gRPC can retry the call (gRFC A6)", async () => {
    failWith(noLeader);
    expect((await callPut()).headers).toMatchObject({
      ":status": 200,
      "content-type": "application/grpc+proto",
      "x-request-id": expect.any(String),
      "grpc-status": String(Code.Unavailable),
      "grpc-message": "there is no leader",
    });
  });

  it("sends an unknown outcome after the headers, so that no retry policy repeats the write", async () => {
    failWith(unknownOutcomeError("the leader has changed"));
    const { headers, trailers } = await callPut();
    expect([headers["grpc-status"], trailers["grpc-status"]]).toEqual([undefined, String(Code.Unknown)]);
  });

  it.each([
    ["gRPC", createGrpcTransport],
    ["gRPC-Web", createGrpcWebTransport],
  ])("keeps the details of UNAVAILABLE in %s", async (_protocol, createTransport) => {
    failWith(noLeader);
    const kv = createClient(KvService, createTransport({ baseUrl: harness.baseUrl, httpVersion: "2" }));
    const error = await failureOf(kv.put({ key: Buffer.from("k") }, { headers: ofPath }));
    expect([error.code, detailOf(error)?.outcome]).toEqual([Code.Unavailable, Outcome.NOT_APPLIED]);
  });
});
