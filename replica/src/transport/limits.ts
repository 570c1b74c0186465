import { assert } from "../assert.ts";

/** Limits of the peer port and of connections to peers, in bytes and milliseconds. */
export interface PeerLimits {
  /** Most bytes in an accepted frame. An AppendEntries must fit. */
  readonly frameMaxBytes: number;
  /** Messages are combined into frames of up to this size. A larger message gets a frame of its own. */
  readonly frameTargetBytes: number;
  /** Bounds of the queue for a peer's control stream. Further messages are dropped. */
  readonly controlQueueMaxMessages: number;
  readonly controlQueueMaxBytes: number;
  /** Bounds of the queue for a peer's bulk stream. Further messages are dropped. */
  readonly bulkQueueMaxMessages: number;
  readonly bulkQueueMaxBytes: number;
  /** Most bytes that are passed to the socket before it has sent earlier ones. */
  readonly writeAheadMaxBytes: number;
  /** Most forwarded calls in progress to one peer, and most bytes in one of them. */
  readonly forwardMaxInflight: number;
  readonly forwardMaxBytes: number;
  /** Most bytes of the results of one forwarded call. Transactions and previous values may return more than was sent. */
  readonly forwardResultMaxBytes: number;
  /** Most connections on the peer port, and most snapshots that are sent at once. */
  readonly connectionsMax: number;
  readonly snapshotsMax: number;
  /** Largest request to the other services on the peer port. */
  readonly requestMaxBytes: number;

  readonly connectTimeoutMs: number;
  /** Longest time from the connection to the hello, and from the hello to its response. */
  readonly helloTimeoutMs: number;
  /** A peer that answers no ping for this long counts as dead. About an election timeout. */
  readonly deadPeerMs: number;
  /** A bulk connection or snapshot transfer without progress for this long is ended. */
  readonly stallTimeoutMs: number;
  /** Forwarded calls wait this long for their response after the stream on their connection has ended. */
  readonly forwardGraceMs: number;
  /** An interrupted snapshot fetch may continue within this time. Afterwards it has failed. */
  readonly snapshotResumeMs: number;
  readonly backoffMinMs: number;
  readonly backoffMaxMs: number;
}

const MiB = 1024 * 1024;

const defaultPeerLimits: PeerLimits = {
  frameMaxBytes: 64 * MiB,
  frameTargetBytes: MiB / 4,
  controlQueueMaxMessages: 4096,
  controlQueueMaxBytes: 4 * MiB,
  bulkQueueMaxMessages: 4096,
  bulkQueueMaxBytes: 64 * MiB,
  writeAheadMaxBytes: 1 * MiB,
  forwardMaxInflight: 1024,
  forwardMaxBytes: 64 * MiB,
  forwardResultMaxBytes: 80 * MiB,
  connectionsMax: 512,
  snapshotsMax: 8,
  requestMaxBytes: 4 * MiB,
  connectTimeoutMs: 2_000,
  helloTimeoutMs: 2_000,
  deadPeerMs: 1_000,
  stallTimeoutMs: 30_000,
  forwardGraceMs: 3_000,
  snapshotResumeMs: 10_000,
  backoffMinMs: 10,
  backoffMaxMs: 1_000,
};

/** The default timeouts are made for this election timeout. */
const USUAL_ELECTION_TIMEOUT_MS = 1_000;
/** Timeouts grow by at most this factor, because a member retries an address that does not answer only after them. */
const TIMEOUT_MAX_FACTOR = 5;

/** The limits that follow from settings. A long election timeout shows that round trips between members may be long. */
export function limitsFromSettings(settings: {
  readonly missedHeartbeats: number;
  readonly heartbeatIntervalMs: number;
  readonly electionTimeoutMs: number;
}): Partial<PeerLimits> {
  const factor = Math.min(
    Math.max(1, settings.electionTimeoutMs / USUAL_ELECTION_TIMEOUT_MS),
    TIMEOUT_MAX_FACTOR,
  );
  return {
    deadPeerMs: settings.missedHeartbeats * settings.heartbeatIntervalMs,
    connectTimeoutMs: Math.round(factor * defaultPeerLimits.connectTimeoutMs),
    helloTimeoutMs: Math.round(factor * defaultPeerLimits.helloTimeoutMs),
  };
}

/** Adds the defaults and checks the relations between limits. */
export function peerLimits(overrides: Partial<PeerLimits> = {}): PeerLimits {
  const limits: PeerLimits = { ...defaultPeerLimits, ...overrides };
  for (const [name, value] of Object.entries(limits)) {
    assert(Number.isSafeInteger(value) && value > 0, `${name} must be a positive whole number: ${value}`);
  }
  assert(limits.frameTargetBytes <= limits.frameMaxBytes, "frameTargetBytes must not exceed frameMaxBytes");
  assert(limits.backoffMinMs <= limits.backoffMaxMs, "backoffMinMs must not exceed backoffMaxMs");
  assert(limits.deadPeerMs <= limits.stallTimeoutMs, "deadPeerMs must not exceed stallTimeoutMs");
  return limits;
}
