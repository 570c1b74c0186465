import { relative } from "node:path";
import { shellWord } from "@rstore/proto/program/shell-word";
import { describePlanned } from "../plan/describe-fault.ts";
import type { Plan } from "../plan/types.ts";
import type { Coverage } from "../world/coverage.ts";
import { nameOf } from "./job.ts";
import type { Failure, SessionResult } from "./session.ts";

const eventsShown = 40;

/** The smallest plan that fails, and its file. */
export interface KeptPlan {
  readonly plan: Plan;
  /** Undefined if the plan could not be saved. */
  readonly path: string | undefined;
}

/** The report of a failure: the violated property, the last events, and how to reproduce it from the user's folder. */
export function failureReport({ job, outcome }: Failure, kept: KeptPlan, folder: string): string {
  const { property, message, atUs, step } = outcome.violation!;
  const plan = kept.path && `--plan ${shellWord(pathFrom(folder, kept.path))}`;
  const repeats = [
    ...(job.kind === "seed" ? [`--seed ${job.seed}`] : []),
    ...(plan === undefined ? [] : [plan, `${plan} --trace trace.txt`]),
  ];
  const check = property === "deterministic" ? " --check-determinism" : "";
  const { shape, faults } = kept.plan;
  return [
    "",
    ...outcome.lastEvents.slice(-eventsShown),
    "",
    `${nameOf(job)} broke ${property} at ${(atUs / 1e6).toFixed(6)} s, step ${step}:`,
    `  ${message}`,
    "",
    `the plan: ${shape.members} members of ${shape.slots} slots, ${shape.clients} clients, ${shape.durationMs} ms`,
    ...(faults.length === 0 ? ["  no faults"] : faults.map(describePlanned)),
    "",
    "run it again:",
    ...repeats.map((flags) => `  npm run sim -- ${flags}${check}`),
    "",
  ].join("\n");
}

/** Relative if the file is within the folder, so that a command from CI works in another checkout. */
function pathFrom(folder: string, path: string): string {
  const within = relative(folder, path);
  return within.startsWith("..") ? path : within;
}

const columns = 3;

/** A table of names and counts. It marks events that never occurred. */
export function coverageTable(coverage: Coverage): string {
  const cells = coverage
    .entries()
    .map(([name, count]) => `${name.padEnd(34)}${String(count).padStart(9)}${count === 0 ? " !" : "  "}`);
  const rows = Math.ceil(cells.length / columns);
  const lines = Array.from({ length: rows }, (_, row) =>
    cells.filter((_cell, i) => i % rows === row).join("  "),
  );
  return lines.map((line) => line.trimEnd()).join("\n");
}

export function jsonReport(
  { tally, failures }: SessionResult,
  plans: ReadonlyMap<Failure, KeptPlan>,
): string {
  const report = {
    runs: tally.runs,
    simulatedMs: tally.simulatedMs,
    cpuMs: Math.round(tally.cpuMs),
    steps: tally.steps,
    simulatedSecondsPerSecondAndCore: Math.round(tally.speed),
    traceHash: tally.runs === 1 ? tally.lastTraceHash : undefined,
    notes: Object.fromEntries(tally.notes),
    coverage: Object.fromEntries(tally.coverage.entries()),
    failures: failures.map((failure) => ({
      name: nameOf(failure.job),
      violation: failure.outcome.violation,
      plan: plans.get(failure)?.path,
    })),
  };
  return `${JSON.stringify(report)}\n`;
}
