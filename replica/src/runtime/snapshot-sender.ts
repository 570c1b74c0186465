import { formatId } from "@rstore/proto/words/ids";
import { problemPhrases } from "@rstore/proto/words/problems";
import type { Logger } from "../log.ts";
import type { InstallSnapshot, LogStorage, MemberId } from "../raft/types.ts";
import {
  type SnapshotChunk,
  type SnapshotDescription,
  type SnapshotSource,
  StorageError,
} from "../storage/types.ts";
import type { SnapshotOffer, SnapshotRequest } from "../transport/types.ts";
import { type CatchUpParts, CatchUps } from "./catch-ups.ts";
import type { RuntimeMetrics } from "./runtime-metrics.ts";

interface SnapshotSenderParts extends CatchUpParts {
  readonly source: SnapshotSource;
  readonly logger: Logger;
  readonly metrics: RuntimeMetrics;
  readonly offer: (offer: SnapshotOffer) => void;
  readonly term: () => bigint;
  /** As leader: whether a member answers heartbeats. */
  readonly isActive: (peer: MemberId) => boolean;
  /** Notifies the core that a transfer has succeeded or failed. */
  readonly sent: (peer: MemberId, ok: boolean) => void;
  readonly failed: (error: unknown) => void;
}

/** Part of the replica's status while {@link SnapshotSender.lacksRoom} is true. */
export const NO_ROOM_TO_MAKE_SNAPSHOT = `the disk has ${problemPhrases.noRoomToCreateSnapshot} that another member needs: remove other files, enlarge the disk, or make a member with more room the leader`;

interface Offer {
  readonly sinceMs: number;
  /** The last time when any follower fetched a part. */
  progressMs: number;
  /** The follower needs no snapshot once it has acknowledged this index; undefined if it has lost only its store. */
  readonly neededUntil: bigint | undefined;
  isInstalled: boolean;
}

/**
 * Provides snapshots as leader: creates one when the core needs it, offers it, lets followers fetch it, and drops
 * followers that have stopped fetching. The log is kept from the snapshot's index on while the snapshot is created,
 * offered, fetched and installed, and for a while after a transfer has failed. Then it is kept while the follower catches
 * up. Otherwise the follower would need another snapshot, forever (A15).
 */
export class SnapshotSender {
  readonly #parts: SnapshotSenderParts;
  readonly #catchUps: CatchUps;
  /** The lowest index that the copy in progress may have. */
  #makingFrom: bigint | undefined;
  #retryAtMs = 0;
  /** Attempts repeat while a member needs a snapshot. Each one that finds no room extends this time. */
  #lacksRoomUntilMs = 0;
  /** Until this time, a copy that was not offered yet is kept usable. */
  #freshUntilMs = 0;
  /** Followers with an offered snapshot. */
  readonly #offered = new Map<MemberId, Offer>();
  /**
   * Followers whose transfer has ended, with its time. They install the snapshot, or continue an interrupted transfer
   * after the next offer.
   */
  readonly #awaited = new Map<
    MemberId,
    { readonly index: bigint; readonly isFetched: boolean; sinceMs: number }
  >();

  constructor(parts: SnapshotSenderParts) {
    this.#parts = parts;
    this.#catchUps = new CatchUps(parts);
  }

  /** Whether a member waits for a snapshot for which this disk has no room. */
  get lacksRoom(): boolean {
    return this.#parts.clock.nowMs() < this.#lacksRoomUntilMs;
  }

  /** The log for the core. If the core reads a snapshot that does not exist, one is created. */
  logForCore(): LogStorage {
    const { log, source } = this.#parts;
    return {
      initialState: () => log.initialState(),
      firstIndex: () => log.firstIndex(),
      lastIndex: () => log.lastIndex(),
      term: (index) => log.term(index),
      entries: (low, high, maxBytes) => log.entries(low, high, maxBytes),
      snapshot: () => {
        // The source discards a copy whose file is damaged.
        const snapshot = source.current() === undefined ? undefined : log.snapshot();
        if (snapshot !== undefined && snapshot.index + 1n >= log.firstIndex()) return snapshot;
        this.#make();
        return undefined;
      },
    };
  }

  #make(): void {
    const { source, log, logger, clock, limits, metrics, failed, durableApplied } = this.#parts;
    if (this.#makingFrom !== undefined || clock.nowMs() < this.#retryAtMs) return;
    const beganMs = clock.nowMs();
    this.#makingFrom = durableApplied();
    source.create().then(
      (description) => {
        this.#makingFrom = undefined;
        this.#lacksRoomUntilMs = 0;
        this.#freshUntilMs = clock.nowMs() + limits.snapshotStalledMs;
        log.offerSnapshot(description.snapshot);
        const { snapshot, sizeBytes: bytes } = description;
        const tookMs = clock.nowMs() - beganMs;
        metrics.snapshotCreateDuration.observe(tookMs / 1000);
        logger.record("snapshot.made", { index: snapshot.index, bytes, tookMs });
      },
      (error: unknown) => {
        this.#makingFrom = undefined;
        if (!(error instanceof StorageError)) return failed(error);
        this.#retryAtMs = clock.nowMs() + limits.snapshotRetryMs;
        if (error.code === "noSpace") this.#lacksRoomUntilMs = clock.nowMs() + limits.snapshotStalledMs;
        logger.record("snapshot.refused", { reason: error.code, message: error.message });
      },
    );
  }

  /** The core wants a follower to install the snapshot that the log offers. */
  offer(message: InstallSnapshot): void {
    const { source, sent, offer, clock } = this.#parts;
    const description = source.current();
    if (description === undefined || description.snapshot.index !== message.snapshot.index) {
      sent(message.to, false);
      return;
    }
    this.#isOffered(message.to, clock.nowMs(), description, description.snapshot.index);
    offer({ ...offerFrom(message, description), requested: false });
  }

  /**
   * A member that lost its store requests a snapshot. It receives an offer if one exists. Otherwise one is created, and
   * the member asks again.
   */
  request({ from, to, minIndex }: SnapshotRequest): void {
    const { source, offer, clock, term, durableApplied } = this.#parts;
    const description = source.current();
    if (description === undefined || description.snapshot.index < minIndex) {
      // A copy is useless if the store has not reached that index or is empty.
      const reached = durableApplied();
      if (reached > 0n && reached >= minIndex) this.#make();
      return;
    }
    this.#isOffered(from, clock.nowMs(), description);
    offer({ ...offerFrom({ from: to, to: from, term: term() }, description), requested: true });
  }

  #isOffered(
    peer: MemberId,
    nowMs: number,
    { snapshot, sizeBytes }: SnapshotDescription,
    neededUntil?: bigint,
  ): void {
    const fields = { peer: formatId(peer), index: snapshot.index, bytes: sizeBytes };
    this.#parts.logger.record("snapshot.offered", fields);
    this.#freshUntilMs = 0;
    this.#awaited.delete(peer);
    this.#offered.set(peer, { sinceMs: nowMs, progressMs: nowMs, neededUntil, isInstalled: false });
  }

  read(snapshotId: string, offset: number): AsyncIterable<SnapshotChunk> | undefined {
    const chunks = this.#parts.source.read(snapshotId, offset);
    return chunks === undefined ? undefined : this.#watched(chunks);
  }

  async *#watched(chunks: AsyncIterable<SnapshotChunk>): AsyncIterable<SnapshotChunk> {
    for await (const chunk of chunks) {
      const nowMs = this.#parts.clock.nowMs();
      for (const offered of this.#offered.values()) offered.progressMs = nowMs;
      yield chunk;
      this.#parts.metrics.snapshotSentBytes.increment(chunk.data.length);
    }
  }

  fetched(peer: MemberId, ok: boolean): void {
    const offered = this.#offered.get(peer);
    if (offered === undefined) return;
    const { clock, logger, metrics } = this.#parts;
    metrics.snapshotSends.labels({ result: ok ? "ok" : "failed" }).increment();
    if (ok) metrics.snapshotSendDuration.observe((clock.nowMs() - offered.sinceMs) / 1000);
    if (ok) logger.record("snapshot.sent", { peer: formatId(peer) });
    else logger.record("snapshot.send.failed", { peer: formatId(peer), reason: "gave-up" });
    this.#ended(peer, ok);
  }

  #ended(peer: MemberId, ok: boolean): void {
    const { source, clock, sent } = this.#parts;
    this.#offered.delete(peer);
    const index = source.current()?.snapshot.index;
    if (index !== undefined) this.#awaited.set(peer, { index, isFetched: ok, sinceMs: clock.nowMs() });
    sent(peer, ok);
  }

  /**
   * Drops followers without progress. An unused copy is kept for further followers until the log is compacted past it.
   * On a low disk it is deleted at once: puts are refused there, so the log would never be compacted that far (B11).
   */
  tick({ isDiskLow = false } = {}): void {
    const { clock, limits, source, log, logger, metrics, failed, acknowledged } = this.#parts;
    const nowMs = clock.nowMs();
    for (const [peer, offered] of this.#offered) {
      const { progressMs, neededUntil } = offered;
      if (!offered.isInstalled && neededUntil !== undefined && (acknowledged(peer) ?? 0n) >= neededUntil) {
        offered.isInstalled = true;
        this.#catchUps.installed(peer, neededUntil);
      }
      if (nowMs - progressMs < limits.snapshotStalledMs) continue;
      // The core repeats its offer while a follower flushes the fetched file, and the follower ignores the repetition.
      if (offered.isInstalled) {
        this.#ended(peer, true);
        continue;
      }
      metrics.snapshotSends.labels({ result: "failed" }).increment();
      logger.record("snapshot.send.failed", { peer: formatId(peer), reason: "no-progress" });
      this.#ended(peer, false);
    }
    this.#checkAwaited(nowMs);
    const current = source.current();
    if (current === undefined || this.#makingFrom !== undefined || this.#offered.size > 0) return;
    const isOutdated = current.snapshot.index + 1n < log.firstIndex();
    if (!isOutdated && (!isDiskLow || this.#isInUse())) return;
    log.offerSnapshot(undefined);
    source.discard().catch(failed);
  }

  #checkAwaited(nowMs: number): void {
    const { limits, acknowledged, isActive } = this.#parts;
    for (const [peer, awaited] of this.#awaited) {
      const isInstalled = (acknowledged(peer) ?? 0n) >= awaited.index;
      if (isInstalled) this.#catchUps.installed(peer, awaited.index);
      // A large snapshot takes long to install, and heartbeats are the only sign of it.
      if (awaited.isFetched && isActive(peer)) awaited.sinceMs = nowMs;
      if (isInstalled || nowMs - awaited.sinceMs >= limits.snapshotStalledMs) this.#awaited.delete(peer);
    }
  }

  /** The number of followers that were offered a snapshot and have not read all of it. */
  get underWay(): number {
    return this.#offered.size;
  }

  /** The indexes after which followers need the log. For `growthMaxBytes` see {@link CatchUps.update}. */
  pinnedIndexes(growthMaxBytes: number): bigint[] {
    const { source } = this.#parts;
    const inUse = this.#isInUse();
    const copies = [this.#makingFrom, inUse ? source.current()?.snapshot.index : undefined];
    this.#catchUps.update(growthMaxBytes);
    return [...copies.filter((index) => index !== undefined), ...this.#catchUps.indexes];
  }

  /** Whether a follower may still fetch or install the current copy. */
  #isInUse(): boolean {
    const isOffered = [...this.#offered.values()].some(({ isInstalled }) => !isInstalled);
    return isOffered || this.#awaited.size > 0 || this.#parts.clock.nowMs() < this.#freshUntilMs;
  }
}

function offerFrom(
  message: Pick<InstallSnapshot, "from" | "to" | "term">,
  description: SnapshotDescription,
): Omit<SnapshotOffer, "requested"> {
  return {
    from: message.from,
    to: message.to,
    term: message.term,
    snapshot: description.snapshot,
    snapshotId: description.snapshotId,
    sizeBytes: description.sizeBytes,
    checksum: description.checksum,
  };
}
