import { it } from "vitest";
import { sample } from "./sample.ts";

/** Declares `count` of these tests if RSTORE_SAMPLE_BY is set, and otherwise all. No test may depend on another one of them. */
export function sampleTests(count: number, tests: Readonly<Record<string, () => Promise<void>>>): void {
  for (const name of sample(Object.keys(tests), count)) it(name, tests[name]);
}
