import { setTimeout as sleep } from "node:timers/promises";
import { idText } from "../bytes.ts";
import type { Member, MemberList } from "../types.ts";
import type { CommandContext } from "./context.ts";
import { CliError, exitCodes } from "./exit-codes.ts";

const statusMaxMs = 1_000;
/** Members take a moment to dial one that has just started or joined. */
const dialMaxMs = 3_000;
const pollMs = 200;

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
    voters.map(async ({ id, clientUrl }) => {
      const endpoint = context.memberUrl(clientUrl);
      const options = { endpoints: [endpoint], timeoutMs: statusMaxMs };
      const status = await context
        .withClient((client) => client.status({ endpoint }), options)
        .catch(() => undefined);
      return status?.header.memberId === id ? status : undefined;
    }),
  );
  const running = voters.filter((voter, at) => statuses[at] !== undefined || isActive(voter));
  return voters.flatMap((from, at) =>
    running.filter(({ id }) => statuses[at]?.disconnectedVoters.includes(id)).map((to) => ({ from, to })),
  );
}

/** Asks for up to `dialMaxMs`, and describes the missing connections if `isHarmful` held for all of that time. */
async function lastingHarm(
  context: CommandContext,
  voters: readonly Member[],
  isHarmful: (missing: readonly MissingLink[]) => boolean,
): Promise<string | undefined> {
  const deadlineMs = performance.now() + dialMaxMs;
  const nameOf = ({ name, id }: Member) => name || idText(id);
  for (;;) {
    const missing = await askLinks(context, voters);
    if (missing.length === 0 || !isHarmful(missing)) return undefined;
    if (performance.now() >= deadlineMs) {
      return missing.map(({ from, to }) => `${nameOf(from)} has no connection to ${nameOf(to)}`).join(", ");
    }
    await sleep(pollMs);
  }
}

function isActive({ progress }: Member): boolean {
  return progress?.active !== false;
}

/** People often move leadership before they stop a member. The remaining voters must then be able to reach each other. */
export async function warnOfMissingLinks(context: CommandContext, list: MemberList): Promise<void> {
  const voters = list.members.filter(({ kind }) => kind === "voter");
  const harm = await lastingHarm(context, voters, () => true);
  if (harm === undefined) return;
  context.progress(
    `warning: ${harm}, so the cluster may have no leader if you stop a member: check firewalls, DNS and certificates for the peer ports`,
  );
}

/**
 * Refuses to remove the leader if none of the remaining voters reaches a majority of them. The leader can't tell, because it
 * knows only its own connections. The members in `promote` are assumed to reach all others.
 */
export async function refuseWithoutSuccessor(
  context: CommandContext,
  list: MemberList,
  change: { readonly remove: readonly bigint[]; readonly promote: readonly bigint[] },
): Promise<void> {
  if (!change.remove.includes(list.header.leaderId)) return;
  const stays = ({ id, kind }: Member) => kind === "voter" && !change.remove.includes(id);
  const voterIds = new Set([...list.members.filter(stays).map(({ id }) => id), ...change.promote]);
  const staying = list.members.filter(stays).filter(isActive);
  const liveIds = [...new Set([...staying.map(({ id }) => id), ...change.promote])];
  const harm = await lastingHarm(context, staying, (missing) => {
    const isCut = (a: bigint, b: bigint) => missing.some(({ from, to }) => from.id === a && to.id === b);
    const votesFor = (a: bigint) => liveIds.filter((b) => !isCut(a, b) && !isCut(b, a)).length;
    return liveIds.every((id) => 2 * votesFor(id) <= voterIds.size);
  });
  if (harm === undefined) return;
  const message = `the remaining voters could elect no leader, because ${harm}: nothing was changed. Check firewalls, DNS and certificates for their peer ports`;
  throw new CliError(exitCodes.notApplied, message);
}
