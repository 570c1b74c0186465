import { describe, expect, it } from "vitest";
import { inputFromScenario, type Scenario, timeOf } from "../../testing/scenario.ts";
import { plan } from "../plan/plan.ts";
import { statusFrom } from "./status.ts";

const known = ["a", "b", "c"].map((id, slot) => ({
  id,
  name: `store-${slot}`,
  slot,
  role: slot === 0 ? ("Leader" as const) : ("Follower" as const),
  caughtUp: true,
  health: "Healthy" as const,
  since: timeOf(100),
  incarnation: "5",
}));

function statusOf(scenario: Scenario) {
  const input = inputFromScenario({ status: { members: known, leader: "store-0" }, ...scenario });
  return statusFrom(input, plan(input), input.status);
}

describe("members without an answer from a majority (E14)", () => {
  const { members, leader, conditions } = statusOf({
    now: 1_000,
    slots: [{ says: "blank x" }, { says: "silent 30" }, { says: "leaderless c" }],
  });

  it("have no leader", () => {
    expect(leader).toBeUndefined();
    expect(members?.map(({ role }) => role)).toEqual(["Follower", "Follower", "Follower"]);
  });

  it("are Lost without their disk, Unreachable when silent, and otherwise Unknown", () => {
    expect(members?.map(({ health }) => health)).toEqual(["Lost", "Unreachable", "Unknown"]);
    expect(members?.map(({ since }) => since)).toEqual([timeOf(1_000), timeOf(970), timeOf(1_000)]);
  });

  it("do not make the store Available", () => {
    expect(conditions?.find(({ type }) => type === "Available")?.status).not.toBe("True");
  });
});

describe("members that the leader reports", () => {
  it("have a role, a health and its time", () => {
    const { members, leader } = statusOf({
      now: 1_000,
      configuration: { voters: "a b c", learners: "d", leader: "b", dead: "c", behind: "d" },
      slots: [{ says: "member a" }, { says: "member b" }, { says: "blank c2" }, { says: "member d" }],
    });
    expect(leader).toBe("store-1");
    expect(members?.map(({ id, role, health, since }) => [id, role, health, since])).toEqual([
      ["a", "Follower", "Healthy", timeOf(100)],
      ["b", "Leader", "Healthy", timeOf(100)],
      ["c", "Follower", "Lost", timeOf(1_000)],
      ["d", "Learner", "CatchingUp", timeOf(1_000)],
    ]);
  });

  it("are healthy when the operator can't reach them but the leader does and the pod is ready", () => {
    const { members } = statusOf({
      configuration: { voters: "a b c" },
      slots: [{ says: "member a" }, { says: "member b" }, { says: "silent 5", ready: true }],
    });
    expect(members?.[2]?.health).toBe("Healthy");
  });

  it("never decrease in their number of starts: a disk that reports fewer is an old copy (B2)", () => {
    const { members } = statusOf({
      configuration: { voters: "a b c", dead: "c" },
      slots: [{ says: "member a" }, { says: "member b" }, { says: "stale c" }],
    });
    expect(members?.[2]?.incarnation).toBe("5");
  });
});

describe("members of another cluster, when only that cluster answers", () => {
  const foreign: Scenario = {
    configuration: { voters: "x" },
    slots: [{ says: "foreign x" }, { says: "silent 5" }, { says: "silent 5" }],
  };

  it("do not replace the recorded members, whose slots are started after a stop", () => {
    const { members = [] } = statusOf(foreign);
    expect(members.map(({ id, health }) => [id, health])).toEqual([
      ["a", "Lost"],
      ["b", "Unreachable"],
      ["c", "Unreachable"],
    ]);
    const { steps } = plan(inputFromScenario({ status: { members }, slots: [] }));
    expect(steps.flatMap((step) => (step.kind === "startSlot" ? [step.slot] : []))).toEqual([0, 1, 2]);
  });

  it("do not count as the number of replicas that was reached", () => {
    const scenario = { spec: { replicas: 1 }, status: { members: known, settledReplicas: 3 } };
    expect(statusOf({ ...foreign, ...scenario }).settledReplicas).toBe(3);
  });

  it("are not recorded while the bootstrap of this store's cluster is unconfirmed", () => {
    const status = { clusterId: null, members: [], bootstrap: { clusterId: "c1", memberId: "a" } };
    expect(statusOf({ ...foreign, status } as unknown as Scenario).members).toEqual([]);
  });

  it("are recorded during a recovery, which founds that cluster", () => {
    const recovery = { plan: "p", slot: 0, clusterId: "c1", disks: [], startedTime: timeOf(100) };
    const { members } = statusOf({ ...foreign, status: { members: known, recovery } });
    expect(members?.map(({ id }) => id)).toEqual(["x"]);
  });
});

describe("the time since when a member is unreachable", () => {
  const before = (lastObserved: number): NonNullable<Scenario["status"]> => ({
    members: [known[0]!, known[1]!, { ...known[2]!, health: "Unreachable" }],
    lastObservedTime: timeOf(lastObserved),
  });
  const look = (now: number, status: NonNullable<Scenario["status"]>, silentSeconds: number) =>
    statusOf({
      now,
      status,
      configuration: { voters: "a b c", dead: "c" },
      slots: [{ says: "member a" }, { says: "member b" }, { says: `silent ${silentSeconds}` }],
    });

  it("is kept by a new operator soon after the last one (E12)", () => {
    expect(look(1_000, before(900), 5).members?.[2]?.since).toBe(timeOf(100));
  });

  it("begins again after a long time without an operator (E12, E23)", () => {
    const first = look(1_000, before(100), 5);
    expect(first.members?.[2]?.since).toBe(timeOf(995));
    expect(look(1_020, first, 25).members?.[2]?.since).toBe(timeOf(995));
  });
});

describe("lastObservedTime", () => {
  const scenario: Scenario = { now: 1_000, configuration: { voters: "a b c" } };
  const first = statusOf(scenario);
  const again = (seconds: number, change: object = {}) => {
    const input = inputFromScenario({ ...scenario, now: 1_000 + seconds, status: { ...first, ...change } });
    return statusFrom(input, plan(input), input.status).lastObservedTime;
  };

  it("stays for a minute without a change, and is then updated", () => {
    expect(first.lastObservedTime).toBe(timeOf(1_000));
    expect(again(59)).toBe(timeOf(1_000));
    expect(again(60)).toBe(timeOf(1_060));
  });

  it("is updated with every other change", () => {
    expect(again(5, { readyReplicas: 2 })).toBe(timeOf(1_005));
  });

  it("is corrected after a clock was set back", () => {
    expect(again(-100)).toBe(timeOf(900));
  });
});
