import { mkdirSync, readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import type { MemberId } from "../raft/types.ts";
import { anyPut, openLoneReplica, silentTransport, soon } from "./lone-member-harness.ts";
import { changeMembership } from "./member-admin.ts";
import type { TargetMember } from "./replica-api.ts";

const OTHER = 5n;

/** A leader at cluster version 2. Another replica reports `other.supports` some turns after it is dialled. */
async function setUp(prepare: (path: string) => void = () => {}) {
  const { lifecycle, directory, close } = await openLoneReplica({ support: { clusterVersionSupported: 2 } });
  onTestFinished(close);
  prepare(directory.path);
  const other = { supports: 2, isDialled: false };
  const welcome = async (): Promise<void> => {
    for (let turn = 0; turn < 3; turn += 1) await new Promise(setImmediate);
    const support = { clusterVersionSupported: other.supports, clusterVersionMax: 0 };
    if (other.isDialled) lifecycle.versions.judge(OTHER, support, 2);
  };
  lifecycle.start({
    ...silentTransport,
    setPeers(peers) {
      other.isDialled = peers.length > 0;
      void welcome();
    },
  });
  await lifecycle.bootstrap(77n, lifecycle.identity().memberId);
  const member = lifecycle.expectMember();
  await expect.poll(() => member.clusterVersion.applied).toBe(2);
  const add = (kind: TargetMember["kind"]) => {
    const target = [targetOf(member.id, "voter"), targetOf(OTHER, kind)];
    const expectedIndex = member.node.configuration.index;
    return changeMembership(member, { expectedIndex, target }, { deadlineMs: soon() });
  };
  return { member, other, add };
}

function targetOf(id: MemberId, kind: TargetMember["kind"]): TargetMember {
  return { id, kind, name: "", peerUrl: "http://127.0.0.1:0", clientUrl: "http://127.0.0.1:0" };
}

test("a new member that was refused for its version is added after its upgrade", async () => {
  const { member, other, add } = await setUp();
  other.supports = 1;
  await expect(add("learner")).rejects.toMatchObject({ reason: "unsupported-version" });
  await expect(add("learner")).rejects.toMatchObject({ reason: "unsupported-version" });
  other.supports = 2;
  await add("learner");
  expect(member.node.configuration.configuration.learners).toEqual([OTHER]);
});

test("the new member of a refused change is no longer dialled", async () => {
  const { other, add } = await setUp();
  await expect(add("voter")).rejects.toMatchObject({ reason: "learner-not-ready" });
  expect(other.isDialled).toBe(false);
});

test("proposals of a former leader end when it applies a newer term, even if their index is not reached (D9)", async () => {
  const { member } = await setUp();
  const written = member.writes.write([anyPut()], { deadlineMs: soon(), forward: false });
  const { term } = member.node;
  member.proposals.proposeWaiting(() => ({ ok: true, term, index: 1000n }));
  const outcome = written.catch((error: unknown) => error);
  member.loop.receive([
    { type: "Heartbeat", from: OTHER, to: member.id, term: term + 1n, commit: 0n, readSequence: 0n },
  ]);
  await member.onLoop(() => member.node.campaign());
  await expect.poll(() => member.machine.applier.appliedTerm).toBeGreaterThan(term);
  expect(member.proposals.pending).toBe(0);
  expect(await outcome).toMatchObject({ reason: "not-leader", outcome: "not-applied" });
});

test("a member that has caught up removes the part of a snapshot that it had received", async () => {
  let incoming = "";
  await setUp((path) => {
    incoming = join(path, "incoming");
    mkdirSync(incoming, { recursive: true });
    for (const name of ["data.mdb", "description.json", "notes"]) writeFileSync(join(incoming, name), "x");
  });
  await expect.poll(() => readdirSync(incoming)).toEqual(["notes"]);
});
