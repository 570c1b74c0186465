import { expect, it } from "vitest";
import { inputFromScenario } from "../../testing/scenario.ts";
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
