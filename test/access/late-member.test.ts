import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { AccessChange } from "@rstore/replica/internal/apply/access-change";
import type { AccessState } from "@rstore/replica/internal/apply/access-state";
import { GuardedReplica } from "@rstore/replica/internal/guard/guarded-replica";
import { Identities } from "@rstore/replica/internal/guard/identities";
import { replicaOf } from "@rstore/replica/internal/rpc/member-harness";
import { openLoneMember, soon } from "@rstore/replica/internal/runtime/lone-member-harness";
import type { Replica } from "@rstore/replica/internal/runtime/replica";
import type { ReadOptions } from "@rstore/replica/internal/runtime/replica-api";
import { StateMachine } from "@rstore/replica/internal/runtime/state-machine";
import { expect, it, onTestFinished, vi } from "vitest";
import { eventually } from "../cluster/eventually.ts";

const put = { type: "put", key: Buffer.from("a"), value: Buffer.from("1"), lease: 0n } as const;
const operation = { ...put, previous: false, expectedModRevision: undefined };

async function loneReplica(): Promise<Replica> {
  const lone = await openLoneMember({ support: { clusterVersionSupported: 3 } });
  onTestFinished(() => lone.close());
  await eventually("cluster version 3", () => lone.member.clusterVersion.applied === 3);
  return replicaOf(lone);
}

function identitiesOf(user: string): Identities {
  return { callerOf: () => ({ user, permissionsRevision: 1_000 }) } as unknown as Identities;
}

it("a write that was under way when access control was switched on is judged by its user's rights", async () => {
  const replica = await loneReplica();
  const change = (one: AccessChange) =>
    replica.write([{ type: "access", change: one }], { deadlineMs: soon(), forward: true });
  await change({ action: "add-user", user: "root", password: "" });
  await change({ action: "grant-role", user: "root", role: "root" });
  await change({ action: "add-user", user: "alice", password: "" });
  const enabled = change({ action: "enable", tokenKey: Buffer.alloc(32, 1) });
  // The guard does not know yet that access control is on.
  const writes = ["root", "alice"].map((user) =>
    new GuardedReplica(replica, identitiesOf(user)).write([operation], {
      deadlineMs: soon(),
      forward: true,
    }),
  );
  await enabled;
  const denied = { type: "refused", refusal: { reason: "permission-denied" } };
  expect(await Promise.all(writes)).toMatchObject([[{ type: "put" }], [denied]]);
});

it("a new member refuses serializable reads and watches until it has applied the entry that added it", async () => {
  const lone = await openLoneMember();
  onTestFinished(() => lone.close());
  const api = new GuardedReplica(replicaOf(lone), identitiesOf("alice"));
  const read = (consistency: ReadOptions["consistency"]) =>
    api.read({ consistency, minRevision: 0n, deadlineMs: soon() }, () => "served");
  const watch = async () => (await api.watch({ targets: [], progressIntervalMs: undefined }, {})).close();
  await read("linearizable");

  // The member replays entries from before its addition. A later one may switch access control on.
  const { members } = lone.member.machine.applier;
  const replaying = vi.spyOn(members, "wasAdded").mockReturnValue(false);
  await expect(read("serializable")).rejects.toMatchObject({ reason: "not-ready" });
  await expect(watch()).rejects.toMatchObject({ reason: "not-ready" });
  expect(await read("linearizable")).toBe("served");

  replaying.mockRestore();
  expect(await read("serializable")).toBe("served");
  await watch();
});

it("a member that has lost its store refuses serializable reads until it has replayed its log", async () => {
  const path = mkdtempSync(join(tmpdir(), "rstore-replay-"));
  onTestFinished(() => rmSync(path, { recursive: true, force: true }));
  const before = await openLoneMember({ path });
  const write = () => replicaOf(before).write([operation], { deadlineMs: soon(), forward: true });
  // The commit index reaches the disk only with the next write, so two writes are needed.
  await write();
  await write();
  await before.close();
  rmSync(join(path, "store"), { recursive: true });

  const isPaused = vi.spyOn(StateMachine.prototype, "canApply").mockReturnValue(false);
  onTestFinished(() => isPaused.mockRestore());
  const lone = await openLoneMember({ path });
  onTestFinished(() => lone.close());
  const { members } = lone.member.machine.applier;
  // Pretends that the entry that added the member is applied, so that only the lost store causes the refusal.
  vi.spyOn(members, "wasAdded").mockReturnValue(true);
  const api = new GuardedReplica(replicaOf(lone), identitiesOf("alice"));
  const read = (consistency: ReadOptions["consistency"]) =>
    api.read({ consistency, minRevision: 0n, deadlineMs: soon() }, () => "served");
  await expect(read("serializable")).rejects.toMatchObject({ reason: "not-ready" });

  isPaused.mockRestore();
  await read("linearizable");
  expect(await read("serializable")).toBe("served");
});

it("a member that has not applied a new right yet permits the write that needs it", async () => {
  const replica = await loneReplica();
  const newest = replica.rules!;
  const denied = { reason: "permission-denied" } as const;
  const late = { isEnabled: true, refusal: () => denied } as unknown as AccessState;
  let rules = late;
  Object.defineProperty(replica, "rules", { get: () => rules });
  const read = replica.read.bind(replica);
  replica.read = (options, now) =>
    read(options, (state) => {
      if (options.consistency === "linearizable") rules = newest;
      return now(state);
    });
  const write = () =>
    new GuardedReplica(replica, identitiesOf("alice")).write([operation], {
      deadlineMs: soon(),
      forward: true,
    });
  expect(await write()).toMatchObject([{ type: "put" }]);
});

it("a member that has not applied a new user yet accepts the user's token once it has caught up", async () => {
  const replica = await loneReplica();
  const change = (one: AccessChange) =>
    replica.write([{ type: "access", change: one }], { deadlineMs: soon(), forward: true });
  const identities = new Identities(replica);
  const password = await identities.hashPassword("secret");
  await change({ action: "add-user", user: "root", password });
  await change({ action: "grant-role", user: "root", role: "root" });
  await change({ action: "enable", tokenKey: Buffer.alloc(32, 1) });
  const { token } = await identities.login("root", "secret", { deadlineMs: soon() });
  const newest = replica.rules!;
  let rules = { revision: 0, tokenKey: newest.tokenKey, user: () => undefined } as unknown as AccessState;
  Object.defineProperty(replica, "rules", { get: () => rules });
  const credentials = { token, password: undefined, certificateName: undefined, isEncrypted: false };
  replica.read = () => Promise.reject(new Error("no leader confirmed the read"));
  await expect(async () => identities.callerOf(credentials)).rejects.toMatchObject({ reason: "not-ready" });
  replica.read = async () => {
    rules = newest;
    return undefined as never;
  };
  expect(await identities.callerOf(credentials)).toMatchObject({ user: "root" });
});
