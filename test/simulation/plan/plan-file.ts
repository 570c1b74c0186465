import { readTextFile } from "@rstore/proto/program/text-file";
import { operatorFaults } from "../operator/operator-faults.ts";
import { faultDrawers } from "./fault-drawers.ts";
import { fieldProblemOf } from "./plan-fields.ts";
import type { Plan } from "./types.ts";
import { upgradeFaultKind } from "./upgrade-faults.ts";

/** The format of plan files. Each fault has its own line, so that plans are easy to read and compare. */
export function formatPlan({ seed, shape, faults }: Plan): string {
  const lines = faults.map((planned) => `    ${JSON.stringify(planned)}`);
  const list = lines.length === 0 ? "[]" : `[\n${lines.join(",\n")}\n  ]`;
  const shapeText = JSON.stringify(shape, undefined, 2).replaceAll("\n", "\n  ");
  return `{\n  "seed": ${seed},\n  "shape": ${shapeText},\n  "faults": ${list}\n}\n`;
}

/** Throws an Error with the problem if the file is invalid. */
export function readPlan(path: string): Plan {
  let parsed: unknown;
  try {
    parsed = JSON.parse(readTextFile(path));
  } catch (error) {
    throw new Error(`${path} cannot be read as a plan: ${(error as Error).message}`);
  }
  const plan = parsed as Partial<Plan> | null;
  const problem = problemOf(plan);
  if (problem !== undefined) throw new Error(`${path} is not a plan: ${problem}`);
  return plan as Plan;
}

function problemOf(plan: Partial<Plan> | null): string | undefined {
  if (typeof plan !== "object" || plan === null) return "expected an object";
  if (!Number.isSafeInteger(plan.seed)) return "`seed` must be a whole number";
  const { shape, faults } = plan;
  if (typeof shape?.members !== "number" || typeof shape.slots !== "number") return "`shape` is missing";
  if (!Array.isArray(faults)) return "`faults` must be a list";
  const unknown = faults.find(
    ({ atMs, fault }) =>
      typeof atMs !== "number" ||
      !(fault?.kind === upgradeFaultKind || fault?.kind in { ...faultDrawers, ...operatorFaults }),
  );
  if (unknown !== undefined) return `it has no fault ${JSON.stringify(unknown)}`;
  const late = faults.find(({ atMs }) => atMs > shape.durationMs);
  if (late !== undefined) return `\`${late.fault.kind}\` at ${late.atMs} ms comes after \`durationMs\``;
  return fieldProblemOf(plan as Plan);
}
