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
  /** The size of each output above a share that a caller has taken, until it is sent. */
  readonly #unsent = new Map<WatchCall, number>();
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

  /** Called when outputs of this call were discarded or taken. A taken output needs its memory until `sent`. */
  shrank(call: WatchCall, takenBytes = 0): void {
    const claim = this.#holders.get(call);
    if (claim === undefined) return;
    if (takenBytes > this.#shareBytes) this.#unsent.set(call, takenBytes);
    if (isOver(claim) && call.bytes <= this.#shareBytes) this.#release(this.#holders, call);
  }

  /** The caller has sent the output that it took last. */
  sent(call: WatchCall): void {
    this.#release(this.#unsent, call);
  }

  forget(call: WatchCall): void {
    this.#waiting.delete(call);
    if (this.#waiting.size === 0) this.#clearTimer();
    this.#release(this.#holders, call);
    this.#release(this.#unsent, call);
  }

  #release(users: Map<WatchCall, unknown>, call: WatchCall): void {
    if (!users.delete(call)) return;
    this.#clearTimer();
    this.#isStalled = false;
    this.#serve();
  }

  get #shareBytes(): number {
    const { watchMessageMaxBytes, watchRevisionMaxBytes, watchRevisionsMaxBytes } = this.#parts.limits;
    const equalBytes = watchRevisionsMaxBytes / this.#parts.streams();
    return Math.max(watchMessageMaxBytes, Math.min(watchRevisionMaxBytes, equalBytes));
  }

  get #hasPlace(): boolean {
    const { watchLargeStreamsMax, watchRevisionMaxBytes } = this.#parts.limits;
    let unsentBytes = 0;
    for (const bytes of this.#unsent.values()) unsentBytes += bytes;
    return this.#holders.size + unsentBytes / watchRevisionMaxBytes < watchLargeStreamsMax;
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
