import { MEMBERS_MAX, VOTERS_MAX } from "@rstore/proto/words/limits";
import { type VoterChange, votersAfter } from "../membership-target.ts";
import type { MemberList } from "../types.ts";
import { CliError, exitCodes } from "./exit-codes.ts";

/** The leader would refuse only the promotion, after the new replicas have become learners and have copied all data. */
export function refuseTooManyVoters(list: MemberList, change: VoterChange): void {
  const count = votersAfter(list, change).length;
  if (count <= VOTERS_MAX) return;
  const message = `the cluster would have ${count} voters, and the limit is ${VOTERS_MAX}: nothing was changed. Replace a voter with "rstore member add --peer-url URL --replace MEMBER", or add a member without a vote with "rstore member add --peer-url URL --learner"`;
  throw new CliError(exitCodes.usage, message);
}

/** Members that are replaced count, too, because they stay until the new ones have caught up. */
export function refuseTooManyMembers({ members }: MemberList, addedIds: readonly bigint[]): void {
  const present = members.filter(({ kind }) => kind !== "outgoing");
  const count = new Set([...present.map(({ id }) => id), ...addedIds]).size;
  if (count <= MEMBERS_MAX) return;
  const message = `the present and the new members would be ${count} together, and the limit is ${MEMBERS_MAX}: nothing was changed. First remove a member with "rstore member remove MEMBER", or add fewer at once`;
  throw new CliError(exitCodes.usage, message);
}
