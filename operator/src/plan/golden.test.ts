import { globSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { type Document, parseAllDocuments } from "yaml";
import { describeStep } from "../../testing/describe-step.ts";
import { inputFromScenario, type Scenario } from "../../testing/scenario.ts";
import { unknownFields, unknownValues } from "../../testing/unknown-fields.ts";
import { statusFrom } from "../status/status.ts";
import type { PlanInput } from "./observation.ts";
import { plan } from "./plan.ts";
import { viewFromInput } from "./view.ts";

/**
 * testdata/*.yaml hold golden plans: a state (`given`, see operator/testing/scenario.ts) with the steps and
 * conditions that follow. UPDATE_PLANS=1 rewrites them; review the difference.
 */
const folder = join(import.meta.dirname, "testdata");
/** Conditions of a healthy store. They are left out of the files. */
const healthy =
  /^(True Serving: (\d) of \2 voters are alive and caught up|False Settled: .*|False FullStrength: [^;]*)$/;
const isUpdate = process.env.UPDATE_PLANS === "1";

for (const name of globSync("*.{yaml,yml}", { cwd: folder }).sort()) {
  const path = join(folder, name);
  const documents = parseGolden(name, readFileSync(path, "utf8"));
  const cases = documents.map((document, at) => {
    const { title, given, ...golden } = document.toJS() as { title: string; given: Scenario };
    const actual = naming(`${name}, case ${at + 1} (${title})`, () => planned(given));
    for (const [key, value] of Object.entries(actual)) {
      if (value === undefined) document.delete(key);
      else document.set(key, document.createNode(value));
    }
    return { title, given, golden, actual };
  });
  if (isUpdate) writeFileSync(path, printGolden(documents));
  describe(`plan ${name}`, () => {
    it.each(cases)("$title", ({ given, golden, actual }) => {
      expect(unknownFields(given), "operator/testing/scenario.ts has the fields of `given`").toEqual([]);
      expect(unknownValues(given)).toEqual([]);
      if (!isUpdate)
        expect(actual, "if the difference is intended, UPDATE_PLANS=1 writes it").toEqual(golden);
    });
    it("no state ends a member that the store can't spare, if its claim is deleted", () => {
      const ending = cases.filter(({ given }) => endsLastCopy(inputFromScenario(given)));
      expect(ending.map(({ title }) => title)).toEqual([]);
    });
  });
}

function planned(given: Scenario): { steps: string[]; conditions: Record<string, string> | undefined } {
  const input = frozen(inputFromScenario(given));
  const result = plan(input);
  // The order of the slots must not matter.
  expect(plan({ ...input, slots: input.slots.toReversed() })).toEqual(result);
  const conditions = (statusFrom(input, result, input.status).conditions ?? [])
    .map(({ type, status, reason, message }) => [type, `${status} ${reason}: ${message}`] as const)
    .filter(([, text]) => !healthy.test(text));
  return {
    steps: result.steps.filter(({ kind }) => kind !== "event").map(describeStep),
    conditions: conditions.length === 0 ? undefined : Object.fromEntries(conditions),
  };
}

/** Whether a store without a spare voter would lose a member's data by the plan, after somebody has deleted all claims. */
function endsLastCopy(input: PlanInput): boolean {
  if (input.deleting || viewFromInput(input).voters.length >= 3) return false;
  const slots = input.slots.map((slot) =>
    slot.claim ? { ...slot, claim: { ...slot.claim, deleting: true } } : slot,
  );
  const members = slots.filter(({ report }) => report.kind === "member").map(({ index }) => index);
  return plan({ ...input, slots }).steps.some(
    (step) => step.kind === "restartSlot" && members.includes(step.slot),
  );
}

/** Makes a write to the observation fail. */
function frozen<T>(value: T): T {
  if (typeof value !== "object" || value === null) return value;
  for (const part of Object.values(value)) frozen(part);
  return Object.freeze(value);
}

/** Cases are planned before any test runs, so vitest can't say which of them has thrown. */
function naming<T>(place: string, work: () => T): T {
  try {
    return work();
  } catch (cause) {
    throw new Error(`${place}: ${(cause as Error).message}`, { cause });
  }
}

/** Leaves out empty documents, such as the one after a last `---`. */
function parseGolden(name: string, text: string): Document[] {
  const documents = parseAllDocuments(text);
  for (const { errors } of documents)
    if (errors[0] !== undefined) throw new Error(`${name}: ${errors[0].message}`);
  return documents.filter((document) => document.toJS() !== null);
}

function printGolden(documents: readonly Document[]): string {
  return documents
    .map((document) => document.toString({ lineWidth: 0, flowCollectionPadding: true }))
    .join("");
}
