import { idText } from "../bytes.ts";
import type { Client } from "../client.ts";
import type { Member, MemberList } from "../types.ts";
import { silentMs } from "./ask-replicas.ts";
import type { CommandContext } from "./context.ts";
import { CliError, exitCodes, messageFrom } from "./exit-codes.ts";
import { table } from "./output.ts";

function memberJson(member: Member, list: MemberList): unknown {
  const { id, progress, ...rest } = member;
  return {
    id: idText(id),
    ...rest,
    leader: id === list.header.leaderId,
    progress: progress ?? null,
  };
}

function listJson(list: MemberList): unknown {
  return {
    clusterId: idText(list.header.clusterId),
    configurationIndex: list.configurationIndex,
    joint: list.joint,
    committed: list.committed,
    members: list.members.map((member) => memberJson(member, list)),
  };
}

async function listTable(list: MemberList): Promise<string> {
  const rows = list.members.map((member) => [
    idText(member.id),
    member.name,
    member.id === list.header.leaderId ? `${member.kind}, leader` : member.kind,
    member.peerUrl,
    member.clientUrl,
    progressText(member),
  ]);
  const lines = [await table(["id", "name", "kind", "peer url", "client url", "log"], rows)];
  if (list.joint) lines.push("A membership change is in progress.");
  return lines.join("\n");
}

function progressText({ progress }: Member): string {
  if (progress === undefined) return "";
  if (!progress.active) return "no contact";
  return `${progress.state} at ${progress.matchIndex}${progress.lagging ? ", lagging" : ""}`;
}

/** Without the leader's progress, a member that is down looks like the others. */
function missingProgressNote({ header, members }: MemberList): string | undefined {
  if (members.length === 0 || header.memberId === header.leaderId) return undefined;
  const nameOf = (id: bigint) => members.find((member) => member.id === id)?.name || idText(id);
  const reason =
    header.leaderId === 0n
      ? "knows no leader"
      : `only the leader ${nameOf(header.leaderId)} knows which members are in contact`;
  return `note: LOG is empty because ${nameOf(header.memberId)} answered, and ${reason}. Listed members may be down: "rstore status" asks each of them`;
}

export async function printList(context: CommandContext, list: MemberList): Promise<void> {
  await context.print(listJson(list), () => {
    const note = missingProgressNote(list);
    if (note !== undefined) context.progress(note);
    return listTable(list);
  });
}

/** A failure of this call must not be reported as a change that was not applied. */
export async function printListAfterChange(context: CommandContext, client: Client): Promise<MemberList> {
  const list = await client.listMembers().catch((cause: unknown) => {
    const message = `the change has taken effect, but the members can't be listed: ${messageFrom(cause)}`;
    throw new CliError(exitCodes.error, message, { cause });
  });
  await printList(context, list);
  return list;
}

/** The client prefers a connected follower to a leader that is slow to connect, but only the leader knows the progress. */
async function withProgress(context: CommandContext, client: Client, list: MemberList): Promise<MemberList> {
  const { leaderUrl: endpoint } = client;
  const { memberId, leaderId, clusterId } = list.header;
  if (memberId === leaderId || endpoint === undefined) return list;
  const second = await client.listMembers({ endpoint, timeoutMs: silentMs(context) }).catch(() => list);
  return second.header.clusterId === clusterId ? second : list;
}

export async function listMembers(context: CommandContext, serializable: boolean): Promise<void> {
  const consistency = serializable ? "serializable" : "linearizable";
  const list = await context.withClient(async (client) => {
    const first = await client.listMembers({ consistency });
    return serializable ? first : await withProgress(context, client, first);
  });
  if (list.members.length === 0) {
    context.progress(
      `member ${idText(list.header.memberId)} is new, and has not received the list of members yet: name only other members with --endpoints`,
    );
  }
  await printList(context, list);
}
