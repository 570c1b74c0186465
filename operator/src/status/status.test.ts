import { expect, it } from "vitest";
import { inputFromScenario, type Scenario, timeOf } from "../../testing/scenario.ts";
import { plan } from "../plan/plan.ts";
import { statusFrom } from "./status.ts";

it("an edit that needs no step raises the observed generations, and keeps the times of the conditions", () => {
  const input = inputFromScenario({ configuration: { voters: "a b c", leader: "a" } });
  const status = statusFrom(input, plan(input), input.status);
  const edited = { ...input, status, generation: 2, now: input.now + 5_000 };
  expect(statusFrom(edited, plan(edited), status)).toMatchObject({
    observedGeneration: 2,
    conditions: status.conditions!.map((condition) => ({ ...condition, observedGeneration: 2 })),
  });
});

it("proposes no recovery while a disk of another cluster could be chosen", () => {
  const member = { role: "Follower", caughtUp: true, health: "Healthy", since: timeOf(100) } as const;
  const input = inputFromScenario({
    spec: { replicas: 3, recover: {} },
    status: { members: ["a", "b", "c"].map((id, slot) => ({ ...member, id, slot, name: `store-${slot}` })) },
    slots: [{ says: "leaderless a 300 2@90" }, { says: "leaderless x 300 7@500" }, { says: "blank c2" }],
  });
  const slots = input.slots.map((slot) =>
    slot.index === 1 ? { ...slot, report: { ...slot.report, clusterId: "c2" } } : slot,
  );
  const mixed = { ...input, slots };
  expect(statusFrom(mixed, plan(mixed), input.status).recovery).toBeUndefined();
});

function foreignSlotsAfter(scenario: Scenario): readonly number[] | undefined {
  const input = inputFromScenario(scenario);
  return statusFrom(input, plan(input), input.status).foreignSlots;
}

it("records the claims of another cluster, and those of all clusters before an adoption", () => {
  const slots = [{ says: "member a" }, { says: "foreign x" }, { says: "blank c" }];
  expect(foreignSlotsAfter({ slots })).toEqual([1]);
  const input = { ...inputFromScenario({ slots }), status: {} };
  expect(statusFrom(input, plan(input), {}).foreignSlots).toEqual([0, 1]);
});

it.each([
  ["stays while its replica is stopped", { replica: "none" }, [0]],
  ["stays when the claim is restored with another UID", { claim: "restored" }, [0]],
  ["ends when the claim is deleted", { claim: "deleting" }, undefined],
  ["ends when the claim is replaced by an empty one", { claim: "unbound" }, undefined],
  ["ends when the disk is blank", { says: "blank a" }, undefined],
  ["ends when the disk has the store's cluster", { says: "member a" }, undefined],
])("the record of a claim of another cluster %s", (_, slot, expected) => {
  expect(foreignSlotsAfter({ status: { foreignSlots: [0] }, slots: [slot] })).toEqual(expected);
});

it("converts an earlier operator's record of another cluster's claims to slots", () => {
  const input = inputFromScenario({ status: { foreignClaims: ["claim-1", "gone"] }, slots: [{}, {}] });
  const status = statusFrom(input, plan(input), input.status);
  expect([status.foreignSlots, status.foreignClaims]).toEqual([[1], undefined]);
});

it("records the index of the store's own committed configuration only", () => {
  const indexAfter = (scenario: Scenario) => {
    const input = inputFromScenario({ status: { configurationIndex: "7" }, ...scenario });
    return statusFrom(input, plan(input), input.status).configurationIndex;
  };
  expect(indexAfter({ configuration: { voters: "a", index: 9 } })).toBe("9");
  expect(indexAfter({ configuration: { voters: "a", index: 9, committed: false } })).toBe("7");
  expect(indexAfter({ configuration: { voters: "a", index: 9 }, slots: [{ says: "foreign a" }] })).toBe("7");
});

const copies = { reason: "DiskCopied", slots: [0, 1] } as const;
const outdated = { ...copies, reason: "LeaderOutdated" } as const;
const alone = { voters: "a", index: 1 };

it.each<[string, Scenario, object | undefined]>([
  ["copies that both serve", { slots: [{ says: "member a" }, { says: "member a" }] }, copies],
  ["no copy that the members refuse", { slots: [{ says: "member a" }, { says: "refused a" }] }, undefined],
  [
    "an outdated leader and the newer members",
    { configuration: alone, slots: [{ says: "member a" }, { says: "leaderless b", configured: 7 }] },
    outdated,
  ],
  [
    "a refused leader and the member that does not follow it",
    {
      configuration: { voters: "a b c", dead: "b" },
      slots: [{ says: "refused-serving a" }, { says: "leaderless b" }, { says: "refused-serving c" }],
    },
    outdated,
  ],
  [
    "the same slots until the old copy leads again",
    { status: { diskConflict: outdated }, slots: [{ says: "leaderless a" }, { says: "leaderless b" }] },
    outdated,
  ],
  [
    "no disk that has turned out to be blank",
    {
      status: { diskConflict: { ...outdated, slots: [0, 1, 2] } },
      slots: [{ says: "member a" }, {}, { says: "blank c2" }],
    },
    outdated,
  ],
  [
    "the same slots while one is silent",
    { status: { diskConflict: copies }, slots: [{ says: "member a" }, {}] },
    copies,
  ],
  [
    "the same slots after their claims were restored with other UIDs",
    { status: { diskConflict: copies }, slots: [{ says: "member a", claim: "x" }, { claim: "y" }] },
    copies,
  ],
  [
    "the slots of the claims that an earlier operator recorded, in their order",
    {
      status: { diskConflict: { reason: "LeaderOutdated", claims: ["claim-1", "claim-0"] } },
      slots: [{}, {}],
    },
    { ...outdated, slots: [1, 0] },
  ],
  [
    "the slots of local copies, for which an earlier operator recorded one UID twice",
    {
      status: { diskConflict: { reason: "DiskCopied", claims: ["same", "same"] } },
      slots: [{ claim: "same" }, { claim: "same" }],
    },
    copies,
  ],
  [
    "nothing if the old copy that an earlier operator recorded is gone",
    {
      status: { diskConflict: { reason: "LeaderOutdated", claims: ["gone", "claim-0", "claim-1"] } },
      slots: [{}, {}],
    },
    undefined,
  ],
  [
    "nothing after a copy was moved away",
    { status: { diskConflict: copies }, slots: [{}, { claim: "none" }] },
    undefined,
  ],
])("status.diskConflict records %s", (_, scenario, expected) => {
  const input = inputFromScenario({ spec: { replicas: 2 }, ...scenario });
  expect(statusFrom(input, plan(input), input.status).diskConflict).toEqual(expected);
});

it.each<[string, Scenario]>([
  ["an old copy leads", { slots: [{ says: "member a" }, { says: "leaderless b", configured: 7 }] }],
  ["copies of the only voter serve", { slots: [{ says: "member a" }, { says: "member a" }] }],
])("keeps the recorded members and their configuration index while %s", (_, scenario) => {
  const before = inputFromScenario({ configuration: { voters: "a b", index: 7 } });
  const status = statusFrom(before, plan(before), before.status);
  const input = { ...inputFromScenario({ configuration: alone, ...scenario }), status };
  expect(statusFrom(input, plan(input), status)).toMatchObject({
    members: [{ id: "a" }, { id: "b" }],
    configurationIndex: "7",
    settledReplicas: 2,
  });
});

it("does not name a notice as the reason why a store is not bootstrapped", () => {
  const scenario = inputFromScenario({ spec: { replicas: 1 }, slots: [{ says: "blank a" }] });
  const findings = [{ level: "notice", reason: "OtherStorageClass", message: "another class" }] as const;
  const input = { ...scenario, status: {}, findings };
  expect(statusFrom(input, plan(input), {}).conditions?.[0]?.message).toBe(
    "the cluster is not bootstrapped yet",
  );
});
