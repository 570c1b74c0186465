import type { SeedRange } from "./seed-range.ts";
import { parseSeedRange } from "./seed-range.ts";

/** The flags in the form of commander. */
export interface Flags {
  readonly seed?: number;
  readonly seeds?: SeedRange;
  readonly plan?: string;
  readonly fresh?: boolean;
  readonly regressions?: boolean;
  readonly ci?: boolean;
  readonly by?: string;
  readonly minutes?: number;
  readonly workers: number;
  readonly trace?: string;
  readonly json?: boolean;
  readonly checkDeterminism?: boolean;
  readonly requireCoverage?: boolean;
  readonly keepGoing?: boolean;
  readonly shrinkSeconds?: number;
}

export type Source =
  | { readonly kind: "seeds"; readonly range: SeedRange }
  | { readonly kind: "plan"; readonly path: string }
  /** Consecutive seeds, from a random start or from one that is derived from `by`. */
  | { readonly kind: "fresh"; readonly by: string | undefined; readonly count: number };

/** The parsed command. */
export interface Request {
  /** Undefined: run only the regressions. */
  readonly source: Source | undefined;
  readonly regressions: boolean;
  readonly minutes: number | undefined;
  readonly workers: number;
  readonly trace: string | undefined;
  readonly json: boolean;
  readonly checkDeterminism: boolean;
  readonly requireCoverage: boolean;
  readonly keepGoing: boolean;
  /** Undefined: the plan of a seed is shrunk for the default time, and a plan from a file stays as it is. */
  readonly shrinkSeconds: number | undefined;
}

/** The default duration for fresh seeds. */
const freshMinutes = 1;
/** Effectively unlimited. */
const freshCount = 1e12;
/**
 * A fixed number, so that everybody tests a commit with the same seeds. On a very busy machine the time limit ends the
 * runs earlier.
 */
export const ciSeeds = 60;
export const ciMinutes = 4;
export const defaultShrinkSeconds = 60;

/** Throws a UsageError if the flags are contradictory. */
export function requestOf(flags: Flags): Request {
  const { seed, seeds, plan, fresh, by, trace, ci = false } = flags;
  const sources: Source[] = [];
  const freshSource: Source = { kind: "fresh", by, count: ci ? ciSeeds : freshCount };
  if (seed !== undefined) sources.push({ kind: "seeds", range: { first: seed, last: seed } });
  if (seeds !== undefined) sources.push({ kind: "seeds", range: seeds });
  if (plan !== undefined) sources.push({ kind: "plan", path: plan });
  if (fresh === true || ci) sources.push(freshSource);
  if (sources.length > 1) throw new UsageError("use only one of --seed, --seeds, --plan, --fresh and --ci");
  const [given] = sources;
  const source = given ?? (flags.regressions === true ? undefined : freshSource);
  if (by !== undefined && source?.kind !== "fresh") {
    throw new UsageError("--by selects fresh seeds: use it with --fresh or --ci");
  }
  if (trace !== undefined && (!isSingle(source) || flags.regressions === true)) {
    throw new UsageError(
      "--trace writes the transcript of one run: use it with --seed or --plan, and without --regressions",
    );
  }
  const minutes = flags.minutes ?? (ci ? ciMinutes : undefined);
  return {
    source,
    regressions: flags.regressions === true || ci,
    minutes: minutes ?? (source?.kind === "fresh" ? freshMinutes : undefined),
    workers: flags.workers,
    trace,
    json: flags.json === true,
    checkDeterminism: flags.checkDeterminism === true,
    requireCoverage: flags.requireCoverage === true || ci,
    keepGoing: flags.keepGoing === true,
    shrinkSeconds: flags.shrinkSeconds,
  };
}

/** How many seeds were asked for. Zero if only the time limits them. */
export function seedCount(source: Source | undefined): number {
  if (source?.kind === "seeds") return source.range.last - source.range.first + 1;
  return source?.kind === "fresh" && source.count !== freshCount ? source.count : 0;
}

export class UsageError extends Error {}

/** Whether there is only one run, which then runs in this process. */
export function isSingle(source: Source | undefined): boolean {
  if (source?.kind === "plan") return true;
  return source?.kind === "seeds" && source.range.first === source.range.last;
}

export function wholeNumber(text: string): number {
  if (!/^\d{1,15}$/.test(text)) throw new UsageError("use a whole number, such as 4711");
  return Number(text);
}

export function positive(text: string): number {
  const value = Number(text);
  if (!(value > 0 && Number.isFinite(value))) throw new UsageError("use a number above 0, such as 2.5");
  return value;
}

export function workerCount(text: string): number {
  const value = wholeNumber(text);
  if (value < 1 || value > 256) throw new UsageError("use 1 to 256 workers");
  return value;
}

export function seedRange(text: string): SeedRange {
  try {
    return parseSeedRange(text);
  } catch (error) {
    throw new UsageError((error as Error).message);
  }
}
