import { AheadOfLeaderError } from "../raft/log.ts";
import type { SnapshotMetadata } from "../raft/types.ts";
import type { SnapshotOffer } from "../transport/types.ts";
import type { Member } from "./member.ts";
import type { MemberParts } from "./member-parts.ts";
import { SnapshotReceiver } from "./snapshot-receiver.ts";
import { SnapshotSender } from "./snapshot-sender.ts";

/** The snapshots that a member sends, receives and installs. */
export class MemberSnapshots {
  readonly sender: SnapshotSender;
  readonly receiver: SnapshotReceiver;
  readonly #parts: MemberParts;
  readonly #member: Member;

  constructor(parts: MemberParts, member: Member) {
    this.#parts = parts;
    this.#member = member;
    const { directory, transport, log } = parts;
    this.sender = new SnapshotSender({
      ...parts,
      source: directory.snapshots,
      log: directory.log,
      logger: log,
      offer: (offer) => transport.offerSnapshot({ ...offer, landmarks: member.machine.applier.landmarks }),
      term: () => member.node.term,
      durableApplied: () => member.machine.durableAppliedIndex,
      acknowledged: (peer) => member.progressOf(peer)?.match,
      isActive: (peer) => member.progressOf(peer)?.recentActive ?? false,
      sent: (peer, ok) => member.loop.run(() => member.node.snapshotSent(peer, ok)),
    });
    this.receiver = new SnapshotReceiver({
      ...parts,
      sink: directory.incoming,
      logger: log,
      received: (message) => {
        member.loop.receive([message]);
        // The next turn passes it to the core and starts the installation. In the turn after that it is known whether one started.
        member.loop.run(() => member.loop.run(() => this.receiver.releaseUnlessTaken()));
      },
    });
  }

  offered(offer: SnapshotOffer): void {
    const { directory, failed } = this.#parts;
    const aheadIndex = directory.aheadIndex(this.#member.node.status().commit);
    // A member with the file `ahead` refuses a snapshot even if the landmarks agree.
    const conflict =
      aheadIndex === undefined
        ? this.#member.history.conflictWith(offer)
        : new AheadOfLeaderError(aheadIndex);
    if (conflict !== undefined) {
      failed(conflict);
      return;
    }
    this.#member.readiness.snapshotOffered();
    this.receiver.offered(offer);
  }

  /** Installs a received snapshot after `previous`. `installed` is called as soon as the new state is in place. */
  async install(snapshot: SnapshotMetadata, previous: Promise<void>, installed: () => void): Promise<void> {
    const { directory, log, clock, metrics } = this.#parts;
    const { machine } = this.#member;
    const received = this.receiver.take(snapshot);
    await previous;
    const beganMs = clock.nowMs();
    await machine.pause();
    await directory.install(received, () => machine.reload());
    this.receiver.release();
    installed();
    const tookMs = clock.nowMs() - beganMs;
    metrics.snapshotInstallDuration.observe(tookMs / 1000);
    metrics.snapshotInstalls.labels({ result: "ok" }).increment();
    log.record("snapshot.installed", { index: snapshot.index, tookMs });
  }
}
