import { formatId } from "@rstore/proto/words/ids";
import { membersOf } from "../raft/confchange/configuration.ts";
import type { Status } from "../raft/status.ts";
import { type ChangeRefusal, type Configuration, type MemberId, NO_MEMBER } from "../raft/types.ts";
import { unreachableBy } from "./advertised-url.ts";
import {
  type MemberKind,
  type MemberListing,
  type MemberRecord,
  ReplicaError,
  type TargetMember,
} from "./replica-api.ts";
import type { Whereabouts } from "./whereabouts.ts";

export function memberKind(configuration: Configuration, id: MemberId): MemberKind {
  if (configuration.voters.includes(id)) return "voter";
  if (configuration.outgoing.includes(id)) return "outgoing";
  return "learner";
}

/** Whether no membership change is in progress. */
export function isSettled({ joint, committed }: MemberListing): boolean {
  return !joint && committed;
}

/** The name and the id of a member, for a message. Only the id if the member has no name. */
export function describeMember(records: readonly MemberRecord[], id: MemberId): string {
  const name = records.find((record) => record.id === id)?.name ?? "";
  return name === "" ? formatId(id) : `${name} (${formatId(id)})`;
}

/** The same members, some with other fields. Must not be called during a change of the members. */
export function sameMembers(
  configuration: Configuration,
  changed: ReadonlyMap<MemberId, Whereabouts>,
): TargetMember[] {
  return membersOf(configuration).map((id) => {
    const kind = memberKind(configuration, id) === "voter" ? "voter" : "learner";
    // Empty fields keep their values.
    return { id, name: "", peerUrl: "", clientUrl: "", ...changed.get(id), kind };
  });
}

/**
 * The member records of a new configuration: those of the target, and those of leaving members, so that they can be
 * reached until they know about their removal. Empty fields of the target keep their current values.
 */
export function recordsForTarget(
  known: readonly MemberRecord[],
  current: Configuration,
  target: readonly TargetMember[],
  joinedIndex: bigint,
): MemberRecord[] {
  const byId = new Map(known.map((record) => [record.id, record]));
  const staying = membersOf(current);
  const records = target.map((member): MemberRecord => {
    const before = staying.includes(member.id) ? byId.get(member.id) : undefined;
    const record = {
      id: member.id,
      name: member.name || (before?.name ?? ""),
      peerUrl: member.peerUrl || (before?.peerUrl ?? ""),
      clientUrl: member.clientUrl || (before?.clientUrl ?? ""),
      joinedIndex: before?.joinedIndex ?? joinedIndex,
    };
    refuseUnreachable(record, before);
    if (record.peerUrl === "" || record.clientUrl === "") {
      throw new ReplicaError(
        "invalid-argument",
        `members[].peer_url and client_url are needed for new member ${formatId(member.id)}`,
        { detail: { subject: "members" } },
      );
    }
    return record;
  });
  const leaving = known.filter(
    (record) => staying.includes(record.id) && !target.some((member) => member.id === record.id),
  );
  return [...records, ...leaving];
}

/** All members and clients use the addresses in a configuration. Addresses that it already contains are not checked. */
function refuseUnreachable(record: MemberRecord, before: MemberRecord | undefined): void {
  for (const [key, field] of [
    ["peerUrl", "peer_url"],
    ["clientUrl", "client_url"],
  ] as const) {
    const url = record[key];
    if (url === "" || url === before?.[key] || unreachableBy(url) !== "nowhere") continue;
    throw new ReplicaError(
      "invalid-argument",
      `members[].${field} of member ${formatId(record.id)}: other machines cannot reach ${url}; use a URL with the name or address of its machine, such as http://a.example:4101`,
      { outcome: "not-applied", detail: { subject: "members" } },
    );
  }
}

/**
 * A member that catches up answers heartbeats, and may lack only a few entries, so the core counts it as live. But it
 * acknowledges no new entry until it has the older ones. No write is committed while a majority needs it.
 * @param commit the commit index when the change was requested
 */
export function catchUpRefusal(
  { members, configuration }: Pick<Status, "members" | "configuration">,
  voters: readonly MemberId[],
  commit: bigint,
  records: readonly MemberRecord[],
): ReplicaError | undefined {
  const current = configuration.configuration.voters;
  const promoted = voters.filter((id) => !current.includes(id));
  if (promoted.length === 0 && voters.length === current.length) return undefined;
  const live = members.filter(({ id, recentActive }) => recentActive && voters.includes(id));
  const behind = live
    .filter(({ match, needsSnapshot }) => match < commit || needsSnapshot)
    .map(({ id }) => id);
  const learner = behind.find((id) => promoted.includes(id));
  if (learner !== undefined) {
    const message = `member ${describeMember(records, learner)} cannot vote yet: it is behind the leader; wait until it has caught up`;
    return new ReplicaError("learner-not-ready", message, { outcome: "not-applied" });
  }
  if (behind.length === 0 || live.length - behind.length > voters.length / 2) return undefined;
  const message = `the change needs members that lack committed entries: ${behind.map((id) => describeMember(records, id)).join(", ")}; wait until they have caught up, or choose another target`;
  return new ReplicaError("quorum-at-risk", message, { outcome: "not-applied" });
}

export function noLeaderError(): ReplicaError {
  const message = "no leader is known: a majority of the members may be down or cut off";
  return new ReplicaError("no-leader", message, { outcome: "not-applied" });
}

/** The error for a write or a change on a member that does not lead. */
export function notLeaderError(leader: MemberId, record: MemberRecord | undefined): ReplicaError {
  if (leader === NO_MEMBER) return noLeaderError();
  return new ReplicaError("not-leader", `member ${formatId(leader)} is the leader: use that one`, {
    outcome: "not-applied",
    detail: {
      leaderId: leader,
      leaderClientUrl: record?.clientUrl ?? "",
      leaderPeerUrl: record?.peerUrl ?? "",
    },
  });
}

export function changeRefusalError(refusal: ChangeRefusal, records: readonly MemberRecord[]): ReplicaError {
  const refused = (
    reason: ReplicaError["reason"],
    message: string,
    detail: ReplicaError["detail"] = {},
  ): ReplicaError => new ReplicaError(reason, message, { outcome: "not-applied", detail });
  switch (refusal.reason) {
    case "not-leader":
      return refused("not-leader", "only the leader can change the membership: use that one", {
        leaderId: refusal.leader,
      });
    case "transferring":
      return refused("change-in-progress", "leadership is being transferred: try again in a moment");
    case "index-mismatch":
      return refused(
        "configuration-mismatch",
        `the configuration in force has index ${refusal.index}, not the expected one: list the members and plan the change again`,
        { index: refusal.index },
      );
    case "change-in-progress":
      return refused(
        "change-in-progress",
        `the membership change at index ${refusal.index} is still in progress: wait until it is complete`,
        { index: refusal.index },
      );
    case "term-not-committed":
      return refused(
        "change-in-progress",
        "the leader is new and has not committed an entry yet: try again in a moment",
      );
    case "learner-not-ready":
      return refused(
        "learner-not-ready",
        `member ${describeMember(records, refusal.member)} cannot vote yet: it lacks ${refusal.lag} entries or is not active; add it as a learner first and wait until it has caught up`,
      );
    case "no-live-quorum":
      return refused(
        "quorum-at-risk",
        `the change needs members that do not answer: ${refusal.dead.map((id) => describeMember(records, id)).join(", ")}; bring them back or choose another target`,
      );
    case "invalid":
      return refused("invalid-argument", refusal.message, { subject: "members" });
  }
}
