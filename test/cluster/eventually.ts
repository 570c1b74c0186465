import { setTimeout as timer } from "node:timers/promises";

export interface EventuallyOptions {
  readonly timeoutMs?: number;
  /** The pause between probes. By default it grows with the time waited so far, and with the time that a probe takes. */
  readonly intervalMs?: number;
}

const intervalMinMs = 25;
const intervalMaxMs = 500;

/** Probes take processor time from the replicas that a test waits for. So a slow probe is followed by a longer pause. */
function pauseMs(waitedMs: number, probeMs: number): number {
  return Math.min(Math.max(waitedMs / 8, 3 * probeMs, intervalMinMs), intervalMaxMs);
}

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
    const probedMs = performance.now();
    try {
      const answer = await probe();
      if (answer !== undefined && answer !== false) return answer;
      last = undefined;
    } catch (error) {
      last = error;
    }
    const nowMs = performance.now();
    const passedMs = nowMs - beganMs;
    if (passedMs >= timeoutMs) {
      const why = last === undefined ? "" : `: ${last instanceof Error ? last.message : String(last)}`;
      throw new Error(`not within ${timeoutMs} ms: ${what}${why}`, { cause: last });
    }
    await timer(intervalMs ?? pauseMs(passedMs, nowMs - probedMs));
  }
}
