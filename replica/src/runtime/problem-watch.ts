import { problemPhrases } from "@rstore/proto/words/problems";
import type { Logger } from "../log.ts";
import type { Clock } from "./clock.ts";

const CHECK_EVERY_MS = 1000;
/** Enough to join a cluster, or to find its leader and catch up. */
const START_MS = 5000;

/** A problem that gives way to another one of the same subject has changed, and is not solved. */
const subjects: readonly RegExp[] = [
  ...["clients", "members", "metrics"].flatMap((port) => [
    new RegExp(`^the TLS certificate for ${port} `),
    new RegExp(`^the new TLS certificate for ${port} `),
    new RegExp(`^the authority .* on the port for ${port} `),
  ]),
  /^this replica is the only voter of its cluster/,
  /^(the disk is almost full|the store has reached its quota)/,
  new RegExp(
    `^(writes wait|no leader is known|has no connection to|this member ${problemPhrases.diskStalled})`,
  ),
  new RegExp(
    `^(no leader is known|has no connection to|has not caught up|is behind the leader|removed from the cluster|the ${problemPhrases.storeLost}|stopping)`,
  ),
];

interface ProblemWatchParts {
  readonly problems: () => readonly string[];
  readonly clock: Pick<Clock, "nowMs" | "after">;
  readonly log: Logger;
}

/** Logs when a problem begins and when it ends, regardless of the number of checks. */
export class ProblemWatch {
  readonly #parts: ProblemWatchParts;
  /** The current problems with their start times. */
  #known = new Map<string, number>();
  #cancel: () => void = () => {};

  constructor(parts: ProblemWatchParts) {
    this.#parts = parts;
  }

  /** The first check follows after a longer delay, because there are always problems right after the start. */
  start(delayMs = START_MS): void {
    this.#cancel = this.#parts.clock.after(delayMs, () => {
      this.check();
      this.start(CHECK_EVERY_MS);
    });
  }

  stop(): void {
    this.#cancel();
  }

  check(): void {
    const { problems, clock, log } = this.#parts;
    const atMs = clock.nowMs();
    const found = new Map<string, number>();
    for (const problem of problems()) {
      const sinceMs = this.#known.get(problem);
      if (sinceMs === undefined) log.record("problem.raised", { problem });
      found.set(problem, sinceMs ?? atMs);
    }
    const raised = [...found.keys()].filter((problem) => !this.#known.has(problem));
    for (const [problem, sinceMs] of this.#known) {
      if (found.has(problem) || raised.some((next) => isSameSubject(problem, next))) continue;
      log.record("problem.cleared", { problem, lastedMs: atMs - sinceMs });
    }
    this.#known = found;
  }
}

function isSameSubject(one: string, other: string): boolean {
  return subjects.some((subject) => subject.test(one) && subject.test(other));
}
