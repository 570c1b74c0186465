import type { WatchReading } from "../metrics/reading.ts";
import { eventBytes } from "../watch/output-queue.ts";
import { spanOfRange } from "../watch/range-index.ts";
import { WatchCall, type WatchCallOptions, type WatchNote, type WatchOutput } from "../watch/watch-call.ts";
import { Watches } from "../watch/watches.ts";
import type { Clock } from "./clock.ts";
import type { ReplicaConfig } from "./config.ts";
import type { RuntimeLimits } from "./limits.ts";
import { ReplicaError, type WatchRequest, type WatchRequestTarget, type WatchStream } from "./replica-api.ts";
import { RevisionRoom } from "./revision-room.ts";
import type { RuntimeMetrics } from "./runtime-metrics.ts";
import { TIMER_MAX_MS } from "./setting-types.ts";
import type { StateMachine } from "./state-machine.ts";
import { type PacedMessage, WatchPacer } from "./watch-pacer.ts";

interface WatchDeskParts {
  readonly clock: Clock;
  readonly config: Pick<ReplicaConfig, "watchesMax" | "watchesPerStreamMax" | "watchProgressIntervalMs">;
  readonly limits: RuntimeLimits;
  readonly metrics: RuntimeMetrics;
  readonly machine: Pick<StateMachine, "store">;
  /** Whether this member has had no leader, or no connection to it, for three election timeouts. */
  readonly isLongCutOff: () => boolean;
  readonly isFarBehind: () => boolean;
  /** A member whose disk has stalled acknowledges nothing, so the leader soon sends it no more entries. */
  readonly isDiskStalled: () => boolean;
  /** Called if the store can't be read. The process must exit then. */
  readonly failed: (error: unknown) => void;
}

/**
 * Serves watches from the applied state of this member. New changes are read at the end of a turn of the event loop.
 * Older history is read in limited steps between turns, so a write never waits for a watch.
 */
export class WatchDesk {
  readonly pacer: WatchPacer;
  readonly #parts: WatchDeskParts;
  readonly #watches: Watches;
  readonly #revisionRoom: RevisionRoom;
  readonly #streams = new Set<OpenStream>();
  /** Streams that wait for the answer to `requestProgress`. */
  readonly #asking = new Set<OpenStream>();
  #isStepDue = false;
  #closed: ReplicaError | undefined;

  constructor(parts: WatchDeskParts) {
    const { machine, limits } = parts;
    this.#parts = parts;
    this.pacer = new WatchPacer(parts.clock, limits);
    this.#revisionRoom = new RevisionRoom({
      clock: parts.clock,
      limits,
      streams: () => this.#streams.size,
      resume: (call) => {
        this.#watches.retryClaims(call);
        this.#continue();
      },
    });
    this.#watches = new Watches(machine.store, { messageMaxBytes: limits.watchMessageMaxBytes });
  }

  reading(): WatchReading {
    let waiting = 0;
    for (const { call } of this.#streams) waiting += call.parked.size + call.claiming.size;
    return { open: this.#watches.size, max: this.#parts.config.watchesMax, waiting };
  }

  /** Whether a caller has only a part of a revision. Some clients of etcd miss the rest if their stream ends then. */
  get isInRevision(): boolean {
    for (const stream of this.#streams) if (stream.isInRevision) return true;
    return false;
  }

  /** Throws ReplicaError. */
  open<Note>(request: WatchRequest): WatchStream<Note> {
    if (this.#closed !== undefined) throw this.#closed;
    const { targets, progressIntervalMs } = request;
    this.#refuseTooMany(0, targets.length);
    const { config, limits } = this.#parts;
    const stream = new OpenStream(this, request, {
      maxBytes: () => Math.min(limits.watchStreamMaxBytes, limits.watchStreamsMaxBytes / this.#streams.size),
      messageMaxBytes: limits.watchMessageMaxBytes,
      ...(request.isInteractive && {
        revisionMaxBytes: (call) => this.#revisionRoom.maxBytes(call),
        claimMemory: (watch, revision) => this.#revisionRoom.claim(watch, revision),
      }),
    });
    this.#streams.add(stream);
    this.#add(stream, targets);
    this.#tellProgress(stream, progressIntervalMs ?? config.watchProgressIntervalMs);
    // The notes in this stream are only those that the caller inserts.
    return stream as WatchStream<unknown> as WatchStream<Note>;
  }

  /** See {@link WatchStream.add}. */
  add(stream: OpenStream, target: WatchRequestTarget): void {
    const { watches } = stream.call;
    this.#refuseTooMany(watches.size, 1);
    if (watches.has(target.id)) {
      const message = `another watch of this stream has the id ${target.id}`;
      throw new ReplicaError("invalid-argument", message, { detail: { subject: "id" } });
    }
    this.#add(stream, [target]);
  }

  #add({ call, request }: OpenStream, targets: readonly WatchRequestTarget[]): void {
    const { store } = this.#parts.machine;
    this.#watches.follow(store);
    const newest = Number(store.revision);
    for (const { range, ...target } of targets) {
      const start = target.start ?? newest + 1;
      const progressFrom = request.isInteractive ? (target.start ?? newest) : start - 1;
      this.#watches.add(store, { ...target, span: spanOfRange(range), start, progressFrom }, call);
    }
    this.#continue();
  }

  /** See {@link WatchStream.cancel}. */
  cancel({ call }: OpenStream, id: number): boolean {
    const isCancelled = this.#watches.cancel(call, id);
    this.#revisionRoom.shrank(call);
    this.#answerProgress();
    this.#continue();
    return isCancelled;
  }

  /**
   * A small output counts as one message with the outputs behind it. If each of them waited for all other streams, a
   * stream with many small events would fall ever further behind.
   */
  nextMessage({ call }: OpenStream): PacedMessage {
    const bytes = call.nextBytes;
    const { watchStreamsMaxBytes, watchSmallMessageMaxBytes } = this.#parts.limits;
    const shareBytes = Math.max(
      watchSmallMessageMaxBytes,
      Math.floor(watchStreamsMaxBytes / this.#streams.size),
    );
    if (bytes <= watchSmallMessageMaxBytes)
      return { bytes: Math.min(call.bytes, shareBytes), excessBytes: 0 };
    return { bytes, excessBytes: Math.max(0, bytes - shareBytes) };
  }

  take({ call }: OpenStream): WatchOutput | WatchNote | undefined {
    const output = this.#watches.take(call);
    if (output === undefined) return undefined;
    this.#revisionRoom.shrank(call, eventBytes(output));
    const { metrics } = this.#parts;
    if (output.type === "events") metrics.watchEvents.increment(output.events.length);
    if (output.type === "compacted") metrics.watchesCompacted.increment();
    this.#continue();
    return output;
  }

  sent({ call }: OpenStream): void {
    this.#revisionRoom.sent(call);
  }

  closed(stream: OpenStream): void {
    this.#watches.remove(stream.call);
    this.#revisionRoom.forget(stream.call);
    this.#streams.delete(stream);
    this.#asking.delete(stream);
  }

  #refuseTooMany(present: number, added: number): void {
    const { watchesMax, watchesPerStreamMax } = this.#parts.config;
    if (present + added > watchesPerStreamMax) {
      throw tooMany(
        "watches_per_stream_max",
        watchesPerStreamMax,
        "watch a prefix instead of keys, or spread them over several calls or clients",
      );
    }
    if (this.#watches.size + added > watchesMax) {
      throw tooMany(
        "watches_max",
        watchesMax,
        "close some, watch a prefix instead of keys, or ask another member",
      );
    }
  }

  /** Whether this member may lack new changes. It reports no progress then, so that clients move to another one. */
  get #isStale(): boolean {
    return this.#parts.isLongCutOff() || this.#parts.isFarBehind() || this.#parts.isDiskStalled();
  }

  #tellProgress(stream: OpenStream, intervalMs: number): void {
    const { clock, machine } = this.#parts;
    stream.cancelTimer = clock.after(Math.min(intervalMs, TIMER_MAX_MS), () => {
      this.#watches.follow(machine.store);
      if (!this.#isStale) this.#reportProgress(stream);
      this.#tellProgress(stream, intervalMs);
    });
  }

  #reportProgress({ call, request }: OpenStream): void {
    if (request.isInteractive) {
      this.#watches.reportIdle(call);
      return;
    }
    const revision = this.#watches.sentThrough(call);
    if (revision !== undefined) call.pushProgress(revision);
  }

  /** See {@link WatchStream.requestProgress}. */
  requestProgress(stream: OpenStream): void {
    if (stream.call.watches.size === 0) return;
    this.#asking.add(stream);
    this.#watches.follow(this.#parts.machine.store);
    this.#answerProgress();
    this.#continue();
  }

  /**
   * Answers the streams that have caught up. etcd ignores a request from a stream that has not, and its callers repeat
   * it: the API server of Kubernetes every 100 ms. A later answer is equally correct. Under constant writes it arrives
   * sooner than with repeated requests, because a stream has rarely caught up at the moment of a request.
   */
  #answerProgress(): void {
    if (this.#asking.size === 0 || this.#isStale) return;
    for (const stream of this.#asking) {
      const revision = this.#watches.caughtUpThrough(stream.call);
      if (revision === undefined) continue;
      this.#asking.delete(stream);
      stream.call.pushProgress(revision);
    }
  }

  /** Called at the end of a turn, when the store may have new revisions. */
  turnEnded(): void {
    if (this.#parts.isLongCutOff()) this.#endWithoutLeader();
    if (this.#watches.size === 0) return;
    const { store } = this.#parts.machine;
    this.#watches.follow(store);
    // The same turn may remove compacted history. An entry right after the changes may have compacted them.
    if (store.compactionPending && this.#watches.isBehind) this.#step();
    this.#answerProgress();
    this.#continue();
  }

  #endWithoutLeader(): void {
    const message =
      "this member has had no leader for three election timeouts: use another member for the watch";
    const error = new ReplicaError("no-leader", message);
    for (const stream of this.#streams) if (stream.request.needsLeader) stream.fail(error);
  }

  #continue(): void {
    if (this.#isStepDue || !this.#watches.isBehind) return;
    this.#isStepDue = true;
    this.#parts.clock.soon(() => {
      this.#isStepDue = false;
      if (this.#closed !== undefined) return;
      try {
        this.#step();
        this.#answerProgress();
      } catch (error) {
        this.#parts.failed(error);
        return;
      }
      this.#continue();
    });
  }

  #step(): void {
    const { clock, machine, limits } = this.#parts;
    const time = { clock, maxMs: limits.watchStepMaxMs };
    const budget = { maxRecords: limits.watchStepMaxRecords, maxBytes: limits.watchStepMaxBytes, time };
    this.#watches.step(machine.store, budget);
  }

  /** Ends every stream with this error. */
  close(error: ReplicaError): void {
    this.#closed = error;
    for (const stream of this.#streams) stream.fail(error);
  }
}

function tooMany(subject: string, limit: number, advice: string): ReplicaError {
  return new ReplicaError("limit-exceeded", `${subject} (${limit}) is reached: ${advice}`, {
    detail: { subject, limit },
  });
}

/** The stream that a caller uses. */
class OpenStream implements WatchStream<unknown> {
  readonly request: WatchRequest;
  readonly call: WatchCall;
  readonly #desk: WatchDesk;
  #wake: () => void = () => {};
  #error: ReplicaError | undefined;
  #isClosed = false;
  /** The message that waits for its turn, or that the caller is sending. */
  #message: PacedMessage | undefined;
  /** Bytes of later outputs that the pacer has counted with an earlier one. */
  #countedBytes = 0;
  /** Whether the last output was a part of a revision that an interactive caller expects to be whole. */
  #isAfterPart = false;
  /** From the first such part until the last one is sent, which is when the caller asks for the next output. */
  isInRevision = false;
  cancelTimer: () => void = () => {};

  constructor(desk: WatchDesk, request: WatchRequest, options: Omit<WatchCallOptions, "wake">) {
    this.#desk = desk;
    this.request = request;
    this.call = new WatchCall({ ...options, wake: () => this.#wake() });
  }

  async next(): Promise<WatchOutput | WatchNote | undefined> {
    this.#endMessage();
    this.#desk.sent(this);
    this.isInRevision = this.#isAfterPart;
    for (;;) {
      if (this.#error !== undefined) throw this.#error;
      if (this.#isClosed) return undefined;
      const turn = this.#message === undefined ? this.#beginMessage() : undefined;
      if (turn !== undefined) {
        await turn;
        continue;
      }
      const output = this.#desk.take(this);
      if (output !== undefined) {
        this.#isAfterPart = this.call.hasWholeRevisions && output.type === "events" && output.partial;
        this.isInRevision ||= this.#isAfterPart;
        return output;
      }
      if (this.call.watches.size === 0 && !this.request.isInteractive) return undefined;
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
      });
    }
  }

  #beginMessage(): Promise<void> | undefined {
    const { nextBytes } = this.call;
    if (nextBytes <= this.#countedBytes) {
      this.#countedBytes -= nextBytes;
      return undefined;
    }
    this.#message = this.#desk.nextMessage(this);
    this.#countedBytes = this.#message.bytes - nextBytes;
    return this.#desk.pacer.begin(this.#message);
  }

  #endMessage(): void {
    if (this.#message !== undefined) this.#desk.pacer.end(this.#message);
    this.#message = undefined;
  }

  add(target: WatchRequestTarget): void {
    if (!this.#isClosed) this.#desk.add(this, target);
  }

  cancel(id: number): boolean {
    if (this.#isClosed) return false;
    const { nextBytes } = this.call;
    const isCancelled = this.#desk.cancel(this, id);
    if (this.call.nextBytes !== nextBytes) this.#endMessage();
    this.#wake();
    return isCancelled;
  }

  insert(note: unknown): void {
    if (!this.#isClosed) this.call.push({ type: "note", note });
  }

  requestProgress(): void {
    if (!this.#isClosed) this.#desk.requestProgress(this);
  }

  fail(error: ReplicaError): void {
    this.#error = error;
    this.close();
  }

  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#endMessage();
    this.cancelTimer();
    this.#desk.closed(this);
    this.#wake();
  }
}
