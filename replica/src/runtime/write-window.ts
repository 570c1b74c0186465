import type { RuntimeLimits } from "./limits.ts";
import { PASSING_LANES, type WriteLane } from "./write-lane.ts";
import type { WriteBatch, WriteQueue } from "./write-queue.ts";

/** A write is expected to need this multiple of the time that the last batch took. */
const DURATION_MARGIN = 1.5;

/** That estimate is limited to this share of the time that the last write has left, so that at least one write is not late. */
const NEEDED_MAX_SHARE = 3 / 4;

/** The window can grow only if its period is longer than the time that a single batch takes. */
const PERIOD_MIN_TRIPS = 3;

/** A batch that takes longer than this multiple of that time has waited for others. */
const WAITED_FACTOR = 1.5;

/** The completed bytes of a period are counted in this many parts. */
const PERIOD_PARTS = 10;

interface WindowParts {
  readonly queue: WriteQueue;
  readonly limits: RuntimeLimits;
  readonly targetBytes: number;
  /** Most batches of the main lane in progress. */
  readonly batchesMax: number;
}

/** A batch in progress. */
export interface WindowPlace {
  readonly lane: WriteLane;
  readonly sizeBytes: number;
  readonly sinceMs: number;
  /** The latest deadline of its writes. */
  readonly deadlineMs: number;
  /** Whether no batch of the main lane was in progress before it. */
  readonly isFirst: boolean;
}

/**
 * Decides which waiting writes are proposed or forwarded next (ADR 26). A write in progress can't be withdrawn or passed. So
 * only as many bytes are in progress as the network and the disks have recently completed, and a backlog stays in the queue.
 */
export class WriteWindow {
  readonly #parts: WindowParts;
  readonly #lanes: Record<WriteLane, { readonly places: Set<WindowPlace>; bytes: number }> = {
    main: { places: new Set(), bytes: 0 },
    small: { places: new Set(), bytes: 0 },
    lease: { places: new Set(), bytes: 0 },
  };
  /** The completed bytes of the main lane, oldest first. */
  readonly #completed: { readonly sinceMs: number; bytes: number }[] = [];
  #lastDurationMs = 0;
  /** The duration of a batch that waits for no other. */
  #unloadedMs = 0;

  constructor(parts: WindowParts) {
    this.#parts = parts;
  }

  /** Returns undefined if all writes have to wait. The caller takes the batch from the queue. */
  next(nowMs: number): WriteBatch | undefined {
    const { queue, targetBytes } = this.#parts;
    if (queue.waiting === 0) return undefined;
    const hasRoom = this.#hasRoom(nowMs);
    const isSlow = this.#isSlow(nowMs);
    const mayPass = isSlow && (!hasRoom || queue.hasBacklog);
    const passing = mayPass ? this.#nextPassing() : undefined;
    if (passing !== undefined || !hasRoom) return passing;
    const batch = queue.next("main", targetBytes, this.#minDeadlineMs(nowMs));
    // The leader queues a forwarded batch as one write, in one lane.
    const isMixed = hasLane(batch, "main") && (isSlow || hasLane(batch, "lease"));
    return isMixed ? (this.#nextPassing() ?? batch) : batch;
  }

  #nextPassing(): WriteBatch | undefined {
    const { queue, limits } = this.#parts;
    for (const lane of PASSING_LANES) {
      const { places, bytes } = this.#lanes[lane];
      if (places.size >= limits.passingBatchesMax || bytes >= limits.passingMaxBytes) continue;
      if (!queue.mayHave(lane)) continue;
      const batch = queue.next(lane, limits.passingTargetBytes);
      if (batch.writes.length > 0) return batch;
    }
    return undefined;
  }

  enter({ lane, sizeBytes, writes }: WriteBatch, nowMs: number): WindowPlace {
    const deadlineMs = writes.reduce((latestMs, write) => Math.max(latestMs, write.deadlineMs), nowMs);
    const place = {
      lane,
      sizeBytes,
      sinceMs: nowMs,
      deadlineMs,
      isFirst: this.#lanes.main.places.size === 0,
    };
    this.#lanes[lane].places.add(place);
    this.#lanes[lane].bytes += sizeBytes;
    return place;
  }

  leave(place: WindowPlace, nowMs: number): void {
    // A batch that has failed would have taken at least this long.
    if (place.lane === "main") this.#lastDurationMs = Math.max(this.#lastDurationMs, nowMs - place.sinceMs);
    // Under load `#unloadedMs` can't be measured again, and a period that is too long would make every batch late.
    if (this.#tookTooLong(place, nowMs)) this.#unloadedMs /= 2;
    this.#lanes[place.lane].places.delete(place);
    this.#lanes[place.lane].bytes -= place.sizeBytes;
  }

  #tookTooLong({ sinceMs, deadlineMs }: WindowPlace, nowMs: number): boolean {
    const tookMs = nowMs - sinceMs;
    const hasWaited = tookMs > WAITED_FACTOR * this.#unloadedMs;
    return hasWaited && (nowMs >= deadlineMs || tookMs > this.#parts.limits.writeDelayMaxMs);
  }

  /** Counts a batch that was applied. */
  completed({ lane, sizeBytes, sinceMs, isFirst }: WindowPlace, nowMs: number): void {
    if (lane !== "main") return;
    this.#lastDurationMs = nowMs - sinceMs;
    if (isFirst || this.#lastDurationMs < this.#unloadedMs) this.#unloadedMs = this.#lastDurationMs;
    const last = this.#completed.at(-1);
    if (last !== undefined && nowMs - last.sinceMs < this.#periodMs() / PERIOD_PARTS) {
      last.bytes += sizeBytes;
      return;
    }
    this.#completed.push({ sinceMs: nowMs, bytes: sizeBytes });
    if (this.#completed.length > PERIOD_PARTS) this.#completed.shift();
  }

  #periodMs(): number {
    return Math.max(this.#parts.limits.writeWindowMs, PERIOD_MIN_TRIPS * this.#unloadedMs);
  }

  #hasRoom(nowMs: number): boolean {
    const { limits, batchesMax } = this.#parts;
    const { places, bytes } = this.#lanes.main;
    if (places.size >= batchesMax || bytes >= limits.unappliedMaxBytes) return false;
    if (bytes < limits.writeWindowMinBytes) return true;
    const recent = this.#completed.filter(({ sinceMs }) => nowMs - sinceMs < this.#periodMs());
    return bytes < recent.reduce((sum, part) => sum + part.bytes, 0);
  }

  #isSlow(nowMs: number): boolean {
    const [oldest] = this.#lanes.main.places;
    const durationMs = Math.max(this.#lastDurationMs, nowMs - (oldest?.sinceMs ?? nowMs));
    return durationMs >= this.#parts.limits.passingAfterMs;
  }

  /**
   * Writes with an earlier deadline let the others go first. Under overload, the oldest write is always close to its deadline,
   * so in the order of arrival none would be answered in time.
   */
  #minDeadlineMs(nowMs: number): number | undefined {
    const { hasBacklog, isOverloaded, lastDeadlineMs = nowMs } = this.#parts.queue;
    const lastLeftMs = lastDeadlineMs - nowMs;
    if (!hasBacklog || !isOverloaded || lastLeftMs <= 0) return undefined;
    return nowMs + Math.min(this.#lastDurationMs * DURATION_MARGIN, lastLeftMs * NEEDED_MAX_SHARE);
  }
}

function hasLane({ writes }: WriteBatch, lane: WriteLane): boolean {
  return writes.some((write) => write.lane === lane);
}
