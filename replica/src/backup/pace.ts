import { setImmediate as turn, setTimeout as wait } from "node:timers/promises";

/**
 * A backup rests this many times as long as its measured steps take. These are a third of the member's work for a backup,
 * since encoding and sending follow, and the command line works as much again. So all of it takes a sixth of a processor.
 * The load of this process doesn't matter: members and writers may share a machine whose processors are busy while this
 * one waits.
 */
const REST_FACTOR = 30;

/** A step that only skips replaced changes leaves nothing to encode and send, so it counts as this part of a step. */
const SKIPPING_SHARE = 1 / 3;

/** Shorter rests are saved up, because timers have a resolution of a millisecond. */
const REST_MIN_MS = 5;

/** Slows a long read down, so that it costs writers little. */
export class Pace {
  /** Processor time since the last rest. On a busy machine a step can take much longer than its work. */
  #workedMs = 0;
  readonly #restFactor: number;

  constructor({ withoutRests }: { readonly withoutRests: boolean }) {
    this.#restFactor = withoutRests ? 0 : REST_FACTOR;
  }

  /** Runs a synchronous step of the read. `hasOutput` is called after the step. */
  work<T>(step: () => T, hasOutput: () => boolean): T {
    const before = process.cpuUsage();
    const result = step();
    const { user, system } = process.cpuUsage(before);
    this.#workedMs += ((user + system) / 1000) * (hasOutput() ? 1 : SKIPPING_SHARE);
    return result;
  }

  /** Lets other work run. Called after each step. */
  async rest(signal: AbortSignal): Promise<void> {
    const restMs = this.#workedMs * this.#restFactor;
    if (restMs < REST_MIN_MS) {
      await turn();
      return;
    }
    this.#workedMs = 0;
    await wait(restMs, undefined, { signal });
  }
}
