import type { Call } from "./calls.ts";
import { Comparison, type Difference } from "./comparison.ts";
import { kindOf } from "./describe-difference.ts";
import { generateCalls, type Subject } from "./generate-calls.ts";
import { Server, type Tamper } from "./server.ts";
import type { Contestant } from "./servers.ts";
import { shortestFailing } from "./shortest.ts";

export interface ComparisonOptions {
  readonly seed: number;
  readonly calls: number;
  readonly about?: readonly Subject[];
  readonly bootReference: () => Promise<Contestant>;
  readonly bootSubject: () => Promise<Contestant>;
  /** The comparison ends after this number of kinds of differences. */
  readonly differencesMax?: number;
  readonly tamper?: Tamper;
  readonly onProgress?: (calls: number) => void;
  readonly onFinding?: (finding: Finding) => void;
}

export interface Finding {
  /** Generates the calls again. */
  readonly seed: number;
  /** The shortest list of calls that shows the difference; the last one is answered differently. */
  readonly calls: readonly Call[];
  readonly difference: Difference;
  /** Set if the list could not be shortened, because a server failed. */
  readonly failure?: string;
}

export interface ComparisonResult {
  /** Calls with the same answers. */
  readonly agreed: number;
  readonly findings: readonly Finding[];
}

/** Calls in a round. Both stores are emptied before the next round, which has another seed. */
export const roundCalls = 250;
/** Rounds on the same clusters. New ones follow, to also test stores without history. */
const clusterRounds = 100;
const shrinkMaxMs = 30_000;
const shrinkCaughtUpMaxMs = 2_000;

/** Compares in rounds, and continues after a difference to find other kinds. */
export async function runComparison(options: ComparisonOptions): Promise<ComparisonResult> {
  const { calls, about, onProgress, onFinding, differencesMax = 20 } = options;
  const findings = new Map<string, Finding>();
  let agreed = 0;
  for (let round = 0; agreed < calls && findings.size < differencesMax;) {
    const pair = await Pair.boot(options);
    try {
      do {
        const seed = options.seed + round;
        const generated = generateCalls(seed, Math.min(roundCalls, calls - agreed), about);
        const difference = await pair.compare(generated, round++);
        agreed += difference?.at ?? generated.length;
        onProgress?.(agreed);
        if (difference === undefined || findings.has(kindOf(difference))) continue;
        const finding = { seed, ...(await pair.shrink(generated, difference)) };
        findings.set(kindOf(difference), finding);
        onFinding?.(finding);
        if (finding.failure !== undefined) break;
      } while (round % clusterRounds !== 0 && agreed < calls && findings.size < differencesMax);
    } finally {
      await pair.dispose();
    }
  }
  return { agreed, findings: [...findings.values()] };
}

/** The first difference of each list of calls. */
export async function compareOnce(
  options: ComparisonOptions,
  lists: readonly (readonly Call[])[],
): Promise<(Difference | undefined)[]> {
  const pair = await Pair.boot(options);
  try {
    const differences: (Difference | undefined)[] = [];
    for (const calls of lists) differences.push(await pair.compare(calls));
    return differences;
  } finally {
    await pair.dispose();
  }
}

/** Two clusters at the same state. */
class Pair {
  readonly #reference: Contestant;
  readonly #subject: Contestant;
  readonly #tamper: Tamper | undefined;
  #isNew = true;

  private constructor(reference: Contestant, subject: Contestant, tamper: Tamper | undefined) {
    this.#reference = reference;
    this.#subject = subject;
    this.#tamper = tamper;
  }

  static async boot({ bootReference, bootSubject, tamper }: ComparisonOptions): Promise<Pair> {
    const reference = await bootReference();
    try {
      return new Pair(reference, await bootSubject(), tamper);
    } catch (error) {
      await reference.dispose();
      throw error;
    }
  }

  /** The members take turns. */
  async compare(calls: readonly Call[], turn = 0, caughtUpMaxMs?: number): Promise<Difference | undefined> {
    const { urls } = this.#subject;
    const servers = [
      new Server(this.#reference.urls[0]!),
      new Server(urls[turn % urls.length]!, this.#tamper),
    ] as const;
    try {
      const comparison = new Comparison(...servers, caughtUpMaxMs);
      if (!this.#isNew) await comparison.reset();
      this.#isNew = false;
      return await comparison.run(calls);
    } finally {
      for (const server of servers) server.close();
    }
  }

  /** What only new clusters show is not shrunk. */
  async shrink(calls: readonly Call[], difference: Difference): Promise<Omit<Finding, "seed">> {
    let found = difference;
    const kind = kindOf(difference);
    const before = calls.slice(0, difference.at + 1);
    const fails = async (candidate: readonly Call[]): Promise<boolean> => {
      const again = await this.compare(candidate, 0, shrinkCaughtUpMaxMs);
      if (again === undefined || kindOf(again) !== kind) return false;
      found = again;
      return true;
    };
    try {
      const shortest = await shortestFailing(before, fails, shrinkMaxMs);
      return { calls: shortest.slice(0, found.at + 1), difference: found };
    } catch (error) {
      // A server that ended, for example.
      return { calls: before, difference, failure: String(error) };
    }
  }

  async dispose(): Promise<void> {
    await Promise.all([this.#reference.dispose(), this.#subject.dispose()]);
  }
}
