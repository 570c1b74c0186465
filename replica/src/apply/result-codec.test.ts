import * as fc from "fast-check";
import { expect, test } from "vitest";
import type { TxnStepResult, WriteRefusal, WriteResult } from "./operation.ts";
import { decodeResult, encodeResult, resultMaxBytes } from "./result-codec.ts";
import { UnknownCommandError } from "./unknown-command.ts";

const u64 = fc.bigInt(0n, 2n ** 64n - 1n);
const revision = fc.maxSafeNat().map(BigInt);
const number = fc.maxSafeNat();
const type = <T extends WriteResult["type"] | "range">(...types: T[]) => fc.constantFrom(...types);
const keyValue = fc.record({
  key: fc.uint8Array(),
  value: fc.uint8Array({ maxLength: 300, size: "max" }),
  createRevision: revision,
  modRevision: revision,
  version: revision,
  lease: u64,
});
const put = fc.record({
  type: type("put"),
  revision,
  previous: fc.option(keyValue, { nil: undefined }),
});
const deletion = fc.record({ type: type("delete"), revision, deleted: number, previous: fc.array(keyValue) });
const range = fc.record({
  type: type("range"),
  keyValues: fc.array(keyValue),
  count: number,
  more: fc.boolean(),
});
const { txn } = fc.letrec<{ txn: TxnStepResult & { type: "txn" }; step: TxnStepResult }>((tie) => ({
  txn: fc.record({
    type: type("txn"),
    revision,
    succeeded: fc.boolean(),
    steps: fc.array(tie("step"), { maxLength: 3 }),
  }),
  step: fc.oneof({ maxDepth: 3 }, put, deletion, range, tie("txn")),
}));
const refusal: fc.Arbitrary<WriteRefusal> = fc.oneof(
  fc.record({ reason: fc.constant("compare-failed" as const), modRevision: revision }),
  fc.record({ reason: fc.constant("compacted" as const), compactedRevision: revision }),
  fc.record({ reason: fc.constant("future" as const), revision }),
  fc.record({ reason: fc.constant("too-many-keys" as const), limit: number }),
  fc.record({ reason: fc.constantFrom("key-not-found", "permission-denied", "login-ended") }),
  fc.record({
    reason: fc.constant("access" as const),
    problem: fc.constantFrom("root-user-missing", "root-needed", "user-exists", "issuer-not-found"),
  }),
  fc.record({ reason: fc.constantFrom("lease-not-found", "lease-exists"), lease: u64 }),
  fc.record({ reason: fc.constant("session-not-found" as const), session: u64 }),
  fc.record({ reason: fc.constant("request-forgotten" as const), floor: number }),
  fc.record({ reason: fc.constant("request-reused" as const), sequence: number }),
  fc.record({
    reason: fc.constant("limit" as const),
    subject: fc.constantFrom(
      "txn_delete_max_keys",
      "txn_scan_max_keys",
      "txn_result_max_bytes",
      "sessions_max",
      "leases_max",
      "access_max_bytes",
    ),
    limit: number,
  }),
);
const result: fc.Arbitrary<WriteResult> = fc.oneof(
  put,
  deletion,
  txn,
  fc.record({ type: type("compact", "raise-revision"), revision }),
  fc.record({ type: type("lease-grant", "lease-renew"), lease: u64, ttlMs: number }),
  fc.record({ type: type("session-open"), session: u64, ttlMs: number }),
  fc.record({ type: type("session-close") }),
  fc.record({ type: type("lease-revoke", "expire"), revision, deleted: number }),
  fc.record({ type: type("access"), accessRevision: number }),
  fc.record({ type: type("refused"), refusal }),
);

test("a result decodes to what was encoded and has the predicted size", async () => {
  await fc.assert(
    fc.property(result, (original) => {
      const data = encodeResult(original);
      expect(decodeResult(data)).toEqual(original);
      expect(data.length).toBeLessThanOrEqual(resultMaxBytes(original));
    }),
  );
});

test("a result of a newer version is refused", () => {
  expect(() => decodeResult(Uint8Array.of(200))).toThrow(UnknownCommandError);
});
