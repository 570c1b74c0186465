import { expect, test } from "vitest";
import type { MemberStatus, Status } from "../raft/status.ts";
import type { Configuration } from "../raft/types.ts";
import { catchUpRefusal, recordsForTarget, sameMembers } from "./membership.ts";
import type { MemberRecord, TargetMember } from "./replica-api.ts";

const configuration: Configuration = {
  voters: [1n, 2n, 3n],
  outgoing: [],
  learners: [4n],
  learnersNext: [],
  context: Buffer.of(),
};

function recordOf(id: bigint, joinedIndex = id): MemberRecord {
  const url = `http://r${id}.example`;
  return { id, name: `r${id}`, peerUrl: url, clientUrl: url, joinedIndex };
}

/** Member 5 has left the configuration, and its record remains. */
const records = [1n, 2n, 3n, 4n, 5n].map((id) => recordOf(id));

function voter(id: bigint): TargetMember {
  return { id, name: "", peerUrl: "", clientUrl: "", kind: "voter" };
}

test("a learner whose address changes stays a learner (etcd#21694)", () => {
  const moved = { name: "r4", peerUrl: "http://new.example", clientUrl: "http://new.example" };
  const target = sameMembers(configuration, new Map([[4n, moved]]));
  expect(target).toEqual([voter(1n), voter(2n), voter(3n), { id: 4n, ...moved, kind: "learner" }]);
});

test("a change keeps the records of staying and leaving members, and drops those that left before", () => {
  expect(recordsForTarget(records, configuration, [voter(1n), voter(2n)], 30n)).toEqual(records.slice(0, 4));
});

test("a member that is added again gets a new record, so that its old removal does not apply (A8)", () => {
  const target = [{ ...recordOf(5n), kind: "learner" as const }];
  expect(recordsForTarget(records, configuration, target, 30n)[0]).toEqual(recordOf(5n, 30n));
});

test("a member that is down does not make up for one that is catching up", () => {
  const members = [
    { id: 1n, match: 20n, recentActive: true },
    { id: 2n, match: 20n, recentActive: false },
    { id: 3n, match: 10n, recentActive: true },
    { id: 4n, match: 20n, recentActive: true },
  ] as MemberStatus[];
  const status: Pick<Status, "members" | "configuration"> = {
    members,
    configuration: { index: 1n, configuration },
  };
  expect(catchUpRefusal(status, [1n, 2n, 3n, 4n], 20n, records)).toMatchObject({ reason: "quorum-at-risk" });
});
