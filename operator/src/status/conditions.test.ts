import { describe, expect, it } from "vitest";
import { inputFromScenario } from "../../testing/scenario.ts";
import { type Finding, trouble } from "../plan/outcome.ts";
import { plan } from "../plan/plan.ts";
import { viewFromInput } from "../plan/view.ts";
import { conditionsFrom } from "./conditions.ts";

function conditionsWhileAdopting(findings: readonly Finding[]) {
  const slots = [{ says: "member a" }, { says: "silent 1" }, { says: "silent 1" }];
  const input = { ...inputFromScenario({ slots }), status: {}, findings };
  const [available, , degraded] = conditionsFrom(viewFromInput(input), plan(input));
  return { available, degraded };
}

describe("a store that adopts the cluster on its disks", () => {
  it("is not described as a store without data", () => {
    const { available, degraded } = conditionsWhileAdopting([]);
    expect(available?.message).toMatch(/^the cluster on the disks is not adopted yet: /);
    expect(degraded?.message).toBe("the members are not known yet");
  });

  it.each(["VolumesTooSmall", "TwoBudgets"] as const)("does not blame its wait on %s", (reason) => {
    const { available, degraded } = conditionsWhileAdopting([trouble(reason, "delete something")]);
    expect(available).toMatchObject({ status: "False", reason: "NotFounded" });
    expect(available?.message).toContain("waiting until its replicas run");
    expect(degraded).toMatchObject({ status: "True", reason });
  });
});
