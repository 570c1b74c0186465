import { contradict } from "@rstore/proto/backup/landmarks";
import { problemPhrases } from "@rstore/proto/words/problems";
import { decodeMemberRecords } from "../apply/member-records.ts";
import type { Logger } from "../log.ts";
import { AheadOfLeaderError } from "../raft/log.ts";
import type { IndexedConfiguration, SnapshotMetadata } from "../raft/types.ts";
import type { DataDirectory } from "../storage/types.ts";
import type { PeerAddress, PeerTransport, SnapshotOffer } from "../transport/types.ts";
import type { Clock } from "./clock.ts";
import { landmarkAt } from "./history-check.ts";
import type { RuntimeLimits } from "./limits.ts";
import { PeerDirectory } from "./peer-directory.ts";
import type { RuntimeMetrics } from "./runtime-metrics.ts";
import { NO_ROOM_FOR_SNAPSHOT, SnapshotReceiver } from "./snapshot-receiver.ts";

interface RecoveryParts {
  readonly directory: DataDirectory;
  readonly transport: PeerTransport;
  readonly clock: Clock;
  readonly limits: RuntimeLimits;
  readonly log: Logger;
  readonly metrics: RuntimeMetrics;
  readonly minIndex: bigint;
  readonly configuration: IndexedConfiguration | undefined;
  readonly failed: (error: unknown) => void;
  /** Called when the store is restored, so that the core may start. */
  readonly recovered: () => void;
}

/**
 * A member whose store was lost or damaged and cannot be restored from its log (B7). It keeps its term, vote and log,
 * but does not take part until it has fetched a snapshot from one of its peers, which it asks in turn.
 */
export class StoreRecovery {
  readonly peers: PeerDirectory;
  readonly #parts: RecoveryParts;
  readonly #receiver: SnapshotReceiver;
  #addresses: readonly PeerAddress[] = [];
  #asked = 0;
  #cancel: () => void = () => {};
  #stopped = false;

  constructor(parts: RecoveryParts) {
    const { directory, transport, clock, limits, log, metrics, failed } = parts;
    this.#parts = parts;
    const setPeers = (addresses: readonly PeerAddress[]): void => {
      this.#addresses = addresses;
      transport.setPeers(addresses);
    };
    this.peers = new PeerDirectory(directory.identity.memberId, setPeers, limits);
    this.#receiver = new SnapshotReceiver({
      sink: directory.incoming,
      transport,
      logger: log,
      clock,
      limits,
      metrics,
      received: ({ snapshot }) => this.#install(snapshot),
      failed,
    });
  }

  /** Why the replica does not serve. */
  get problem(): string {
    const lost = `the ${problemPhrases.storeLost}`;
    // Addresses come from the configuration at the start of the log, and from peers that have called. After a restore,
    // that configuration names no peer.
    if (this.#addresses.length === 0) {
      return `${lost}, and no peer is known to fetch it from: if this is the only member, restore a backup or salvage its keys (docs/guide/salvage.md)`;
    }
    return this.#receiver.lacksRoom
      ? `${lost}, and ${NO_ROOM_FOR_SNAPSHOT}`
      : `${lost} and is being fetched from a peer: if all members report this, restore a backup or salvage the keys (docs/guide/salvage.md)`;
  }

  start(): void {
    const { configuration, clock } = this.#parts;
    if (configuration !== undefined && decodeMemberRecords(configuration.configuration.context).length > 0) {
      this.peers.follow(configuration, clock.nowMs());
    }
    this.#askNext();
  }

  stop(): void {
    this.#stopped = true;
    this.#receiver.stop();
    this.#cancel();
  }

  #askNext(): void {
    if (this.#stopped) return;
    const { transport, directory, minIndex, clock, limits } = this.#parts;
    const peer = this.#addresses[this.#asked % Math.max(1, this.#addresses.length)];
    this.#asked += 1;
    if (peer !== undefined && !this.#receiver.progressing) {
      transport.requestSnapshot({ from: directory.identity.memberId, to: peer.memberId, minIndex });
    }
    this.#cancel = clock.after(limits.recoveryAskMs, () => this.#askNext());
  }

  offered(offer: SnapshotOffer): void {
    const { directory, minIndex, failed } = this.#parts;
    if (this.#stopped || offer.snapshot.index < minIndex) return;
    const { commit } = directory.log.durablePosition();
    const hasOtherHistory = contradict(landmarkAt(directory.log, commit), offer.landmarks ?? []);
    const aheadIndex = directory.aheadIndex(commit) ?? (hasOtherHistory ? commit : undefined);
    // A snapshot would replace the log, which may have the only copy of these entries.
    if (aheadIndex !== undefined) {
      failed(new AheadOfLeaderError(aheadIndex));
      return;
    }
    this.#receiver.offered(offer);
  }

  #install(snapshot: SnapshotMetadata): void {
    const { directory, clock, log, metrics, recovered, failed } = this.#parts;
    const beganMs = clock.nowMs();
    this.stop();
    directory
      .install(this.#receiver.take(snapshot))
      .then(() => {
        metrics.snapshotInstallDuration.observe((clock.nowMs() - beganMs) / 1000);
        metrics.snapshotInstalls.labels({ result: "ok" }).increment();
        log.record("store.recovered", { index: snapshot.index });
        recovered();
      })
      .catch(failed);
  }
}
