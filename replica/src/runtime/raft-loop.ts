import type { RawNode } from "../raft/raw-node.ts";
import type {
  AppendEntries,
  Entry,
  InstallSnapshot,
  Message,
  Ready,
  SnapshotMetadata,
  SoftState,
} from "../raft/types.ts";
import type { Clock } from "./clock.ts";
import type { RuntimeLimits } from "./limits.ts";
import type { LinearizableReads } from "./linearizable-reads.ts";
import type { Proposals } from "./proposals.ts";
import type { RequestStages } from "./request-stages.ts";
import type { WriteQueue } from "./write-queue.ts";

/** The effects of the loop. None may throw. An error in them is fatal to the process. */
export interface RaftLoopEffects {
  send(messages: readonly Message[]): void;
  offerSnapshot(message: InstallSnapshot): void;
  /** The error that ends this member if the leader has another history. The core then does not get the append. */
  conflictWith(message: AppendEntries): Error | undefined;
  /** Resolves when hard state and entries are durable. Calls are carried out in order. */
  append(ready: Ready): Promise<void>;
  /** Called when a Ready is durable, with the time since its turn. */
  appended(ready: Ready, tookMs: number): void;
  /**
   * Replaces the store by a received snapshot and resets the log, durably, after `previous` has resolved. Called in the
   * turn in which the core hands out the snapshot, so that its file can be claimed at once (A16).
   */
  install(snapshot: SnapshotMetadata, previous: Promise<void>): Promise<void>;
  /** Applies one committed entry and answers its callers. Returns false if it must be called again in another turn. */
  apply(entry: Entry): boolean;
  /** False while the changes applied in memory wait for the disk. */
  canApply(): boolean;
  /** Whether this member has been without a leader for longer than an election takes. */
  isCutOff(): boolean;
  softStateChanged(state: SoftState): void;
  /** Called at the end of every turn. Returns the time at which it has work again, on the clock of the loop. */
  turnEnded(nowMs: number): number;
  failed(error: unknown): void;
}

interface LoopParts {
  readonly node: RawNode;
  readonly queue: WriteQueue;
  readonly proposals: Proposals;
  readonly reads: LinearizableReads;
  readonly effects: RaftLoopEffects;
  readonly stages?: RequestStages;
  readonly clock: Clock;
  readonly limits: RuntimeLimits;
  /** Most ticks that may pass without a turn. */
  readonly sleepMaxTicks: number;
}

/**
 * The loop that owns the core. Incoming messages and tasks wait until the next turn. A turn passes them to the core,
 * takes every Ready and starts its effects. Disk writes continue during further turns, and their completion is handled
 * in a later one.
 *
 * Between turns the loop sleeps until a tick, a deadline of a caller or the effects are due. The ticks that passed
 * meanwhile are handled first in the next turn.
 */
export class RaftLoop {
  readonly #parts: LoopParts;
  #messages: Message[] = [];
  #tasks: (() => void)[] = [];
  /** Entries that are committed and not yet applied. */
  #committed: Entry[] = [];
  /** Disk writes in progress, in order. */
  readonly #writing: {
    readonly ready: Ready;
    readonly sinceMs: number;
    readonly write: Promise<void>;
    isDurable: boolean;
  }[] = [];
  /** The last installation of a snapshot. Later appends wait for it. */
  #installing: Promise<void> | undefined;
  #lastTickMs: number;
  #scheduled = false;
  #turns = 0;
  /** The end of the sleep if nothing arrives before. */
  #wakeMs = 0;
  /** The time of the timer, which is never after `#wakeMs`. */
  #timerMs = 0;
  #cancelTimer: (() => void) | undefined;
  #stopped = false;
  #closed: Error | undefined;
  /** Rejects the callers of `ask` whose tasks have not run. */
  readonly #asking = new Set<(error: Error) => void>();

  constructor(parts: LoopParts) {
    this.#parts = parts;
    this.#lastTickMs = parts.clock.nowMs();
  }

  start(): void {
    this.schedule();
  }

  stop(): void {
    this.#stopped = true;
    this.#cancelTimer?.();
    this.#cancelTimer = undefined;
  }

  /** Stops the loop and rejects waiting callers of `ask`. */
  close(error: Error): void {
    this.stop();
    this.#closed = error;
    for (const reject of this.#asking) reject(error);
    this.#asking.clear();
  }

  /** Resolves when all disk writes have ended, including those that wait for an installation. */
  async written(): Promise<void> {
    await Promise.allSettled(this.#writing.map(({ write }) => write));
  }

  receive(messages: readonly Message[]): void {
    for (const message of messages) this.#messages.push(message);
    this.schedule();
  }

  /** Runs a task with access to the core in the next turn. */
  run(task: () => void): void {
    this.#tasks.push(task);
    this.schedule();
  }

  /** Like `run`, but returns the result. Rejects if the loop has ended. */
  ask<T>(task: () => T): Promise<T> {
    if (this.#closed !== undefined) return Promise.reject(this.#closed);
    return new Promise((resolve, reject) => {
      this.#asking.add(reject);
      this.run(() => {
        this.#asking.delete(reject);
        try {
          resolve(task());
        } catch (error) {
          reject(error);
        }
      });
    });
  }

  schedule(): void {
    if (this.#scheduled || this.#stopped) return;
    this.#scheduled = true;
    this.#parts.clock.soon(() => {
      this.#scheduled = false;
      if (this.#stopped) return;
      try {
        this.#turn();
      } catch (error) {
        this.stop();
        this.#parts.effects.failed(error);
      }
    });
  }

  /** The number of turns. It grows several times a second, even when the member is idle. */
  get turns(): number {
    return this.#turns;
  }

  /** The start of the oldest disk write in progress; undefined if there is none. */
  get writingSinceMs(): number | undefined {
    return this.#writing[0]?.sinceMs;
  }

  /** Whether so many disk writes are in progress that a leader proposes no further entry. */
  get waitsForDisk(): boolean {
    return this.#writing.length >= this.#parts.limits.appendsUnderWayMax;
  }

  /** Schedules the next turn for the time when something is due. */
  #sleep(nowMs: number, effectsDueMs: number): void {
    const { node, queue, reads, limits, sleepMaxTicks } = this.#parts;
    const callersWait = queue.unanswered > 0 || reads.pending > 0;
    const ticks = callersWait ? 1 : Math.min(node.ticksUntilDue(), sleepMaxTicks);
    this.#wakeMs = Math.min(this.#lastTickMs + ticks * limits.tickMs, Math.max(effectsDueMs, nowMs));
    if (this.#cancelTimer !== undefined && this.#timerMs <= this.#wakeMs) return;
    this.#cancelTimer?.();
    this.#startTimer(nowMs);
  }

  /** A timer that fires too early is started again, which is cheaper than changing it in every turn. */
  #startTimer(nowMs: number): void {
    const { clock } = this.#parts;
    this.#timerMs = this.#wakeMs;
    this.#cancelTimer = clock.after(Math.max(1, Math.ceil(this.#wakeMs - nowMs)), () => {
      this.#cancelTimer = undefined;
      const firedMs = clock.nowMs();
      if (firedMs < this.#wakeMs) this.#startTimer(firedMs);
      else this.schedule();
    });
  }

  #turn(): void {
    const { clock, node, proposals, reads, effects } = this.#parts;
    this.#turns += 1;
    this.#tick();
    const messages = this.#messages;
    this.#messages = [];
    for (const message of messages) {
      const conflict = message.type === "AppendEntries" ? effects.conflictWith(message) : undefined;
      if (conflict !== undefined) throw conflict;
      node.step(message);
    }
    const tasks = this.#tasks;
    this.#tasks = [];
    for (const task of tasks) task();
    if (node.role === "leader" && !this.waitsForDisk) {
      proposals.proposeWaiting((data) => node.propose(data));
    }
    reads.request((requestId) => node.readIndex(requestId));
    this.#drainReady();
    this.#applyCommitted();
    if (this.#stopped) return;
    const nowMs = clock.nowMs();
    this.#sleep(nowMs, effects.turnEnded(nowMs));
  }

  #tick(): void {
    const { clock, node, reads, limits, effects } = this.#parts;
    const nowMs = clock.nowMs();
    const due = Math.floor((nowMs - this.#lastTickMs) / limits.tickMs);
    if (due <= 0) return;
    const slept = Math.max(1, Math.ceil((this.#wakeMs - this.#lastTickMs) / limits.tickMs));
    const most = slept - 1 + limits.catchUpMaxTicks;
    this.#lastTickMs = due > most ? nowMs : this.#lastTickMs + due * limits.tickMs;
    for (let i = 0; i < Math.min(due, most); i += 1) node.tick();
    reads.expire(nowMs, effects.isCutOff());
  }

  #drainReady(): void {
    const { node } = this.#parts;
    while (node.hasReady()) this.#handle(node.ready());
  }

  #handle(ready: Ready): void {
    const { effects, reads, stages } = this.#parts;
    if (ready.softState !== undefined) effects.softStateChanged(ready.softState);
    this.#send(ready.messages);
    if (ready.appendToken !== undefined) this.#persist(ready);
    if (ready.committedEntries.length > 0) stages?.committed(ready.committedEntries);
    for (const entry of ready.committedEntries) this.#committed.push(entry);
    reads.confirmed(ready.readStates);
    reads.failed(ready.readFailures);
  }

  #send(messages: readonly Message[]): void {
    if (messages.length === 0) return;
    const { effects } = this.#parts;
    if (!messages.some((message) => message.type === "InstallSnapshot")) {
      effects.send(messages);
      return;
    }
    effects.send(messages.filter((message) => message.type !== "InstallSnapshot"));
    for (const message of messages) if (message.type === "InstallSnapshot") effects.offerSnapshot(message);
  }

  #persist(ready: Ready): void {
    const { clock, node, effects, stages } = this.#parts;
    const flushed = stages?.flushing(ready.entries);
    const sinceMs = clock.nowMs();
    const write = this.#write(ready);
    const writing = { ready, sinceMs, write, isDurable: false };
    this.#writing.push(writing);
    write
      .then(() => {
        writing.isDurable = true;
        effects.appended(ready, clock.nowMs() - sinceMs);
        flushed?.();
        // Because of an installation, promises may resolve in another order than the writes. The core must be notified
        // in order.
        while (this.#writing[0]?.isDurable) this.#isDurable(this.#writing.shift()!.ready);
        // A follower has nothing more to do until the leader sends the new commit index, unless it already knows it.
        if (node.role !== "follower" || node.hasReady()) this.schedule();
      })
      .catch((error: unknown) => effects.failed(error));
  }

  /** The core learns it together with the peers, so that it never knows less than them. */
  #isDurable(ready: Ready): void {
    if (this.#stopped) return;
    this.#parts.node.appended(ready.appendToken!);
    if (ready.messagesAfterAppend.length > 0) this.#parts.effects.send(ready.messagesAfterAppend);
  }

  #write(ready: Ready): Promise<void> {
    const { effects } = this.#parts;
    const before = this.#installing;
    if (ready.snapshot === undefined) {
      return before === undefined ? effects.append(ready) : before.then(() => effects.append(ready));
    }
    const { snapshot } = ready;
    // Appends during the installation wait for it, including its own append. The log may write both at once, but this
    // one becomes durable first.
    const installed: Promise<void> = effects
      .install(snapshot, before ?? Promise.resolve())
      .then(() => effects.append(ready))
      .then(() => {
        if (this.#installing === installed) this.#installing = undefined;
        this.run(() => this.#installed(snapshot));
      });
    this.#installing = installed;
    return installed;
  }

  #installed(snapshot: SnapshotMetadata): void {
    const { proposals } = this.#parts;
    this.#committed = this.#committed.filter((entry) => entry.index > snapshot.index);
    proposals.skipped(snapshot.index);
  }

  #applyCommitted(): void {
    const { clock, node, reads, effects, limits } = this.#parts;
    if (this.#installing !== undefined) return;
    const endMs = clock.nowMs() + limits.applyTurnMaxMs;
    let bytes = 0;
    let applied: bigint | undefined;
    let count = 0;
    while (count < this.#committed.length && effects.canApply()) {
      const entry = this.#committed[count]!;
      if (!effects.apply(entry)) {
        this.schedule();
        break;
      }
      count += 1;
      bytes += entry.data.length;
      applied = entry.index;
      if (bytes >= limits.applyTurnMaxBytes || clock.nowMs() >= endMs) break;
    }
    if (applied !== undefined) {
      this.#committed.splice(0, count);
      node.applied(applied);
      // The core may hand out more entries now.
      this.#drainReady();
      if (this.#committed.length > 0 && effects.canApply()) this.schedule();
    }
    reads.serve(node.appliedIndex);
  }
}
