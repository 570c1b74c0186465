import { expect, test, vi } from "vitest";
import { ACCESS_MAX_BYTES } from "../mvcc/limits.ts";
import type { AccessChange } from "./access-change.ts";
import type { Caller, PutOperation, WriteOperation } from "./operation.ts";
import { TestMember } from "./testing/test-member.ts";

const bytes = (text: string): Uint8Array => Buffer.from(text);
const enable: AccessChange = { action: "enable", tokenKey: bytes("key") };

function put(key: string): WriteOperation {
  return {
    type: "put",
    key: bytes(key),
    value: bytes("v"),
    lease: 0n,
    previous: false,
    expectedModRevision: undefined,
  };
}

/** A member with access control, the administrator root, and alice, who may write below `a/`. */
function securedMember(): TestMember {
  const member = new TestMember();
  const permission = { right: "write", start: bytes("a/"), end: bytes("a0") } as const;
  for (const change of [
    { action: "add-user", user: "root", password: "hash" },
    { action: "grant-role", user: "root", role: "root" },
    { action: "add-user", user: "alice", password: "hash" },
    { action: "add-role", role: "writer" },
    { action: "grant-keys", role: "writer", permission },
    { action: "grant-role", user: "alice", role: "writer" },
    enable,
  ] satisfies readonly AccessChange[]) {
    expect(member.apply({ type: "access", change })).toMatchObject({ type: "access" });
  }
  return member;
}

function by(member: TestMember, user: string): { readonly caller: Caller } {
  return { caller: { user, permissionsRevision: member.applier.operations.access.revision } };
}

const reasonOf = (member: TestMember, operation: WriteOperation): string => {
  const result = member.apply(operation);
  return result.type === "refused" ? result.refusal.reason : "applied";
};

test("a write is applied only if its user has the right", () => {
  const member = securedMember();
  expect(reasonOf(member, { ...put("a/1"), ...by(member, "alice") })).toBe("applied");
  expect(reasonOf(member, { ...put("b/1"), ...by(member, "alice") })).toBe("permission-denied");
  expect(reasonOf(member, { ...put("b/1"), ...by(member, "root") })).toBe("applied");
  expect(reasonOf(member, { ...put("b/1"), ...by(member, "nobody") })).toBe("login-ended");
  expect(member.keys).toEqual(["a/1", "b/1"]);
});

test("a refusal names the right that the request lacks", () => {
  const member = securedMember();
  const { access } = member.applier.operations;
  const { caller } = by(member, "alice");
  const missing = (action: Parameters<typeof access.refusal>[1]) => {
    const refusal = access.refusal(caller, action);
    return refusal?.reason === "permission-denied" ? refusal.missing : refusal;
  };
  expect(missing(put("b\n1"))).toBe('write the key "b\\n1"');
  expect(missing({ type: "read", start: bytes("a/"), end: bytes("a0") })).toBe(
    'read all keys from "a/" to "a0"',
  );
  expect(missing({ type: "read", start: Uint8Array.of(255), end: bytes("") })).toBe(
    'read all keys from "0xff" on',
  );
  expect(missing({ type: "back-up" })).toBe("do this without the role root");
  expect(missing(put("a/1"))).toBeUndefined();
});

test("a write that was admitted before access control is refused after it", () => {
  const member = securedMember();
  expect(reasonOf(member, put("a/1"))).toBe("login-ended");
});

test("a repeated write is recognised after access control was switched on or off", () => {
  const member = securedMember();
  const root = by(member, "root");
  const request = (sequence: number) => ({ request: { session: 9n, sequence, floor: 1 } });
  member.apply({ type: "session-open", session: 9n, ttlMs: 1000, ...root });
  expect(member.apply({ ...put("a/1"), ...request(1), ...root })).toMatchObject({
    type: "put",
    revision: 2n,
  });
  member.apply({ type: "access", change: { action: "disable" }, ...root });
  expect(member.apply({ ...put("a/1"), ...request(1) })).toMatchObject({ type: "put", revision: 2n });
  expect(member.apply({ ...put("a/2"), ...request(2) })).toMatchObject({ type: "put", revision: 3n });
  member.apply({ type: "access", change: enable });
  const again = { ...put("a/2"), ...request(2), ...by(member, "root") };
  expect(member.apply(again)).toMatchObject({ type: "put", revision: 3n });
});

test("a write that was admitted under old rules is judged by the rules when it is applied", () => {
  const member = securedMember();
  const admitted = { ...put("a/1"), ...by(member, "alice") };
  const change = { action: "revoke-role", user: "alice", role: "writer" } as const;
  member.apply({ type: "access", change, ...by(member, "root") });
  expect(reasonOf(member, admitted)).toBe("permission-denied");
});

test("writes from before a new password are refused, so a stolen login ends at once", () => {
  const member = securedMember();
  const admitted = { ...put("a/1"), ...by(member, "alice") };
  const change = { action: "set-password", user: "alice", password: "new" } as const;
  member.apply({ type: "access", change, ...by(member, "root") });
  expect(reasonOf(member, admitted)).toBe("login-ended");
  expect(reasonOf(member, { ...put("a/1"), ...by(member, "alice") })).toBe("applied");
});

test("only administrators change users, roles and history, and only the replica ends leases", () => {
  const member = securedMember();
  for (const operation of [
    { type: "access", change: { action: "grant-role", user: "alice", role: "root" } },
    { type: "access", change: { action: "disable" } },
    { type: "compact", revision: 1n },
    { type: "raise-revision", revision: 9n },
    { type: "expire", kind: "lease", id: 1n },
  ] as const satisfies readonly WriteOperation[]) {
    expect(reasonOf(member, { ...operation, ...by(member, "alice") })).toBe("permission-denied");
  }
});

test("a refused write with a request id can be repeated after the right was granted", () => {
  const member = securedMember();
  member.apply({ type: "session-open", session: 1n, ttlMs: 1000, ...by(member, "alice") });
  const write = { ...put("b"), request: { session: 1n, sequence: 1, floor: 1 } };
  expect(reasonOf(member, { ...write, ...by(member, "alice") })).toBe("permission-denied");
  const permission = { right: "write", start: bytes("b"), end: undefined } as const;
  const change = { action: "grant-keys", role: "writer", permission } as const;
  member.apply({ type: "access", change, ...by(member, "root") });
  expect(reasonOf(member, { ...write, ...by(member, "alice") })).toBe("applied");
});

test("a lease is revoked, and a key attached to it, only with the right to write all its keys", () => {
  const member = securedMember();
  const [root, alice] = [by(member, "root"), by(member, "alice")];
  for (const lease of [1n, 2n]) member.apply({ type: "lease-grant", lease, ttlMs: 1000, ...root });
  member.apply({ ...put("a/1"), lease: 1n, ...root } as WriteOperation);
  member.apply({ ...put("a/2"), lease: 2n, ...root } as WriteOperation);
  member.apply({ ...put("z"), lease: 2n, ...root } as WriteOperation);
  expect(reasonOf(member, { ...put("a/3"), lease: 2n, ...alice } as WriteOperation)).toBe(
    "permission-denied",
  );
  expect(reasonOf(member, { type: "lease-revoke", lease: 2n, ...alice })).toBe("permission-denied");
  expect(reasonOf(member, { type: "lease-revoke", lease: 1n, ...alice })).toBe("applied");
  expect(member.keys).toEqual(["a/2", "z"]);
});

test("users and roles survive a restart, and are part of the state hash (B14)", () => {
  const member = securedMember();
  const { stateHash } = member.applier;
  member.flush();
  member.restart();
  const { access } = member.applier.operations;
  expect(member.applier.stateHash).toEqual(stateHash);
  expect(access.isEnabled).toBe(true);
  expect(Buffer.from(access.tokenKey).toString()).toBe("key");
  expect(access.user("alice")).toMatchObject({ password: "hash", roles: ["writer"] });
  expect(reasonOf(member, { ...put("a/1"), ...by(member, "alice") })).toBe("applied");
  const other = securedMember();
  const change = { action: "add-role", role: "other" } as const;
  other.apply({ type: "access", change, ...by(other, "root") });
  const same = securedMember();
  same.apply({ type: "access", change: { ...change, role: "otter" }, ...by(same, "root") });
  expect(same.applier.stateHash.hash).not.toBe(other.applier.stateHash.hash);
});

test("the user root keeps its role while access control is on", () => {
  const member = securedMember();
  for (const change of [
    { action: "delete-user", user: "root" },
    { action: "revoke-role", user: "root", role: "root" },
  ] as const) {
    const result = member.apply({ type: "access", change, ...by(member, "root") });
    expect(result).toEqual({ type: "refused", refusal: { reason: "access", problem: "root-needed" } });
  }
});

test.each<[AccessChange, string]>([
  [{ action: "add-user", user: "alice", password: "other" }, "user-exists"],
  [{ action: "set-password", user: "bob", password: "hash" }, "user-not-found"],
  [{ action: "delete-user", user: "bob" }, "user-not-found"],
  [{ action: "grant-role", user: "bob", role: "writer" }, "user-not-found"],
  [{ action: "grant-role", user: "alice", role: "reader" }, "role-not-found"],
  [{ action: "revoke-role", user: "alice", role: "root" }, "role-not-granted"],
  [{ action: "add-role", role: "writer" }, "role-exists"],
  [{ action: "delete-role", role: "reader" }, "role-not-found"],
  [{ action: "delete-role", role: "root" }, "root-needed"],
  [{ action: "delete-issuer", issuer: "https://issuer.example" }, "issuer-not-found"],
])("the change %j is refused with %s", (change, problem) => {
  const member = securedMember();
  const result = member.apply({ type: "access", change, ...by(member, "root") });
  expect(result).toEqual({ type: "refused", refusal: { reason: "access", problem } });
});

test("a new role with the name of a deleted one gives no rights to the users of the deleted one", () => {
  const member = securedMember();
  for (const change of [
    { action: "delete-role", role: "writer" },
    { action: "add-role", role: "writer" },
    {
      action: "grant-keys",
      role: "writer",
      permission: { right: "write", start: bytes("b"), end: undefined },
    },
  ] as const) {
    expect(member.apply({ type: "access", change, ...by(member, "root") })).toMatchObject({ type: "access" });
  }
  expect(reasonOf(member, { ...put("b"), ...by(member, "alice") })).toBe("permission-denied");
});

test("access control needs an administrator", () => {
  const member = new TestMember();
  const refused = (problem: string) => ({ type: "refused", refusal: { reason: "access", problem } });
  expect(member.apply({ type: "access", change: enable })).toEqual(refused("root-user-missing"));
  member.apply({ type: "access", change: { action: "add-user", user: "root", password: "" } });
  expect(member.apply({ type: "access", change: enable })).toEqual(refused("root-role-missing"));
});

test("users and roles together have a limit, which deleting makes room for", () => {
  const member = new TestMember();
  const name = (at: number) => String(at).padStart(64 * 1024, "x");
  const add = (at: number) =>
    member.apply({ type: "access", change: { action: "add-role", role: name(at) } });
  let count = 0;
  while (add(count).type === "access") count++;
  expect(count).toBeGreaterThan(ACCESS_MAX_BYTES / (64 * 1024) - 2);
  expect(add(count)).toMatchObject({ refusal: { reason: "limit", subject: "access_max_bytes" } });
  member.apply({ type: "access", change: { action: "delete-role", role: name(0) } });
  expect(add(count).type).toBe("access");
});

/** Alice has a permission for each of `count` single keys, and all of them are attached to lease 1. */
function memberWithLeasedKeys(count: number) {
  const member = securedMember();
  const root = by(member, "root");
  member.apply({ type: "lease-grant", lease: 1n, ttlMs: 1000, ...root });
  const puts = Array.from({ length: count }, (_, at) => ({ ...put(`k/${at}`), lease: 1n }) as PutOperation);
  for (const one of puts) {
    const permission = { right: "write", start: one.key, end: undefined } as const;
    member.apply({ type: "access", change: { action: "grant-keys", role: "writer", permission }, ...root });
    member.apply({ ...one, ...root });
  }
  return { member, puts };
}

test("the keys of a lease are read once for many puts of a user with many permissions", () => {
  const { member, puts } = memberWithLeasedKeys(100);
  const alice = by(member, "alice");
  const scans = vi.spyOn(member.applier.store.overlay, "scan");
  const txn = { type: "txn", compares: [], success: puts, failure: [], ...alice } as const;
  expect(reasonOf(member, txn)).toBe("applied");
  for (let at = 0; at < puts.length; at++) {
    expect(reasonOf(member, { ...put(`a/${at}`), lease: 1n, ...alice } as WriteOperation)).toBe("applied");
  }
  expect(scans.mock.calls.length).toBeLessThan(2 * puts.length);
});

test("the right to a lease follows its keys and the permissions, also after an earlier check succeeded", () => {
  const { member, puts } = memberWithLeasedKeys(20);
  const root = by(member, "root");
  const attach = () => reasonOf(member, { ...puts[0]!, ...by(member, "alice") });
  expect(attach()).toBe("applied");
  member.apply({ ...put("z"), lease: 1n, ...root } as WriteOperation);
  expect(attach()).toBe("permission-denied");
  member.apply({ ...put("z"), ...root });
  expect(attach()).toBe("applied");

  member.apply({ type: "access", change: { action: "add-user", user: "bob", password: "hash" }, ...root });
  expect(attach()).toBe("applied");
  expect(reasonOf(member, { type: "lease-revoke", lease: 1n, ...by(member, "bob") })).toBe(
    "permission-denied",
  );

  const range = { start: puts[7]!.key, end: undefined };
  member.apply({ type: "access", change: { action: "revoke-keys", role: "writer", range }, ...root });
  expect(attach()).toBe("permission-denied");
});
