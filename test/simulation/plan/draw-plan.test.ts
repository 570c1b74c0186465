import { expect, test } from "vitest";
import { operatorFaults } from "../operator/operator-faults.ts";
import { drawPlan } from "./draw-plan.ts";
import { faultDrawers } from "./fault-drawers.ts";
import type { FaultKind, Plan } from "./types.ts";
import { upgradeFaults } from "./upgrade-faults.ts";

const seeds = Array.from({ length: 500 }, (_, i) => i + 1);
const plans: readonly Plan[] = seeds.map((seed) => drawPlan(seed));

test("a seed always gives the same plan, and another seed a different one", () => {
  for (const plan of plans.slice(0, 50)) expect(drawPlan(plan.seed)).toEqual(plan);
  const distinct = new Set(plans.map(({ shape, faults }) => JSON.stringify({ shape, faults })));
  expect(distinct.size).toBe(plans.length);
});

test("500 seeds contain every kind of fault, every number of members, quiet runs and storms", () => {
  const kinds = new Set(plans.flatMap(({ faults }) => faults.map(({ fault }) => fault.kind)));
  const drawn = { ...faultDrawers, ...operatorFaults, ...upgradeFaults };
  expect([...kinds].sort()).toEqual(Object.keys(drawn).sort());
  expect(new Set(plans.map(({ shape }) => shape.members))).toEqual(new Set([1, 2, 3, 4, 5, 6, 7]));
  expect(plans.some(({ faults }) => faults.length === 0)).toBe(true);
  expect(plans.some(({ faults, shape }) => faults.length > shape.durationMs / 500)).toBe(true);
});

test("a run uses only some kinds of faults, which differ between runs (swarm testing)", () => {
  const kindsOf = ({ faults }: Plan): Set<FaultKind> => new Set(faults.map(({ fault }) => fault.kind));
  const busy = plans.filter(({ faults }) => faults.length > 30);
  const counts = busy.map((plan) => kindsOf(plan).size);
  expect(counts.filter((count) => count < 15).length).toBeGreaterThan(busy.length / 3);
  expect(Math.max(...counts)).toBeGreaterThan(20);
});

test("faults are ordered by time, within the duration of the run, and affect existing places", () => {
  for (const { faults, shape } of plans) {
    const times = faults.map(({ atMs }) => atMs);
    expect(times).toEqual(times.toSorted((a, b) => a - b));
    expect(times.every((atMs) => atMs >= 0 && atMs < shape.durationMs)).toBe(true);
    for (const { fault } of faults) {
      if ("slot" in fault) expect(fault.slot).toBeLessThan(shape.slots);
      if (fault.kind !== "partition") continue;
      const slots = fault.side.filter((place) => place < 1000);
      expect(slots.length).toBeGreaterThan(0);
      expect(slots.length).toBeLessThan(shape.slots);
    }
  }
});

test("shapes satisfy the replica's rules for its settings", () => {
  for (const { shape } of plans) {
    expect(shape.heartbeatIntervalMs).toBeGreaterThanOrEqual(10);
    expect(shape.electionTimeoutMs).toBeGreaterThanOrEqual(5 * shape.heartbeatIntervalMs);
    expect(shape.slots).toBeGreaterThanOrEqual(shape.members);
    expect(shape.mix.put).toBeGreaterThan(0);
  }
});

test("clocks differ from simulated time by at most 20 %", () => {
  const rates = plans.flatMap(({ faults }) =>
    faults.flatMap(({ fault }) => (fault.kind === "clock-rate" ? [fault.rate] : [])),
  );
  expect(Math.min(...rates)).toBe(0.8);
  expect(Math.max(...rates)).toBe(1.2);
});
