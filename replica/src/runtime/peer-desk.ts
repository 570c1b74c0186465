import { formatId } from "@rstore/proto/words/ids";
import { FIRST_CLUSTER_VERSION } from "../apply/cluster-version.ts";
import { decodeCommandBatch } from "../apply/command.ts";
import type { Logger } from "../log.ts";
import type { MemberId, Message } from "../raft/types.ts";
import { refusalDetail } from "../transport/refusal-detail.ts";
import type {
  ForwardOrigin,
  PeerHandler,
  PeerHello,
  PeerRefusal,
  SnapshotChunk,
  SnapshotOffer,
  SnapshotRequest,
  VersionSupport,
} from "../transport/types.ts";
import type { Clock } from "./clock.ts";
import type { DiskRefusals } from "./disk-refusals.ts";
import { encodeOutcomes } from "./forwarding-codec.ts";
import type { Lifecycle } from "./lifecycle.ts";
import type { RuntimeLimits } from "./limits.ts";
import { MovedPeers } from "./moved-peers.ts";
import { PEER_PROTOCOL_VERSION, PeerGate } from "./peer-gate.ts";
import { ReplicaError } from "./replica-api.ts";
import { namesOf, REQUESTS_NAMED_MAX, type RequestContext } from "./request-context.ts";
import type { RequestIntake } from "./request-intake.ts";
import type { RuntimeMetrics } from "./runtime-metrics.ts";
import { StalledForwards } from "./stalled-forwards.ts";
import type { Whereabouts } from "./whereabouts.ts";

const FORWARD_METHOD = "rstore.peer.v1.PeerService/Forward";

interface PeerDeskParts {
  readonly lifecycle: Lifecycle;
  readonly whereabouts: Whereabouts;
  readonly clock: Clock;
  /** The start of this process in milliseconds since 1970. */
  readonly startedMs: number;
  readonly log: Logger;
  readonly intake: RequestIntake;
  readonly limits: RuntimeLimits;
  readonly metrics: RuntimeMetrics;
  readonly diskRefusals: DiskRefusals;
}

/** Answers peers for the member that runs in this replica, if there is one. */
export class PeerDesk implements PeerHandler {
  readonly #lifecycle: Lifecycle;
  readonly #whereabouts: Whereabouts;
  readonly #moved: MovedPeers;
  readonly #stalls = new StalledForwards();
  readonly #clock: Clock;
  readonly #startedMs: bigint;
  readonly #log: Logger;
  readonly #intake: RequestIntake;
  readonly #gate: PeerGate;
  readonly #metrics: RuntimeMetrics;
  readonly #diskRefusals: DiskRefusals;

  constructor(parts: PeerDeskParts) {
    const { lifecycle, whereabouts, startedMs, log, limits, metrics, intake, diskRefusals } = parts;
    this.#gate = new PeerGate(limits);
    this.#startedMs = BigInt(Math.trunc(startedMs));
    this.#metrics = metrics;
    this.#lifecycle = lifecycle;
    this.#whereabouts = whereabouts;
    this.#moved = new MovedPeers({ ...parts, member: () => lifecycle.member });
    this.#clock = parts.clock;
    this.#log = log;
    this.#intake = intake;
    this.#diskRefusals = diskRefusals;
  }

  callerRefused({ reason }: PeerRefusal): void {
    this.#metrics.peersRefused.labels({ reason }).increment();
  }

  async admit(hello: PeerHello): Promise<PeerRefusal | undefined> {
    if (this.#lifecycle.resetting)
      return { reason: "not-ready", message: "the refusing member is being reset" };
    const { memberId, clusterId, removedIndex } = this.#lifecycle.directory.identity;
    if (this.#lifecycle.stopping) return { reason: "not-ready", message: "the refusing member is stopping" };
    if (removedIndex !== undefined)
      return { reason: "not-ready", message: "the refusing member was removed" };
    const member = this.#lifecycle.member;
    const refusal = this.#gate.judge(hello, {
      memberId,
      clusterId: clusterId ?? 0n,
      unfit: ({ from }) => this.#unfit(from, hello),
      removedIndex: (peer) => member?.machine.applier.members.removedIndex(peer),
      acknowledgedIndex: (peer) => member?.progressOf(peer)?.match,
    });
    if (refusal !== undefined) return refusal;
    const caller = { memberId: hello.from, peerUrl: hello.peerUrl };
    this.#lifecycle.recovery?.peers.called(caller);
    member?.peers.called(caller);
    this.#moved.admitted(hello);
    return undefined;
  }

  /** Before this replica is a member, any cluster version is accepted. */
  #unfit(peer: MemberId, support: VersionSupport): string | undefined {
    return this.#lifecycle.versions.judge(peer, support, this.#lifecycle.member?.clusterVersion.inForce ?? 1);
  }

  welcomed(peer: MemberId, support: VersionSupport): string | undefined {
    const unfit = this.#unfit(peer, support);
    if (unfit === undefined) return undefined;
    this.#log.record("peer.refused", {
      peer: formatId(peer),
      reason: "unsupported-version",
      detail: unfit,
    });
    return unfit;
  }

  hello(to: MemberId): PeerHello {
    const { memberId, clusterId, incarnation } = this.#lifecycle.directory.identity;
    const { term, lastIndex } = this.#lifecycle.directory.log.durablePosition();
    return {
      clusterId: clusterId ?? 0n,
      from: memberId,
      to,
      incarnation,
      durableTerm: term,
      durableLastIndex: lastIndex,
      protocolVersion: PEER_PROTOCOL_VERSION,
      startedMs: this.#startedMs,
      ...this.#whereabouts,
      ...this.#lifecycle.versions.own,
    };
  }

  configuredUrl(): string | undefined {
    const { member } = this.#lifecycle;
    return member?.record(member.id)?.peerUrl;
  }

  receive(messages: readonly Message[], hello: PeerHello): void {
    if (!this.#isMeant(hello)) return;
    const { member } = this.#lifecycle;
    const caller = { memberId: hello.from, peerUrl: hello.peerUrl };
    if (member === undefined) {
      if (messages.some(isFromLeader)) this.#lifecycle.join(hello.clusterId, caller);
      return;
    }
    // On a stream from before this member existed, the peer was not recorded, and this member's configuration may not
    // contain it.
    member.peers.called(caller);
    member.loop.receive(messages);
  }

  /** A stream that was admitted before a reset is addressed to the former member (A14). */
  #isMeant(hello: PeerHello): boolean {
    return hello.to === this.#lifecycle.identity().memberId;
  }

  receiveSnapshotOffer(offer: SnapshotOffer, hello: PeerHello): void {
    if (!this.#isMeant(hello)) return;
    const { recovery, member } = this.#lifecycle;
    recovery?.offered(offer);
    // A running member takes the sender of an offer for its leader, and this one was meant for the recovery before it.
    if (offer.requested) return;
    if (member !== undefined) member.snapshots.offered(offer);
    else this.#lifecycle.join(hello.clusterId, { memberId: hello.from, peerUrl: hello.peerUrl });
  }

  receiveSnapshotRequest(request: SnapshotRequest): void {
    this.#lifecycle.member?.snapshots.sender.request(request);
  }

  disconnected(peer: MemberId): void {
    this.#gate.disconnected(peer);
    this.#lifecycle.versions.disconnected(peer);
    const member = this.#lifecycle.member;
    member?.loop.run(() => member.node.peerDisconnected(peer));
  }

  blocked(peer: MemberId): void {
    const member = this.#lifecycle.member;
    member?.loop.run(() => member.node.peerBlocked(peer));
  }

  stalled(peer: MemberId): void {
    const member = this.#lifecycle.member;
    if (member?.progressOf(peer)?.recentActive !== true) return;
    const { voters } = member.node.configuration.configuration;
    if (!this.#stalls.add(peer, voters, this.#clock.nowMs())) return;
    this.#log.record("raft.unreached", {});
    void member.handOver(peer);
  }

  reached(peer: MemberId, peerUrl: string): void {
    this.#moved.reached(peer, peerUrl);
  }

  unreachable(peer: MemberId): void {
    const member = this.#lifecycle.member;
    member?.loop.run(() => member.node.peerUnreachable(peer));
  }

  /** Ignores refusals addressed to this disk's previous member id (A7, A14). */
  refused({ from, to: peer }: PeerHello, refusal: PeerRefusal): void {
    this.#metrics.refusedByPeers.labels({ reason: refusal.reason }).increment();
    const { reason } = refusal;
    this.#log.record("peer.refuses", { peer: formatId(peer), reason, detail: refusalDetail(refusal, from) });
    if (this.#lifecycle.resetting) return;
    const { memberId, joinedIndex } = this.#lifecycle.directory.identity;
    if (from !== memberId) return;
    this.#diskRefusals.note(memberId, refusal);
    if (refusal.reason !== "removed") return;
    if (joinedIndex === undefined || refusal.index >= joinedIndex) this.#lifecycle.removedAt(refusal.index);
  }

  snapshotFetched(peer: MemberId, ok: boolean): void {
    this.#lifecycle.member?.snapshots.sender.fetched(peer, ok);
  }

  readSnapshot(snapshotId: string, offset: number): AsyncIterable<SnapshotChunk> | undefined {
    return this.#lifecycle.member?.snapshots.sender.read(snapshotId, offset);
  }

  async forwarded(payload: Uint8Array, deadlineMs: number, origin: ForwardOrigin): Promise<Uint8Array> {
    const { operations } = decodeCommandBatch(payload);
    const requests = this.#admitForwarded(origin);
    let problem: string | undefined = "internal";
    try {
      const member = this.#lifecycle.expectMember();
      const outcomes = await member.writes.write(operations, { deadlineMs, forward: false, requests });
      problem = undefined;
      const told = member.onLoop(() => member.node.tellCommit(origin.from)).catch(() => {});
      // The follower answers its callers after it has applied the writes itself. One of version 0.1.0 answers at once,
      // and would serve older values if this response overtook the commit index.
      if (member.clusterVersion.applied === FIRST_CLUSTER_VERSION) await told;
      return encodeOutcomes(outcomes);
    } catch (error) {
      if (!(error instanceof ReplicaError)) throw error;
      problem = error.reason;
      return encodeOutcomes(operations.map(() => ({ type: "failed", error })));
    } finally {
      for (const { span } of requests) span?.end(problem);
    }
  }

  #admitForwarded({ from, requests: origins }: ForwardOrigin): RequestContext[] {
    const named = origins.slice(0, REQUESTS_NAMED_MAX);
    const requests = named.map((origin) => this.#intake.admitForwarded(origin, FORWARD_METHOD));
    if (this.#log.isDebug) {
      this.#log.record("request.accepted", { from: formatId(from), requests: namesOf(requests) });
    }
    return requests;
  }
}

function isFromLeader(message: Message): boolean {
  return (
    message.type === "AppendEntries" || message.type === "Heartbeat" || message.type === "InstallSnapshot"
  );
}
