import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { AssertionError } from "../assert.ts";
import { DELETE_MAX_KEYS, KEY_MAX_BYTES } from "../mvcc/limits.ts";
import { prefixEnd } from "../prefix-end.ts";
import type { AccessChange } from "./access-change.ts";
import { BATCH_OVERHEAD_BYTES, commandMaxKeys, decodeCommandBatch, encodeCommandBatch } from "./command.ts";
import type { Compare, RangeOperation, TxnStep, WriteOperation } from "./operation.ts";
import { operationSizeBytes } from "./operation-codec.ts";
import { UnknownCommandError } from "./unknown-command.ts";

const u64 = fc.bigInt(0n, 2n ** 64n - 1n);
const bytes = (minLength: number, maxLength: number) => fc.uint8Array({ minLength, maxLength, size: "max" });
const key = fc.oneof(bytes(1, 20), bytes(KEY_MAX_BYTES, KEY_MAX_BYTES));
const revision = fc.maxSafeNat().map(BigInt);
const proposed = fc.record(
  {
    request: fc.record({ session: u64, sequence: fc.maxSafeNat(), floor: fc.maxSafeNat() }),
    caller: fc.record({ user: fc.string({ unit: "grapheme" }), permissionsRevision: fc.maxSafeNat() }),
  },
  { requiredKeys: [] },
);
const expected = fc.option(u64, { nil: undefined });
const putting = fc.record(
  {
    type: fc.constant("put" as const),
    key,
    value: bytes(0, 300),
    lease: fc.oneof(fc.constant(0n), u64),
    previous: fc.boolean(),
    expectedModRevision: expected,
    keepValue: fc.constant(true),
    keepLease: fc.constant(true),
  },
  { requiredKeys: ["type", "key", "value", "lease", "previous", "expectedModRevision"] },
);
const deletion = fc.oneof(
  fc.record({
    type: fc.constant("delete" as const),
    start: key,
    end: fc.constant(undefined),
    previous: fc.boolean(),
    expectedModRevision: expected,
  }),
  fc.record({
    type: fc.constant("delete" as const),
    start: fc.oneof(fc.constant(new Uint8Array(0)), key),
    end: fc.oneof(fc.constant(new Uint8Array(0)), key),
    previous: fc.boolean(),
    expectedModRevision: fc.constant(undefined),
  }),
);
const end = fc.option(bytes(0, 20), { nil: undefined });
const relation = fc.constantFrom("equal", "not-equal", "greater", "less");
const compare: fc.Arbitrary<Compare> = fc.oneof(
  fc.record({ start: key, end, relation, target: fc.constant("value" as const), operand: bytes(0, 30) }),
  fc.record({
    start: key,
    end,
    relation,
    target: fc.constantFrom("version", "create", "mod", "lease"),
    operand: u64,
  }),
);
const range: fc.Arbitrary<RangeOperation> = fc.record({
  type: fc.constant("range" as const),
  start: bytes(0, 20),
  end,
  revision: fc.option(
    revision.filter((at) => at > 0n),
    { nil: undefined },
  ),
  limit: fc.nat(),
  keysOnly: fc.boolean(),
  countOnly: fc.boolean(),
  sort: fc.record({
    by: fc.constantFrom("key", "version", "create", "mod", "value"),
    descending: fc.boolean(),
  }),
  minModRevision: revision,
  maxModRevision: revision,
  minCreateRevision: revision,
  maxCreateRevision: revision,
});
const { txn } = fc.letrec<{ txn: TxnStep & { type: "txn" }; step: TxnStep }>((tie) => ({
  txn: fc.record({
    type: fc.constant("txn" as const),
    compares: fc.array(compare, { maxLength: 3 }),
    success: fc.array(tie("step"), { maxLength: 3 }),
    failure: fc.array(tie("step"), { maxLength: 3 }),
  }),
  step: fc.oneof({ maxDepth: 3 }, putting, deletion, range, tie("txn")),
}));
const ttlMs = fc.maxSafeNat();
const name = fc.string({ unit: "grapheme", minLength: 1 });
const change: fc.Arbitrary<AccessChange> = fc.oneof(
  fc.record({ action: fc.constant("enable" as const), tokenKey: bytes(0, 40) }),
  fc.record({ action: fc.constant("disable" as const) }),
  fc.record({ action: fc.constantFrom("add-user", "set-password"), user: name, password: fc.string() }),
  fc.record({ action: fc.constant("delete-user" as const), user: name }),
  fc.record({ action: fc.constantFrom("grant-role", "revoke-role"), user: name, role: name }),
  fc.record({ action: fc.constantFrom("add-role", "delete-role"), role: name }),
  fc.record({
    action: fc.constant("grant-keys" as const),
    role: name,
    permission: fc.record({
      right: fc.constantFrom("read", "write", "readwrite"),
      start: bytes(0, 20),
      end,
    }),
  }),
  fc.record({
    action: fc.constant("revoke-keys" as const),
    role: name,
    range: fc.record({ start: bytes(0, 20), end }),
  }),
  fc.record({ action: fc.constant("set-issuer" as const), issuer: name, audience: name, keys: fc.string() }),
  fc.record({ action: fc.constant("delete-issuer" as const), issuer: name }),
);
const command: fc.Arbitrary<WriteOperation> = fc
  .tuple(
    fc.oneof(
      putting,
      deletion,
      txn,
      fc.record({ type: fc.constantFrom("compact", "raise-revision"), revision: u64 }),
      fc.record({ type: fc.constant("lease-grant" as const), lease: u64, ttlMs }),
      fc.record({ type: fc.constantFrom("lease-renew", "lease-revoke"), lease: u64 }),
      fc.record({ type: fc.constant("session-open" as const), session: u64, ttlMs }),
      fc.record({ type: fc.constant("session-close" as const), session: u64 }),
      fc.record({ type: fc.constant("expire" as const), kind: fc.constantFrom("lease", "session"), id: u64 }),
      fc.record({ type: fc.constant("access" as const), change }),
    ),
    proposed,
  )
  .map(([operation, { request, caller }]) => ({
    ...operation,
    ...(request && { request }),
    ...(caller && { caller }),
  }));
const operations = fc.array(command, { maxLength: 20 });
const batch = fc.record(
  {
    originTimeMs: fc.maxSafeNat(),
    clusterTimeMs: fc.maxSafeNat(),
    stateHash: fc.record({ appliedIndex: u64, hash: u64 }),
    operations,
  },
  { requiredKeys: ["originTimeMs", "operations"] },
);

const put: WriteOperation = {
  type: "put",
  key: Uint8Array.of(1),
  value: Uint8Array.of(2),
  lease: 0n,
  previous: false,
  expectedModRevision: undefined,
};

describe("a batch", () => {
  test("decodes to what was encoded and has the predicted size", async () => {
    await fc.assert(
      fc.property(batch, (original) => {
        const data = encodeCommandBatch(original);
        const { operations, ...rest } = decodeCommandBatch(data);
        const withoutDigests = operations.map(({ digest: _, ...operation }) => operation);
        expect({ ...rest, operations: withoutDigests }).toEqual(original);
        const counted = original.operations.reduce(
          (sum, operation) => sum + operationSizeBytes(operation),
          0,
        );
        expect(data.length).toBeGreaterThan(counted);
        expect(data.length).toBeLessThanOrEqual(counted + BATCH_OVERHEAD_BYTES);
      }),
    );
  });

  test("decodes from the middle of a buffer", () => {
    const data = encodeCommandBatch({ originTimeMs: 5, operations: [put] });
    const buffer = Buffer.concat([Buffer.alloc(7, 0xff), data, Buffer.alloc(7, 0xff)]);
    const { operations } = decodeCommandBatch(buffer.subarray(7, 7 + data.length));
    expect(Buffer.compare(encodeCommandBatch({ originTimeMs: 5, operations }), data)).toBe(0);
  });

  test("with a newer version, an unknown kind or an unknown flag ends the replica", () => {
    const compact: WriteOperation = { type: "compact", revision: 1n };
    const data = encodeCommandBatch({ originTimeMs: 0, operations: [compact] });
    for (const [at, value] of [
      [0, 4],
      [10, 13],
      [10, 0],
      [11, 0x40],
    ] as const) {
      const changed = Uint8Array.from(data);
      changed[at] = value;
      expect(() => decodeCommandBatch(changed)).toThrow(UnknownCommandError);
    }
  });

  test("throws if it is truncated or has trailing bytes, since the log verifies its checksums", () => {
    const data = encodeCommandBatch({ originTimeMs: 0, operations: [put, put] });
    expect(() => decodeCommandBatch(Uint8Array.from([...data, 0]))).toThrow(AssertionError);
    for (let length = 1; length < data.length; length++) {
      expect(() => decodeCommandBatch(data.slice(0, length))).toThrow();
    }
  });

  test.each<[string, WriteOperation]>([
    ["an empty key", { ...put, key: new Uint8Array(0) } as WriteOperation],
    ["a long key", { ...put, key: new Uint8Array(KEY_MAX_BYTES + 1) } as WriteOperation],
    [
      "a range with a comparison",
      {
        ...put,
        type: "delete",
        start: put.key,
        end: new Uint8Array(0),
        expectedModRevision: 1n,
      } as WriteOperation,
    ],
  ])("with %s is never written to the log", (_, operation) => {
    expect(() => encodeCommandBatch({ originTimeMs: 0, operations: [operation] })).toThrow(AssertionError);
  });
});

describe("the bounds of a deleted range may be longer than every key", () => {
  const longest = new Uint8Array(KEY_MAX_BYTES).fill(7);
  const last = new Uint8Array(KEY_MAX_BYTES).fill(0xff);
  const after = (key: Uint8Array) => Buffer.concat([key, Uint8Array.of(0)]);

  test.each([
    ["after a key", after(longest), after(longest), prefixEnd(longest), prefixEnd(longest)],
    ["to the end", longest, after(last), longest, new Uint8Array(0)],
    ["after the last possible key", after(last), new Uint8Array(0), Uint8Array.of(0), Uint8Array.of(0)],
  ])("%s", (_, start, end, logged, loggedEnd) => {
    const operation = { ...put, type: "delete", start, end } as WriteOperation;
    const { operations } = decodeCommandBatch(
      encodeCommandBatch({ originTimeMs: 0, operations: [operation] }),
    );
    expect(operations).toMatchObject([{ start: logged, end: loggedEnd }]);
  });
});

test("a put, a delete and a compaction have the format of 0.1.0", () => {
  const operations: WriteOperation[] = [
    { ...put, previous: true, expectedModRevision: 3n },
    {
      type: "delete",
      start: Uint8Array.of(1),
      end: Uint8Array.of(2),
      previous: false,
      expectedModRevision: undefined,
    },
    { type: "compact", revision: 9n },
  ];
  expect(Buffer.from(encodeCommandBatch({ originTimeMs: 258, operations })).toString("hex")).toBe(
    ["01", "0000000000000102", "03"].join("") +
      ["01", "03", "0101", "0102", "0000000000000003"].join("") +
      ["02", "08", "0101", "0102"].join("") +
      ["03", "00", "0000000000000009"].join(""),
  );
});

test("the most keys that an operation may change are known before it is proposed", () => {
  const single: WriteOperation = {
    type: "delete",
    start: Uint8Array.of(1),
    end: undefined,
    previous: false,
    expectedModRevision: undefined,
  };
  expect([put, single, { ...single, end: Uint8Array.of(2) }].map(commandMaxKeys)).toEqual([
    1,
    1,
    DELETE_MAX_KEYS,
  ]);
});
