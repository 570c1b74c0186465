import { afterEach, describe, expect, it } from "vitest";
import { FakeReplicaServer } from "../../testing/fake-replica-server.ts";
import { inputFromScenario } from "../../testing/scenario.ts";
import { membersAt, viewFromInput } from "../plan/view.ts";
import type { ReplicasContext } from "./act-on-replicas.ts";
import { askAgain } from "./ask-again.ts";

const servers: FakeReplicaServer[] = [];

afterEach(async () => {
  for (const server of servers.splice(0)) await server.stop();
});

interface Now {
  readonly index?: bigint;
  readonly joint?: boolean;
  readonly committed?: boolean;
  readonly leads?: boolean;
  /** The replica in slot 0 follows a leader that does not answer. */
  readonly followsSilentLeader?: boolean;
  /** The leader hears of the member in slot 1. */
  readonly active?: boolean;
  /** The replica in slot 1 answers. */
  readonly answers?: boolean;
  /** The replica in slot 1 is another member. */
  readonly stranger?: boolean;
  /** Each member has the name of the other one's slot. */
  readonly swapped?: boolean;
}

const memberIn = (slot: number) => ({
  name: `store-${slot}`,
  peerUrl: `http://store-${slot}`,
  clientUrl: "",
});

/** The plan saw `b` in slot 1 silent, a configuration with index 10, and the leader in slot 0. */
async function contextAt(now: Now, deleting = false, hadMajority = true): Promise<ReplicasContext> {
  const {
    index = 10n,
    joint = false,
    committed = true,
    followsSilentLeader = false,
    leads = !followsSilentLeader,
    active = false,
    answers = false,
    stranger = false,
    swapped = false,
  } = now;
  const leaderId = followsSilentLeader ? 12n : 10n;
  const leader = await FakeReplicaServer.start({
    identity: () => ({ memberId: 10n, clusterId: 1n, ...memberIn(0) }),
    status: () => ({ role: leads ? 5 : 2, header: { leaderId, term: 3n } }),
    listMembers: () => ({
      header: { leaderId, term: 3n },
      configurationIndex: index,
      joint,
      committed,
      members: [
        { id: 10n, name: swapped ? "store-1" : "store-0" },
        { id: 11n, name: swapped ? "store-0" : "store-1" },
      ],
      progress: [
        { memberId: 10n, active: true },
        { memberId: 11n, active },
      ],
    }),
  });
  servers.push(leader);
  const addresses = new Map([[0, leader.address]]);
  if (answers) {
    const other = await FakeReplicaServer.start({
      identity: () => ({ memberId: 11n, ...memberIn(stranger ? 7 : 1) }),
    });
    servers.push(other);
    addresses.set(1, other.address);
  }
  const slots = [{ says: "member a" }, { says: "silent 900" }];
  const configuration = { voters: "a b", dead: "b", index: 10 };
  const scenario = inputFromScenario({ deleting, slots, ...(hadMajority && { configuration }) });
  // The scenario's `b` is the member that the replicas report as 11.
  const members = scenario.configuration?.members.map((member) => ({
    ...member,
    id: member.id.padStart(16, "0"),
  }));
  const input =
    members === undefined
      ? scenario
      : { ...scenario, configuration: { ...scenario.configuration!, members } };
  return {
    input,
    addresses,
    removed: new Map(),
    handovers: [],
    memberIn,
    membersAt: (slot) => membersAt(viewFromInput(input), slot),
  };
}

describe("the replicas are asked again before a volume is deleted (E1)", () => {
  it("allows the deletion when nothing has changed", async () => {
    await expect(askAgain(1, await contextAt({}))).resolves.toBeUndefined();
  });

  it("allows the deletion when another replica has the address now", async () => {
    await expect(askAgain(1, await contextAt({ answers: true, stranger: true }))).resolves.toBeUndefined();
  });

  it("checks the member whose volume is in the slot, not the one that has the slot's name", async () => {
    await expect(askAgain(1, await contextAt({ swapped: true }))).resolves.toBeUndefined();
    const heard = await contextAt({ swapped: true, active: true });
    await expect(askAgain(1, heard)).rejects.toThrow("the leader heard of store-1");
  });

  it.each<[what: string, now: Now, why: RegExp]>([
    ["nobody leads any more", { leads: false }, /no member answered with a majority/],
    ["only followers answer", { followsSilentLeader: true }, /the leader did not answer/],
    ["another configuration is in force", { index: 11n }, /the configuration changed/],
    ["two configurations are in force", { joint: true }, /the configuration changed/],
    ["the configuration is not committed", { committed: false }, /the configuration changed/],
    ["the leader hears of the member again", { active: true }, /the leader heard of store-1/],
    ["the replica answers again", { answers: true }, /slot 1 answered/],
  ])("refuses the deletion when %s", async (_what, now, why) => {
    await expect(askAgain(1, await contextAt(now))).rejects.toThrow(why);
  });

  it("without a majority, as before a recovery, allows the deletion only as long as there is none (E13)", async () => {
    await expect(askAgain(1, await contextAt({ leads: false }, false, false))).resolves.toBeUndefined();
    await expect(askAgain(1, await contextAt({}, false, false))).rejects.toThrow(/a majority answered again/);
    const answering = await contextAt({ leads: false, answers: true }, false, false);
    await expect(askAgain(1, answering)).rejects.toThrow(/slot 1 answered/);
  });

  it("asks nobody when the resource is being deleted", async () => {
    await expect(askAgain(1, await contextAt({ leads: false }, true))).resolves.toBeUndefined();
  });
});
