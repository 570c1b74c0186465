import type { Logger } from "../log.ts";
import type { Resources } from "../metrics/process-watch.ts";
import type { Clock } from "./clock.ts";
import { MIB } from "./setting-types.ts";

export const CHECK_EVERY_MS = 10_000;

/** Above one half, so that sharing a processor with one other busy process causes no warning. */
const WAITING_MAX_SHARE = 0.6;

interface ShortageWatchParts {
  readonly resources: () => Resources;
  readonly storeBytes: () => number;
  readonly clock: Pick<Clock, "nowMs" | "after">;
  readonly log: Logger;
}

/**
 * Logs a lack of processor time or memory, which otherwise looks like a slow disk or network. Neither is a problem in the
 * status, because `rstore health` must not fail for a replica that is fast enough for its load.
 */
export class ShortageWatch {
  readonly #parts: ShortageWatchParts;
  #cancel: () => void = () => {};

  constructor(parts: ShortageWatchParts) {
    this.#parts = parts;
  }

  start(): void {
    this.#watchFrom(this.#parts.resources());
  }

  stop(): void {
    this.#cancel();
  }

  #watchFrom(before: Resources): void {
    const { clock, resources } = this.#parts;
    const sinceMs = clock.nowMs();
    this.#cancel = clock.after(CHECK_EVERY_MS, () => {
      const now = resources();
      this.#checkCpu(before, now, clock.nowMs() - sinceMs);
      this.#checkMemory(now);
      this.#watchFrom(now);
    });
  }

  #checkCpu(before: Resources, now: Resources, elapsedMs: number): void {
    if (before.cpuWaitMs === undefined || now.cpuWaitMs === undefined) return;
    // The kernel adds a wait when it ends, so it may have begun before this period.
    const share = Math.min(1, (now.cpuWaitMs - before.cpuWaitMs) / elapsedMs);
    if (share > WAITING_MAX_SHARE) this.#parts.log.record("cpu.low", { percent: Math.round(share * 100) });
  }

  #checkMemory({ memoryBytes, anonymousBytes = 0 }: Resources): void {
    const storeBytes = this.#parts.storeBytes();
    if (storeBytes + anonymousBytes <= memoryBytes) return;
    this.#parts.log.record("memory.low", {
      storeMiB: Math.ceil(storeBytes / MIB),
      processMiB: Math.ceil(anonymousBytes / MIB),
      memoryMiB: Math.floor(memoryBytes / MIB),
    });
  }
}
