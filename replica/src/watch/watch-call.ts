import { eventBytes, OutputQueue } from "./output-queue.ts";
import type { Watch, WatchEvent } from "./watch.ts";

/** The outputs of a call, in this order. */
export type WatchOutput =
  | { readonly type: "started"; readonly id: number; readonly start: number }
  | {
      readonly type: "events";
      readonly id: number;
      /** The revision of the last event. */
      readonly revision: number;
      /** The array belongs to the caller that takes the output. */
      readonly events: WatchEvent[];
      /** More events of this revision follow. */
      readonly partial: boolean;
      readonly bytes: number;
    }
  /**
   * The watch with this id has been sent every change up to this revision. Without an id, this applies to every watch
   * of the call.
   */
  | { readonly type: "progress"; readonly id?: number; readonly revision: number }
  /**
   * The history that the watch needs is compacted. Changes are available from `keptFrom` on. This is the last output of
   * a watch. For a watch that can't start, it is the only one.
   */
  | { readonly type: "compacted"; readonly id: number; readonly keptFrom: number };

/** A note that the user of a stream has inserted between its outputs. */
export interface WatchNote<Note = unknown> {
  readonly type: "note";
  readonly id?: undefined;
  readonly note: Note;
}

export interface WatchCallOptions {
  /** The call accepts no more events while it holds this many bytes. */
  readonly maxBytes: () => number;
  /** The additional size for the rest of a revision of which the call holds a part. */
  readonly messageMaxBytes: number;
  /**
   * Each revision up to this size is sent in one output, and no other output comes between the parts of a larger one.
   * Undefined: revisions above `messageMaxBytes` are sent in parts, with outputs of other watches in between. The
   * limit may change.
   */
  readonly revisionMaxBytes?: (call: WatchCall) => number;
  /**
   * Called before a revision is split, and may raise `revisionMaxBytes`. If it returns false, the watch waits for
   * `Watches.retryClaims`, and then reads the revision again.
   */
  readonly claimMemory?: (watch: Watch, revision: number) => boolean;
  /** Called when there is an output to take. */
  readonly wake: () => void;
}

/** The watches of one caller, and the outputs that it has not taken yet. */
export class WatchCall {
  readonly #options: WatchCallOptions;
  readonly #outputs: OutputQueue;
  readonly watches: Map<number, Watch> = new Map();
  /** Watches that wait for space. */
  readonly parked: Set<Watch> = new Set();
  /** Watches that wait for the memory for a large revision. */
  readonly claiming: Set<Watch> = new Set();
  /** The watch that had not caught up at the last check. It is checked first. */
  late: Watch | undefined;
  #bytes = 0;

  constructor(options: WatchCallOptions) {
    this.#options = options;
    this.#outputs = new OutputQueue(this.hasWholeRevisions);
  }

  get hasWholeRevisions(): boolean {
    return this.#options.revisionMaxBytes !== undefined;
  }

  /** A larger revision is sent in parts. */
  get revisionMaxBytes(): number {
    const { revisionMaxBytes, messageMaxBytes } = this.#options;
    return revisionMaxBytes === undefined ? messageMaxBytes : revisionMaxBytes(this);
  }

  /** Returns false if the watch must wait. */
  claimMemory(watch: Watch, revision: number): boolean {
    return this.#options.claimMemory?.(watch, revision) ?? true;
  }

  /** Whether the caller has taken enough outputs for all watches to continue. */
  get hasCaughtUp(): boolean {
    return this.#bytes <= this.#options.maxBytes() / 2;
  }

  /** The size of all events that the call holds, including those that its watches still collect. */
  get bytes(): number {
    return this.#bytes;
  }

  /** The size of the events of the next output. */
  get nextBytes(): number {
    return this.#outputs.nextBytes;
  }

  /** The watch with the rest of a revision whose first parts were already sent. */
  get openWatch(): Watch | undefined {
    const { openId } = this.#outputs;
    return openId === undefined ? undefined : this.watches.get(openId);
  }

  /** `isInRevision`: the events belong to a revision of which the watch holds a part. */
  hasRoom(watch: Watch, isInRevision: boolean): boolean {
    const maxBytes = this.#options.maxBytes();
    // The outputs of other watches are taken later, so they can't make space for this one.
    if (this.#outputs.openId === watch.target.id) return this.#outputs.bytes < maxBytes;
    if (!isInRevision) return this.#bytes < maxBytes;
    // Only the taking of an output resumes a watch. So the watch that holds all events goes on, even if the limits shrink.
    return this.#bytes === watch.bytes || this.#bytes < maxBytes + this.revisionMaxBytes;
  }

  /** Removes the watches from `parked` that can continue, because the caller has taken enough outputs. */
  resume(): readonly Watch[] {
    if (this.parked.size === 0) return [];
    const enoughBytes = this.#options.maxBytes() / 2;
    const { openWatch } = this;
    if (this.hasCaughtUp) {
      const resumed = [...this.parked];
      this.parked.clear();
      return resumed;
    }
    const isNext = openWatch !== undefined && this.#outputs.bytes <= enoughBytes;
    return isNext && this.parked.delete(openWatch) ? [openWatch] : [];
  }

  reserve(bytes: number): void {
    this.#bytes += bytes;
  }

  push(output: WatchOutput | WatchNote): void {
    this.#outputs.push(output);
    this.#options.wake();
  }

  /** The progress of all watches. A progress that was not taken yet is replaced. */
  pushProgress(revision: number): void {
    this.#outputs.pushProgress(revision);
    this.#options.wake();
  }

  /** The progress of single watches. A slow caller gets at most one per watch. */
  pushProgressOf(watches: Iterable<Watch>): void {
    const waiting = new Set<number | undefined>([this.#outputs.openId]);
    for (const output of this.#outputs) if (output.type === "progress") waiting.add(output.id);
    for (const { target, sentThrough } of watches) {
      if (!waiting.has(target.id)) this.push({ type: "progress", id: target.id, revision: sentThrough });
    }
  }

  take(): WatchOutput | WatchNote | undefined {
    const output = this.#outputs.take();
    if (output !== undefined) this.#bytes -= eventBytes(output);
    return output;
  }

  /** Removes the outputs of a watch. Returns false if there were none. */
  drop(id: number): boolean {
    let isThere = false;
    for (const output of this.#outputs) {
      if (output.id !== id) continue;
      isThere = true;
      this.#bytes -= eventBytes(output);
    }
    if (isThere || this.#outputs.openId === id) this.#outputs.drop(id);
    return isThere;
  }
}
