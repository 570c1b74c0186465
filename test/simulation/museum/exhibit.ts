import { spawn } from "node:child_process";
import { fileURLToPath } from "node:url";
import { Watchdog } from "../../scripts/watchdog.ts";
import { oneThread } from "../world/one-thread.ts";
import type { Catch, HuntRequest } from "./hunt.ts";
import type { Mutation } from "./mutation.ts";

const hunt = fileURLToPath(new URL("hunt.ts", import.meta.url));
const mutatedSource = new URL("mutated-source.ts", import.meta.url).href;

export interface HuntLimits {
  /** Tried in this order. */
  readonly seeds: readonly number[];
  /** CPU time. Undefined: no limit. */
  readonly seconds: number | undefined;
}

export interface Exhibit {
  readonly mutation: Mutation;
  readonly caught: Catch;
}

/** A run that hangs within an event can't end itself, so its process is killed. */
const RUN_TIMEOUT_MS = 5 * 60_000;

/** Searches for a violation with this mutation, in a separate process. */
export async function exhibit(mutation: Mutation, limits: HuntLimits): Promise<Exhibit> {
  const { name, themes = [], isAboutLiveness = false } = mutation;
  return { mutation, caught: await huntFor(name, { ...limits, themes, isSafetyOnly: !isAboutLiveness }) };
}

function huntFor(name: string, request: HuntRequest): Promise<Catch> {
  const flags = [...oneThread, "--import", mutatedSource];
  const child = spawn(process.execPath, [...flags, hunt], {
    env: { ...process.env, RSTORE_MUTATION: name },
  });
  // The list of seeds can exceed the size limit of an argument. A failed write is ignored, because the child's exit is reported.
  child.stdin.on("error", () => {}).end(JSON.stringify(request));
  let output = "";
  let errors = "";
  child.stdout.on("data", (chunk: Buffer) => {
    output += chunk.toString();
  });
  child.stderr.on("data", (chunk: Buffer) => {
    errors = (errors + chunk.toString()).slice(-2000);
  });
  const watchdog = new Watchdog(RUN_TIMEOUT_MS, () => child.kill("SIGKILL"));
  child.stdout.on("data", () => watchdog.restart());
  return new Promise((resolve, reject) => {
    child.once("error", reject);
    child.once("close", (code, signal) => {
      watchdog.stop();
      // The code under test may print lines, too.
      if (code === 0) return resolve(JSON.parse(output.trimEnd().split("\n").at(-1)!) as Catch);
      if (!child.killed) {
        return reject(new Error(`the hunt for ${name} ended with ${signal ?? code}: ${errors}`));
      }
      const begun = [...output.matchAll(/^seed (\d+)$/gm)];
      const seed = Number(begun.at(-1)?.[1] ?? 0);
      const seconds = RUN_TIMEOUT_MS / 1000;
      const message = `the run of seed ${seed} did not end within ${seconds} s`;
      resolve({ property: undefined, message, seed, seeds: begun.length, seconds });
    });
  });
}
