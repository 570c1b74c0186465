import { setTimeout as timer } from "node:timers/promises";

export interface EventuallyOptions {
  readonly timeoutMs?: number;
  /** The pause between probes. By default a tenth of the time waited so far, from 25 to 250 ms. */
  readonly intervalMs?: number;
}

/** Frequent probes take processor time from the replicas that a test waits for. */
const intervalMinMs = 25;
const intervalMaxMs = 250;

/**
 * Calls the probe until it returns a value other than undefined and false. If the probe throws, it is called again. At
 * the deadline, the last error is included in the failure.
 */
export async function eventually<T>(
  what: string,
  probe: () => Promise<T | undefined | false> | T | undefined | false,
  options: EventuallyOptions = {},
): Promise<T> {
  const { timeoutMs = 60_000, intervalMs } = options;
  const beganMs = performance.now();
  let last: unknown;
  for (;;) {
    try {
      const answer = await probe();
      if (answer !== undefined && answer !== false) return answer;
      last = undefined;
    } catch (error) {
      last = error;
    }
    const passedMs = performance.now() - beganMs;
    if (passedMs >= timeoutMs) {
      const why = last === undefined ? "" : `: ${last instanceof Error ? last.message : String(last)}`;
      throw new Error(`not within ${timeoutMs} ms: ${what}${why}`, { cause: last });
    }
    await timer(intervalMs ?? Math.min(Math.max(passedMs / 10, intervalMinMs), intervalMaxMs));
  }
}
