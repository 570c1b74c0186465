import { create } from "@bufbuild/protobuf";
import { Code } from "@connectrpc/connect";
import { TxnRequestSchema } from "@rstore/proto/etcd/rpc";
import { expect, it } from "vitest";
import { unknownKey } from "../guard/tokens.ts";
import { Metrics } from "../metrics.ts";
import { loginTooNew } from "../runtime/access-errors.ts";
import { ReplicaError } from "../runtime/replica-api.ts";
import { Answers } from "./answers.ts";
import { etcdErrorFrom, failWrite } from "./errors.ts";
import type { EtcdParts } from "./etcd-parts.ts";
import { KvCalls } from "./kv-calls.ts";

it("a write whose login is newer than the member gets the error after which Go's client asks another member", () => {
  expect(() => failWrite(loginTooNew())).toThrow("there is no connection available");
});

it("a write whose token has an unknown key keeps its explanation, because other members refuse it too", () => {
  expect(() => failWrite(unknownKey({ issuer: "https://issuer.example" }))).toThrow(
    "rstore access set-issuer",
  );
});

it.each(["member-removed", "not-initialized", "not-ready"] as const)(
  "a transaction that only reads and fails with %s gets the error after which Go's client asks another member",
  async (reason) => {
    const read = (): never => {
      throw new ReplicaError(reason, "the read failed");
    };
    const parts = {
      api: { read },
      limits: { txnMaxOperations: 128 },
      metrics: new Metrics({ processMetrics: false }),
    } as unknown as EtcdParts;
    const txn = new KvCalls(parts, new Answers(1024)).txn(create(TxnRequestSchema), { deadlineMs: 0 });
    await expect(txn).rejects.toThrow("there is no connection available");
  },
);

it.each([
  ["member-removed", Code.Unavailable],
  ["not-initialized", Code.Unavailable],
  ["not-ready", Code.Unavailable],
  ["invalid-argument", Code.InvalidArgument],
  ["limit-exceeded", Code.ResourceExhausted],
  ["internal", Code.Internal],
  ["unsupported-version", Code.FailedPrecondition],
  ["access-refused", Code.FailedPrecondition],
  ["unimplemented", Code.Unimplemented],
] as const)(
  "%s, which etcd lacks, is Unavailable only if another member may serve the call",
  (reason, code) => {
    const error = etcdErrorFrom(new ReplicaError(reason, "why", { outcome: "not-applied" }));
    expect(error).toMatchObject({ code, rawMessage: "rstore: why" });
  },
);
