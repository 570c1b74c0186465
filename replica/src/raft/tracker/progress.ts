import { higher, lower } from "../position.ts";
import type { MemberId } from "../types.ts";
import type { Inflights } from "./inflights.ts";

/**
 * How appends are sent to a member. "probe" sends one message and waits for the response, because the last matching
 * entry is not known. "replicate" sends without waiting. "snapshot" sends nothing until the snapshot has arrived.
 */
export type ProgressState = "probe" | "replicate" | "snapshot";

/** The value of `lastHeardTick` for a member that was not heard from in this term. */
const NEVER = Number.NEGATIVE_INFINITY;

/** The leader's view of one member (Progress in etcd-io/raft). It exists for one term of one leader. */
export class Progress {
  readonly id: MemberId;
  /** The last index known to be durable on the member and equal to the leader's. Never decreases. */
  match = 0n;
  /** The next index to send; match < next <= last index + 1. */
  next: bigint;
  state: ProgressState = "probe";
  /** In state "snapshot": the index of the snapshot being sent. */
  pendingSnapshotIndex = 0n;
  /** Nothing is sent until the member answers: a probe is in flight, or the window is full. */
  paused = false;
  /** In state "probe": the entries from `next` on were sent, and are not known to be lost. */
  isProbeInFlight = false;
  /** An AppendEntries is due even if it carries no entries. */
  wantsAppend = true;
  /** The highest commit index that was sent and that the member can use; below `next`. An empty append raises it. */
  sentCommit = 0n;
  /** The highest read-index sequence of this term that the member acknowledged. */
  readSequence = 0n;
  lastHeardTick: number = NEVER;
  /** The tick at which the connection for appends was first reported as blocked. An answer to an append clears it. */
  blockedTick: number | undefined;
  readonly inflights: Inflights;

  constructor(id: MemberId, next: bigint, inflights: Inflights) {
    this.id = id;
    this.next = next;
    this.inflights = inflights;
  }

  isPaused(): boolean {
    return this.state === "snapshot" || this.paused;
  }

  /** Whether the entries in flight must be answered before more are sent. */
  isWindowFull(): boolean {
    return this.state === "probe" ? this.isProbeInFlight : this.inflights.isFull();
  }

  /** Whether a log that begins at `firstIndex` can't bring the member up to date. */
  needsSnapshot(firstIndex: bigint): boolean {
    return this.state === "snapshot" || this.next < firstIndex;
  }

  /** Appends were probably lost. A new connection must get entries first: an empty append would also pass a blocked link (A19). */
  lostAppends(): void {
    if (this.state === "replicate") this.becomeProbe();
    else this.isProbeInFlight = false;
  }

  becomeProbe(): void {
    // If a snapshot was sent and arrived, the logs agree up to its end.
    const agreed = higher(this.match, this.pendingSnapshotIndex);
    this.#reset("probe");
    this.next = agreed + 1n;
    this.sentCommit = lower(this.sentCommit, agreed);
  }

  becomeReplicate(): void {
    this.#reset("replicate");
    this.next = this.match + 1n;
  }

  becomeSnapshot(index: bigint): void {
    this.#reset("snapshot");
    this.pendingSnapshotIndex = index;
    this.next = index + 1n;
    this.sentCommit = index;
  }

  #reset(state: ProgressState): void {
    this.state = state;
    this.paused = false;
    this.isProbeInFlight = false;
    this.pendingSnapshotIndex = 0n;
    this.inflights.reset();
  }

  /** The member's log agrees up to `index`. Returns whether `match` rose. */
  maybeUpdate(index: bigint): boolean {
    if (index <= this.match) return false;
    this.match = index;
    if (this.next <= index) this.next = index + 1n;
    this.paused = false;
    return true;
  }

  /**
   * The member rejected an append after the entry at `rejected`. The next probe follows `hint`. Returns false if the
   * rejection is outdated.
   */
  maybeDecreaseTo(rejected: bigint, hint: bigint): boolean {
    if (this.state === "replicate") {
      if (rejected <= this.match) return false;
      this.becomeProbe();
      return true;
    }
    // Only one probe is in flight, so only the rejection of the last one counts.
    if (this.next - 1n !== rejected) return false;
    this.next = higher(lower(rejected, hint + 1n), this.match + 1n);
    this.sentCommit = lower(this.sentCommit, this.next - 1n);
    this.paused = false;
    this.isProbeInFlight = false;
    return true;
  }

  /**
   * An AppendEntries was sent with this `commit` and with `bytes` of entries up to `lastIndex`. Without entries,
   * `lastIndex` is next - 1.
   */
  sent(lastIndex: bigint, bytes: number, commit: bigint): void {
    this.wantsAppend = false;
    if (this.state === "probe") {
      this.paused = true;
      this.isProbeInFlight ||= lastIndex >= this.next;
    } else {
      if (lastIndex >= this.next) {
        this.next = lastIndex + 1n;
        this.inflights.add(lastIndex, bytes);
      }
      this.paused = this.inflights.isFull();
    }
    this.sentCommit = higher(this.sentCommit, lower(commit, this.next - 1n));
  }

  /** Whether an append would raise the member's commit index and none is due yet. */
  lacksCommit(commit: bigint): boolean {
    if (this.wantsAppend || this.isPaused()) return false;
    return this.sentCommit < commit && this.sentCommit < this.next - 1n;
  }

  wasHeardWithin(ticks: number, nowTick: number): boolean {
    return nowTick - this.lastHeardTick < ticks;
  }
}
