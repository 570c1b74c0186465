import type { MemberId } from "../raft/types.ts";
import { isSameProcess, type PeerHello, type PeerProcess, type PeerRefusal } from "../transport/types.ts";
import type { RuntimeLimits } from "./limits.ts";

export const PEER_PROTOCOL_VERSION = 1;

/** The state of this member when a peer connects. */
export interface GateState {
  readonly memberId: MemberId;
  /** 0n if the disk is blank and belongs to no cluster. */
  readonly clusterId: bigint;
  /** Index of the configuration that removed the peer; undefined if it was not removed. */
  readonly removedIndex: (peer: MemberId) => bigint | undefined;
  /** The reason why the peer does not support the cluster version; undefined if it does. */
  readonly unfit: (hello: PeerHello) => string | undefined;
  /** As leader: the index up to which the peer has acknowledged the log as durable. */
  readonly acknowledgedIndex: (peer: MemberId) => bigint | undefined;
}

interface RememberedPeer extends PeerProcess {
  readonly durableTerm: bigint;
  readonly peerUrl: string;
  /** Whether no connection with the peer was lost since the last check. */
  connected: boolean;
}

/**
 * A process stores its start before it connects, so two processes with the same count run on two copies of a disk.
 * Version 0.1.0 sends no start time.
 */
function isRepeatedStart(one: PeerProcess, other: PeerProcess): boolean {
  const areTimesKnown = one.startedMs !== 0n && other.startedMs !== 0n;
  return one.incarnation === other.incarnation && areTimesKnown && one.startedMs !== other.startedMs;
}

/**
 * Decides which peers may connect: those of the same cluster that address this member (A14), that were not removed
 * (A4), and whose disks have not lost durable data (B2).
 */
export class PeerGate {
  readonly #limits: RuntimeLimits;
  readonly #remembered = new Map<MemberId, RememberedPeer>();

  constructor(limits: RuntimeLimits) {
    this.#limits = limits;
  }

  judge(hello: PeerHello, state: GateState): PeerRefusal | undefined {
    if (hello.protocolVersion !== PEER_PROTOCOL_VERSION) {
      return {
        reason: "unsupported-version",
        message: `protocol ${hello.protocolVersion}, the refusing member supports ${PEER_PROTOCOL_VERSION}`,
      };
    }
    if (hello.to !== state.memberId) return { reason: "wrong-member", memberId: state.memberId };
    const ofCluster =
      hello.clusterId !== 0n && (state.clusterId === 0n || hello.clusterId === state.clusterId);
    if (!ofCluster) return { reason: "wrong-cluster", clusterId: state.clusterId };
    const removedIndex = state.removedIndex(hello.from);
    if (removedIndex !== undefined) return { reason: "removed", index: removedIndex };
    const unfit = state.unfit(hello);
    if (unfit !== undefined) return { reason: "unsupported-version", message: unfit };
    return this.#judgeDisk(hello, state);
  }

  #judgeDisk(hello: PeerHello, state: GateState): PeerRefusal | undefined {
    const before = this.#remembered.get(hello.from);
    const stale = (what: string): PeerRefusal => ({
      reason: "stale-disk",
      message: `the disk of the refused member is an old copy: ${what}; remove the member and add a blank one instead`,
    });
    if (before !== undefined && hello.incarnation < before.incarnation) {
      const where = before.peerUrl === hello.peerUrl ? "" : ` at ${before.peerUrl}`;
      return stale(`start ${hello.incarnation} after start ${before.incarnation}${where}`);
    }
    if (before !== undefined && isRepeatedStart(hello, before)) {
      return stale(`another process has already made start ${hello.incarnation}`);
    }
    // A running process keeps its disk, and continues to acknowledge entries while its hello is on the way. A process
    // of version 0.1.0 is known to be the same only while it is connected.
    const isKnown = before?.connected === true || hello.startedMs !== 0n;
    if (before !== undefined && isKnown && isSameProcess(hello, before)) return undefined;
    if (before !== undefined && hello.durableTerm < before.durableTerm) {
      return stale(`term ${hello.durableTerm} after term ${before.durableTerm}`);
    }
    const acknowledged = state.acknowledgedIndex(hello.from);
    if (acknowledged !== undefined && hello.durableLastIndex < acknowledged) {
      return stale(`its log ends at ${hello.durableLastIndex}, but it had acknowledged ${acknowledged}`);
    }
    const { incarnation, startedMs, durableTerm, peerUrl } = hello;
    // The map is ordered by the last connection, so that the oldest peer can be dropped.
    this.#remembered.delete(hello.from);
    const [oldest] = this.#remembered.keys();
    if (this.#remembered.size >= this.#limits.rememberedPeersMax) this.#remembered.delete(oldest!);
    this.#remembered.set(hello.from, { incarnation, startedMs, durableTerm, peerUrl, connected: true });
    return undefined;
  }

  /** The next process with this id may be another one, with another disk. */
  disconnected(peer: MemberId): void {
    const remembered = this.#remembered.get(peer);
    if (remembered !== undefined) remembered.connected = false;
  }
}
