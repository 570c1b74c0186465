import { describe, expect, test, vi } from "vitest";
import {
  DELETE_STEP_MAX_KEYS,
  ENTRY_RESULT_MAX_BYTES,
  SESSION_MAX_ANSWERS,
  SESSIONS_MAX,
  TURN_CHANGE_BYTES,
  TURN_MAX_RECORDS,
  TXN_DELETE_MAX_KEYS,
  TXN_SCAN_MAX_KEYS,
} from "../mvcc/limits.ts";
import { rangeDefaults } from "../runtime/range-defaults.ts";
import type { AccessChange } from "./access-change.ts";
import type {
  Compare,
  DeleteOperation,
  PutOperation,
  RangeOperation,
  RequestId,
  TxnOperation,
  TxnStep,
  WriteOperation,
  WriteResult,
} from "./operation.ts";
import { TestMember } from "./testing/test-member.ts";
import { planTxn } from "./txn.ts";

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);
const text = (data: Uint8Array): string => new TextDecoder().decode(data);

function put(key: string, value = key, rest: Partial<PutOperation> = {}): PutOperation {
  const plain = { lease: 0n, previous: false, expectedModRevision: undefined };
  return { type: "put", key: bytes(key), value: bytes(value), ...plain, ...rest };
}

function remove(start: string, end?: string, rest: Partial<DeleteOperation> = {}): DeleteOperation {
  const range = { start: bytes(start), end: end === undefined ? undefined : bytes(end) };
  return { type: "delete", ...range, previous: false, expectedModRevision: undefined, ...rest };
}

function range(start: string, end?: string, rest: Partial<RangeOperation> = {}): RangeOperation {
  return {
    ...rangeDefaults,
    start: bytes(start),
    end: end === undefined ? undefined : bytes(end),
    ...rest,
  };
}

function txn(
  success: readonly TxnStep[],
  compares: readonly Compare[] = [],
  failure: readonly TxnStep[] = [],
) {
  return { type: "txn", compares, success, failure } satisfies TxnOperation;
}

function isAbsent(key: string): Compare {
  return { start: bytes(key), end: undefined, relation: "equal", target: "version", operand: 0n };
}

function manyKeys(member: TestMember, count: number, rest: Partial<PutOperation> = {}): void {
  for (let first = 0; first < count; first += 4000) {
    const puts = Array.from({ length: Math.min(4000, count - first) }, (_, i) =>
      put(`k${String(first + i).padStart(6, "0")}`, "", rest),
    );
    member.applier.apply([member.propose(puts)]);
    member.flush();
  }
}

describe("a transaction", () => {
  test("has one revision, sees its own writes, and numbers its events in order", () => {
    const member = new TestMember();
    member.apply(put("a"));
    const result = member.apply(txn([put("b"), range("a", "z"), remove("a", undefined, { previous: true })]));
    expect(result).toMatchObject({ type: "txn", revision: 3n, succeeded: true });
    const steps = result.type === "txn" ? result.steps : [];
    expect(steps[1]).toMatchObject({ count: 2, more: false });
    expect(steps[2]).toMatchObject({ revision: 3n, deleted: 1, previous: [{ modRevision: 2n }] });
    expect(member.keys).toEqual(["b"]);
    expect(member.applier.store.get(bytes("a"), 2n)).toMatchObject({ modRevision: 2n });
  });

  test("uses no revision if it changes nothing", () => {
    const member = new TestMember();
    expect(member.apply(txn([remove("a", "z"), range("a")]))).toMatchObject({ revision: 1n });
    expect(member.applier.store.revision).toBe(1n);
  });

  test("evaluates all compares, including nested ones, in the state before it", () => {
    const member = new TestMember();
    const inner = txn([put("in")], [isAbsent("a")], [put("out")]);
    expect(member.apply(txn([put("a"), inner], [isAbsent("a")]))).toMatchObject({
      steps: [{ type: "put" }, { type: "txn", succeeded: true, revision: 2n }],
    });
    expect(member.apply(txn([put("x")], [isAbsent("a")], [put("y")]))).toMatchObject({ succeeded: false });
    expect(member.keys).toEqual(["a", "in", "y"]);
  });

  test.each<[string, Omit<Compare, "start" | "end">, boolean, boolean]>([
    ["a value", { target: "value", relation: "equal", operand: bytes("1") }, true, false],
    ["another value", { target: "value", relation: "not-equal", operand: bytes("2") }, true, false],
    ["a greater value", { target: "value", relation: "less", operand: bytes("10") }, true, false],
    ["the mod revision", { target: "mod", relation: "greater", operand: 1n }, true, false],
    ["the version", { target: "version", relation: "less", operand: 1n }, false, true],
    ["the create revision", { target: "create", relation: "equal", operand: 2n }, true, false],
    ["the lease", { target: "lease", relation: "equal", operand: 0n }, true, true],
  ])("compares %s of a key that is there, and of one that is not", (_, compare, there, missing) => {
    const member = new TestMember();
    member.apply(put("a", "1"));
    for (const [key, holds] of [
      ["a", there],
      ["b", missing],
    ] as const) {
      const compares = [{ ...compare, start: bytes(key), end: undefined }];
      expect(member.apply(txn([], compares)), key).toMatchObject({ succeeded: holds });
    }
  });

  test("compares every key of a range", () => {
    const member = new TestMember();
    for (const key of ["a", "b"]) member.apply(put(key, "1"));
    const all = { start: bytes("a"), end: bytes("z"), relation: "equal", target: "value" } as const;
    expect(member.apply(txn([], [{ ...all, operand: bytes("1") }]))).toMatchObject({ succeeded: true });
    member.apply(put("b", "2"));
    expect(member.apply(txn([], [{ ...all, operand: bytes("1") }]))).toMatchObject({ succeeded: false });
  });

  test("is refused if it compares too many large values", () => {
    const member = new TestMember();
    const large = "x".repeat(1_000_000);
    for (let at = 0; at < 85; at++) {
      member.apply(put(`k${at}`, large));
      member.flush();
    }
    const compare = { relation: "not-equal", target: "value", operand: bytes("") } as const;
    const all = { ...compare, start: bytes("k"), end: bytes("l") };
    expect(member.apply(txn([], [all]))).toMatchObject({
      refusal: { reason: "limit", subject: "txn_scan_max_keys" },
    });
    expect(member.apply(txn([], [{ ...all, end: bytes("k8") }]))).toMatchObject({ succeeded: true });
  });

  test("treats an empty range in a compare like a missing key", () => {
    const member = new TestMember();
    const none = { start: bytes("a"), end: bytes("z") } as const;
    const exists = { ...none, relation: "greater", target: "version", operand: 0n } as const;
    expect(member.apply(txn([], [exists]))).toMatchObject({ succeeded: false });
    expect(member.apply(txn([], [{ ...exists, relation: "equal" }]))).toMatchObject({ succeeded: true });
    const value = { ...none, relation: "not-equal", target: "value", operand: bytes("1") } as const;
    expect(member.apply(txn([], [value]))).toMatchObject({ succeeded: false });
  });

  test("sorts, filters and limits the results of a read, and counts all keys", () => {
    const member = new TestMember();
    for (const key of ["c", "a", "b", "a"]) member.apply(put(key, `${key}!`));
    const read = (rest: Partial<RangeOperation>) => {
      const result = member.apply(txn([range("a", "z", rest)]));
      const [step] = result.type === "txn" ? result.steps : [];
      if (step?.type !== "range") throw new Error("no range");
      return [step.keyValues.map(({ key }) => text(key)).join(""), step.count, step.more];
    };
    expect(read({ sort: { by: "create", descending: false }, limit: 2 })).toEqual(["ca", 3, true]);
    expect(read({ sort: { by: "mod", descending: true } })).toEqual(["abc", 3, false]);
    expect(read({ sort: { by: "version", descending: true }, limit: 1 })).toEqual(["a", 3, true]);
    expect(read({ sort: { by: "key", descending: true } })).toEqual(["cba", 3, false]);
    expect(read({ minModRevision: 4n })).toEqual(["ab", 3, false]);
    expect(read({ maxCreateRevision: 2n })).toEqual(["c", 3, false]);
    expect(read({ revision: 2n })).toEqual(["c", 1, false]);
    expect(read({ countOnly: true })).toEqual(["", 3, false]);
  });

  test.each<[string, TxnStep[], object]>([
    ["a lease that is not there", [put("b", "", { lease: 5n })], { reason: "lease-not-found", lease: 5n }],
    ["a value to keep that is not there", [put("b", "", { keepValue: true })], { reason: "key-not-found" }],
    ["a compacted revision", [range("a", undefined, { revision: 2n })], { reason: "compacted" }],
    ["a future revision", [range("a", undefined, { revision: 9n })], { reason: "future" }],
  ])("with %s changes nothing at all", (_, steps, refusal) => {
    const member = new TestMember();
    for (const key of ["a", "b", "a"]) member.apply(put(key));
    member.apply(remove("b"));
    member.apply({ type: "compact", revision: 3n });
    expect(member.apply(txn([put("x"), ...steps]))).toMatchObject({ type: "refused", refusal });
    expect(member.keys).toEqual(["a"]);
  });

  test("is refused before any change if it deletes or returns too much", () => {
    const member = new TestMember();
    manyKeys(member, TXN_DELETE_MAX_KEYS + 1);
    const { revision } = member.applier.store;
    expect(member.apply(txn([put("x"), remove("k", "l")]))).toMatchObject({
      refusal: { reason: "limit", subject: "txn_delete_max_keys" },
    });
    member.apply(put("big", "x".repeat(3_000_000)));
    expect(member.apply(txn([put("x"), range("big"), range("big")]))).toMatchObject({
      refusal: { reason: "limit", subject: "txn_result_max_bytes" },
    });
    expect(member.applier.store.revision).toBe(revision + 1n);
  });

  test("is refused before any change if its steps visit the keys that it deletes too often", () => {
    const member = new TestMember();
    manyKeys(member, TXN_DELETE_MAX_KEYS);
    const { revision } = member.applier.store;
    for (const step of [remove("k", "l"), range("k", "l", { countOnly: true })]) {
      const visits = Array.from({ length: 3 }, () => step);
      expect(member.apply(txn([remove("k", "l"), ...visits]))).toMatchObject({
        refusal: { reason: "limit", subject: "txn_scan_max_keys" },
      });
    }
    expect(member.applier.store.revision).toBe(revision);
    expect(member.apply(txn([remove("k", "l"), remove("k", "l")]))).toMatchObject({ type: "txn" });
  });

  test("is refused before any change if it reads its own large writes too often", () => {
    const member = new TestMember();
    const large = "x".repeat(1_000_000);
    for (const [key, value] of [
      ["k1", ""],
      ["k2", large],
    ] as const)
      member.apply(put(key, value));
    const { revision } = member.applier.store;
    const tooMuch = { refusal: { reason: "limit", subject: "txn_result_max_bytes" } };
    const reads = (step: TxnStep) => Array.from({ length: 5 }, () => step);
    expect(member.apply(txn([put("new", large), ...reads(range("new"))]))).toMatchObject(tooMuch);
    expect(member.apply(txn([put("new", large), ...reads(range("n", "o"))]))).toMatchObject(tooMuch);
    // After the delete, the reads of the large value are within the limit.
    const first = range("k", "l", { limit: 1 });
    expect(member.apply(txn([remove("k1"), ...reads(first)]))).toMatchObject(tooMuch);
    expect(member.applier.store.revision).toBe(revision);
    expect(member.apply(txn([put("k2", ""), ...reads(range("k2"))]))).toMatchObject({ type: "txn" });
  });
});

test("the transactions of one entry share a limit for returned bytes, also when one is repeated", () => {
  const member = new TestMember();
  member.apply({ type: "session-open", session: 1n, ttlMs: 1000 });
  member.apply(put("big", "x".repeat(3_900_000)));
  const read = txn([put("a"), range("big")]);
  const asked = { ...read, request: { session: 1n, sequence: 1, floor: 1 } };
  const entry = member.propose([asked, asked, ...Array.from({ length: 10 }, () => read), txn([put("last")])]);
  const types = member.applier.apply([entry])[0]!.results.map(({ type }) => type);
  const fitting = Math.floor(ENTRY_RESULT_MAX_BYTES / 3_900_000);
  expect(types.slice(0, fitting)).toEqual(Array.from({ length: fitting }, () => "txn"));
  expect(types.slice(fitting)).toEqual([...Array.from({ length: 12 - fitting }, () => "refused"), "txn"]);
  expect(member.apply(read)).toMatchObject({ type: "txn" });
});

test("writes that return large previous values take several turns, so that callers are answered in between", () => {
  const member = new TestMember();
  const large = "x".repeat(3_900_000);
  member.apply(put("big", large));
  const entry = member.propose(Array.from({ length: 6 }, () => put("big", large, { previous: true })));
  expect(member.applier.applyStep(entry)).toBeUndefined();
  expect(member.applier.applyStep(entry)?.results).toHaveLength(6);
});

test("transactions that read large values take several turns also if they are refused", () => {
  const member = new TestMember();
  member.apply(put("big", "x".repeat(3_900_000)));
  const entry = member.propose(Array.from({ length: 4 }, () => txn([put("a"), range("big"), range("big")])));
  expect(member.applier.applyStep(entry)).toBeUndefined();
  expect(member.applier.applyStep(entry)?.results).toMatchObject(Array(4).fill({ type: "refused" }));
});

test("an entry whose transactions read many keys takes several turns, and continues after a restart", () => {
  const member = new TestMember();
  manyKeys(member, TXN_SCAN_MAX_KEYS);
  member.apply({ type: "lease-grant", lease: 5n, ttlMs: 1000 });
  const count = txn([put("a"), range("k", "l", { countOnly: true })]);
  const entry = member.propose([count, { type: "expire", kind: "lease", id: 5n }, count, put("b")], 500);
  expect(member.applier.applyStep(entry)).toBeUndefined();
  expect(member.keys).toContain("a");
  member.flush();
  member.restart();
  expect(member.keys.filter((key) => key.length === 1)).toEqual(["a", "b"]);
  expect(member.applier.operations.leases.get(5n)).toBeDefined();
});

describe("a range delete", () => {
  const count = 3 * DELETE_STEP_MAX_KEYS + 10;

  test("deletes any number of keys at one revision, and reads see no change before the end", () => {
    const member = new TestMember();
    manyKeys(member, count);
    const { store } = member.applier;
    const { revision } = store;
    const entry = member.propose([put("a"), remove("k", "l"), put("z")]);
    const counted = () =>
      store.rangeStep({
        ...range("k0"),
        end: bytes("k001"),
        revision: undefined,
        reverse: false,
        countOnly: true,
        maxKeys: 9999,
        maxBytes: 1,
      });
    expect(member.applier.applyStep(entry)).toBeUndefined();
    expect(store.revision).toBe(revision + 1n);
    expect(counted()).toMatchObject({ count: 1000 });
    expect(store.get(bytes("k000000"), undefined)).toMatchObject({ version: 1n });
    const isGone = { ...isAbsent("k000000"), end: bytes("k000001") };
    for (const compare of [isAbsent("k000000"), isGone]) {
      expect(planTxn(store, txn([], [compare]))).toMatchObject({ succeeded: false });
    }
    const [applied] = member.applier.apply([entry]);
    expect(applied!.results).toMatchObject([
      { revision: revision + 1n },
      { revision: revision + 2n, deleted: count },
      { revision: revision + 3n },
    ]);
    expect(counted()).toMatchObject({ count: 0 });
    expect(member.keys).toEqual(["a", "z"]);
  });

  test("continues after a crash at any step, with the same result and hash", () => {
    const [whole, crashed] = [new TestMember(), new TestMember()];
    for (const member of [whole, crashed]) {
      manyKeys(member, count);
      member.apply({ type: "session-open", session: 9n, ttlMs: 1000 });
      member.flush();
    }
    const request: RequestId = { session: 9n, sequence: 1, floor: 1 };
    const operations = [put("a"), remove("k", "l", { request })];
    whole.applier.apply([whole.propose(operations)]);
    const entry = crashed.propose(operations);
    for (let step = 0; step < 3; step++) {
      expect(crashed.applier.applyStep(entry)).toBeUndefined();
      if (step === 1) crashed.flush();
    }
    crashed.restart();
    expect(crashed.keys).toEqual(["a"]);
    expect(crashed.applier.stateHash).toEqual(whole.applier.stateHash);
    for (const member of [whole, crashed]) {
      expect(member.apply(remove("k", "l", { request }))).toMatchObject({ deleted: count });
      expect(member.applier.store.totalKeys).toBe(1);
    }
  });
});

describe.each<{ name: string; operations: WriteOperation[]; steps: number }>([
  { name: "many writes", operations: [put("a"), txn([put("b"), put("c")]), remove("a")], steps: 3 },
  { name: "a range delete", operations: [remove("k", "l")], steps: 6 },
  { name: "a revoked lease", operations: [{ type: "lease-revoke", lease: 1n }], steps: 6 },
  { name: "an expired lease", operations: [{ type: "expire", kind: "lease", id: 1n }], steps: 6 },
])("an entry with $name that waits for the disk", ({ operations, steps }) => {
  function prepared(maxMs: number) {
    const member = new TestMember({ clock: { nowMs: () => 0 }, maxMs });
    member.apply({ type: "lease-grant", lease: 1n, ttlMs: 1000 });
    manyKeys(member, 5, { lease: 1n });
    return { member, entry: member.propose(operations, 2000) };
  }

  test("takes several turns, with the same results", () => {
    const [fast, slow] = [prepared(1), prepared(0)];
    const answers = Array.from({ length: steps }, () => slow.member.applier.applyStep(slow.entry));
    expect(answers.pop()!.results).toEqual(fast.member.applier.applyStep(fast.entry)!.results);
    expect(answers).toEqual(Array(steps - 1).fill(undefined));
  });

  test("leaves the same state after a crash between any two turns", () => {
    const fast = prepared(1);
    fast.member.applier.apply([fast.entry]);
    for (let done = 1; done < steps; done++) {
      const { member, entry } = prepared(0);
      for (let step = 0; step < done; step++) member.applier.applyStep(entry);
      member.flush();
      member.restart();
      expect(member.applier.stateHash).toEqual(fast.member.applier.stateHash);
      expect(member.keys).toEqual(fast.member.keys);
    }
  });
});

describe("a lease", () => {
  test("with the greatest id deletes only its own keys", () => {
    const member = new TestMember();
    const lease = 0xffff_ffff_ffff_ffffn;
    member.apply({ type: "session-open", session: 1n, ttlMs: 1000 });
    member.apply({ type: "lease-grant", lease, ttlMs: 1000 });
    member.apply(put("a", "", { lease }));
    expect(member.applier.operations.leases.list(lease - 1n, 10)).toEqual([lease]);
    expect(member.applier.operations.leases.list(lease, 10)).toEqual([]);
    expect(member.apply({ type: "lease-revoke", lease })).toMatchObject({ deleted: 1 });
  });

  test("ends with its keys, at one revision and in their order, at its deadline", () => {
    const member = new TestMember();
    expect(member.apply(put("a", "", { lease: 5n }))).toMatchObject({
      refusal: { reason: "lease-not-found" },
    });
    member.apply({ type: "lease-grant", lease: 5n, ttlMs: 1000 }, 100);
    for (const key of ["b", "a"]) member.apply(put(key, "", { lease: 5n }));
    member.apply(put("c"));
    const { operations } = member.applier;
    expect(operations.due.first).toEqual({ atMs: 1100, kind: "lease", id: 5n });
    expect(member.apply({ type: "expire", kind: "lease", id: 5n }, 1099)).toMatchObject({ deleted: 0 });
    expect(member.apply({ type: "expire", kind: "lease", id: 5n }, 1100)).toMatchObject({
      deleted: 2,
      revision: 5n,
    });
    expect(member.keys).toEqual(["c"]);
    expect(operations.due.first).toBeUndefined();
    expect(operations.leases.get(5n)).toBeUndefined();
  });

  test("is due first if it ends before a lease that was granted earlier", () => {
    const member = new TestMember();
    const { due } = member.applier.operations;
    member.apply({ type: "lease-grant", lease: 5n, ttlMs: 60_000 });
    expect(due.first).toMatchObject({ id: 5n });
    member.apply({ type: "lease-grant", lease: 6n, ttlMs: 1000 });
    member.apply({ type: "lease-grant", lease: 7n, ttlMs: 2000 });
    expect(due.first).toEqual({ atMs: 1000, kind: "lease", id: 6n });
    member.apply({ type: "expire", kind: "lease", id: 6n }, 1000);
    expect(due.first).toEqual({ atMs: 2000, kind: "lease", id: 7n });
  });

  test("that was renewed ends at its new deadline", () => {
    const member = new TestMember();
    member.apply({ type: "lease-grant", lease: 5n, ttlMs: 1000 });
    expect(member.apply({ type: "lease-renew", lease: 5n }, 900)).toMatchObject({ ttlMs: 1000 });
    expect(member.apply({ type: "expire", kind: "lease", id: 5n }, 1000)).toMatchObject({ deleted: 0 });
    member.flush();
    member.restart();
    expect(member.applier.operations.due.next(5000, 10)).toEqual([{ atMs: 1900, kind: "lease", id: 5n }]);
    expect(member.apply({ type: "lease-renew", lease: 6n })).toMatchObject({
      refusal: { reason: "lease-not-found" },
    });
  });

  test("that was renewed leaves no due time when it is revoked (etcd#16035)", () => {
    const member = new TestMember();
    member.apply({ type: "lease-grant", lease: 5n, ttlMs: 1000 });
    member.apply({ type: "lease-renew", lease: 5n }, 900);
    member.apply({ type: "lease-revoke", lease: 5n }, 950);
    expect(member.applier.operations.due.next(5000, 10)).toEqual([]);
  });

  test("does not delete a key that was put again with another lease", () => {
    const member = new TestMember();
    for (const lease of [5n, 6n]) {
      member.apply({ type: "lease-grant", lease, ttlMs: 1000 });
      member.apply(put("a", "", { lease }));
    }
    expect(member.apply({ type: "lease-revoke", lease: 5n })).toMatchObject({ deleted: 0 });
    expect(member.keys).toEqual(["a"]);
    expect(member.apply({ type: "lease-revoke", lease: 6n })).toMatchObject({ deleted: 1 });
  });

  test("does not delete a key that was put again without it, and can be revoked with any number of keys", () => {
    const member = new TestMember();
    member.apply({ type: "lease-grant", lease: 5n, ttlMs: 1000 });
    manyKeys(member, DELETE_STEP_MAX_KEYS + 5, { lease: 5n });
    member.apply(put("k000003"));
    member.apply(put("k000004", "new", { keepLease: true }));
    expect(member.applier.store.leaseKeys.first(5n, 3, bytes("k000001")).map(text)).toEqual([
      "k000002",
      "k000004",
      "k000005",
    ]);
    expect(member.apply({ type: "lease-revoke", lease: 5n })).toMatchObject({
      deleted: DELETE_STEP_MAX_KEYS + 4,
    });
    expect(member.keys).toEqual(["k000003"]);
    expect(member.applier.store.leaseKeys.first(5n, 3)).toEqual([]);
  });
});

describe("a session", () => {
  const request = (sequence: number, floor = 1): { request: RequestId } => ({
    request: { session: 9n, sequence, floor },
  });

  test("returns the first result for a repeated write, also after a restart", () => {
    const member = new TestMember();
    member.apply({ type: "session-open", session: 9n, ttlMs: 1000 });
    const first = member.apply(put("a", "1", { previous: true, ...request(1) }));
    member.apply(put("a", "2"));
    const refused = member.apply(put("a", "3", { expectedModRevision: 7n, ...request(2) }));
    member.flush();
    member.restart();
    expect(member.apply(put("a", "1", { previous: true, ...request(1) }))).toEqual(first);
    expect(member.apply(put("a", "3", { expectedModRevision: 7n, ...request(2) }))).toEqual(refused);
    expect(member.applier.store.revision).toBe(3n);
  });

  test("keeps no entry in memory that a result was read from", () => {
    const member = new TestMember();
    member.apply({ type: "session-open", session: 9n, ttlMs: 1000 });
    const large = "x".repeat(100_000);
    member.apply(put("a", "1"));
    member.apply(put("a", large, { previous: true, ...request(1) }));
    const kept = member.apply(put("a", large, { previous: true, ...request(1) }));
    const { previous } = kept as Extract<WriteResult, { type: "put" }>;
    expect(text(previous!.value)).toBe("1");
    expect(previous!.key.buffer.byteLength).toBeLessThan(1000);
    expect(previous!.value.buffer.byteLength).toBeLessThan(1000);
  });

  test("reads its results from the store again if those of all sessions need much memory", () => {
    const member = new TestMember();
    const ids = Array.from({ length: 70 }, (_, at) => BigInt(at + 1));
    const write = (session: bigint) =>
      put("a", "x".repeat(1_000_000), { previous: true, request: { session, sequence: 1, floor: 1 } });
    member.apply(put("a", "x".repeat(1_000_000)));
    const results = ids.map((session) => {
      member.apply({ type: "session-open", session, ttlMs: 1000 });
      const result = member.apply(write(session));
      member.flush();
      return result;
    });
    const read = vi.spyOn(member.backend, "get");
    const readsFor = (at: number): number => {
      read.mockClear();
      expect(member.apply(write(ids[at]!))).toEqual(results[at]);
      return read.mock.calls.length;
    };
    expect(readsFor(69)).toBe(0);
    expect(readsFor(0)).toBeGreaterThan(0);
  });

  test("refuses writes whose result was dropped, and writes of unknown sessions", () => {
    const member = new TestMember();
    expect(member.apply(put("a", "1", request(1)))).toMatchObject({
      refusal: { reason: "session-not-found" },
    });
    member.apply({ type: "session-open", session: 9n, ttlMs: 1000 });
    for (const sequence of [1, 3, 2]) member.apply(put("a", "1", request(sequence)));
    member.apply(put("a", "1", request(4, 3)));
    expect(member.apply(put("a", "1", request(2)))).toMatchObject({
      refusal: { reason: "request-forgotten", floor: 3 },
    });
    expect(member.apply(put("a", "1", request(3)))).toMatchObject({ revision: 3n });
    expect(member.applier.store.revision).toBe(5n);
  });

  test("keeps its results if it is opened a second time", () => {
    const member = new TestMember();
    member.apply({ type: "session-open", session: 9n, ttlMs: 1000 });
    const first = member.apply(put("a", "1", request(1)));
    member.apply({ type: "session-open", session: 9n, ttlMs: 1000 });
    expect(member.apply(put("a", "1", request(1)))).toEqual(first);
  });

  test("is refused at the limit of sessions, until another one is closed", () => {
    const member = new TestMember();
    const open = (id: number) => member.apply({ type: "session-open", session: BigInt(id), ttlMs: 1000 });
    for (let id = 1; id < SESSIONS_MAX; id++) open(id);
    expect(open(SESSIONS_MAX)).toMatchObject({ type: "session-open" });
    expect(open(SESSIONS_MAX + 1)).toMatchObject({
      refusal: { subject: "sessions_max", limit: SESSIONS_MAX },
    });
    member.apply({ type: "session-close", session: 1n });
    expect(open(SESSIONS_MAX + 1)).toMatchObject({ type: "session-open" });
  });

  test("drops its oldest results at the limit, and refuses their writes instead of applying them again", () => {
    const member = new TestMember();
    member.apply({ type: "session-open", session: 9n, ttlMs: 1000 });
    const write = (sequence: number) => member.apply(put("a", "1", request(sequence)));
    for (let sequence = 1; sequence <= SESSION_MAX_ANSWERS; sequence++) write(sequence);
    expect(write(1)).toMatchObject({ type: "put", revision: 2n });
    write(SESSION_MAX_ANSWERS + 1);
    expect(write(1)).toMatchObject({ refusal: { reason: "request-forgotten" } });
  });

  test("refuses another write with a used sequence", () => {
    const member = new TestMember();
    member.apply({ type: "session-open", session: 9n, ttlMs: 1000 });
    member.apply(put("a", "1", request(1)));
    for (const other of [
      put("b", "1", request(1)),
      put("a", "2", request(1)),
      remove("a", undefined, request(1)),
    ]) {
      expect(member.apply(other)).toMatchObject({ refusal: { reason: "request-reused", sequence: 1 } });
    }
    member.flush();
    member.restart();
    expect(member.apply(put("a", "1", request(1, 1)))).toMatchObject({ type: "put", revision: 2n });
    expect(member.keys).toEqual(["a"]);
  });

  test("writes few results again at each flush, however many it keeps for a client that never raises the floor", () => {
    const member = new TestMember();
    member.apply({ type: "session-open", session: 9n, ttlMs: 1000 });
    const answers: WriteResult[] = [member.apply(put("b", "1"))];
    const flushedBytes = (): number => {
      const { writes } = member.applier.freeze()!;
      member.backend.write(writes);
      member.applier.release();
      return writes.reduce((sum, { value }) => sum + (value?.length ?? 0), 0);
    };
    for (let sequence = 1; sequence <= 3000; sequence++) {
      answers.push(member.apply(put("a", "1", request(sequence))));
      if (sequence % 50 === 0) expect(flushedBytes()).toBeLessThan(10_000);
    }
    member.restart();
    for (const sequence of [1, 64, 65, 1500, 3000]) {
      expect(member.apply(put("a", "1", request(sequence)))).toEqual(answers[sequence]);
    }
    expect(member.apply(put("a", "1", request(3001, 2900)))).toMatchObject({ type: "put" });
    expect(member.apply(put("a", "1", request(2899)))).toMatchObject({ refusal: { floor: 2900 } });
    member.flush();
    member.restart();
    expect(member.apply(put("a", "1", request(2950)))).toEqual(answers[2950]);
    member.apply({ type: "session-close", session: 9n });
    member.flush();
    const range = { start: Buffer.from("session/"), end: Buffer.from("session0") };
    expect([...member.backend.scan("meta", range)]).toEqual([]);
  });

  test("ends if it writes nothing for its TTL", () => {
    const member = new TestMember();
    member.apply({ type: "session-open", session: 9n, ttlMs: 1000 });
    member.apply(put("a", "1", request(1)), 700);
    const end: WriteOperation = { type: "expire", kind: "session", id: 9n };
    member.apply(end, 1000);
    expect(member.apply(put("a", "1", request(2)), 1000)).toMatchObject({ type: "put" });
    member.apply(end, 2000);
    expect(member.apply(put("a", "1", request(3)))).toMatchObject({
      refusal: { reason: "session-not-found" },
    });
    expect(member.applier.state.sessions).toBe(0);
  });

  test("is renewed by a repeated write, and keeps the new deadline after a restart", () => {
    const member = new TestMember();
    member.apply({ type: "session-open", session: 9n, ttlMs: 1000 });
    for (const timeMs of [100, 700]) {
      member.apply(put("a", "1", request(1)), timeMs);
      member.flush();
    }
    member.restart();
    member.apply({ type: "expire", kind: "session", id: 9n }, 1100);
    expect(member.applier.operations.due.first).toEqual({ atMs: 1700, kind: "session", id: 9n });
  });

  test("that was used leaves no due time when it ends after a restart", () => {
    const member = new TestMember();
    member.apply({ type: "session-open", session: 9n, ttlMs: 1000 });
    member.apply(put("a", "1", request(1)), 700);
    member.flush();
    const end: WriteOperation = { type: "expire", kind: "session", id: 9n };
    member.apply(end, 1000);
    member.flush();
    member.restart();
    expect(member.applier.operations.due.first).toEqual({ atMs: 1700, kind: "session", id: 9n });
    member.apply(end, 1700);
    expect(member.applier.state.sessions).toBe(0);
    expect(member.applier.operations.due.first).toBeUndefined();
  });
});

test("a compaction keeps the deletes of its revision until the next one, on every member", () => {
  const [slow, fast] = [new TestMember(), new TestMember()];
  const compactAll = ({ applier }: TestMember) => {
    while (applier.store.compactStep({ maxRecords: 1, maxBytes: 1 }));
  };
  const eventsFrom = (member: TestMember, main: number) => {
    member.flush();
    const start = new Uint8Array(16);
    start[7] = main;
    return [...member.backend.scan("rev", { start, end: undefined })].map(([key]) => `${key[7]}.${key[15]}`);
  };
  for (const member of [slow, fast]) {
    for (const key of ["a", "b", "c"]) member.apply(put(key));
    member.apply(remove("a", "c"));
    member.apply({ type: "compact", revision: 5n });
    if (member === fast) compactAll(member);
    member.apply(put("a"));
  }
  compactAll(slow);
  expect(eventsFrom(slow, 0)).toEqual(["4.0", "5.0", "5.1", "6.0"]);
  expect(eventsFrom(fast, 0)).toEqual(["4.0", "5.0", "5.1", "6.0"]);
  for (const member of [slow, fast]) {
    member.apply({ type: "compact", revision: 6n });
    compactAll(member);
    expect(eventsFrom(member, 0)).toEqual(["4.0", "6.0"]);
    expect(member.applier.store.get(bytes("a"), undefined)).toMatchObject({
      version: 1n,
      createRevision: 6n,
    });
  }
  expect([...slow.backend.scan("cur", { start: bytes(""), end: undefined })]).toEqual([
    ...fast.backend.scan("cur", { start: bytes(""), end: undefined }),
  ]);
});

test("samples of revisions over time are kept as long as the history, and one more says when it begins", () => {
  const member = new TestMember();
  // Also the next leader's clock, which is behind, says when the changes after its samples came.
  for (const timeMs of [20_000, 21_000, 40_000, 30_000, 60_000]) {
    member.applier.apply([member.propose([put("a")], 0, timeMs)]);
  }
  const { samples } = member.applier.operations;
  const found = () => samples.since(0n, 100).map(({ revision, timeMs }) => [Number(revision), timeMs / 1000]);
  expect(found()).toEqual([
    [1, 20],
    [3, 40],
    [4, 30],
    [5, 60],
  ]);
  const compact = (revision: bigint) =>
    member.applier.apply([member.propose([{ type: "compact", revision }], 0, 60_000)]);
  compact(1_000_000n);
  expect(found()).toHaveLength(4);
  compact(5n);
  expect(found()).toEqual([
    [4, 30],
    [5, 60],
  ]);
});

describe("an entry of any operations", () => {
  /** Writes a batch whenever the store is full, as replicas do. Returns the sizes of the batches. */
  function applyInBatches(
    member: TestMember,
    operations: readonly WriteOperation[],
    clusterTimeMs = 0,
  ): number[] {
    const entry = member.propose(operations, clusterTimeMs);
    const sizes: number[] = [];
    const write = (): void => {
      const { writes } = member.applier.freeze()!;
      sizes.push(writes.length);
      member.backend.write(writes);
      member.applier.release();
    };
    while (member.applier.applyStep(entry) === undefined) if (member.applier.overlayFull) write();
    write();
    return sizes;
  }

  test("changes no more records in a batch than the storage takes", () => {
    const member = new TestMember();
    const leases = Array.from({ length: 70 }, (_, at) => BigInt(at + 1));
    for (const lease of leases) {
      member.apply({ type: "lease-grant", lease, ttlMs: 1000 });
      const keys = Array.from({ length: 1000 }, (_, at) => put(`${lease}/${at}`, "", { lease }));
      applyInBatches(member, keys);
    }
    const expiries = leases.map((id) => ({ type: "expire", kind: "lease", id }) as const);
    const sizes = applyInBatches(member, expiries, 5000);
    expect(member.keys).toEqual([]);
    expect(Math.max(...sizes)).toBeLessThan(200_000);
    expect(sizes.length).toBeGreaterThan(1);
  });

  test("takes several turns if its puts keep large values, and gives the same state after a restart", () => {
    const valueBytes = 1024 * 1024;
    const puts = Array.from({ length: 20 }, () => put("k", "", { keepValue: true }));
    const states = [true, false].map((restarts) => {
      const member = new TestMember();
      member.apply(put("k", "v".repeat(valueBytes)));
      member.flush();
      const entry = member.propose(puts);
      expect(member.applier.applyStep(entry)).toBeUndefined();
      expect(member.applier.overlayBytes).toBeLessThan(TURN_CHANGE_BYTES + valueBytes);
      if (restarts) {
        member.flush();
        member.restart();
      } else member.applier.apply([entry]);
      return { hash: member.applier.stateHash, revision: member.applier.store.revision };
    });
    expect(states[0]).toMatchObject({ revision: 22n });
    expect(states[1]).toEqual(states[0]);
  });

  test("gives the same state whether or not a batch ends before the delete of a role, also after a restart", () => {
    const states = [true, false].map((restarts) => {
      const member = new TestMember();
      const access = (change: AccessChange): WriteOperation => ({ type: "access", change });
      member.apply(access({ action: "add-role", role: "r" }));
      member.apply(access({ action: "add-user", user: "u", password: "" }));
      member.apply(access({ action: "grant-role", user: "u", role: "r" }));
      for (let at = 0; at < TURN_MAX_RECORDS / 2; at++) member.apply(put(`k${at}`));
      const entry = member.propose([access({ action: "delete-role", role: "r" })]);
      if (restarts) {
        while (!member.applier.overlayFull) expect(member.applier.applyStep(entry)).toBeUndefined();
        member.flush();
        member.restart();
      } else member.applier.apply([entry]);
      return { hash: member.applier.stateHash, users: member.applier.operations.access.users };
    });
    expect(states[0]).toMatchObject({ users: [{ name: "u", roles: [] }] });
    expect(states[1]).toEqual(states[0]);
  });

  test("continues after a restart, however many of its operations are finished", () => {
    const member = new TestMember();
    manyKeys(member, DELETE_STEP_MAX_KEYS + 1);
    const finished = Array.from({ length: 200_000 }, () => remove("absent"));
    const entry = member.propose([...finished, remove("k", "l")]);
    expect(member.applier.applyStep(entry)).toBeUndefined();
    member.flush();
    member.restart();
    expect(member.keys).toEqual([]);
  });
});

test("members agree on a read of old revisions, whatever they have removed of a compacted history", () => {
  const results = [true, false].map((removes) => {
    const member = new TestMember();
    manyKeys(member, TXN_SCAN_MAX_KEYS + 1);
    member.apply(remove("k", "l"));
    const { revision } = member.applier.store;
    member.apply(put("b"));
    const read = (at: bigint) => member.apply(txn([put("c"), range("k", "l", { revision: at })]));
    const before = read(revision);
    member.apply({ type: "compact", revision: revision + 1n });
    member.apply(put("b"));
    while (removes && member.applier.store.compactStep({ maxRecords: 1_000_000, maxBytes: 1e9 }));
    return [before, read(revision + 1n)];
  });
  // A read visits the keys that were deleted since the last compaction.
  expect(results[0]).toMatchObject([{ refusal: { subject: "txn_scan_max_keys" } }, { succeeded: true }]);
  expect(results[1]).toEqual(results[0]);
});
