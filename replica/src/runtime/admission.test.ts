import { describe, expect, test } from "vitest";
import { Admissions, planAdmission } from "./admission.ts";
import type { JoinToken } from "./invitations.ts";
import type { MemberListing, ReplicaApi } from "./replica-api.ts";

type Listing = Pick<MemberListing, "members" | "progress">;

function listingOf(
  ...members: readonly (readonly [id: number, kind: "voter" | "learner", isActive: boolean])[]
): Listing {
  return {
    members: members.map(([id, kind]) => ({ ...serverAt(id), kind, joinedIndex: 5n })),
    progress: members.map(([id, , active]) => ({
      memberId: BigInt(id),
      matchIndex: 9n,
      active,
      state: "replicate",
      lagging: false,
    })),
  };
}

/** Members 1 and 11 are on the same server. */
function serverAt(id: number) {
  const number = id % 10;
  return {
    id: BigInt(id),
    name: `r${number}`,
    peerUrl: `http://r${number}:4101`,
    clientUrl: `http://r${number}:4001`,
  };
}

/** `others` want to join as well. */
function planFor(
  id: number,
  listing: Listing,
  { others = [], isPatient = true }: { others?: readonly number[]; isPatient?: boolean } = {},
): string[] | undefined {
  const company = { ids: new Set([id, ...others].map(BigInt)), isPatient };
  const target = planAdmission(listing, 1n, { ...serverAt(id), clusterId: 0n }, company);
  return target?.map((member) => `${member.kind} ${member.id}`);
}

describe("a replica that asks for a place", () => {
  test("becomes a learner, then a voter, and then nothing changes", () => {
    expect(planFor(2, listingOf([1, "voter", true]))).toEqual(["voter 1", "learner 2"]);
    expect(planFor(2, listingOf([1, "voter", true], [2, "learner", true]))).toEqual(["voter 1", "voter 2"]);
    expect(planFor(2, listingOf([1, "voter", true], [2, "voter", true]))).toBeUndefined();
  });

  test("gets no vote before it has caught up (A6)", () => {
    const listing = listingOf([1, "voter", true], [2, "learner", true]);
    const [leader, learner] = listing.progress;
    for (const change of [
      { active: false },
      { state: "snapshot" },
      { matchIndex: 4n },
      { lagging: true },
    ] as const) {
      const progress = [leader!, { ...learner!, ...change }];
      expect(planFor(2, { ...listing, progress })).toBeUndefined();
    }
  });

  test("gets its vote together with others, and waits for them only if the number of voters would be even (A5)", () => {
    const two = listingOf([1, "voter", true], [2, "learner", true], [3, "learner", false]);
    expect(planFor(2, two, { others: [3] })).toBeUndefined();
    expect(planFor(2, two, { others: [3], isPatient: false })).toEqual(["voter 1", "learner 3", "voter 2"]);
    const ready = listingOf([1, "voter", true], [2, "learner", true], [3, "learner", true]);
    expect(planFor(2, ready, { others: [3, 4] })).toEqual(["voter 1", "voter 2", "voter 3"]);
    // The other learner is meant to stay one.
    expect(planFor(2, ready)).toEqual(["voter 1", "learner 3", "voter 2"]);
  });

  test("takes the place of its former self, whose disk was lost, in one change (B1)", () => {
    const before = listingOf([1, "voter", true], [2, "voter", false], [3, "voter", true]);
    expect(planFor(12, before)).toEqual(["voter 1", "voter 2", "voter 3", "learner 12"]);
    const added = listingOf(
      [1, "voter", true],
      [2, "voter", false],
      [3, "voter", true],
      [12, "learner", true],
    );
    expect(planFor(12, added)).toEqual(["voter 1", "voter 3", "voter 12"]);
    // A server that loses its disk at every start leaves no learners behind.
    expect(planFor(22, listingOf([1, "voter", true], [12, "learner", false]))).toEqual([
      "voter 1",
      "learner 22",
    ]);
  });

  test("removes no member that is only stopped (E7)", () => {
    const listing = listingOf([1, "voter", true], [2, "voter", false], [3, "learner", true]);
    expect(planFor(3, listing)).toEqual(["voter 1", "voter 2", "voter 3"]);
    // Another server has the address of the stopped one.
    const newcomer = { ...serverAt(2), id: 4n, name: "r4", clusterId: 0n };
    const target = planAdmission(listing, 1n, newcomer, { ids: new Set([4n]), isPatient: true });
    expect(target?.map(({ id }) => id)).toEqual([1n, 2n, 3n, 4n]);
  });

  test("is refused with the address of a member that runs", () => {
    expect(() => planFor(12, listingOf([1, "voter", true], [2, "voter", true]))).toThrow(/--peer-advertise/);
    expect(() => planFor(11, listingOf([1, "voter", false]))).toThrow(/--peer-advertise/);
  });
});

describe("a replica that joins near the limits of 9 voters and 16 members", () => {
  const voters = (count: number) =>
    Array.from({ length: count }, (_, index) => [index + 1, "voter", true] as const);
  const learnersIn = (plan: string[] | undefined) => plan?.filter((one) => one.startsWith("learner"));

  test("is promoted together with other learners until there are 9 voters", () => {
    const listing = listingOf(
      ...voters(7),
      [8, "learner", true],
      [9, "learner", true],
      [10, "learner", true],
    );
    expect(learnersIn(planFor(10, listing, { others: [8, 9] }))).toEqual(["learner 9"]);
  });

  test("is refused a vote with the reason if the cluster has 9 voters", () => {
    expect(() => planFor(10, listingOf(...voters(9), [10, "learner", true]))).toThrow(
      "at most 9 voters: this replica stays a learner until a voter is removed",
    );
  });

  test("replaces the voter whose disk it lost, although another learner waits for a vote", () => {
    const listing = listingOf(
      ...voters(8),
      [9, "voter", false],
      [10, "learner", true],
      [19, "learner", true],
    );
    const plan = planFor(19, listing, { others: [10] });
    expect(learnersIn(plan)).toEqual(["learner 10"]);
    expect(plan).not.toContain("voter 9");
    expect(() => planFor(10, listing, { others: [19] })).toThrow("at most 9 voters");
  });

  test("is refused with the advice to remove a learner if the cluster has 16 members", () => {
    const gone = (count: number) =>
      Array.from({ length: count }, (_, index) => [10 * (index + 1), "learner", false] as const);
    expect(planFor(2, listingOf(...voters(1), ...gone(14)))).toHaveLength(16);
    expect(() => planFor(2, listingOf(...voters(1), ...gone(15)))).toThrow(
      'at most 16 members: remove a learner with "rstore member remove MEMBER"',
    );
  });
});

describe("a learner that would be the second voter", () => {
  /** Returns a function by which a replica asks the leader for a place, and gets its kind. */
  function leaderWith(token: JoinToken | undefined) {
    const listing = listingOf([1, "voter", true], [2, "learner", true]);
    const admissions = new Admissions({
      answerState: () => ({ clusterId: 7n, leaderId: 1n, memberId: 1n }),
      listMembers: async () => ({ ...listing, committed: true, invitations: [] }),
      changeMembership: async () => {},
    } as unknown as ReplicaApi);
    return async (id: number, nowMs: number) => {
      const newcomer = { ...serverAt(id), clusterId: 0n };
      return (await admissions.admit(newcomer, token, { deadlineMs: nowMs + 1 }, { nowMs, wallMs: 0 })).kind;
    };
  }

  test("waits 10 seconds for another replica that asks for a place (A5)", async () => {
    const ask = leaderWith(undefined);
    for (const nowMs of [0, 5_000, 9_999]) {
      await ask(3, nowMs);
      expect(await ask(2, nowMs)).toBe("learner");
    }
    expect(await ask(2, 10_000)).toBe("voter");
  });

  test("does not wait for a replica that has the address of a running member", async () => {
    const ask = leaderWith(undefined);
    // Member 11 has the address of member 1.
    await expect(ask(11, 0)).rejects.toThrow("--peer-advertise");
    expect(await ask(2, 0)).toBe("voter");
  });

  test("does not wait for a replica that has no invitation", async () => {
    const ask = leaderWith({ isEmpty: true, digest: new Uint8Array(32) });
    await expect(ask(3, 0)).rejects.toThrow("admits only invited replicas");
    expect(await ask(2, 0)).toBe("voter");
  });
});
