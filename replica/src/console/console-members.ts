import { formatId } from "@rstore/proto/words/ids";
import type { Status } from "../raft/status.ts";
import type { Identity, MemberRecord, ReplicaStatus } from "../runtime/replica-api.ts";
import type { PeerStats } from "../transport/types.ts";
import type { ConsoleConfiguration, ConsoleMember, MemberProgress, MemberReport } from "./console-state.ts";
import type { Observation } from "./peer-observer.ts";

export interface ConsoleReading {
  readonly identity: Identity;
  readonly status: ReplicaStatus;
  /** The reasons why it does not serve. */
  readonly notReady: readonly string[];
  readonly revision: bigint;
  readonly proposalsPending: number;
  /** The following fields are undefined or empty if the replica is no member of a cluster. */
  readonly raft: Status | undefined;
  readonly records: readonly MemberRecord[];
  readonly peers: readonly PeerStats[];
}

/** Returns null if there is no leader. */
export function leaderText(id: bigint): string | null {
  return id === 0n ? null : formatId(id);
}

/** The state of a member in the form in which the console shows all members. */
function memberReport(status: ReplicaStatus, term: bigint, leaderId: bigint): MemberReport {
  return {
    role: status.role,
    leaderId: leaderText(leaderId),
    term: Number(term),
    lastIndex: Number(status.lastIndex),
    commitIndex: Number(status.commitIndex),
    appliedIndex: Number(status.appliedIndex),
    storeBytesUsed: status.storeBytesUsed,
    storeBytesQuota: status.storeBytesQuota,
    logBytesUsed: status.logBytesUsed,
    diskBytesAvailable: status.diskBytesAvailable,
    version: status.version,
    problems: status.problems,
  };
}

export function consoleConfiguration(
  { configuration: indexed, joint, configurationCommitted, transferTarget }: Status,
  sinceMs: number,
): ConsoleConfiguration {
  const { voters, outgoing, learners, learnersNext } = indexed.configuration;
  return {
    index: Number(indexed.index),
    committed: configurationCommitted,
    joint,
    voters: voters.map(formatId),
    outgoing: outgoing.map(formatId),
    learners: learners.map(formatId),
    learnersNext: learnersNext.map(formatId),
    sinceMs,
    transferTarget: transferTarget === undefined ? null : formatId(transferTarget),
  };
}

/** All members of the configuration in force, and those that have just left it, sorted by name. */
export function consoleMembers(
  reading: ConsoleReading,
  observationOf: (id: string) => Observation | undefined,
): ConsoleMember[] {
  const { raft, records, identity } = reading;
  if (raft === undefined) return [];
  const named = new Map(records.map(({ id, name }) => [id, name]));
  const { voters, outgoing, learners } = raft.configuration.configuration;
  const ids = new Set([...voters, ...outgoing, ...learners, ...named.keys()]);
  const members = [...ids].map((id): ConsoleMember => {
    const isSelf = id === identity.memberId;
    const text = formatId(id);
    const own = memberReport(reading.status, raft.term, raft.leader);
    const observed = isSelf
      ? { report: own, silentSinceMs: undefined, displaced: false }
      : observationOf(text);
    return {
      id: text,
      name: (isSelf ? identity.name : named.get(id)) || text,
      kind: kindOf(raft, id),
      reach: isSelf ? "self" : reachOf(observed),
      silentSinceMs: observed?.silentSinceMs ?? null,
      displaced: observed?.displaced ?? false,
      report: observed?.report ?? null,
      lag: null,
      progress: progressOf(raft, id),
      roundTripMs:
        reading.peers.find(({ memberId, connected }) => connected && memberId === id)?.roundTripMs ?? null,
    };
  });
  const commit = commitOf(members);
  return members
    .map((member) => ({ ...member, lag: lagOf(member, commit) }))
    .sort((a, b) => a.name.localeCompare(b.name, "en", { numeric: true }) || (a.id < b.id ? -1 : 1));
}

/** The highest commit index of any member that answers. */
export function commitOf(members: readonly ConsoleMember[]): number {
  return Math.max(
    0,
    ...members.map(({ reach, report }) => (reach === "silent" ? 0 : (report?.commitIndex ?? 0))),
  );
}

function lagOf({ report }: ConsoleMember, commit: number): number | null {
  return report === null ? null : Math.max(0, commit - report.appliedIndex);
}

function reachOf(observation: Observation | undefined): ConsoleMember["reach"] {
  if (observation === undefined) return "unasked";
  return observation.silentSinceMs === undefined ? "answers" : "silent";
}

function kindOf(raft: Status, id: bigint): ConsoleMember["kind"] {
  const { voters, outgoing, learners } = raft.configuration.configuration;
  if (voters.includes(id)) return "voter";
  if (outgoing.includes(id)) return "outgoing";
  return learners.includes(id) ? "learner" : "left";
}

function progressOf(raft: Status, id: bigint): MemberProgress | null {
  const known = raft.members.find((member) => member.id === id);
  if (known === undefined) return null;
  return { matchIndex: Number(known.match), state: known.state, active: known.recentActive };
}
