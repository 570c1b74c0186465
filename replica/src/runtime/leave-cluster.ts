import { MemberKind } from "@rstore/proto/rstore/v1/cluster";
import { MembershipService } from "@rstore/proto/rstore/v1/membership";
import type { Logger } from "../log.ts";
import { type MemberId, NO_MEMBER } from "../raft/types.ts";
import { PeerError } from "../transport/peer-error.ts";
import type { CallPeerPort } from "../transport/peer-port-call.ts";
import type { Clock } from "./clock.ts";
import { isSettled } from "./membership.ts";
import { type MemberListing, type ReplicaApi, ReplicaError } from "./replica-api.ts";

const LEAVE_MAX_MS = 8_000;
const RETRY_MS = 200;
/** An attempt with less time may fail only because of the deadline. Its error must not hide the earlier one. */
const ATTEMPT_MIN_MS = 1_000;
/** A successor that is leaving, too, gives leadership back and removes itself within this time. */
const SUCCESSOR_LEAVES_MS = 2_000;

interface LeavingParts {
  readonly api: Pick<ReplicaApi, "answerState" | "identity" | "listMembers" | "transferLeadership">;
  readonly call: CallPeerPort;
  readonly clock: Clock;
  readonly log: Logger;
  /** Stores whether a request may remove this member, in case the process is killed. Never rejects. */
  readonly record: (mayLeave: boolean) => Promise<void>;
}

/**
 * Removes this member from its cluster, and waits until its disk knows. Returns whether its own request may have removed
 * it. A request without an answer counts, because it may take effect after this process has ended. Never rejects.
 */
export async function leaveCluster(parts: LeavingParts): Promise<boolean> {
  const { api, clock, log } = parts;
  const deadlineMs = clock.nowMs() + LEAVE_MAX_MS;
  const departure = new Departure(parts, deadlineMs);
  let why = "";
  while (clock.nowMs() < deadlineMs) {
    const { clusterId, removedIndex } = api.identity();
    if (clusterId === 0n || removedIndex !== undefined) return departure.mayHaveLeft;
    const hasTime = deadlineMs - clock.nowMs() >= ATTEMPT_MIN_MS;
    try {
      if (!departure.isRemoved) why = await departure.attempt();
    } catch (error) {
      if (hasTime || why === "") why = error instanceof Error ? error.message : `${error}`;
      if (error instanceof ReplicaError && error.reason === "quorum-at-risk") break;
    }
    await parts.record(departure.mayHaveLeft);
    await new Promise<void>((resolve) => {
      clock.after(RETRY_MS, resolve);
    });
  }
  if (!departure.isRemoved) log.record("replica.leave.failed", { why });
  return departure.mayHaveLeft;
}

/** The attempts of a member to remove itself. */
class Departure {
  /** A request of this member has removed it, or still can. */
  mayHaveLeft = false;
  /** The removal is committed, whoever has requested it. */
  isRemoved = false;
  readonly #parts: LeavingParts;
  readonly #deadlineMs: number;
  /** The members to which this one has transferred leadership. */
  readonly #successors = new Set<MemberId>();
  #lastTransferMs = 0;
  /** The configuration that the last request expected. The leader refuses that request for any other configuration. */
  #expectedIndex = 0n;

  constructor(parts: LeavingParts, deadlineMs: number) {
    this.#parts = parts;
    this.#deadlineMs = deadlineMs;
  }

  /** Returns why the member is not removed yet, or "" if it is. */
  async attempt(): Promise<string> {
    const { api, call, record } = this.#parts;
    const deadlineMs = this.#deadlineMs;
    const listing = await api.listMembers({ deadlineMs, consistency: "linearizable", minRevision: 0n });
    // Even the last voter waits: the change may remove another leaving member, which waits for the result.
    if (!isSettled(listing)) return "another membership change is in progress";
    const { memberId, leaderId } = api.answerState();
    const others = listing.members.filter(({ id }) => id !== memberId);
    this.isRemoved = others.length === listing.members.length;
    if (this.isRemoved) return "";
    this.mayHaveLeft &&= listing.configurationIndex === this.#expectedIndex;
    if (!others.some(({ kind }) => kind === "voter")) {
      throw new ReplicaError("quorum-at-risk", "the last voter can't leave its cluster");
    }
    if (leaderId === memberId) return this.#handOver(listing, memberId);
    const leader = others.find(({ id }) => id === leaderId);
    if (leader === undefined) return "no leader is known";
    const members = others.map(({ id, kind }) => ({
      id,
      kind: kind === "learner" ? MemberKind.LEARNER : MemberKind.VOTER,
    }));
    this.#expectedIndex = listing.configurationIndex;
    const request = { expectedConfigurationIndex: this.#expectedIndex, members };
    await record(true);
    try {
      await call(leader.peerUrl, MembershipService.method.changeMembership, request, LEAVE_MAX_MS);
    } catch (error) {
      this.mayHaveLeft ||= !isRefusal(error);
      throw error;
    }
    this.mayHaveLeft = true;
    this.isRemoved = true;
    return "";
  }

  /**
   * Transfers leadership, because a leader can't remove itself. If leadership comes back, the successor is probably leaving
   * as well, so another voter is chosen. If there is none, the next transfer waits for `SUCCESSOR_LEAVES_MS`.
   */
  async #handOver({ members, progress }: MemberListing, self: MemberId): Promise<string> {
    if (this.#successors.size === 0) {
      await this.#transferTo(NO_MEMBER);
      return "no time was left after the transfer of leadership";
    }
    const isReady = (id: MemberId): boolean =>
      progress.some(({ memberId, active, lagging }) => memberId === id && active && !lagging);
    const untried = members.find(
      ({ id, kind }) => kind === "voter" && id !== self && !this.#successors.has(id) && isReady(id),
    );
    const hasWaited = this.#parts.clock.nowMs() - this.#lastTransferMs >= SUCCESSOR_LEAVES_MS;
    if (untried !== undefined || hasWaited) await this.#transferTo(untried?.id ?? NO_MEMBER);
    return "the other voters gave leadership back, and a leader can't remove itself";
  }

  /** NO_MEMBER selects the voter with the longest log. */
  async #transferTo(target: MemberId): Promise<void> {
    const { api, clock } = this.#parts;
    const { leaderId } = await api.transferLeadership(target, { deadlineMs: this.#deadlineMs });
    this.#successors.add(leaderId);
    this.#lastTransferMs = clock.nowMs();
  }
}

/** Whether the leader has answered FAILED_PRECONDITION or PERMISSION_DENIED. It does so only before it proposes a change. */
function isRefusal(error: unknown): boolean {
  return error instanceof PeerError && (error.code === "misdirected" || error.code === "refused");
}
