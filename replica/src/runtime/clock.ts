import type { TransportClock } from "../transport/clock.ts";

/** The clock of the runtime. A simulation provides its own. */
export interface Clock extends TransportClock {
  /** Milliseconds since 1970, for times that people read. Never used for decisions. */
  wallMs(): number;
  /** Calls back once, after the available I/O has been handled. */
  soon(callback: () => void): void;
  /** Calls back in this turn, when no promise callback is left to run. Without this method, use `soon`. */
  afterPromises?(callback: () => void): void;
}

export const systemClock: Clock = {
  nowMs: () => performance.now(),
  wallMs: () => Date.now(),
  after(delayMs, callback) {
    const timer = setTimeout(callback, delayMs);
    return () => clearTimeout(timer);
  },
  soon: (callback) => void setImmediate(callback),
  afterPromises: (callback) => queueMicrotask(() => process.nextTick(callback)),
};
