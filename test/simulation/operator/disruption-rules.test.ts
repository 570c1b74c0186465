import type { PlanInput } from "@rstore/operator/internal/plan/observation";
import { expect, test } from "vitest";
import type { SimCluster } from "../cluster/types.ts";
import { Coverage } from "../world/coverage.ts";
import { World } from "../world/world.ts";
import { DisruptionRules, type RuleParts } from "./disruption-rules.ts";
import type { Place } from "./place.ts";
import { Truth } from "./truth.ts";

const CAME_BACK_US = 400_000;

/**
 * Three voters have been running for 0.4 s. An operator that began its observation at this time or later restarts two
 * of them.
 */
function restartsTwo(sinceUs: number): string | undefined {
  const world = new World({ seed: 1, coverage: new Coverage(), transcript: undefined });
  const voters = [1n, 2n, 3n];
  const configuration = { voters, outgoing: [], learners: [], learnersNext: [], context: new Uint8Array() };
  const truth = {
    known: { configuration, committed: configuration, index: 1n, isSettled: true, leader: 1n },
    look() {},
    isDead: () => false,
    isSteady: (_: bigint, forUs: number) => world.nowUs - CAME_BACK_US >= forUs,
  };
  const cluster = { world, shape: { electionTimeoutMs: 150 } };
  const rules = new DisruptionRules({ cluster, truth, losses: { lost: [] } } as unknown as RuleParts);
  world.at(CAME_BACK_US + 50_000, () => {
    const basis = rules.basis({ slots: [] } as unknown as PlanInput, sinceUs);
    for (const id of [1n, 2n]) {
      const place = { slot: { name: `r${id}`, member: { id } } } as unknown as Place;
      rules.restarting(place, "evict", basis);
    }
  });
  world.step(CAME_BACK_US * 2);
  return world.violation?.property;
}

test("operator-one-disruption: no second voter is restarted before the first one is back (E8)", () => {
  expect(restartsTwo(CAME_BACK_US)).toBe("operator-one-disruption");
});

test("operator-one-disruption: a voter that came back during the observation may appear to be down", () => {
  expect(restartsTwo(CAME_BACK_US - 1)).toBeUndefined();
});

const OBSERVED_US = 200_000;

/**
 * Member 2 is added at `addedUs`. An operator observes at OBSERVED_US, and its step for the slot of this member takes
 * effect later. Returns the violated property.
 */
function endsMember(
  step: "stop" | "claim",
  role: "voters" | "learners",
  addedUs: number,
): string | undefined {
  const world = new World({ seed: 1, coverage: new Coverage(), transcript: undefined });
  const alone = { voters: [1n], outgoing: [], learners: [], learnersNext: [], context: new Uint8Array() };
  const status = () => {
    const configuration = world.nowUs < addedUs ? alone : { ...alone, [role]: [...alone[role], 2n] };
    const indexed = { configuration, index: 1n };
    return {
      committedInTerm: true,
      term: 1n,
      configuration: indexed,
      committedConfiguration: indexed,
      members: [],
    };
  };
  const leader = { isLeader: true, node: { status, log: { committed: 0n } } };
  const slots = [1n, 2n].map((memberId, index) => ({
    index,
    name: `r${index}`,
    member: index === 0 ? leader : undefined,
    disk: { durableLog: () => ({ memberId }) },
  }));
  const cluster = { world, slots, shape: { electionTimeoutMs: 150 } } as unknown as SimCluster;
  const place = { slot: slots[1], pod: {}, claim: {} } as Place;
  const truth = new Truth(cluster);
  const platform = { places: [place], isAttachable: true };
  const rules = new DisruptionRules({
    cluster,
    truth,
    platform,
    losses: { lost: [] },
  } as unknown as RuleParts);
  const input = { spec: { whenScaled: "Delete" }, slots: [{ index: 1, kept: true, node: { state: "ok" } }] };
  truth.start();
  world.at(OBSERVED_US, () => {
    const basis = rules.basis(input as unknown as PlanInput, OBSERVED_US);
    world.at(OBSERVED_US, () =>
      step === "stop" ? rules.stopping(1, basis) : rules.deletingClaim(place, basis),
    );
  });
  while (world.step(3 * OBSERVED_US));
  return world.violation?.property;
}

test.each([
  ["stop", "operator-takes-member-away"],
  ["claim", "operator-claims"],
] as const)(
  "%s: the only member that may be ended is a learner that was added after the observation",
  (step, rule) => {
    expect(endsMember(step, "learners", 1.5 * OBSERVED_US)).toBeUndefined();
    expect(endsMember(step, "learners", 0.5 * OBSERVED_US)).toBe(rule);
    expect(endsMember(step, "voters", 1.5 * OBSERVED_US)).toBe(rule);
  },
);
