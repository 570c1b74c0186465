import { expect, test, vi } from "vitest";
import type { AccessChange } from "../apply/access-change.ts";
import { REPLICA } from "../apply/access-state.ts";
import type { RangeOperation, TxnOperation } from "../apply/operation.ts";
import { TestMember } from "../apply/testing/test-member.ts";
import type { KeyRange, RangeQuery } from "../mvcc/types.ts";
import type { Replica } from "../runtime/replica.ts";
import type { PacedOptions } from "../runtime/replica-api.ts";
import { GuardedReads } from "./guarded-reads.ts";

const rangeOf = (start: string, end: string): KeyRange => ({
  start: Buffer.from(start),
  end: Buffer.from(end),
});
const readOf = (range: KeyRange) => ({ type: "range", ...range }) as RangeOperation;
const [own, rest, foreign] = [rangeOf("a", "c"), rangeOf("b", "c"), rangeOf("x", "z")];
const denied = expect.objectContaining({ reason: "permission-denied" });

/** The reads of a user who has the role `app`, which may read `own`. */
function readsOfAnn(fake: object = {}) {
  const member = new TestMember();
  const apply = (...changes: AccessChange[]): void => {
    for (const change of changes) member.apply({ type: "access", change, caller: REPLICA });
  };
  apply(
    { action: "add-user", user: "root", password: "" },
    { action: "grant-role", user: "root", role: "root" },
    { action: "enable", tokenKey: Buffer.alloc(32) },
    { action: "add-user", user: "ann", password: "" },
    { action: "add-role", role: "app" },
    { action: "grant-keys", role: "app", permission: { ...own, right: "read" } },
    { action: "grant-role", user: "ann", role: "app" },
  );
  const rules = member.applier.operations.access;
  const caller = { user: "ann", permissionsRevision: rules.user("ann")!.sinceRevision };
  return { apply, reads: new GuardedReads({ rules, ...fake } as unknown as Replica, caller) };
}

test("a long read ends when its right is revoked between two steps", () => {
  const { apply, reads } = readsOfAnn({ rangeStep: () => ({ next: rest }) });
  reads.rangeStep(own as RangeQuery);
  reads.rangeStep(rest as RangeQuery);
  apply({ action: "revoke-role", user: "ann", role: "app" });
  expect(() => reads.rangeStep(rest as RangeQuery)).toThrow(denied);
});

test("a backup ends when its user loses the role root", () => {
  const { apply, reads } = readsOfAnn({ openHistory: () => ({ step() {} }) });
  apply({ action: "grant-role", user: "ann", role: "root" });
  const cursor = reads.openHistory(0n);
  cursor.step(vi.fn());
  apply({ action: "revoke-role", user: "ann", role: "root" });
  expect(() => cursor.step(vi.fn())).toThrow(denied);
});

test("the wait for memory does not depend on keys that the caller may not read", () => {
  const { reads } = readsOfAnn({ whenRoom: ({ ranges }: PacedOptions) => ranges() });
  const options = { ranges: () => [readOf(own), readOf(foreign)] } as unknown as PacedOptions;
  expect(reads.whenRoom(options, vi.fn())).toEqual([readOf(own)]);
});

test("the keys of a lease are listed only if the caller may read each of them", () => {
  const keys = (lease: bigint) => (lease === 1n ? [own.start] : [own.start, foreign.start]);
  const { leases } = readsOfAnn({ leases: { keys } }).reads;
  expect(leases.keys(1n, new Uint8Array(0), 10)).toEqual([own.start]);
  expect(() => leases.keys(2n, new Uint8Array(0), 10)).toThrow(denied);
});

test("a transaction without writes needs the right to read both of its branches", () => {
  const { reads } = readsOfAnn({ planTxn: vi.fn() });
  const txn: TxnOperation = { type: "txn", compares: [], success: [readOf(own)], failure: [] };
  reads.planTxn(txn);
  expect(() => reads.planTxn({ ...txn, failure: [readOf(foreign)] })).toThrow(denied);
});

test("a user sees itself and its roles, and no other user, role or issuer", () => {
  const named = (name: string) => name;
  const fake = { user: named, role: named, users: vi.fn(), roles: vi.fn(), issuers: vi.fn() };
  const { access } = readsOfAnn({ access: fake }).reads;
  expect([access.user("ann"), access.role("app")]).toEqual(["ann", "app"]);
  const { users, roles, issuers } = access;
  for (const read of [() => access.user("root"), () => access.role("root"), users, roles, issuers])
    expect(read).toThrow(denied);
});
