import type { FatalReason } from "../../errors.ts";
import { type BaseConfiguration, emptyBounds, type LogBounds } from "../log-state.ts";
import type { StorageIdentity } from "../types.ts";
import { EntryIndex } from "./entry-index.ts";
import { decodeFrame, type FoundFrame, wasDurable } from "./frame.ts";

export interface SegmentImage {
  readonly number: number;
  readonly salt: Uint8Array;
  readonly bytes: Buffer;
  /** The offset of the segment from the beginning of all segments. */
  readonly start: number;
}

export interface LogFault {
  readonly reason: Extract<FatalReason, "corruptLog" | "unknownFormat">;
  readonly what: string;
  /** Whether the log is intact but ends before its commit index. Only the frames of an unfinished move do that. */
  readonly isUnfinishedCopy?: boolean;
}

/**
 * Reads the frames of a log, segment by segment, and tracks its state. An incomplete write at the end of a segment is
 * ignored; an invalid write that a later one relied on is damage ("Protocol-Aware Recovery for Consensus-Based
 * Storage", FAST '18).
 */
export class LogReplay {
  readonly index = new EntryIndex();
  identity: StorageIdentity | undefined;
  baseConfiguration: BaseConfiguration | undefined;
  bounds: LogBounds = emptyBounds;
  /** The checksum of the last frame. The next frame refers to it. */
  checksum = 0;
  /** The number of the segment with the last frame; undefined if there was no frame. */
  segment: number | undefined;
  /** The beginning and the end of the last frame in its segment. */
  begin = 0;
  end = 0;
  /** Whether the last frame has entries. */
  hasEntries = false;
  isSealed = false;
  /** The fault in the last segment that was read. */
  #fault: LogFault | undefined;
  /** The fault before the state was taken from the first frame of a later segment. */
  #earlier: LogFault | undefined;

  /** Reads the next segment, or continues in the same one after its last frame. */
  read(image: SegmentImage): void {
    const { number, salt, bytes, start } = image;
    let at = number === this.segment ? this.end : 0;
    for (;;) {
      const frame = decodeFrame(bytes, at, salt);
      if (frame === "bad") break;
      if (frame === "format") {
        this.#fail("unknownFormat", `segment ${number} has an unknown format at ${at}`);
        return;
      }
      if (at === 0) this.#begin(frame);
      else if (frame.previous !== this.checksum) break;
      this.#follow(frame, start + at);
      this.begin = at;
      at += frame.byteLength;
      this.segment = number;
      this.end = at;
      if (frame.isSeal) return;
    }
    if (wasDurable(bytes, at, salt)) {
      this.#fail("corruptLog", `segment ${number} is damaged at ${at}`);
    }
  }

  /**
   * The first frame of a segment contains the complete state, so a log whose older entries are compacted can begin
   * there.
   */
  #begin(frame: FoundFrame): void {
    const follows = this.#fault === undefined && this.isSealed && frame.previous === this.checksum;
    if (this.segment !== undefined && !follows) {
      this.#earlier = this.#fault ?? {
        reason: "corruptLog",
        what: `segment ${this.segment} ends before its last write`,
      };
      this.index.keep(1n, 0n);
    }
    this.#fault = undefined;
    this.isSealed = false;
  }

  #follow(frame: FoundFrame, start: number): void {
    this.index.follow(frame, start);
    this.bounds = frame.bounds;
    this.identity = frame.identity ?? this.identity;
    this.baseConfiguration = frame.baseConfiguration ?? this.baseConfiguration;
    this.checksum = frame.checksum;
    this.hasEntries = frame.entries.length > 0;
    this.isSealed = frame.isSeal;
  }

  #fail(reason: LogFault["reason"], what: string): void {
    this.#fault = { reason, what };
  }

  /** The reason why the log cannot be used, after the last segment was read. */
  get fault(): LogFault | undefined {
    if (this.#fault) return this.#fault;
    const { baseIndex, lastIndex, hardState } = this.bounds;
    const firstFound = this.index.firstIndex;
    if (this.segment !== undefined && firstFound > baseIndex + 1n) {
      const what = `entries are missing between the indexes ${baseIndex} and ${firstFound}`;
      return this.#earlier ?? { reason: "corruptLog", what };
    }
    if (hardState.commit <= lastIndex) return undefined;
    const what = `the log ends at ${lastIndex}, before the commit index ${hardState.commit}`;
    return { reason: "corruptLog", what, isUnfinishedCopy: true };
  }
}
