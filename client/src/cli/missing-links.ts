import { setTimeout as sleep } from "node:timers/promises";
import { idText } from "../bytes.ts";
import type { Client } from "../client.ts";
import { type VoterChange, votersAfter } from "../membership-target.ts";
import type { Member, MemberList } from "../types.ts";
import { statusForCheck } from "./ask-replicas.ts";
import type { CommandContext } from "./context.ts";
import { CliError, exitCodes } from "./exit-codes.ts";

/** Members take a moment to dial one that has just started or joined. */
const dialMaxMs = 3_000;
const pollMs = 200;
const advice = "check firewalls, DNS and certificates for the peer ports";

interface MissingLink {
  readonly from: Member;
  readonly to: Member;
}

/**
 * The connections that these voters lack to each other. A voter that does not answer, or is too old to tell, reports none.
 * Connections to a voter that answers neither this command nor the leader are left out, because it is down.
 */
async function askLinks(context: CommandContext, voters: readonly Member[]): Promise<MissingLink[]> {
  const statuses = await Promise.all(
    voters.map(async (voter) => {
      const endpoint = context.memberUrl(voter.clientUrl);
      const status = await statusForCheck(context, endpoint, { isRunning: isActive(voter) });
      return status?.header.memberId === voter.id ? status : undefined;
    }),
  );
  const running = voters.filter((voter, at) => statuses[at] !== undefined || isActive(voter));
  return voters.flatMap((from, at) =>
    running.filter(({ id }) => statuses[at]?.disconnectedVoters.includes(id)).map((to) => ({ from, to })),
  );
}

function describe(missing: readonly MissingLink[]): string {
  const nameOf = ({ name, id }: Member) => name || idText(id);
  return missing.map(({ from, to }) => `${nameOf(from)} has no connection to ${nameOf(to)}`).join(", ");
}

/** Repeats `findHarm` until it finds none. Returns the harm that is left after `maxMs`. */
async function lastingHarm(
  findHarm: () => Promise<string | undefined>,
  maxMs = dialMaxMs,
): Promise<string | undefined> {
  const deadlineMs = performance.now() + maxMs;
  for (;;) {
    const harm = await findHarm();
    if (harm === undefined || performance.now() >= deadlineMs) return harm;
    await sleep(pollMs);
  }
}

function isActive({ progress }: Member): boolean {
  return progress?.active !== false;
}

/** Whether these voters could elect a leader without the present one. Those that are no members yet count as running. */
function hasSuccessor(list: MemberList, voters: readonly bigint[], missing: readonly MissingLink[]): boolean {
  const isDown = (id: bigint) => list.members.some((member) => member.id === id && !isActive(member));
  const live = voters.filter((id) => id !== list.header.leaderId && !isDown(id));
  const isCut = (a: bigint, b: bigint) => missing.some(({ from, to }) => from.id === a && to.id === b);
  const votesFor = (a: bigint) => live.filter((b) => !isCut(a, b) && !isCut(b, a)).length;
  return live.some((id) => 2 * votesFor(id) > voters.length);
}

function activeOf({ members }: MemberList, ids: readonly bigint[]): Member[] {
  return members.filter((member) => ids.includes(member.id) && isActive(member));
}

/** People often move leadership before they stop a member. The remaining voters must then be able to reach each other. */
export async function warnOfMissingLinks(context: CommandContext, list: MemberList): Promise<void> {
  const voters = list.members.filter(({ kind }) => kind === "voter");
  const harm = await lastingHarm(async () => {
    const missing = await askLinks(context, voters);
    return missing.length === 0 ? undefined : describe(missing);
  });
  if (harm === undefined) return;
  context.progress(`warning: ${harm}, so the cluster may have no leader if you stop a member: ${advice}`);
}

/**
 * Refuses to remove the leader if none of the remaining voters reaches a majority of them. The leader can't tell, because it
 * knows only its own connections. Newcomers that are no members yet are assumed to reach all others.
 */
export async function refuseWithoutSuccessor(
  context: CommandContext,
  list: MemberList,
  change: VoterChange,
): Promise<void> {
  const { leaderId } = list.header;
  // During an election, any member may become the leader.
  if (!change.remove.some((id) => id === leaderId || leaderId === 0n)) return;
  const voters = votersAfter(list, change);
  const harm = await lastingHarm(async () => {
    const missing = await askLinks(context, activeOf(list, voters));
    return missing.length === 0 || hasSuccessor(list, voters, missing) ? undefined : describe(missing);
  });
  if (harm === undefined) return;
  const message = `the remaining voters could elect no leader, because ${harm}: nothing was changed. Check firewalls, DNS and certificates for their peer ports`;
  throw new CliError(exitCodes.notApplied, message);
}

/**
 * Delays a promotion while the new voters lack the connections to elect a leader. A learner can catch up although it
 * reaches only the leader, but it is then of no use in an election.
 *
 * There is no delay if the leader stays and the present voters can't elect another one either. The promotion then makes
 * nothing worse, and a lost member can be replaced at once.
 */
export async function waitForSuccessor(
  context: CommandContext,
  client: Client,
  change: VoterChange,
  timeoutMs: number,
): Promise<void> {
  const findHarm = async () => {
    const list = await client.listMembers();
    const before = votersAfter(list, { remove: [], promote: [] });
    const after = votersAfter(list, change);
    const missing = await askLinks(context, activeOf(list, [...before, ...after]));
    if (hasSuccessor(list, after, missing) || !hasSuccessor(list, after, [])) return undefined;
    if (after.includes(list.header.leaderId) && !hasSuccessor(list, before, missing)) return undefined;
    return describe(missing.filter(({ from, to }) => after.includes(from.id) && after.includes(to.id)));
  };
  const first = await lastingHarm(findHarm, Math.min(dialMaxMs, timeoutMs));
  if (first === undefined) return;
  context.progress(`waiting for connections: ${first}`);
  const harm = await lastingHarm(findHarm, timeoutMs - dialMaxMs);
  if (harm === undefined) return;
  const message = `the new voters could elect no leader, because ${harm}. New members stay without a vote, and the voters are unchanged: ${advice}, then run the command again`;
  throw new CliError(exitCodes.notApplied, message);
}
