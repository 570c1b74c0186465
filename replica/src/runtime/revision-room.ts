import type { Watch } from "../watch/watch.ts";
import type { WatchCall } from "../watch/watch-call.ts";
import type { Clock } from "./clock.ts";
import type { RuntimeLimits } from "./limits.ts";

interface RevisionRoomParts {
  readonly clock: Clock;
  readonly limits: RuntimeLimits;
  readonly streams: () => number;
  /** Lets the watches of this call that wait for memory read on. */
  readonly resume: (call: WatchCall) => void;
}

/** A watch needs more than the share of its stream for this revision. */
interface Claim {
  readonly watch: Watch;
  readonly revision: number;
}

/**
 * Divides the memory for whole revisions among interactive streams. Each open stream has an equal share. A few at a time
 * may exceed theirs, and the others wait for their turn, because some clients of etcd can miss events of a revision that
 * comes in parts.
 */
export class RevisionRoom {
  readonly #parts: RevisionRoomParts;
  /** The calls that may exceed their share. */
  readonly #holders = new Map<WatchCall, Claim>();
  /** In the order of their claims. */
  readonly #waiting = new Map<WatchCall, Claim>();
  /** No holder has finished for a long time. Calls then get parts instead of waiting. */
  #isStalled = false;
  #cancelTimer: (() => void) | undefined;

  constructor(parts: RevisionRoomParts) {
    this.#parts = parts;
  }

  /** The size of the largest revision that this call gets in one output. */
  maxBytes(call: WatchCall): number {
    return this.#holders.has(call) ? this.#parts.limits.watchRevisionMaxBytes : this.#shareBytes;
  }

  /** Raises `maxBytes` of the watch's call if that is possible. Returns false if the watch must wait for `resume`. */
  claim(watch: Watch, revision: number): boolean {
    const { call } = watch;
    if (this.maxBytes(call) >= this.#parts.limits.watchRevisionMaxBytes) return true;
    if (this.#hasPlace) this.#holders.set(call, { watch, revision });
    if (this.#holders.has(call) || this.#isStalled) return true;
    if (!this.#waiting.has(call)) this.#waiting.set(call, { watch, revision });
    this.#setTimer();
    return false;
  }

  /** Called when outputs of this call were taken or discarded. */
  shrank(call: WatchCall): void {
    const claim = this.#holders.get(call);
    if (claim !== undefined && isOver(claim) && call.bytes <= this.#shareBytes) this.forget(call);
  }

  forget(call: WatchCall): void {
    this.#waiting.delete(call);
    const wasHolder = this.#holders.delete(call);
    if (wasHolder || this.#waiting.size === 0) this.#clearTimer();
    if (!wasHolder) return;
    this.#isStalled = false;
    this.#serve();
  }

  get #shareBytes(): number {
    const { watchMessageMaxBytes, watchRevisionMaxBytes, watchRevisionsMaxBytes } = this.#parts.limits;
    const equalBytes = watchRevisionsMaxBytes / this.#parts.streams();
    return Math.max(watchMessageMaxBytes, Math.min(watchRevisionMaxBytes, equalBytes));
  }

  get #hasPlace(): boolean {
    return this.#holders.size < this.#parts.limits.watchLargeStreamsMax;
  }

  #serve(): void {
    for (const [call, claim] of this.#waiting) {
      if (!this.#hasPlace && !this.#isStalled) break;
      this.#waiting.delete(call);
      // A caller that has not taken its earlier outputs would keep the place unused. Its watch claims one again later.
      if (this.#hasPlace && call.hasCaughtUp && !isOver(claim)) this.#holders.set(call, claim);
      this.#parts.resume(call);
    }
    if (this.#waiting.size > 0) this.#setTimer();
  }

  /** Callers may stop reading for any time, and must not stop the other streams. */
  #setTimer(): void {
    const { clock, limits } = this.#parts;
    this.#cancelTimer ??= clock.after(limits.watchLargeStallMaxMs, () => {
      this.#cancelTimer = undefined;
      this.#isStalled = true;
      this.#serve();
    });
  }

  #clearTimer(): void {
    this.#cancelTimer?.();
    this.#cancelTimer = undefined;
  }
}

/** Whether the watch has read the revision, sends it in parts anyway, or has ended. */
function isOver({ watch, revision }: Claim): boolean {
  return (
    watch.sentThrough >= revision || watch.isInParts || watch.call.watches.get(watch.target.id) !== watch
  );
}
