import { formatId } from "@rstore/proto/words/ids";
import type { Logger } from "../log.ts";
import type { MemberId } from "../raft/types.ts";
import type { PeerHello } from "../transport/types.ts";
import type { Clock } from "./clock.ts";
import type { RuntimeLimits } from "./limits.ts";
import type { Member } from "./member.ts";
import { changeMembership } from "./member-admin.ts";
import { sameMembers } from "./membership.ts";
import { ReplicaError } from "./replica-api.ts";
import { isOutdated, updated, type Whereabouts } from "./whereabouts.ts";

interface MovedPeersParts {
  readonly member: () => Member | undefined;
  /** Of this replica. */
  readonly whereabouts: Whereabouts;
  readonly clock: Clock;
  readonly limits: RuntimeLimits;
  readonly log: Logger;
}

/**
 * Members that returned at other addresses than those in the configuration. The leader updates the configuration when a
 * member has been reachable only at its new address for a while. The name and the URL for clients are taken from the
 * member's own report.
 */
export class MovedPeers {
  readonly #parts: MovedPeersParts;
  /** What the last admitted hello reported. */
  readonly #heard = new Map<MemberId, Whereabouts>();
  readonly #moved = new Map<MemberId, Whereabouts>();
  /** Where peers were reached before their first hello. */
  readonly #reachedAt = new Map<MemberId, string>();
  #isScheduled = false;

  constructor(parts: MovedPeersParts) {
    this.#parts = parts;
  }

  admitted({ from, name, peerUrl, clientUrl }: PeerHello): void {
    const heard = { name, peerUrl, clientUrl };
    this.#remember(this.#heard, from, heard);
    const isConfirmed =
      this.#parts.member()?.record(from)?.peerUrl === peerUrl || this.#reachedAt.get(from) === peerUrl;
    this.#reachedAt.delete(from);
    if (isConfirmed) this.#compare(from, heard);
    for (const [peer, last] of this.#heard) if (this.#isDisplaced(peer)) this.#compare(peer, last);
  }

  reached(peer: MemberId, peerUrl: string): void {
    this.#moved.delete(peer);
    const heard = this.#heard.get(peer);
    if (heard === undefined) {
      this.#remember(this.#reachedAt, peer, peerUrl);
      return;
    }
    // A peer that has kept its URL may be reached at its IP address, and still have a new scheme for clients.
    const isKept = this.#parts.member()?.record(peer)?.peerUrl === heard.peerUrl;
    if (isKept || heard.peerUrl === peerUrl || this.#isDisplaced(peer)) this.#compare(peer, heard);
  }

  /**
   * Whether another member now runs at the recorded address of the peer. That address is certainly wrong, so the leader
   * records the URL that the peer reports, even if it has never connected to that URL. It may never do so: if DNS does not
   * know a new pod yet, the leader connects to the pod's IP address and keeps that connection.
   */
  #isDisplaced(peer: MemberId): boolean {
    const member = this.#parts.member();
    const recordedUrl = member?.record(peer)?.peerUrl;
    if (recordedUrl === this.#parts.whereabouts.peerUrl) return true;
    return [...this.#heard].some(
      ([id, { peerUrl }]) => id !== peer && peerUrl === recordedUrl && member?.record(id) !== undefined,
    );
  }

  /** Sets the entry of the peer. If the map is full, its oldest entry is dropped. */
  #remember<Value>(map: Map<MemberId, Value>, peer: MemberId, value: Value): void {
    map.delete(peer);
    const [oldest] = map.keys();
    if (map.size >= this.#parts.limits.rememberedPeersMax) map.delete(oldest!);
    map.set(peer, value);
  }

  #compare(peer: MemberId, heard: Whereabouts): void {
    const record = this.#outdatedRecord(peer, heard);
    if (record === undefined) return;
    this.#moved.set(peer, updated(record, heard));
    this.#schedule();
  }

  /** Undefined if the record of the peer is right, or if the peer is no member any more. */
  #outdatedRecord(peer: MemberId, heard: Whereabouts): Whereabouts | undefined {
    const record = this.#parts.member()?.record(peer);
    return record !== undefined && isOutdated(record, heard) ? record : undefined;
  }

  #schedule(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    const { clock, limits } = this.#parts;
    clock.after(limits.movedPeerMs, () => {
      this.#isScheduled = false;
      void this.#update().finally(() => {
        if (this.#moved.size > 0) this.#schedule();
      });
    });
  }

  async #update(): Promise<void> {
    const { clock, limits, log } = this.#parts;
    const member = this.#parts.member();
    for (const [id, heard] of this.#moved) if (!this.#outdatedRecord(id, heard)) this.#moved.delete(id);
    if (member?.isLeader !== true || this.#moved.size === 0) return;
    const { configuration, index: expectedIndex } = member.node.configuration;
    if (configuration.outgoing.length > 0) return;
    const target = sameMembers(configuration, this.#moved);
    const moved = [...this.#moved];
    try {
      const deadlineMs = clock.nowMs() + limits.movedPeerMs;
      await changeMembership(member, { expectedIndex, target }, { deadlineMs });
      for (const [id, { name, peerUrl, clientUrl }] of moved) {
        // A member of 0.1.0 reports no name, and keeps the recorded one.
        const peerName = name || (member.record(id)?.name ?? "");
        log.record("peer.moved", { peer: formatId(id), peerName, peerUrl, clientUrl });
      }
    } catch (error) {
      // Another change is in progress, or another member leads. Retried as long as the peer has the new address.
      if (!(error instanceof ReplicaError)) throw error;
    }
  }
}
