import { assert } from "../../assert.ts";
import type { FatalError } from "../../errors.ts";
import type { Entry } from "../../raft/types.ts";
import { type GuardOptions, guardWrite, raiseWriteFailure } from "../guard-write.ts";
import { FAILED_DISK_ADVICE } from "../io-error.ts";
import type { LogChange, LogMark, LogMedium } from "../log-medium.types.ts";
import type { BaseConfiguration, LogBounds } from "../log-state.ts";
import type { StorageIdentity, StorageUsage } from "../types.ts";
import type { EntryIndex } from "./entry-index.ts";
import {
  decodeRecord,
  type EncodedFrame,
  encodeFrame,
  type Frame,
  recordBytes,
  sealMaxBytes,
} from "./frame.ts";
import type { Segment, SegmentMaker } from "./segment-maker.ts";

/** A segment with its offset from the beginning of all segments. */
export interface PlacedSegment extends Segment {
  readonly start: number;
}

export interface SegmentLogState {
  /** In order. The last one is written to. */
  readonly segments: PlacedSegment[];
  readonly index: EntryIndex;
  readonly bounds: LogBounds;
  readonly identity: StorageIdentity;
  readonly baseConfiguration: BaseConfiguration | undefined;
  /** The checksum of the last frame. */
  readonly checksum: number;
  /** The offset of the next frame in the last segment; 0 if the segment is empty. */
  readonly end: number;
}

export interface SegmentLogOptions extends GuardOptions {
  readonly maker: SegmentMaker;
  readonly damaged: (what: string) => FatalError;
}

const windowMinBytes = 4096;
const windowMaxBytes = 1024 * 1024;

/** The log as append-only files in `log/`. Each commit is one write, which is durable when it returns. */
export class SegmentLog implements LogMedium {
  readonly compactionStepEntries = Number.MAX_SAFE_INTEGER;
  readonly #options: SegmentLogOptions;
  readonly #segments: PlacedSegment[];
  readonly #index: EntryIndex;
  #bounds: LogBounds;
  #identity: StorageIdentity;
  #baseConfiguration: BaseConfiguration | undefined;
  #checksum: number;
  #end: number;
  /** The frame that was written and is not adopted yet. */
  #written: EncodedFrame | undefined;
  #isWriting = false;
  #hasFailed = false;
  #isClosed = false;

  constructor(options: SegmentLogOptions, state: SegmentLogState) {
    this.#options = options;
    this.#segments = state.segments;
    this.#index = state.index;
    this.#bounds = state.bounds;
    this.#identity = state.identity;
    this.#baseConfiguration = state.baseConfiguration;
    this.#checksum = state.checksum;
    this.#end = state.end;
  }

  get failure(): FatalError | undefined {
    return this.#options.gate.failure;
  }

  get #current(): PlacedSegment {
    return this.#segments.at(-1)!;
  }

  commit({ pending, next }: LogChange): Promise<void> {
    assert(this.#written === undefined, "two commits to the log at a time");
    return this.#guard(async () => {
      let frame = this.#encode({ ...pending, bounds: next });
      if (this.#end > 0 && this.#end + frame.bytes.byteLength + sealMaxBytes > this.#current.sizeBytes) {
        await this.#beginSegment();
        frame = this.#encode({ ...pending, bounds: next });
      }
      await this.#write(frame);
      this.#written = frame;
    });
  }

  async #guard(write: () => Promise<void>): Promise<void> {
    const observed = (): Promise<void> => {
      this.#isWriting = true;
      return write().finally(() => {
        this.#isWriting = false;
      });
    };
    const failureOf = (cause: unknown): Error => raiseWriteFailure(this.#options.gate, cause);
    await guardWrite(this.#options, "log", observed, failureOf).catch((error: unknown) => {
      this.#hasFailed = true;
      throw error;
    });
  }

  /**
   * The first frame of a segment also contains the identity and the configuration, so that earlier segments are not
   * needed.
   */
  #encode(frame: Pick<Frame, "bounds"> & Partial<Frame>): EncodedFrame {
    const isHead = this.#end === 0;
    const { bounds, entries = [], isSeal = false } = frame;
    const identity = frame.identity ?? (isHead ? this.#identity : undefined);
    const baseConfiguration = frame.baseConfiguration ?? (isHead ? this.#baseConfiguration : undefined);
    return encodeFrame(
      { bounds, identity, baseConfiguration, entries, isSeal },
      { salt: this.#current.salt, previous: this.#checksum, durableOffset: this.#end },
    );
  }

  async #write({ bytes, checksum }: EncodedFrame): Promise<void> {
    const segment = this.#current;
    await segment.file.write(bytes, this.#end);
    this.#end += bytes.byteLength;
    this.#checksum = checksum;
    segment.sizeBytes = Math.max(segment.sizeBytes, this.#end);
  }

  /** Creates the next segment before the last frame of the current one refers to it. */
  async #beginSegment(): Promise<void> {
    const last = this.#current;
    const next = await this.#options.maker.take(last.number + 1, last.sizeBytes);
    await this.#write(this.#encode({ bounds: this.#bounds, isSeal: true }));
    this.#segments.push({ ...next, start: last.start + last.sizeBytes });
    this.#end = 0;
  }

  adopt({ pending, next }: LogChange): void {
    const frame = this.#written;
    assert(frame, "a change that was not committed");
    this.#written = undefined;
    this.#index.follow(frame, this.#current.start + this.#end - frame.bytes.byteLength);
    this.#bounds = next;
    this.#identity = pending.identity ?? this.#identity;
    this.#baseConfiguration = pending.baseConfiguration ?? this.#baseConfiguration;
    this.#tidy();
  }

  /** Retires segments without needed entries, and prepares the next segment in time. */
  #tidy(): void {
    const { maker } = this.#options;
    const needed = this.#index.offsetOf(this.#index.firstIndex) ?? this.#current.start;
    while (this.#segments.length > 1 && this.#segments[1]!.start <= needed)
      maker.retire(this.#segments.shift()!);
    const { number, sizeBytes } = this.#current;
    if (2 * this.#end > sizeBytes) maker.prepare(number + 1, sizeBytes);
  }

  mark(index: bigint): LogMark {
    return this.#index.mark(index);
  }

  read(first: bigint, end: bigint, maxBytes: number): readonly Entry[] {
    const offset = this.#index.offsetOf(first);
    assert(offset !== undefined, `entry ${first} is not in the log`);
    const segment = this.#segments.findLast(({ start }) => start <= offset)!;
    const at = offset - segment.start;
    const most = Math.min(Math.max(maxBytes, windowMinBytes), windowMaxBytes);
    let window = this.#readAt(segment, at, most);
    const firstBytes = recordBytes(window, 0) ?? 0;
    if (firstBytes > window.byteLength) window = this.#readAt(segment, at, firstBytes);
    const found: Entry[] = [];
    for (let index = first; index < end; index++) {
      const begin = this.#index.offsetOf(index)! - offset;
      const bytes = recordBytes(window, begin);
      if (found.length > 0 && (bytes === undefined || begin + bytes > window.byteLength)) break;
      found.push(this.#decode(window, begin, index));
    }
    return found;
  }

  #readAt({ file, sizeBytes, number }: PlacedSegment, at: number, length: number): Buffer {
    // The length may be damaged, so it must not determine how much memory is allocated.
    const window = Buffer.allocUnsafeSlow(Math.min(length, sizeBytes - at));
    try {
      return window.subarray(0, file.readNow(window, at));
    } catch (cause) {
      // A volume that is out of reach fails in the same way as a bad sector. The next start reads the whole log.
      const message = `segment ${number} of log/ cannot be read (${(cause as Error).message}): ${FAILED_DISK_ADVICE}`;
      throw this.#options.gate.raise("diskFailed", message, cause);
    }
  }

  #decode(window: Buffer, at: number, index: bigint): Entry {
    const record = recordBytes(window, at) === undefined ? "checksum" : decodeRecord(window, at, index);
    if (typeof record === "object") return record.entry;
    if (record === "checksum") throw this.#options.damaged(`entry ${index} does not match its checksum`);
    throw this.#options.gate.raise("unknownFormat", `log/: entry ${index} has an unknown format`);
  }

  usage(): StorageUsage {
    let fileBytes = this.#options.maker.spareBytes;
    for (const { sizeBytes } of this.#segments) fileBytes += sizeBytes;
    const unusedBytes = this.#options.maker.spareBytes + this.#current.sizeBytes - this.#end;
    return { usedBytes: fileBytes - unusedBytes, fileBytes };
  }

  /**
   * Writes a last frame which states that all frames before it are durable, so that later damage is not taken for an
   * incomplete write.
   */
  async close(): Promise<void> {
    // A write on a frozen disk may never finish. The process ends anyway.
    if (this.#isClosed || this.#isWriting) return;
    this.#isClosed = true;
    const isWhole = !this.failure && !this.#hasFailed && this.#end > 0;
    if (isWhole) await this.#guard(() => this.#write(this.#encode({ bounds: this.#bounds })));
    await this.#options.maker.close();
    for (const { file } of this.#segments) await file.close();
  }
}
