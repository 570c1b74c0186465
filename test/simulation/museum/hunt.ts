/**
 * Runs seeds until a property is violated, and reports it. The museum starts this program with a guard removed.
 *
 *   node --import ./mutated-source.ts hunt.ts < hunt-request.json
 */
import { json } from "node:stream/consumers";
import { drawPlan } from "../plan/draw-plan.ts";
import type { Theme } from "../plan/themes.ts";
import { runPlan } from "../run.ts";
import { fromEventLoop } from "../world/microtasks.ts";
import type { Violation } from "../world/world.ts";
import { isBrokenCode } from "./is-broken-code.ts";

export interface HuntRequest {
  readonly seeds: readonly number[];
  /** CPU time, which does not depend on other load of the machine. Undefined: no limit. */
  readonly seconds: number | undefined;
  readonly themes: readonly Theme[];
  readonly isSafetyOnly: boolean;
}

/** The last line on standard output. */
export interface Catch {
  /** Undefined if no property was violated. */
  readonly property: string | undefined;
  readonly message: string;
  /** The last seed. */
  readonly seed: number;
  /** The number of seeds that were run. */
  readonly seeds: number;
  /** CPU time. */
  readonly seconds: number;
}

const request = (await json(process.stdin)) as HuntRequest;
console.log(JSON.stringify(await hunt(request)));
process.exit(0);

async function hunt({ seeds, seconds, themes, isSafetyOnly }: HuntRequest): Promise<Catch> {
  let count = 0;
  let last = 0;
  let remark = "";
  for (const seed of seeds) {
    if (seconds !== undefined && secondsSpent() >= seconds) break;
    // The parent process kills a search that prints nothing for too long.
    console.log(`seed ${seed}`);
    last = seed;
    count += 1;
    const violation = await run(seed, themes[seed % themes.length], isSafetyOnly);
    if (violation === undefined) continue;
    const { property, message } = violation;
    if (!isBrokenCode(violation)) return { property, message, seed, seeds: count, seconds: secondsSpent() };
    remark = `the mutated code only threw an error: ${message}`;
  }
  return { property: undefined, message: remark, seed: last, seeds: count, seconds: secondsSpent() };
}

async function run(
  seed: number,
  theme: Theme | undefined,
  isSafetyOnly: boolean,
): Promise<Violation | undefined> {
  const plan = drawPlan(seed, { theme, isShort: true });
  const options = { transcript: undefined, isSafetyOnly, isBrief: true };
  const { violation } = await fromEventLoop(() => runPlan(plan, options));
  return violation;
}

function secondsSpent(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1e6;
}
