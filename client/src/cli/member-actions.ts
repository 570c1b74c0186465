import { createHash, randomBytes } from "node:crypto";
import { idText } from "../bytes.ts";
import type { Client } from "../client.ts";
import { RstoreError } from "../errors.ts";
import {
  askIdentity,
  atLeader,
  type ChangeOptions,
  changeConfiguration,
  type Replacement,
  replaceMembers,
} from "../membership-change.ts";
import { type MembershipClient, type PeerCallOptions, withMembershipClient } from "../membership-client.ts";
import { admissionOf, countVoters, membersNamed, type Newcomer } from "../membership-target.ts";
import { normalUrl } from "../normal-url.ts";
import type { Member, MemberList } from "../types.ts";
import { warnOfSharedPeerUrls } from "./ask-replicas.ts";
import type { CommandContext } from "./context.ts";
import { CliError, exitCodeFrom, exitCodes, isPeerPortUnreached } from "./exit-codes.ts";
import { refuseTooManyMembers, refuseTooManyVoters } from "./member-limits.ts";
import { printList, printListAfterChange } from "./member-list.ts";
import { refuseWithoutSuccessor, waitForSuccessor, warnOfMissingLinks } from "./missing-links.ts";

export interface AddFlags {
  readonly peerUrl: string;
  readonly clientUrl?: string;
  readonly name?: string;
  readonly learner?: boolean;
  readonly replace?: string;
  readonly wait: number;
}

export async function addMember(context: CommandContext, flags: AddFlags): Promise<void> {
  await context.withClient(async (client) => {
    const old = flags.replace === undefined ? undefined : await oldMember(client, flags.replace);
    const remove = old === undefined ? [] : [old.id];
    const newcomer = await newcomerAt(flags, client, context);
    if (remove.includes(newcomer.id)) {
      const message = `${flags.replace} can't replace itself: nothing was changed. Either it has replaced the old member already, or it still runs with its old data`;
      throw new CliError(exitCodes.notApplied, message);
    }
    await maybeRecordClientUrl(context, client, newcomer, flags);
    const list = await listBeforeChange(context, client);
    const isVoter = list.members.some(({ id, kind }) => id === newcomer.id && kind === "voter");
    if (isVoter && remove.length === 0) return printList(context, list);
    if (flags.learner === true) {
      refuseTooManyMembers(list, [newcomer.id]);
      context.progress(`adding ${newcomer.name} as learner`);
      await changeConfiguration(client, { learners: [newcomer] }, changeOptions(context, flags.wait));
      const { members } = await printListAfterChange(context, client);
      if (members.some(({ id, progress }) => id === newcomer.id && progress?.active === false)) {
        context.progress(
          `note: ${newcomer.name} has not answered the leader yet, which is normal at first. If "rstore member list" keeps showing "no contact", check that the members can reach ${newcomer.peerUrl}`,
        );
      }
    } else {
      const votersMax = old && votersAfterReplacement(old, newcomer);
      await changeVoters(context, client, list, { add: [newcomer], remove, votersMax }, flags.wait);
    }
  });
}

async function listBeforeChange(context: CommandContext, client: Client): Promise<MemberList> {
  const list = await client.listMembers();
  warnOfSharedPeerUrls(context, list);
  return list;
}

/**
 * Changes the client URL of an existing member, but only to the one that it advertises. A repeated script may still name
 * the URL from before a move, or from before TLS was turned on.
 */
async function maybeRecordClientUrl(
  context: CommandContext,
  client: Client,
  { id, clientUrl: listedUrl }: Newcomer,
  flags: AddFlags,
): Promise<void> {
  const givenUrl = normalUrl(flags.clientUrl?.trim() || listedUrl);
  // A blank replica already has the given URL.
  if (givenUrl === normalUrl(listedUrl)) return;
  const { clientUrl } = await atGivenPeer(askIdentity(flags.peerUrl.trim(), peerOptions(context)));
  if (givenUrl !== normalUrl(clientUrl)) {
    context.progress(
      `note: its client URL stays ${listedUrl}, because --client-url differs from its --client-advertise, ${clientUrl}. To change the URL, restart the replica with the new one first`,
    );
    return;
  }
  context.progress(`changing its client URL from ${listedUrl} to ${clientUrl}`);
  const clientUrls = new Map([[id, clientUrl]]);
  await changeConfiguration(client, { clientUrls }, changeOptions(context, flags.wait));
}

/** The member that is to be replaced, and the other members when the command began. */
interface OldMember extends Pick<Member, "id" | "kind"> {
  readonly others: readonly Member[];
}

async function oldMember(client: Client, text: string): Promise<OldMember> {
  const list = await client.listMembers();
  const { id, kind } = memberFrom(list, text);
  return { id, kind, others: list.members.filter((member) => member.id !== id) };
}

function votersAfterReplacement({ kind, others }: OldMember, newcomer: Newcomer): number {
  // A joint change already removes an outgoing member. If that change has a successor for it, the others include it.
  if (kind === "outgoing") return countVoters(others);
  return countVoters(others.filter(({ id }) => id !== newcomer.id)) + 1;
}

async function changeVoters(
  context: CommandContext,
  client: Client,
  list: MemberList,
  replacement: Replacement,
  timeoutMs: number,
): Promise<void> {
  const { add, remove } = replacement;
  const change = { remove, promote: add.map(({ id }) => id) };
  refuseTooManyVoters(list, change);
  refuseTooManyMembers(list, change.promote);
  await refuseWithoutSuccessor(context, list, change);
  const beforePromotion = () => waitForSuccessor(context, client, change, timeoutMs);
  await replaceMembers(client, replacement, { ...changeOptions(context, timeoutMs), beforePromotion });
  const changed = await printListAfterChange(context, client);
  if (add.length > 0) await warnOfMissingLinks(context, changed);
}

function peerOptions({ options, peerTls }: CommandContext): PeerCallOptions & { readonly timeoutMs: number } {
  return { timeoutMs: options.timeout, tls: peerTls };
}

function changeOptions(context: CommandContext, timeoutMs: number): ChangeOptions {
  return { timeoutMs, tls: context.peerTls, onProgress: (line) => context.progress(line) };
}

function givenPeerAdvice(error: RstoreError): string | undefined {
  if (error.reason === "unimplemented") return "give the URL of a replica's peer port, 4101 by default";
  if (isPeerPortUnreached(error)) {
    return "check that this is a replica's peer port, 4101 by default, that the replica runs, and that no firewall blocks this host";
  }
  if (error.reason === "wrong-member") return "its id has just changed: another command may have reset it";
  return error.reason === "deadline-exceeded" ? "see the log of that replica" : undefined;
}

/** Calls a replica at a URL from the arguments, which may be wrong. It answers without the other members. */
async function atGivenPeer<T>(call: Promise<T>): Promise<T> {
  try {
    return await call;
  } catch (error) {
    if (!(error instanceof RstoreError)) throw error;
    const advice = givenPeerAdvice(error);
    if (advice === undefined) throw error;
    const message = `${error.message}; ${advice}`;
    throw new CliError(exitCodeFrom(error), message, { cause: error });
  }
}

/** The replica at a peer URL. It must be blank or already a member. */
async function newcomerAt(
  flags: Pick<AddFlags, "peerUrl" | "clientUrl" | "name">,
  client: Client,
  context: CommandContext,
): Promise<Newcomer> {
  // A script with CRLF adds a carriage return, which would stay in the configuration.
  const peerUrl = flags.peerUrl.trim();
  const ask = () => atGivenPeer(askIdentity(peerUrl, peerOptions(context)));
  const first = await ask();
  const list = await client.listMembers();
  // A blank replica with `--join` may have become a member since it answered.
  const isOutdated = first.clusterId === 0n && list.members.some(({ id }) => id === first.memberId);
  const identity = isOutdated ? await ask() : first;
  const admission = admissionOf(identity, list);
  if (admission.type === "refused") {
    throw new CliError(exitCodes.notApplied, `${peerUrl} can't be added: ${admission.message}`);
  }
  if (admission.type === "present") {
    const { id, name, kind, peerUrl: listedUrl, clientUrl } = admission.member;
    context.progress(`the replica at ${peerUrl} is ${name} (${idText(id)}), which is a ${kind} already`);
    if (identity.peerUrl !== listedUrl) {
      const correction = `the leader corrects the address after it has reached the member at ${identity.peerUrl}`;
      context.progress(`it is listed at ${listedUrl}: ${correction}`);
    }
    return { id, name, peerUrl: listedUrl, clientUrl };
  }
  return {
    id: identity.memberId,
    name: flags.name?.trim() ?? identity.name,
    peerUrl: asHttp(peerUrl),
    clientUrl: flags.clientUrl?.trim() ?? identity.clientUrl,
  };
}

/** Members connect only to http URLs, also with TLS. */
function asHttp(peerUrl: string): string {
  const url = new URL(normalUrl(peerUrl));
  if (url.protocol === "https:") return `http://${url.hostname}:${url.port || 443}`;
  return peerUrl.includes("://") ? peerUrl : url.origin;
}

/** Whether an argument is a URL, or a host and a port that are not the name of a member. */
function isUrl({ members }: MemberList, text: string): boolean {
  if (/^https?:\/\//i.test(text)) return true;
  return /:\d+\/?$/.test(text) && !members.some(({ name }) => name === text);
}

/** The members with this address, however the argument and the list spell its URL. */
function membersAt(list: MemberList, text: string): readonly Member[] {
  if (!isUrl(list, text) || normalUrl(text) === "") return [];
  const address = (url: string): string => (normalUrl(url) === "" ? "" : normalUrl(asHttp(url)));
  return list.members.filter(({ peerUrl, clientUrl }) =>
    [peerUrl, clientUrl].map(address).includes(address(text)),
  );
}

function memberFrom(list: MemberList, text: string): Member {
  const named = membersNamed(list, text);
  const found = named.length > 0 ? named : membersAt(list, text);
  if (found.length === 1) return found[0]!;
  const problem = found.length === 0 ? "is not a member" : "names several members: give an id";
  const known = list.members
    .map(({ id, name, peerUrl }) => `${idText(id)} (${name}) at ${peerUrl}`)
    .join(", ");
  throw new CliError(exitCodes.usage, `"${text}" ${problem}; the members are ${known}`);
}

export async function invite(context: CommandContext, ttlMs: number): Promise<void> {
  const token = randomBytes(16).toString("base64url");
  const digest = createHash("sha256").update(token).digest();
  const send = async (leader: MembershipClient): Promise<boolean> => {
    const { version, peerUrl } = await leader.identity();
    if (version !== "0.1.0") return leader.invite(digest, ttlMs);
    const message = `the leader at ${peerUrl} has version 0.1.0, which has no invitations: add the replica with \`rstore member add --peer-url URL\``;
    throw new CliError(exitCodes.error, message);
  };
  const isNeeded = await context.withClient((client) => atLeader(client, send, peerOptions(context)));
  if (!isNeeded)
    context.progress("note: other replicas may join without a token, until --join-access is invited");
  await context.print({ token }, () => token);
}

/** Removes members or makes learners voters in one joint change. */
export async function changeMembers(
  context: CommandContext,
  change: "remove" | "promote",
  texts: readonly string[],
  timeoutMs: number,
): Promise<void> {
  await context.withClient(async (client) => {
    const present = await listBeforeChange(context, client);
    const ids = texts.map((text) => memberFrom(present, text).id);
    if (change === "remove") await refuseWithoutSuccessor(context, present, { remove: ids, promote: [] });
    else refuseTooManyVoters(present, { remove: [], promote: ids });
    await changeConfiguration(client, { [change]: ids }, changeOptions(context, timeoutMs));
    const changed = await printListAfterChange(context, client);
    if (change === "promote") await warnOfMissingLinks(context, changed);
  });
}

export async function setMembers(
  context: CommandContext,
  texts: readonly string[],
  timeoutMs: number,
): Promise<void> {
  await context.withClient(async (client) => {
    const present = await listBeforeChange(context, client);
    const keep = new Set<bigint>();
    const add: Newcomer[] = [];
    for (const text of texts) {
      // A new replica with an empty disk may run at the URL of a known member.
      const named = isUrl(present, text) ? undefined : memberFrom(present, text);
      if (named?.kind === "voter") keep.add(named.id);
      else add.push(named ?? (await newcomerAt({ peerUrl: text }, client, context)));
    }
    refuseSameIds(add);
    for (const { id } of add) keep.add(id);
    const remove = present.members.map(({ id }) => id).filter((id) => !keep.has(id));
    await changeVoters(context, client, present, { add, remove, voters: keep }, timeoutMs);
  });
}

function refuseSameIds(newcomers: readonly Newcomer[]): void {
  for (const { id, peerUrl } of newcomers) {
    const twin = newcomers.find((other) => other.id === id && other.peerUrl !== peerUrl);
    if (twin === undefined) continue;
    const message = `${peerUrl} and ${twin.peerUrl} have the same id, ${idText(id)}: name each replica only once. If these are two replicas, their data directories are copies, such as from a disk image: start them with empty ones`;
    throw new CliError(exitCodes.usage, message);
  }
}

export async function moveLeader(context: CommandContext, text: string | undefined): Promise<void> {
  const { leaderId, term, list } = await context.withClient(async (client) => {
    const list = await listBeforeChange(context, client);
    const { header } = list;
    const target = text === undefined ? 0n : memberFrom(list, text).id;
    // 0n means "any voter" as a target, and "none" as the leader.
    if (target !== 0n && target === header.leaderId) return { leaderId: target, term: header.term, list };
    const moved = await atLeader(client, (leader) => leader.transferLeadership(target), peerOptions(context));
    return { ...moved, list };
  });
  const name = list.members.find(({ id }) => id === leaderId)?.name || idText(leaderId);
  await context.print({ leaderId: idText(leaderId), term }, () => `${name} leads in term ${term}`);
  await warnOfMissingLinks(context, list);
}

/** A random id other than 0. */
function drawClusterId(): bigint {
  return randomBytes(8).readBigUInt64BE() || 1n;
}

export async function bootstrap(context: CommandContext, peerUrl: string): Promise<void> {
  const created = await atGivenPeer(
    withMembershipClient(
      peerUrl,
      async (replica) => {
        const { clusterId: present, memberId } = await replica.identity();
        if (present !== 0n) {
          const message = `${peerUrl} already belongs to cluster ${idText(present)}: nothing was changed`;
          throw new CliError(exitCodes.notApplied, message);
        }
        const clusterId = drawClusterId();
        await replica.bootstrap(clusterId, memberId);
        return { clusterId: idText(clusterId), memberId: idText(memberId) };
      },
      peerOptions(context),
    ),
  );
  await context.print(created, () => `created cluster ${created.clusterId} on member ${created.memberId}`);
}

export async function reset(context: CommandContext, peerUrl: string): Promise<void> {
  const identity = await atGivenPeer(askIdentity(peerUrl, peerOptions(context)));
  if (identity.clusterId === 0n) {
    throw new CliError(exitCodes.notApplied, `${peerUrl} is already blank: nothing was changed`);
  }
  const removedIndex = identity.removed
    ? identity.removedIndex
    : await removalIndex(context, identity.clusterId, identity.memberId);
  const memberId = await atGivenPeer(
    withMembershipClient(
      peerUrl,
      (replica) => replica.reset(identity.clusterId, identity.memberId, removedIndex),
      peerOptions(context),
    ),
  );
  await context.print(
    { memberId: idText(memberId), removedMemberId: idText(identity.memberId) },
    () => `its data was set aside; it is now blank and has id ${idText(memberId)}`,
  );
}

/** The index of a committed configuration without the member, for a member that does not know that it was removed. */
async function removalIndex(context: CommandContext, clusterId: bigint, memberId: bigint): Promise<bigint> {
  const list = await context.withClient((client) => client.listMembers());
  if (list.header.clusterId !== clusterId) {
    const message =
      "it belongs to a different cluster than the endpoints; the data of another cluster is never reset";
    throw new CliError(exitCodes.notApplied, message);
  }
  if (list.members.some(({ id }) => id === memberId) || list.joint || !list.committed) {
    const message = `it is a member of the cluster: remove it first with "rstore member remove ${idText(memberId)}"`;
    throw new CliError(exitCodes.notApplied, message);
  }
  return list.configurationIndex;
}
