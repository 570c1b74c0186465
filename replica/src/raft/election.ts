import { isVoter, membersOf } from "./confchange/configuration.ts";
import { jointPosition, jointVotes } from "./quorum/joint.ts";
import type { Raft } from "./raft.ts";
import {
  type MemberId,
  NO_MEMBER,
  type PreVote,
  type PreVoteResponse,
  type RequestVote,
  type RequestVoteResponse,
} from "./types.ts";

/**
 * After the connection to the leader is lost, followers spread their campaigns over this fraction of an election
 * timeout.
 */
const DISCONNECT_SPREAD = 1 / 4;

/** Pre-candidates that start within this fraction of an election timeout are rivals. */
const RIVALRY_SPAN = 1 / 8;

/**
 * A pre-vote that was refused because of a live leader is kept for this fraction of an election timeout, and granted if
 * the leader is lost meanwhile.
 */
const ANSWER_LATER_SPAN = 1 / 4;

/**
 * Starts a pre-vote, and an election if the pre-vote is won. Does nothing on a leader or on a member without a vote.
 */
export function campaign(raft: Raft): void {
  if (raft.role === "leader" || !raft.isPromotable()) return;
  raft.becomePreCandidate();
  // A member's own pre-vote promises nothing, so it does not wait for the disk.
  raft.votes.set(raft.id, true);
  requestVotes(raft, "PreVote", false);
  countVotes(raft);
}

/** Starts an election in a new term. For a leadership transfer, voters ignore that the old leader is alive. */
export function startElection(raft: Raft, transfer: boolean): void {
  raft.becomeCandidate();
  requestVotes(raft, "RequestVote", transfer);
}

/**
 * The request states the last index, the term and this member's own vote, so it is sent when all three are durable. The
 * own vote is counted at the same moment: see {@link countOwnVote}.
 */
function requestVotes(raft: Raft, type: "PreVote" | "RequestVote", transfer: boolean): void {
  const { id: from, log } = raft;
  const term = type === "PreVote" ? raft.term + 1n : raft.term;
  const { lastIndex: lastLogIndex, lastTerm: lastLogTerm } = log;
  for (const to of membersOf(raft.configuration)) {
    if (to === from || !isVoter(raft.configuration, to)) continue;
    raft.sendAfterAppend({ type, from, to, term, lastLogIndex, lastLogTerm, transfer });
  }
}

/** Candidate: counts its vote for itself once that is durable. */
export function countOwnVote(raft: Raft): void {
  const { term, vote } = raft.durableHardState;
  if (raft.role !== "candidate" || term !== raft.term || vote !== raft.id) return;
  if (raft.votes.has(raft.id)) return;
  raft.votes.set(raft.id, true);
  countVotes(raft);
}

/** Candidate and pre-candidate: only the first response of each member counts. */
export function handleVoteResponse(raft: Raft, message: PreVoteResponse | RequestVoteResponse): void {
  if (!raft.votes.has(message.from)) raft.votes.set(message.from, message.granted);
  countVotes(raft);
}

function countVotes(raft: Raft): void {
  const result = jointVotes(raft.configuration, raft.votes);
  if (result === "pending") return;
  if (result === "lost") raft.becomeFollower(raft.term, NO_MEMBER);
  else if (raft.role === "pre-candidate") startElection(raft, false);
  else raft.becomeLeader();
}

/**
 * Any role: grants by term and log alone (Raft §5.2, §5.4.1). The sender need not be in this member's configuration,
 * because the candidate may know a newer one. The term gate has already refused pre-votes while a leader is alive.
 */
export function handlePreVote(raft: Raft, message: PreVote): void {
  const { id: from } = raft;
  const { from: to } = message;
  const wins = (message.term > raft.term || isVoteFree(raft, to)) && isUpToDate(raft, message);
  const granted = wins && !isLesserRival(raft, message);
  const term = granted ? message.term : raft.term;
  raft.send({ type: "PreVoteResponse", from, to, term, granted });
  if (granted) letCampaign(raft);
}

/**
 * A member that grants a pre-vote delays its own campaign: if both campaigned, they would split the votes of the term.
 * A pre-candidate becomes a follower and campaigns again if no leader is elected.
 */
function letCampaign(raft: Raft): void {
  if (raft.role === "pre-candidate") raft.becomeFollower(raft.term, NO_MEMBER);
  else if (raft.role !== "follower") return;
  else if (raft.electionDeadlineTicks - raft.electionElapsedTicks > rivalryTicks(raft)) return;
  raft.electionDeadlineTicks = raft.electionElapsedTicks + rivalryTicks(raft);
}

function rivalryTicks({ options }: Raft): number {
  return Math.ceil(options.electionTimeoutTicks * RIVALRY_SPAN);
}

/**
 * Keeps a pre-vote that was refused because the leader may be alive. Members notice the loss of a leader at different
 * moments. Without this, a candidate that notices it slightly earlier than the others would have to wait for another
 * timeout.
 */
export function keepPreVote(raft: Raft, message: PreVote): void {
  if (message.term <= raft.term || raft.role === "leader") return;
  const kept = raft.keptPreVote;
  if (kept === undefined || kept.message.from <= message.from) {
    raft.keptPreVote = { message, tick: raft.nowTick };
  }
}

function takeKeptPreVote(raft: Raft): PreVote | undefined {
  const kept = raft.keptPreVote;
  if (kept === undefined) return undefined;
  const isOld = raft.nowTick - kept.tick > raft.options.electionTimeoutTicks * ANSWER_LATER_SPAN;
  if (!isOld && raft.isSticky()) return undefined;
  raft.keptPreVote = undefined;
  return isOld ? undefined : kept.message;
}

/**
 * Of two pre-candidates that start at the same time with equal logs, the one with the higher id wins. If each granted
 * the other's pre-vote, they would split the votes of the term, and the cluster would have no leader for a whole
 * election timeout. After that moment the pre-vote is granted, because the member with the higher id may not reach a
 * majority.
 *
 * If their terms differ, the one in the later term wins. Otherwise each would give way to the other, and both would
 * start again at the same moment, without end.
 */
function isLesserRival(raft: Raft, { from, term, lastLogIndex, lastLogTerm }: PreVote): boolean {
  const { log, options } = raft;
  const hasJustAsked = raft.electionElapsedTicks < options.electionTimeoutTicks * RIVALRY_SPAN;
  if (raft.role !== "pre-candidate" || !hasJustAsked || term > raft.term + 1n) return false;
  const ranksLower = term <= raft.term || from < raft.id;
  return ranksLower && lastLogIndex === log.lastIndex && lastLogTerm === log.lastTerm;
}

export function handleRequestVote(raft: Raft, message: RequestVote): void {
  const { id: from, term } = raft;
  const { from: to } = message;
  const granted = isVoteFree(raft, to) && isUpToDate(raft, message);
  if (!granted) {
    raft.send({ type: "RequestVoteResponse", from, to, term, granted });
    return;
  }
  raft.vote = to;
  raft.electionElapsedTicks = 0;
  raft.sendAfterAppend({ type: "RequestVoteResponse", from, to, term, granted });
}

function isVoteFree(raft: Raft, candidate: MemberId): boolean {
  return raft.vote === candidate || (raft.vote === NO_MEMBER && raft.leader === NO_MEMBER);
}

function isUpToDate(raft: Raft, { lastLogIndex, lastLogTerm }: PreVote | RequestVote): boolean {
  return raft.log.isUpToDate(lastLogIndex, lastLogTerm);
}

/** Every role except leader: advances the election timer. */
export function tickElection(raft: Raft): void {
  raft.electionElapsedTicks++;
  const kept = takeKeptPreVote(raft);
  if (raft.electionElapsedTicks >= raft.electionDeadlineTicks) electionDue(raft);
  // After this member's own campaign in the same tick, because that makes the two members rivals.
  if (kept !== undefined) handlePreVote(raft, kept);
}

function electionDue(raft: Raft): void {
  if (raft.isPromotable()) {
    campaign(raft);
  } else {
    // Without a vote it cannot campaign, but it stops refusing pre-votes for the old leader.
    raft.setLeader(NO_MEMBER);
    raft.resetElectionTimer();
  }
}

/**
 * Follower: the connection to the leader was lost, so the leader has probably failed. Campaigns soon, at a random
 * moment so that followers don't all campaign at once.
 */
export function leaderDisconnected(raft: Raft): void {
  raft.setLeader(NO_MEMBER);
  const spread = Math.max(1, Math.floor(raft.options.electionTimeoutTicks * DISCONNECT_SPREAD));
  const deadline = 1 + Math.floor(raft.options.random() * spread);
  // A connection that is lost repeatedly must not postpone the campaign.
  if (raft.electionDeadlineTicks - raft.electionElapsedTicks <= deadline) return;
  raft.electionElapsedTicks = 0;
  raft.electionDeadlineTicks = deadline;
}

/** Leader: whether a quorum has answered within an election timeout (check-quorum, dissertation §6.2). */
export function hasActiveQuorum(raft: Raft, isExcluded?: (id: MemberId) => boolean): boolean {
  return jointPosition(raft.configuration, (id) => (raft.isActive(id) && !isExcluded?.(id) ? 1n : 0n)) >= 1n;
}
