import { AssertionError } from "../assert.ts";
import { handlePreVote, handleRequestVote, startElection } from "./election.ts";
import type { Raft } from "./raft.ts";
import { handleReadIndexResponse, rejectReadIndexRequest } from "./read-index.ts";
import { acknowledge, handleAppendEntries, handleHeartbeat } from "./replication.ts";
import { handleInstallSnapshot } from "./snapshot.ts";
import { ignore, type StepTable } from "./step-table.ts";
import { type MemberId, NO_MEMBER } from "./types.ts";

/** Appends, heartbeats and snapshots come only from the leader of this term. */
function hearLeader(raft: Raft, from: MemberId): void {
  raft.keptPreVote = undefined;
  if (raft.leader === from) {
    raft.electionElapsedTicks = 0;
    return;
  }
  if (raft.leader !== NO_MEMBER) {
    const names = `${raft.leader.toString(16)} and ${from.toString(16)}`;
    throw new AssertionError(`members ${names} both lead term ${raft.term}`);
  }
  raft.setLeader(from);
  // The election timeout may be shorter after a lost connection, or longer after failed elections.
  raft.resetElectionTimer();
}

/** How a follower handles messages of its own term. */
export const stepFollower: StepTable = {
  PreVote: handlePreVote,
  PreVoteResponse: ignore,
  RequestVote: handleRequestVote,
  RequestVoteResponse: ignore,
  AppendEntries(raft, message) {
    hearLeader(raft, message.from);
    handleAppendEntries(raft, message);
  },
  AppendEntriesResponse: ignore,
  Heartbeat(raft, message) {
    hearLeader(raft, message.from);
    handleHeartbeat(raft, message);
  },
  HeartbeatResponse: ignore,
  InstallSnapshot(raft, message) {
    hearLeader(raft, message.from);
    acknowledge(raft, message.from, handleInstallSnapshot(raft, message));
  },
  TimeoutNow(raft) {
    if (raft.isPromotable()) startElection(raft, true);
  },
  ReadIndexRequest: rejectReadIndexRequest,
  ReadIndexResponse: handleReadIndexResponse,
};
