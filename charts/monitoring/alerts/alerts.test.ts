import { announced, missingProgram } from "@rstore/proto/testing/skips";
import { describe, expect, it } from "vitest";
import { recordingGroup, rulesFile } from "../render/rules.ts";
import { firingTests, quietTests, unitTests } from "../testing/alert-test.ts";
import { promtool } from "../testing/promtool.ts";
import { realTiming } from "../timing.ts";
import { type AlertGroup, alertGroups } from "./alert-groups.ts";

const groups = alertGroups(realTiming);
const alerts = groups.flatMap((group) => group.alerts);

/** Runs tests of one group with the recording rules: promtool evaluates all rules that it is given. */
function run({ name }: AlertGroup, tests: readonly object[]) {
  const rules = rulesFile(realTiming, [recordingGroup, `rstore.${name}`]);
  return promtool(["test", "rules", "test.yaml"], { "rules.yaml": rules, "test.yaml": unitTests(tests) });
}

async function expectSuccess(group: AlertGroup, tests: readonly object[]): Promise<void> {
  const { ok, output } = await run(group, tests);
  expect(output).toContain("SUCCESS");
  expect(ok).toBe(true);
}

describe("alerts", () => {
  it("have unique names", () => {
    const names = alerts.map(({ name }) => name);
    expect(new Set(names).size).toBe(names.length);
    for (const name of names) expect(name).toMatch(/^Rstore([A-Z][a-z]+)+$/);
  });

  it("have summaries without values, so that notifications group", () => {
    for (const { name, summary } of alerts) expect(summary, name).not.toContain("$value");
  });
});

describe.skipIf(announced(missingProgram("promtool")))("promtool", () => {
  it("accepts the rules", async () => {
    const { ok, output } = await promtool(["check", "rules", "rules.yaml"], {
      "rules.yaml": rulesFile(realTiming),
    });
    expect(output).toContain("SUCCESS");
    expect(ok).toBe(true);
  });

  it.each(groups)("alerts about $name fire in trouble", (group) => expectSuccess(group, firingTests(group)));

  it.each(groups)("alerts about $name don't fire without trouble", (group) =>
    expectSuccess(group, quietTests(group)),
  );

  it("notices an alert that does not fire, and one that does", async () => {
    const { name, alerts } = groups[0]!;
    const alert = alerts[0]!;
    const { fires, quiet } = alert;
    const silent = { name, alerts: [{ ...alert, fires: [{ ...fires[0]!, ...quiet[0]! }] }] };
    const loud = { name, alerts: [{ ...alert, quiet: fires }] };
    expect((await run(silent, firingTests(silent))).ok).toBe(false);
    expect((await run(loud, quietTests(loud))).ok).toBe(false);
  });
});
