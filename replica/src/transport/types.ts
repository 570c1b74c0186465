import type { Counts, MessageKind, PeerStream, QueuedStream } from "../metrics/traffic.ts";
import type { Landmark, MemberId, Message, SnapshotMetadata } from "../raft/types.ts";

export interface PeerAddress {
  readonly memberId: MemberId;
  readonly peerUrl: string;
  /** The member is dialled only so that it learns of its removal. It may have stopped for good. */
  readonly isRemoved?: boolean;
}

/** The cluster versions that a member's process supports. */
export interface VersionSupport {
  /** The newest supported version. All earlier ones are supported, too. */
  readonly clusterVersionSupported: number;
  /** The member's setting that limits the cluster version; 0 for no limit. */
  readonly clusterVersionMax: number;
}

/** Begins every stream between members: the caller, the intended recipient, and their cluster. */
export interface PeerHello extends VersionSupport {
  readonly clusterId: bigint;
  readonly from: MemberId;
  readonly to: MemberId;
  /** The number of starts of the caller on its disk. */
  readonly incarnation: bigint;
  /** The caller's durable term and last log index. A disk that lost durable data is refused (B2). */
  readonly durableTerm: bigint;
  readonly durableLastIndex: bigint;
  readonly protocolVersion: number;
  /** The caller's address. A joining member does not know any configuration yet. */
  readonly peerUrl: string;
  /** Start of the caller's process in milliseconds since 1970; 0n if an older version does not send it. */
  readonly startedMs: bigint;
  /** The caller's address for clients; empty if an older version does not send it. */
  readonly clientUrl: string;
  /** The caller's setting `name`; empty if an older version does not send it. */
  readonly name: string;
}

/**
 * Distinguishes processes of one member. A copied data directory may be started with the incarnation of the original.
 */
export type PeerProcess = Pick<PeerHello, "incarnation" | "startedMs">;

/** The response to an accepted hello. It identifies the responding member. */
export interface PeerWelcome extends PeerProcess, VersionSupport {
  readonly clusterId: bigint;
  readonly memberId: MemberId;
}

export function isSameProcess(one: PeerProcess, other: PeerProcess): boolean {
  return one.incarnation === other.incarnation && one.startedMs === other.startedMs;
}

export type PeerRefusal =
  | { readonly reason: "wrong-cluster"; readonly clusterId: bigint }
  | { readonly reason: "wrong-member"; readonly memberId: MemberId }
  | { readonly reason: "removed"; readonly index: bigint }
  | { readonly reason: "stale-disk"; readonly message: string }
  | { readonly reason: "unsupported-version"; readonly message: string }
  /** Another process of the caller's member is connected and answers. */
  | { readonly reason: "already-running"; readonly message: string }
  | { readonly reason: "not-ready"; readonly message: string };

/** A request of a client that a member passes on a write for. */
export interface RequestOrigin {
  readonly id: string;
  /** The `traceparent` header; empty if there is none. */
  readonly traceParent: string;
  /** The `tracestate` header; empty if there is none. */
  readonly traceState: string;
}

/** The origin of a forwarded proposal. The requests are not verified. */
export interface ForwardOrigin {
  readonly from: MemberId;
  readonly requests: readonly RequestOrigin[];
}

/** Callbacks of the transport, implemented by the runtime. None of them may throw. */
export interface PeerHandler {
  /** Decides whether to accept a stream, before anything else on it is read. */
  admit(hello: PeerHello): Promise<PeerRefusal | undefined>;
  /** This member refused a stream or call, by `admit` or by a rule of the transport. */
  callerRefused(refusal: PeerRefusal): void;
  /** The hello for this member's own streams. */
  hello(to: MemberId): PeerHello;
  /** This member's address in its configuration; undefined if it is no member. */
  configuredUrl(): string | undefined;
  /** Messages that arrived together. Their checksum was verified, and `from` and `to` match the hello. */
  receive(messages: readonly Message[], hello: PeerHello): void;
  /** A leader offers a snapshot: fetch it with `fetchSnapshot`, then pass the message to the core. */
  receiveSnapshotOffer(offer: SnapshotOffer, hello: PeerHello): void;
  /** A member without a store requests a snapshot. Answer with an offer, now or when it asks again. */
  receiveSnapshotRequest(request: SnapshotRequest): void;
  /** Decides whether to keep a peer that welcomed a stream, before anything else is sent. Returns the reason if not. */
  welcomed(peer: MemberId, support: VersionSupport): string | undefined;
  /** The peer reset or closed its connection. */
  disconnected(peer: MemberId): void;
  /** This member's bulk connection to a peer has stalled or can't be opened, although its control connection works. */
  blocked(peer: MemberId): void;
  /** A peer's bulk connection to this member has been silent or missing for a long time. Repeated while that lasts. */
  stalled(peer: MemberId): void;
  /** Messages to a peer were dropped: there was no connection, or the queue was full. */
  unreachable(peer: MemberId): void;
  /** A peer welcomed this member at this address: the configured one, or one from its hello. */
  reached(peer: MemberId, peerUrl: string): void;
  /** A peer refused a stream or call. `hello` has the identity that this member had at its start. */
  refused(hello: PeerHello, refusal: PeerRefusal): void;
  /** A peer has read a whole snapshot, or its fetch failed. */
  snapshotFetched(peer: MemberId, ok: boolean): void;
  /**
   * A follower forwards a proposal: an encoded command, answered with encoded results (forwarding-codec.ts in the
   * runtime).
   */
  forwarded(payload: Uint8Array, deadlineMs: number, origin: ForwardOrigin): Promise<Uint8Array>;
  /** Chunks of a local snapshot from an offset; undefined if it no longer exists. */
  readSnapshot(snapshotId: string, offset: number): AsyncIterable<SnapshotChunk> | undefined;
}

/** The sender lost its store and needs a snapshot at or above `minIndex`. */
export interface SnapshotRequest {
  readonly from: MemberId;
  readonly to: MemberId;
  readonly minIndex: bigint;
}

export interface SnapshotOffer {
  readonly from: MemberId;
  readonly to: MemberId;
  readonly term: bigint;
  readonly snapshot: SnapshotMetadata;
  readonly snapshotId: string;
  readonly sizeBytes: number;
  /** SHA-256 of the whole file. */
  readonly checksum: Uint8Array;
  /** Whether it answers a `SnapshotRequest`. Any member may send such an offer, others only the leader of the term. */
  readonly requested: boolean;
  /** The sender's landmarks. Version 0.1.0 sends none. */
  readonly landmarks?: readonly Landmark[];
}

export interface SnapshotChunk {
  readonly offset: number;
  readonly data: Uint8Array;
  /** crc32 of `data`. */
  readonly checksum: number;
}

export interface PeerStats {
  readonly memberId: MemberId;
  readonly connected: boolean;
  readonly roundTripMs: number | undefined;
  /** Number of lost connections. */
  readonly disconnects: number;
  readonly sentBytes: Readonly<Counts<PeerStream>>;
  readonly receivedBytes: Readonly<Counts<PeerStream>>;
  readonly sentMessages: Readonly<Counts<MessageKind>>;
  readonly receivedMessages: Readonly<Counts<MessageKind>>;
  readonly messagesDropped: number;
  readonly queuedBytes: Readonly<Counts<QueuedStream>>;
  readonly queuedMessages: Readonly<Counts<QueuedStream>>;
}

export interface PeerTransport {
  /** Keeps connections to these peers, and closes all others. */
  setPeers(peers: readonly PeerAddress[]): void;
  /** Never blocks. Heartbeats, votes and other small messages have their own stream and overtake appends. */
  send(messages: readonly Message[]): void;
  offerSnapshot(offer: SnapshotOffer): void;
  requestSnapshot(request: SnapshotRequest): void;
  /** Rejects if the peer is unreachable, the snapshot no longer exists, or the signal is aborted. */
  fetchSnapshot(
    from: MemberId,
    snapshotId: string,
    offset: number,
    signal?: AbortSignal,
  ): AsyncIterable<SnapshotChunk>;
  /** Rejects with ForwardError. `sent` is false if the leader certainly did not receive the write. */
  forward(
    to: MemberId,
    payload: Uint8Array,
    deadlineMs: number,
    requests?: readonly RequestOrigin[],
  ): Promise<Uint8Array>;
  /** Whether messages to this peer are dropped, because the control stream is not open or the bulk stream can't be opened. */
  isDisconnected(peer: MemberId): boolean;
  stats(): readonly PeerStats[];
  close(): Promise<void>;
}

export class ForwardError extends Error {
  readonly sent: boolean;

  constructor(message: string, sent: boolean, options?: { cause?: unknown }) {
    super(message, options);
    this.name = "ForwardError";
    this.sent = sent;
  }
}
