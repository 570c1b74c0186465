import { describe, expect, it } from "vitest";
import { inputFromScenario, type Scenario } from "../../testing/scenario.ts";
import { statusFrom } from "../status/status.ts";
import { trouble } from "./outcome.ts";
import { plan } from "./plan.ts";

const configuration = { voters: "a b c" };
const healthy: Scenario = { configuration };
const broken: Scenario = {
  configuration: { ...configuration, dead: "c" },
  slots: [{ says: "member a" }, { says: "member b" }, { says: "silent 40", replica: "CrashLoop" }],
};
const crowded: Scenario = {
  configuration,
  slots: [
    { says: "member a", on: "n1" },
    { says: "member b", on: "n1" },
    { says: "member c", on: "n2" },
  ],
};

function eventsOf(scenario: Scenario): readonly string[] {
  return plan(inputFromScenario(scenario)).steps.flatMap((step) =>
    step.kind === "event" ? [`${step.type} ${step.eventReason}`] : [],
  );
}

describe("events", () => {
  it.each([
    ["trouble", broken, "Warning PodCrashLoop"],
    ["a notice", crowded, "Warning VotersShareNode"],
  ])("report %s once, until a condition shows it", (_, scenario, event) => {
    expect(eventsOf(scenario)).toEqual([event]);
    const input = inputFromScenario(scenario);
    const status = statusFrom(input, plan(input), input.status);
    expect(eventsOf({ ...scenario, status })).toEqual([]);
  });

  it("report nothing for a healthy store", () => {
    expect(eventsOf(healthy)).toEqual([]);
  });
});

const rolling: Scenario = { ...healthy, template: { wanted: "h2" } };

it.each<[situation: string, scenario: Scenario, seconds: number]>([
  ["a healthy store", healthy, 20],
  ["a store with a notice", crowded, 20],
  ["a store in trouble", broken, 10],
  ["a store that changes", rolling, 2],
  ["a store whose name is taken", { ...healthy, obstacles: ["nothing"] }, 10],
  ["a change that a taken name does not block", { ...rolling, obstacles: ["budget"] }, 2],
  ["a change that a taken name blocks", { ...rolling, obstacles: ["processes"] }, 10],
])("%s is reconciled again after the right time", (_, scenario, seconds) => {
  expect(plan(inputFromScenario(scenario)).requeueAfterSeconds).toBe(seconds);
});

it.each([
  [true, 2],
  [false, 20],
])("progress of the platform with isBrief: %s is checked again after %i s", (isBrief, seconds) => {
  const findings = [{ level: "progress", reason: "GrantingAccess", message: "", isBrief }] as const;
  expect(plan({ ...inputFromScenario(healthy), findings }).requeueAfterSeconds).toBe(seconds);
});

it("a missing certificate stays the first trouble of a new store whose replicas don't answer", () => {
  const input = inputFromScenario({ spec: { replicas: 1 }, slots: [{ says: "silent 60" }] });
  const cause = trouble("SecretsForbidden", "the operator may not read Secrets");
  const { findings } = plan({ ...input, status: {}, findings: [cause] });
  expect(findings.find(({ level }) => level === "trouble")).toBe(cause);
});
