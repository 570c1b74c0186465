import { readFileSync, writeFileSync } from "node:fs";
import type { Exhibit, HuntLimits } from "./exhibit.ts";

const path = new URL("known-seeds.json", import.meta.url);

/** The seed that last detected a mutation, and the maximum number of seeds that a search has needed. */
export interface KnownSeed {
  readonly seed: number;
  readonly seeds: number;
}

export type KnownSeeds = Readonly<Record<string, KnownSeed>>;

export function readKnownSeeds(): KnownSeeds {
  return JSON.parse(readFileSync(path, "utf8")) as KnownSeeds;
}

/** Mutations that were not tested keep their known seeds. */
export function writeKnownSeeds(exhibits: readonly Exhibit[]): void {
  writeFileSync(path, `${JSON.stringify(withExhibits(readKnownSeeds(), exhibits), undefined, 2)}\n`);
}

export function withExhibits(known: KnownSeeds, exhibits: readonly Exhibit[]): KnownSeeds {
  const all = new Map(Object.entries(known));
  for (const { mutation, caught } of exhibits) {
    if (caught.property === undefined) all.delete(mutation.name);
    else {
      // A run that begins with the known seed needs only one, which says nothing about the next search.
      const seeds = Math.max(caught.seeds, known[mutation.name]?.seeds ?? 0);
      all.set(mutation.name, { seed: caught.seed, seeds });
    }
  }
  return Object.fromEntries([...all].sort(([a], [b]) => (a < b ? -1 : 1)));
}

/**
 * The factor by which the number of seeds may exceed the previous maximum, because changes of the code change the run
 * of each seed.
 */
const PATIENCE = 30;
const LEAST = 300;

/**
 * The limits of a quick search: the known seed, then others. There is no limit of time, so the result does not depend
 * on the speed of the machine.
 */
export function quickLimits(known: KnownSeed, firstSeed: number): HuntLimits {
  const most = Math.max(LEAST, known.seeds * PATIENCE);
  return {
    seeds: [known.seed, ...Array.from({ length: most }, (_, i) => firstSeed + i)],
    seconds: undefined,
  };
}
