import { Code } from "@connectrpc/connect";
import { ErrorDetailSchema, Outcome, Reason } from "@rstore/proto/rstore/v1/kv";
import { reasons } from "@rstore/proto/words/reasons";
import { describe, expect, it } from "vitest";
import { TXN_RESULT_MAX_BYTES } from "../mvcc/limits.ts";
import { ReplicaError } from "../runtime/replica-api.ts";
import {
  codeFromReason,
  connectErrorFromReplicaError,
  replicaErrorFromRefusal,
  replicaErrorFromUnknown,
} from "./errors.ts";

const fullDetail = {
  leaderId: 0xabcn,
  leaderClientUrl: "http://leader:4001",
  leaderPeerUrl: "http://leader:4101",
  subject: "key",
  limit: 1024,
  revision: 5n,
  index: 9n,
};

const detailOf = (error: ReplicaError) =>
  connectErrorFromReplicaError(error).findDetails(ErrorDetailSchema)[0];

describe("the table of errors", () => {
  it("has a unique wire reason for every reason, and uses all wire reasons", () => {
    const wire = reasons.map((reason) => detailOf(new ReplicaError(reason, ""))?.reason);
    const known = Object.values(Reason).filter(
      (value): value is Reason => typeof value === "number" && value !== Reason.UNSPECIFIED,
    );
    expect(new Set(wire)).toEqual(new Set(known));
    expect(wire.length).toBe(known.length);
  });

  it.each([
    ["unspecified", Outcome.UNSPECIFIED],
    ["not-applied", Outcome.NOT_APPLIED],
    ["unknown", Outcome.UNKNOWN],
  ] as const)("tells the caller the outcome %s, and every detail", (outcome, wireOutcome) => {
    const error = new ReplicaError("no-leader", "", { outcome, detail: fullDetail });
    const limit = BigInt(fullDetail.limit);
    expect(detailOf(error)).toMatchObject({ ...fullDetail, limit, outcome: wireOutcome });
  });

  it("never returns UNAVAILABLE for a write that may have been applied, because clients retry it blindly (D9)", () => {
    expect(codeFromReason("outcome-unknown")).toBe(Code.Unknown);
  });

  it("hides internal errors, and reports an unknown outcome for a write", () => {
    const error = replicaErrorFromUnknown(new Error("secret value"));
    expect(error).toMatchObject({ reason: "internal", outcome: "unknown" });
    expect(error.message).not.toContain("secret");
  });
});

describe("a write refused while applying", () => {
  it.each([
    [{ reason: "compare-failed", modRevision: 4n }, Code.Aborted, Reason.COMPARE_FAILED, 4n],
    [{ reason: "compacted", compactedRevision: 3n }, Code.OutOfRange, Reason.COMPACTED, 3n],
    [{ reason: "future", revision: 2n }, Code.OutOfRange, Reason.FUTURE_REVISION, 2n],
    [{ reason: "too-many-keys", limit: 7 }, Code.ResourceExhausted, Reason.LIMIT_EXCEEDED, 0n],
  ] as const)("reports that %o was not applied", (refusal, code, reason, revision) => {
    const error = connectErrorFromReplicaError(replicaErrorFromRefusal(refusal));
    const [detail] = error.findDetails(ErrorDetailSchema);
    expect(error.code).toBe(code);
    expect(detail).toMatchObject({ reason, revision, outcome: Outcome.NOT_APPLIED });
    if (refusal.reason === "too-many-keys") {
      expect(detail).toMatchObject({ limit: 7n, subject: "delete_max_keys" });
    }
  });

  it("explains a failed comparison in words that fit every API", () => {
    const { message } = replicaErrorFromRefusal({ reason: "compare-failed", modRevision: 4n });
    expect(message).toContain("the key's mod revision is 4");
    expect(message).not.toMatch(/\w_\w/);
  });

  it("names the size of previous values as a reason why a delete takes few keys", () => {
    const { message } = replicaErrorFromRefusal({ reason: "too-many-keys", limit: 2 });
    expect(message).toContain("at most 2 keys of this range: the number and size of previous values");
  });

  it.each([
    { reason: "session-not-found", session: 1n },
    { reason: "request-forgotten", floor: 2 },
  ] as const)("reports after %o that an earlier attempt may have been applied", (refusal) => {
    expect(replicaErrorFromRefusal(refusal).outcome).toBe("unknown");
  });
});

it.each([
  [TXN_RESULT_MAX_BYTES, "read less in one transaction"],
  [TXN_RESULT_MAX_BYTES - 1, "other transactions have read much at the same time; try again"],
])("a transaction whose entry had room for a result of %i bytes is told: %s", (limit, advice) => {
  const { message } = replicaErrorFromRefusal({ reason: "limit", subject: "txn_result_max_bytes", limit });
  expect(message).toContain(advice);
});
