import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { drawPlan } from "../plan/draw-plan.ts";
import { formatPlan } from "../plan/plan-file.ts";
import type { Plan, RunPlan, RunResult } from "../plan/types.ts";
import { counters } from "../world/coverage.ts";
import type { Surroundings } from "./carry-out.ts";
import { runJob } from "./run-job.ts";
import { simCommand } from "./sim-command.ts";

function resultOf(plan: Plan, property?: string): RunResult {
  return {
    plan,
    violation:
      property === undefined ? undefined : { property, message: "it broke", atUs: 1_500_000, step: 12 },
    traceHash: `hash of ${plan.seed}`,
    simulatedMs: 20_000,
    steps: 100,
    coverage: [["elections.won", 1]],
    lastEvents: property === undefined ? [] : ["the last event"],
  };
}

/** Stops the clock for this test. Each run of the returned function advances it by a minute. */
function minutePerRun(): RunPlan {
  vi.useFakeTimers({ toFake: ["performance"] });
  onTestFinished(() => void vi.useRealTimers());
  return (plan) => {
    vi.advanceTimersByTime(60_000);
    return resultOf(plan);
  };
}

interface Fake {
  readonly runPlan?: RunPlan;
  readonly regressions?: readonly string[];
  readonly writeFile?: Surroundings["writeFile"];
  /** The user's folder. */
  readonly here?: string;
}

/** Runs the command with a fake run function and returns its output. */
async function sim(
  args: string,
  { runPlan = (plan) => resultOf(plan), regressions = [], writeFile, here = "/here" }: Fake = {},
) {
  const files = new Map<string, string>();
  const seeds: number[] = [];
  let out = "";
  let err = "";
  const counted: RunPlan = (plan, options) => {
    seeds.push(plan.seed);
    return runPlan(plan, options);
  };
  const surroundings: Surroundings = {
    runPlan: counted,
    createPool: (workers) => ({ parallel: workers, run: (job) => runJob(counted, job), close() {} }),
    cores: 2,
    write: (text) => {
      out += text;
    },
    writeError: (text) => {
      err += text;
    },
    progress: () => {},
    writeFile: writeFile ?? ((path, text) => files.set(path, text)),
    resolvePath: (path) => join(here, path),
    regressions: () => regressions,
    failuresFolder: "/failures",
    randomSeed: () => 900_000,
  };
  const code = await simCommand(args.split(" ").filter(Boolean), surroundings);
  return { code, out, err, files, seeds };
}

test("invalid flags end with code 64 and an explanation", async () => {
  for (const [args, expected] of [
    ["--sed 1", "unknown option"],
    ["--seed x", "whole number"],
    ["--seed", "argument missing"],
    ["--seeds 9..1", "1..2000"],
    ["--minutes 0", "above 0"],
    ["--workers 0", "1 to 256"],
    ["--seed 1 --seeds 1..2", "use only one of"],
    ["--seed 1 --ci", "use only one of"],
    ["--seed 1 --by abc", "--by selects fresh seeds"],
    ["--by", "argument missing"],
    ["--seeds 1..2 --trace t.txt", "--trace"],
    ["--seed 1 --regressions --trace t.txt", "--trace"],
    ["--plan nowhere.json", "cannot be read"],
    ["run", "too many arguments"],
  ] as const) {
    const { code, err, seeds } = await sim(args);
    expect(code, args).toBe(64);
    expect(err, args).toContain(expected);
    expect(seeds, args).toEqual([]);
  }
});

test("--help prints examples and ends with code 0", async () => {
  const { code, out } = await sim("--help");
  expect(code).toBe(0);
  expect(out).toContain("npm run sim -- --seed 4711");
});

test("a single seed is run once, and its trace hash is printed", async () => {
  const { code, out, seeds } = await sim("--seed 4711");
  expect(code).toBe(0);
  expect(seeds).toEqual([4711]);
  expect(out).toContain("hash of 4711");
  expect(out).toContain("every property held");
});

test("a range runs each seed once, distributed over all workers", async () => {
  const { code, out, seeds } = await sim("--seeds 1..7 --workers 3");
  expect(code).toBe(0);
  expect(seeds.toSorted()).toEqual([1, 2, 3, 4, 5, 6, 7]);
  expect(out).toMatch(/7 runs, 2.3 min simulated, \d+ simulated seconds per second and core, 0 failures/);
});

/** Violates a property whenever a disk is wiped. */
const breaksOnWipe: RunPlan = (plan) =>
  resultOf(plan, plan.faults.some(({ fault }) => fault.kind === "wipe") ? "log-matching" : undefined);

const wipingSeed = Array.from({ length: 200 }, (_, i) => i).find((seed) =>
  drawPlan(seed).faults.some(({ fault }) => fault.kind === "wipe"),
)!;

test("a violation ends with code 1 and prints the seed, the property, the last events, the reduced plan and how to repeat it", async () => {
  const { code, out, files } = await sim(`--seed ${wipingSeed}`, { runPlan: breaksOnWipe });
  expect(code).toBe(1);
  expect(out).toContain(`seed ${wipingSeed} broke log-matching at 1.500000 s, step 12`);
  expect(out).toContain("the last event");
  expect(out).toContain(`npm run sim -- --seed ${wipingSeed}`);
  const plan = JSON.parse(files.get(`/failures/${wipingSeed}.json`)!) as Plan;
  expect(plan.faults.map(({ fault }) => fault.kind)).toEqual(["wipe"]);
});

test("a smaller plan that violates a different property is not the same failure", async () => {
  const runPlan: RunPlan = (plan) => {
    if (breaksOnWipe(plan, { transcript: undefined }).violation === undefined) return resultOf(plan);
    return resultOf(plan, plan.shape.clients > 1 ? "log-matching" : "linearizable");
  };
  const seed = Array.from({ length: 400 }, (_, i) => i).find((candidate) => {
    const { shape, faults } = drawPlan(candidate);
    return shape.clients > 1 && faults.some(({ fault }) => fault.kind === "wipe");
  })!;
  const { files } = await sim(`--seed ${seed}`, { runPlan });
  const plan = JSON.parse(files.get(`/failures/${seed}.json`)!) as Plan;
  expect(plan.faults).toHaveLength(1);
  expect(plan.shape.clients).toBeGreaterThan(1);
});

test("a violation ends the session, unless it should continue", async () => {
  const runPlan: RunPlan = (plan) => resultOf(plan, plan.seed % 2 === 0 ? "linearizable" : undefined);
  const stopped = await sim("--seeds 1..9 --workers 1 --shrink-seconds 0", { runPlan });
  expect(stopped.code).toBe(1);
  expect(stopped.seeds).toEqual([1, 2]);
  const whole = await sim("--seeds 1..9 --workers 1 --shrink-seconds 0 --keep-going", { runPlan });
  expect(whole.seeds).toHaveLength(9);
  expect(whole.out).toContain("4 failures");
});

test("an exception of the simulation itself is a violation with its seed", async () => {
  const { code, out } = await sim("--seed 5 --shrink-seconds 0", {
    runPlan: () => {
      throw new Error("the simulator is broken");
    },
  });
  expect(code).toBe(1);
  expect(out).toContain("seed 5 broke simulator-threw");
  expect(out).toContain("the simulator is broken");
});

test("--check-determinism fails if the second run of a seed differs", async () => {
  let runs = 0;
  const runPlan: RunPlan = (plan) => {
    runs += 1;
    return { ...resultOf(plan), traceHash: runs === 4 ? "another" : "same" };
  };
  const { code, out } = await sim("--seeds 1..5 --workers 1 --check-determinism", { runPlan });
  expect(code).toBe(1);
  expect(out).toContain("seed 2 broke deterministic");
  // Without the flag, the same command would pass.
  expect(out).toContain("npm run sim -- --seed 2 --check-determinism\n");
  expect(out).toContain("npm run sim -- --plan /failures/2.json --check-determinism\n");
});

test("--require-coverage fails if an event never occurred in many runs, and prints its name", async () => {
  const few = await sim("--seeds 1..2 --require-coverage");
  expect(few.code).toBe(0);
  expect(few.out).toContain("COVERAGE NOT JUDGED: 2 runs are too few");
  const some = await sim("--seeds 1..400 --require-coverage");
  expect(some.code).toBe(1);
  expect(some.out).toContain("never happened: elections.started");
  const runPlan: RunPlan = (plan) => ({ ...resultOf(plan), coverage: counters.map((name) => [name, 1]) });
  expect((await sim("--seeds 1..400 --require-coverage", { runPlan })).code).toBe(0);
});

test("fresh seeds begin at a random number, which is printed, and end after the given time", async () => {
  const { code, out, seeds } = await sim("--fresh --minutes 3 --workers 1", { runPlan: minutePerRun() });
  expect(code).toBe(0);
  expect(out).toContain("fresh seeds from 900000 on");
  expect(seeds).toEqual([900_000, 900_001, 900_002]);
});

test("fresh seeds from a commit are always the same, and differ between commits", async () => {
  const [one, again, other] = [
    await sim("--ci --by 48909be --workers 1"),
    await sim("--ci --by 48909be --workers 1"),
    await sim("--ci --by 48909bf --workers 1"),
  ];
  expect(one.seeds).toHaveLength(60);
  expect(again.seeds).toEqual(one.seeds);
  expect(other.seeds.filter((seed) => one.seeds.includes(seed))).toEqual([]);
  expect(one.seeds.every((seed) => Number.isSafeInteger(seed))).toBe(true);
  expect(one.out).toContain(`fresh seeds from ${one.seeds[0]} on`);
});

test("--trace writes the transcript of the run", async () => {
  const runPlan: RunPlan = (plan, { transcript }) => {
    transcript?.("first");
    transcript?.("second");
    return resultOf(plan);
  };
  const { code, files } = await sim("--seed 1 --trace run.txt", { runPlan });
  expect(code).toBe(0);
  expect(files.get("/here/run.txt")).toBe("first\nsecond\n");
});

test("a trace that cannot be written does not end with the code of a violation", async () => {
  const writeFile = (): never => {
    throw new Error("EISDIR");
  };
  expect(await sim("--seed 1 --trace docs", { writeFile })).toMatchObject({
    code: 64,
    err: expect.stringContaining("the trace cannot be written: EISDIR"),
  });
});

test("a violation is reported even if its plan cannot be saved, as in a folder that belongs to root", async () => {
  const writeFile = (): never => {
    throw new Error("EACCES");
  };
  const { code, out } = await sim(`--seed ${wipingSeed}`, { runPlan: breaksOnWipe, writeFile });
  expect(code).toBe(1);
  expect(out).toContain("its plan cannot be saved: EACCES");
  expect(out).toContain(`seed ${wipingSeed} broke log-matching at`);
  expect(out).toMatch(new RegExp(`run it again:\\n  npm run sim -- --seed ${wipingSeed}\\n$`));
});

test("a reader that closes the pipe does not change the exit code", async () => {
  const main = join(import.meta.dirname, "main.ts");
  const child = spawn(process.execPath, [main, "--help"], { stdio: ["ignore", "pipe", "inherit"] });
  child.stdout.destroy();
  expect(await once(child, "exit")).toEqual([0, null]);
});

test("--json prints a single object, also after a failure", async () => {
  const { code, out } = await sim("--seeds 1..3 --json --keep-going --shrink-seconds 0 --workers 1", {
    runPlan: (plan) => resultOf(plan, plan.seed === 2 ? "commit-never-back" : undefined),
  });
  expect(code).toBe(1);
  const report = JSON.parse(out) as Record<string, unknown>;
  expect(report).toMatchObject({ runs: 3, simulatedMs: 60_000, coverage: { "elections.won": 3 } });
  expect(report.failures).toMatchObject([{ name: "seed 2", plan: "/failures/2.json" }]);
});

function pathOfKeptPlan(): string {
  const folder = mkdtempSync(join(tmpdir(), "rstore-sim-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  return join(folder, "kept.json");
}

test("regressions are the saved plans, which run before fresh seeds", async () => {
  const path = pathOfKeptPlan();
  writeFileSync(path, formatPlan({ ...drawPlan(1), seed: 77 }));
  const only = await sim("--regressions", { regressions: [path] });
  expect(only.seeds).toEqual([77]);
  const both = await sim("--seeds 1..2 --regressions --workers 1", { regressions: [path] });
  expect(both.seeds).toEqual([77, 1, 2]);
});

test("a plan from a file that fails runs once, and is shrunk and saved only on request", async () => {
  const path = pathOfKeptPlan();
  writeFileSync(path, formatPlan(drawPlan(1)));
  const fake: Fake = { runPlan: (plan) => resultOf(plan, "linearizable"), regressions: [path] };
  const again = await sim("--regressions", fake);
  expect(again).toMatchObject({ code: 1, seeds: [1], out: expect.stringContaining("kept.json --trace") });
  expect([...again.files.keys()]).toEqual([]);
  const shrunk = await sim("--regressions --shrink-seconds 60", fake);
  expect(JSON.parse(shrunk.files.get("/failures/1.json")!)).toMatchObject({ faults: [] });
});

test("the command that repeats a failure names the plan from the user's folder, and quotes it for the shell", async () => {
  const path = join(dirname(pathOfKeptPlan()), "my plan.json");
  writeFileSync(path, formatPlan(drawPlan(wipingSeed)));
  const outside = await sim("--regressions", { runPlan: breaksOnWipe, regressions: [path] });
  expect(outside.out).toContain(`--plan '${path}'\n`);
  const within = await sim("--regressions", {
    runPlan: breaksOnWipe,
    regressions: [path],
    here: dirname(path),
  });
  expect(within.out).toContain("--plan 'my plan.json'\n");
});

test("says how many of the requested runs were left out when the time is up", async () => {
  const path = pathOfKeptPlan();
  writeFileSync(path, formatPlan(drawPlan(1)));
  const regressions = [path, path];
  const runPlan = minutePerRun();
  const outOf = async (args: string) => (await sim(`${args} --workers 1`, { runPlan, regressions })).out;
  expect(await outOf("--ci --minutes 1")).toContain(
    "TIME IS UP: 1 of 2 saved plans and 60 of 60 seeds were not run",
  );
  expect(await outOf("--seeds 1..5 --minutes 2")).toContain("TIME IS UP: 3 of 5 seeds were not run");
  expect(await outOf("--seeds 1..2 --minutes 2")).not.toContain("TIME IS UP");
  expect(await outOf("--fresh --regressions --minutes 3")).not.toContain("TIME IS UP");
});
