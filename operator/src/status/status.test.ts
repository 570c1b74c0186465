import { expect, it } from "vitest";
import { inputFromScenario, timeOf } from "../../testing/scenario.ts";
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
