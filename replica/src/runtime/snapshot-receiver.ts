import { formatId } from "@rstore/proto/words/ids";
import { problemPhrases } from "@rstore/proto/words/problems";
import type { Logger } from "../log.ts";
import type { InstallSnapshot, SnapshotMetadata } from "../raft/types.ts";
import { type ReceivedSnapshot, type SnapshotSink, StorageError } from "../storage/types.ts";
import { PeerError } from "../transport/peer-error.ts";
import type { PeerTransport, SnapshotOffer } from "../transport/types.ts";
import type { Clock } from "./clock.ts";
import type { RuntimeLimits } from "./limits.ts";
import type { RuntimeMetrics } from "./runtime-metrics.ts";

interface SnapshotReceiverParts {
  readonly sink: SnapshotSink;
  readonly transport: PeerTransport;
  readonly logger: Logger;
  readonly clock: Clock;
  readonly limits: RuntimeLimits;
  readonly metrics: RuntimeMetrics;
  /** Passes the message to the core once the file is complete and verified. */
  readonly received: (message: InstallSnapshot) => void;
  readonly failed: (error: unknown) => void;
}

/** Part of the replica's status while {@link SnapshotReceiver.lacksRoom} is true. */
export const NO_ROOM_FOR_SNAPSHOT = `the disk has ${problemPhrases.noRoomToReceiveSnapshot}: remove other files, or enlarge the disk`;

interface Fetch {
  readonly offer: SnapshotOffer;
  /** Aborted when another offer replaces this one. */
  readonly replaced: AbortController;
  /** The start of the transfer, or the time of the last received bytes. */
  progressMs: number;
  /** The last time when the sender saw that the snapshot is needed, unless by the transfer itself. */
  shownMs: number;
  showing: Promise<void> | undefined;
}

/** Fetches snapshots as a follower, one at a time. An interrupted transfer continues where it stopped. */
export class SnapshotReceiver {
  readonly #parts: SnapshotReceiverParts;
  #fetching: Fetch | undefined;
  /** The offer to fetch once the current transfer has released its file. */
  #next: SnapshotOffer | undefined;
  /** The received snapshot, until it is installed or dropped. Its file must not change meanwhile (A16). */
  #received: ReceivedSnapshot | undefined;
  #taken = false;
  #lacksRoom = false;
  #stopped = false;
  /** The removal of the remains of earlier transfers; undefined if there may be new remains. Never rejects. */
  #discarded: Promise<void> | undefined;

  constructor(parts: SnapshotReceiverParts) {
    this.#parts = parts;
  }

  /** Whether a snapshot is being fetched and data arrives. */
  get progressing(): boolean {
    return this.#fetching !== undefined && !this.#isStalled(this.#fetching);
  }

  /** Whether the last transfer failed because the disk has no room, and none has begun since. */
  get lacksRoom(): boolean {
    return this.#lacksRoom;
  }

  /** Whether a snapshot is being fetched or installed. */
  get busy(): boolean {
    return this.#fetching !== undefined || this.#received !== undefined;
  }

  /**
   * During a transfer, another offer is accepted if it comes from a newer leader, whose core would not accept the older
   * leader's snapshot, or if no data arrives any more. Others are ignored, because the leader repeats its offer.
   */
  offered(offer: SnapshotOffer): void {
    if (this.#received !== undefined || this.#stopped) return;
    const fetching = this.#fetching;
    if (fetching === undefined) this.#begin(offer);
    else if (offer.term > fetching.offer.term || this.#isStalled(fetching)) {
      this.#next = offer;
      fetching.replaced.abort();
    }
  }

  #isStalled({ progressMs }: Fetch): boolean {
    const { clock, limits } = this.#parts;
    return clock.nowMs() - progressMs >= limits.snapshotStalledMs;
  }

  #begin(offer: SnapshotOffer): void {
    const { logger, metrics, failed, clock } = this.#parts;
    const nowMs = clock.nowMs();
    const fetch: Fetch = {
      offer,
      replaced: new AbortController(),
      progressMs: nowMs,
      shownMs: nowMs,
      showing: undefined,
    };
    this.#fetching = fetch;
    this.#fetch(fetch)
      .catch((error: unknown) => {
        // The directory may be closed already, or belong to another member.
        if (this.#stopped) return;
        metrics.snapshotInstalls.labels({ result: "failed" }).increment();
        if (!(error instanceof StorageError)) return failed(error);
        this.#lacksRoom = error.code === "noSpace";
        logger.record("snapshot.fetch.failed", { reason: error.code, message: error.message });
      })
      .finally(() => {
        this.#fetching = undefined;
        const next = this.#next;
        this.#next = undefined;
        if (next !== undefined) this.offered(next);
      });
  }

  /** Returns the verified file for the installation of this snapshot. It stays reserved until `release`. */
  take(snapshot: SnapshotMetadata): ReceivedSnapshot {
    const received = this.#received;
    if (received === undefined || received.snapshot.index !== snapshot.index) {
      throw new Error(`the core installs a snapshot at ${snapshot.index} that was not fetched`);
    }
    this.#taken = true;
    return received;
  }

  /** The snapshot is installed, so the next one may be fetched. */
  release(): void {
    this.#received = undefined;
    this.#taken = false;
  }

  /** The core has handled the message. If it did not take the snapshot by now, it never will. */
  releaseUnlessTaken(): void {
    if (!this.#taken) this.release();
  }

  /**
   * Call often while the member needs no snapshot. It may have caught up from the log of another leader after a transfer
   * was interrupted, and the received part may be as large as the store.
   */
  discardRemains(): void {
    if (this.busy || this.#stopped) return;
    // A failure costs only space. The next transfer or start tries again.
    this.#discarded ??= this.#parts.sink.discard().catch(() => {});
  }

  /** At most the current chunk is still written to disk. */
  stop(): void {
    this.#stopped = true;
  }

  async #fetch(fetch: Fetch): Promise<void> {
    const { sink, logger, metrics, clock, received } = this.#parts;
    const { offer } = fetch;
    const beganMs = clock.nowMs();
    const { index } = offer.snapshot;
    logger.record("snapshot.fetch", { from: formatId(offer.from), index, bytes: offer.sizeBytes });
    if (this.#discarded !== undefined) await this.#discarded;
    this.#discarded = undefined;
    if (!(await this.#fetchChunks(fetch))) {
      if (!this.#stopped) metrics.snapshotInstalls.labels({ result: "failed" }).increment();
      return;
    }
    const file = await sink.finish();
    if (this.#isOver(fetch)) return;
    metrics.snapshotFetchDuration.observe((clock.nowMs() - beganMs) / 1000);
    this.#received = file;
    received({
      type: "InstallSnapshot",
      from: offer.from,
      to: offer.to,
      term: offer.term,
      snapshot: offer.snapshot,
    });
  }

  #isOver({ replaced }: Fetch): boolean {
    return this.#stopped || replaced.signal.aborted;
  }

  /** Returns false if the snapshot cannot be fetched there. A leader then offers one again. */
  async #fetchChunks(fetch: Fetch): Promise<boolean> {
    const { sink, transport, logger, clock, limits, metrics } = this.#parts;
    const { offer, replaced } = fetch;
    const { from, snapshotId } = offer;
    let fruitless = 0;
    while (!this.#isOver(fetch)) {
      let offset = await sink.begin(offer, () => this.#readsAgain(fetch));
      this.#lacksRoom = false;
      await fetch.showing;
      const startedAt = offset;
      try {
        for await (const chunk of transport.fetchSnapshot(from, snapshotId, offset, replaced.signal)) {
          if (this.#isOver(fetch)) return false;
          await sink.write(chunk);
          offset = chunk.offset + chunk.data.length;
          fetch.progressMs = clock.nowMs();
          metrics.snapshotReceivedBytes.increment(chunk.data.length);
        }
        if (offset === offer.sizeBytes) return !this.#isOver(fetch);
      } catch (error) {
        if (error instanceof StorageError && error.code !== "badSnapshot") throw error;
        logger.record("snapshot.fetch.interrupted", { offset, reason: (error as Error).message });
        if (isFinal(error)) return false;
      }
      fruitless = offset > startedAt ? 0 : fruitless + 1;
      if (fruitless >= limits.snapshotFetchAttemptsMax) return false;
      if (!this.#isOver(fetch)) await this.#pause();
    }
    return false;
  }

  /**
   * The received part is read again before the transfer continues. For a large snapshot that takes longer than the
   * leader waits. So the first chunk is fetched now and then, which shows the leader that the transfer has not stalled.
   */
  #readsAgain(fetch: Fetch): void {
    const { transport, clock, limits } = this.#parts;
    if (this.#isOver(fetch)) throw new StorageError("badSnapshot", "the transfer was ended");
    const nowMs = clock.nowMs();
    fetch.progressMs = nowMs;
    if (fetch.showing !== undefined || nowMs - fetch.shownMs < limits.snapshotStalledMs / 4) return;
    fetch.shownMs = nowMs;
    const { offer, replaced } = fetch;
    const chunks = transport.fetchSnapshot(offer.from, offer.snapshotId, 0, replaced.signal);
    // If the snapshot is gone, the transfer itself reports it.
    fetch.showing = firstOf(chunks)
      .catch(() => undefined)
      .finally(() => {
        fetch.showing = undefined;
      });
  }

  #pause(): Promise<void> {
    const { clock, limits } = this.#parts;
    return new Promise((resolve) => {
      clock.after(limits.snapshotRetryMs, resolve);
    });
  }
}

async function firstOf(chunks: AsyncIterable<unknown>): Promise<void> {
  for await (const _ of chunks) return;
}

/** Whether another attempt with the same peer would fail in the same way. */
function isFinal(error: unknown): boolean {
  return error instanceof PeerError && (error.code === "not-found" || error.code === "refused");
}
