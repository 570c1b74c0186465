import { expect, test, vi } from "vitest";
import type { AccessChange } from "../apply/access-change.ts";
import { REPLICA } from "../apply/access-state.ts";
import { TestMember } from "../apply/testing/test-member.ts";
import type { Replica } from "../runtime/replica.ts";
import { ReplicaError } from "../runtime/replica-api.ts";
import type { RequestContext } from "../runtime/request-context.ts";
import type { Audit } from "./audit.ts";
import { GuardedReplica } from "./guarded-replica.ts";
import { Identities } from "./identities.ts";

const range = { start: Buffer.from("a"), end: undefined };
const target = { id: 1, range, previous: false, puts: true, deletes: true, start: undefined };
const addAnn: AccessChange = { action: "add-user", user: "ann", password: "" };
const grantAnn: AccessChange = { action: "grant-role", user: "ann", role: "root" };

/** A member that has applied some changes of access. A linearizable read waits until it has applied the later ones. */
function follower(applied: readonly AccessChange[], later: readonly AccessChange[]) {
  const member = new TestMember();
  const apply = (changes: readonly AccessChange[]): void => {
    for (const change of changes) member.apply({ type: "access", change, caller: REPLICA });
  };
  apply([
    { action: "add-user", user: "root", password: "" },
    { action: "grant-role", user: "root", role: "root" },
    { action: "enable", tokenKey: Buffer.alloc(32) },
    ...applied,
  ]);
  const read = vi.fn(async (_: unknown, now: () => unknown) => {
    apply(later);
    return now();
  });
  const replica = {
    rules: member.applier.operations.access,
    read,
    watch: () => ({ add() {} }),
  } as unknown as Replica;
  const audit = { record: vi.fn(), login: vi.fn() };
  const guarded = new GuardedReplica(replica, new Identities(replica), audit as unknown as Audit);
  const watchAs = (certificateName: string | undefined, targets = [target]) => {
    const requests = [{ credentials: { certificateName } } as RequestContext];
    return guarded.watch({ targets, progressIntervalMs: undefined, needsLeader: false }, { requests });
  };
  return { apply, read, audit, guarded, watchAs };
}

const lagging: [string, string | undefined, AccessChange[], AccessChange[]][] = [
  ["the right", "ann", [addAnn], [grantAnn]],
  ["the user", "ann", [], [addAnn, grantAnn]],
  ["the end of access control", undefined, [], [{ action: "disable" }]],
];

test.each(lagging)("a watch begins at a member that has not applied %s yet", async (_, user, ...changes) => {
  await expect(follower(...changes).watchAs(user)).resolves.toBeDefined();
});

test.each(lagging)(
  "a member that lacks %s and can't catch up sends the watch to another member",
  async (_, user, ...changes) => {
    const { read, watchAs } = follower(...changes);
    read.mockRejectedValue(new ReplicaError("deadline-exceeded", "late"));
    await expect(watchAs(user)).rejects.toMatchObject({ reason: "not-ready" });
  },
);

test.each(lagging)(
  "an open stream waits if its member has not applied %s yet, and only then",
  async (_, user, ...changes) => {
    const stream = await follower(...changes).watchAs(user, []);
    await stream.awaitRights!(range);
    expect(() => stream.add(target)).not.toThrow();
    expect(stream.awaitRights!(range)).toBeUndefined();
  },
);

test.each(lagging)(
  "an open stream is sent to another member if its own lacks %s and can't catch up",
  async (_, user, ...changes) => {
    const { read, watchAs } = follower(...changes);
    read.mockRejectedValue(new ReplicaError("deadline-exceeded", "late"));
    const stream = await watchAs(user, []);
    await expect(stream.awaitRights!(range)).rejects.toMatchObject({ reason: "not-ready" });
  },
);

test("an open stream without watches serves a user who was deleted and added again", async () => {
  const { apply, watchAs } = follower([addAnn, grantAnn], []);
  const stream = await watchAs("ann", []);
  apply([{ action: "delete-user", user: "ann" }, addAnn, grantAnn]);
  await stream.awaitRights!(range);
  expect(() => stream.add(target)).not.toThrow();
});

test("an open stream refuses a user who is still unknown after its member has caught up", async () => {
  const stream = await follower([], []).watchAs("ann", []);
  await stream.awaitRights!(range);
  expect(() => stream.add(target)).toThrow('there is no user "ann"');
});

test("the audit log names a user who was added after the stream was opened", async () => {
  const { audit, watchAs } = follower([], [addAnn, grantAnn]);
  const stream = await watchAs("ann", []);
  await stream.awaitRights!(range);
  stream.add(target);
  expect(audit.record.mock.calls).toMatchObject([[{ caller: { user: "ann" } }, { type: "read" }, "ok"]]);
});

test.each([
  ["a certificate of no user", { certificateName: "bob" }, "bob", "permission-denied"],
  [
    "a wrong password",
    { certificateName: "ann", password: { user: "root", password: "x" } },
    "root",
    "unauthenticated",
  ],
  [
    "a token in place of the name",
    { password: { user: "secret", password: "" } },
    undefined,
    "unauthenticated",
  ],
  [
    "an invalid token beside a certificate",
    { certificateName: "ann", token: "x" },
    undefined,
    "unauthenticated",
  ],
])("the audit log has the name that was tried with %s", async (_, credentials, name, answer) => {
  const { audit, guarded } = follower([addAnn], []);
  const request = { credentials } as RequestContext;
  await expect(guarded.permitUser({ requests: [request] })).rejects.toMatchObject({ reason: answer });
  expect(audit.login.mock.calls).toEqual([[request, name, answer]]);
});

test("a member that has caught up answers a forbidden watch with permission-denied", async () => {
  await expect(follower([addAnn], []).watchAs("ann")).rejects.toMatchObject({ reason: "permission-denied" });
});

test("a permitted watch begins without a majority", async () => {
  const { read, watchAs } = follower([addAnn, grantAnn], []);
  await watchAs("ann");
  expect(read).not.toHaveBeenCalled();
});
