import { describe, expect, it } from "vitest";
import { EMPTY_CONFIGURATION } from "../raft/confchange/configuration.ts";
import type { Member } from "./member.ts";
import { changeMembership, transferLeadership } from "./member-admin.ts";
import { recordsForTarget } from "./membership.ts";
import type { ReplicaError } from "./replica-api.ts";

/** A leader whose configuration in force is at index 20, and that has applied the log up to `appliedIndex`. */
function leaderThatApplied(appliedIndex: bigint, removed: ReadonlyMap<bigint, bigint>): Member {
  return {
    isLeader: true,
    onLoop: async (task: () => unknown) => task(),
    machine: { appliedIndex, applier: { members: { removedIndex: (id: bigint) => removed.get(id) } } },
    node: {
      configuration: { index: 20n, configuration: EMPTY_CONFIGURATION },
      status: () => ({ commit: 20n }),
      changeRefusal: (index: bigint) =>
        index === 20n ? undefined : { reason: "index-mismatch", index: 20n },
    },
    awaitReplication: async () => {},
    clusterVersion: { askNewcomers: async () => {} },
    peers: { forget() {} },
  } as unknown as Member;
}

const change = {
  expectedIndex: 20n,
  target: [{ id: 7n, name: "r7", peerUrl: "http://r7", clientUrl: "http://r7", kind: "learner" as const }],
};

const refusal = (member: Member) =>
  changeMembership(member, change, { deadlineMs: 1000 }).catch((error: ReplicaError) => error.reason);

describe("a membership change", () => {
  it("is refused with a new address that cannot be reached", () => {
    const [member] = change.target;
    const target = [{ ...member!, clientUrl: "http://0.0.0.0:4001" }];
    const known = [{ ...target[0]!, joinedIndex: 1n }];
    const lists = { voters: [], outgoing: [], learnersNext: [], context: new Uint8Array(0) };
    expect(() => recordsForTarget([], { ...lists, learners: [] }, target, 1n)).toThrow(
      /members\[\]\.client_url of member 0000000000000007: other machines cannot reach http:\/\/0\.0\.0\.0:4001/,
    );
    expect(recordsForTarget(known, { ...lists, learners: [7n] }, target, 1n)).toMatchObject(
      target.map(({ clientUrl }) => ({ clientUrl })),
    );
  });

  it("is refused if it adds a removed member (A7)", async () => {
    expect(await refusal(leaderThatApplied(20n, new Map([[7n, 20n]])))).toBe("member-removed");
  });

  it("that was planned before a member was removed is refused as outdated", async () => {
    const leader = leaderThatApplied(20n, new Map([[7n, 20n]]));
    const outdated = changeMembership(leader, { ...change, expectedIndex: 19n }, { deadlineMs: 1000 });
    await expect(outdated).rejects.toMatchObject({
      reason: "configuration-mismatch",
      detail: { index: 20n },
    });
  });

  it("is refused until the configuration in force is applied, which may have removed members (A7)", async () => {
    expect(await refusal(leaderThatApplied(19n, new Map()))).toBe("change-in-progress");
  });
});

describe.each([{ needsSnapshot: true }, { match: 19n }])("while members catch up (%o)", (sign) => {
  /** A leader with the voters 1, 2 and 3 and the learner 4. Its core accepts every change. */
  function leaderWith(behind: readonly bigint[], behindAfterWait = behind): Member {
    const ids = [1n, 2n, 3n, 4n];
    const configuration = {
      index: 20n,
      configuration: { ...EMPTY_CONFIGURATION, voters: [1n, 2n, 3n], learners: [4n] },
    };
    const statusWith = (late: readonly bigint[], commit: bigint) => {
      const members = ids.map((id) => ({
        id,
        recentActive: true,
        match: 20n,
        ...(late.includes(id) && sign),
      }));
      return { lastIndex: commit, commit, configuration, members };
    };
    let status = statusWith(behind, 20n);
    return {
      ...leaderThatApplied(20n, new Map()),
      records: ids.map((id) => ({ ...change.target[0], id, name: `r${id}`, joinedIndex: 1n })),
      node: {
        configuration,
        status: () => status,
        changeRefusal: () => undefined,
        proposeConfiguration: () => ({ ok: true, index: 21n }),
      },
      clusterVersion: { askNewcomers: async () => {}, inForce: 1 },
      awaitReplication: async (isMet: () => boolean) => {
        if (!isMet()) status = statusWith(behindAfterWait, 30n);
      },
      awaitChange: () => Promise.reject({ reason: "proposed" }),
    } as unknown as Member;
  }

  function changeTo(voters: readonly bigint[], leader: Member): Promise<unknown> {
    const target = voters.map((id) => ({ ...change.target[0]!, id, kind: "voter" as const }));
    return changeMembership(leader, { ...change, target }, { deadlineMs: 1000 });
  }

  it("a change waits for a member that it needs, but not for entries that are committed meanwhile", async () => {
    await expect(changeTo([1n, 3n], leaderWith([3n], []))).rejects.toMatchObject({ reason: "proposed" });
  });

  it.each([
    ["a learner that catches up gets no vote", [4n], [1n, 2n, 3n, 4n], "learner-not-ready"],
    ["a voter stays if the majority would need one of them", [3n], [1n, 3n], "quorum-at-risk"],
    ["a voter that catches up can be removed", [3n], [1n, 2n], "proposed"],
    ["a voter can be replaced if the others have a majority", [3n], [1n, 3n, 4n], "proposed"],
    ["a learner can be removed", [3n, 4n], [1n, 2n, 3n], "proposed"],
  ])("%s", async (_, behind, voters, reason) => {
    await expect(changeTo(voters, leaderWith(behind))).rejects.toMatchObject({ reason });
  });

  it("a refusal names the member that is behind", async () => {
    await expect(changeTo([1n, 3n], leaderWith([3n]))).rejects.toThrow("r3 (0000000000000003)");
  });
});

it.each([
  [
    { reason: "not-a-voter" },
    "member g (0000000000000007) has no vote, or is about to lose it: choose a voter",
  ],
  [{ reason: "transferring", target: 8n }, "a transfer to member 0000000000000008 is in progress: try again"],
])("a refused transfer of leadership says why, and what to do: %o", async (refused, advice) => {
  const node = { transferLeadership: () => ({ ok: false, ...refused }) };
  const leader = {
    ...leaderThatApplied(20n, new Map()),
    node,
    records: [{ id: 7n, name: "g" }],
  } as unknown as Member;
  await expect(transferLeadership(leader, 7n, { deadlineMs: 1000 })).rejects.toThrow(advice);
});
