import { problemPhrases } from "@rstore/proto/words/problems";
import { idText } from "../bytes.ts";
import type { Client } from "../client.ts";
import { timeoutText, withWholeTime } from "../error-texts.ts";
import { isSilence, RstoreError } from "../errors.ts";
import type { MemberList, ReplicaStatus } from "../types.ts";
import { cannotCheckUser } from "./cannot-check-user.ts";
import type { CommandContext } from "./context.ts";
import { CliError, exitCodeFrom, exitCodes } from "./exit-codes.ts";
import { knownMembers, omitsItsSender } from "./known-members.ts";

export interface EndpointResult<T> {
  readonly endpoint: string;
  readonly result?: T;
  readonly error?: RstoreError;
  /** The result says nothing about the password. */
  readonly withoutUser?: boolean;
}

/**
 * Calls one replica. `call` must name the endpoint in each request. Otherwise the client sends it to the leader, and the
 * leader's state is reported as that of this replica.
 */
export async function askOne<T>(
  context: CommandContext,
  endpoint: string,
  call: (client: Client) => Promise<T>,
  timeoutMs = context.options.timeout,
): Promise<EndpointResult<T>> {
  const options = { endpoints: [endpoint], timeoutMs };
  return resultOf(endpoint, () => context.withClient(call, options));
}

/** Asks with the user first, so that a wrong password is reported. */
export function askStatus(
  context: CommandContext,
  endpoint: string,
  timeoutMs: number,
): Promise<EndpointResult<ReplicaStatus>> {
  return askRepeatedly(context, endpoint, timeoutMs, (ask) => ask(timeoutMs));
}

type AskStatus = (timeoutMs: number) => Promise<EndpointResult<ReplicaStatus>>;

/**
 * Calls `run` with a function that asks a replica for its status. All attempts share one client, so a slow connection
 * keeps opening after an attempt has timed out. `expectedMs` is the waiting time that a terminal shows.
 */
async function askRepeatedly(
  context: CommandContext,
  endpoint: string,
  expectedMs: number,
  run: (ask: AskStatus) => Promise<EndpointResult<ReplicaStatus>>,
): Promise<EndpointResult<ReplicaStatus>> {
  const call = (client: Client) =>
    run(async (timeoutMs) => {
      const asked = await resultOf(endpoint, () => client.status({ endpoint, timeoutMs }));
      if (!cannotCheckUser(asked.error) || (await context.identity()).auth === undefined) return asked;
      return askWithoutUser(context, endpoint, timeoutMs);
    });
  const { result, error } = await askOne(context, endpoint, call, expectedMs);
  return result ?? { endpoint, ...(error && { error }) };
}

async function askWithoutUser(
  context: CommandContext,
  endpoint: string,
  timeoutMs: number,
): Promise<EndpointResult<ReplicaStatus>> {
  const call = (client: Client) => client.status({ endpoint });
  const options = { endpoints: [endpoint], timeoutMs, withoutUser: true };
  return { ...(await resultOf(endpoint, () => context.withClient(call, options))), withoutUser: true };
}

export async function resultOf<T>(endpoint: string, call: () => Promise<T>): Promise<EndpointResult<T>> {
  try {
    return { endpoint, result: await call() };
  } catch (error) {
    if (error instanceof RstoreError) return { endpoint, error };
    throw error;
  }
}

export function isRefusedCaller(error: RstoreError | undefined): boolean {
  return error?.reason === "unauthenticated" || error?.reason === "permission-denied";
}

/** A wrong password or an unusable token is no fault of the members, and must not look like an outage. */
export function throwIfCallerRefused(all: readonly EndpointResult<unknown>[]): void {
  const refused = all.find(({ error }) => isRefusedCaller(error));
  const isAccepted = all.some(({ result, withoutUser }) => result !== undefined && withoutUser !== true);
  if (refused !== undefined && !isAccepted) throw refused.error;
}

const silentMinMs = 2_000;
const silentMaxMs = 10_000;

/** Enough time to learn that an address refuses connections, or has no entry in the DNS. */
const refusalMs = 500;

/** How much longer than the fastest replica another one may take. */
const laterMs = 1_000;

/** How long to wait for a replica that does not answer. It may only be far away, so the time grows with `--timeout`. */
export function silentMs({ options: { timeout } }: CommandContext): number {
  return Math.min(timeout, silentMaxMs, Math.max(silentMinMs, Math.round(timeout / 4)));
}

/**
 * Gives a silent replica `waitMs`, and one that is down only `firstMs`. A single long attempt would not do, because the
 * client repeats a refused connection until its time is over.
 */
async function askAgainIfSilent<R extends EndpointResult<unknown>>(
  ask: (timeoutMs: number) => Promise<R>,
  firstMs: number,
  waitMs: number,
): Promise<R> {
  const first = await ask(Math.min(firstMs, waitMs));
  return isSilence(first.error) && waitMs > firstMs ? ask(waitMs) : first;
}

/**
 * Asks a replica for its status, for an optional check. The wait is shorter than the command's timeout, unless the
 * replica is known to run. The call has no user: the status needs none, and a login is valid in one cluster only.
 */
export async function statusForCheck(
  context: CommandContext,
  endpoint: string,
  { isRunning = false } = {},
): Promise<ReplicaStatus | undefined> {
  const waitMs = isRunning ? Math.min(context.options.timeout, silentMaxMs) : silentMs(context);
  const ask = (timeoutMs: number) => askWithoutUser(context, endpoint, timeoutMs);
  return (await askAgainIfSilent(ask, refusalMs, waitMs)).result;
}

interface StatusAttempt extends EndpointResult<ReplicaStatus> {
  readonly allowedMs: number;
  /** The attempt's deadline, counted from the first attempt. */
  readonly untilMs: number;
  /** The attempt had all the time that the command had left. */
  readonly isLast: boolean;
}

/**
 * The status of several replicas. A silent one gets `silentMs`. If none answers clearly faster than that, all may be far
 * away or about to start. Longer attempts then follow, up to the command's timeout.
 */
export async function eachStatus(
  context: CommandContext,
  endpoints: readonly string[],
): Promise<EndpointResult<ReplicaStatus>[]> {
  const { timeout } = context.options;
  const beganMs = performance.now();
  let fastestMs = Number.POSITIVE_INFINITY;
  const attempt = async (ask: AskStatus, allowedMs: number): Promise<StatusAttempt> => {
    const usedMs = performance.now() - beganMs;
    const leftMs = Math.max(1, timeout - usedMs);
    const asked = await ask(Math.min(leftMs, allowedMs));
    // An answer without a user has waited for the login first, so its time says nothing about the distance.
    const tookMs = asked.withoutUser === true ? 0 : performance.now() - beganMs;
    if (asked.result !== undefined) fastestMs = Math.min(fastestMs, tookMs);
    return { ...asked, allowedMs, untilMs: usedMs + allowedMs, isLast: leftMs <= allowedMs };
  };
  const needsMoreTime = ({ error, untilMs, isLast }: StatusAttempt): boolean =>
    exitCodeFrom(error) === exitCodes.unavailable && !isLast && untilMs < fastestMs + laterMs;
  const waitMs = silentMs(context);
  const one = async (ask: AskStatus): Promise<EndpointResult<ReplicaStatus>> => {
    let newest = await askAgainIfSilent((ms) => attempt(ask, ms), silentMinMs, waitMs);
    while (needsMoreTime(newest)) newest = await attempt(ask, Math.max(2 * newest.allowedMs, waitMs));
    const { allowedMs: _, untilMs: __, isLast, ...asked } = newest;
    if (asked.error === undefined) return asked;
    const time = isLast ? timeoutText(timeout) : `within ${Math.round(performance.now() - beganMs)} ms`;
    return { ...asked, error: withWholeTime(asked.error, time) };
  };
  return Promise.all(endpoints.map((endpoint) => askRepeatedly(context, endpoint, waitMs, one)));
}

interface EndpointsToAsk {
  readonly endpoints: string[];
  /** Message for the user if the members could not be listed. Answers of the endpoints then don't cover the cluster. */
  readonly incomplete?: string;
}

/**
 * The client URLs of all members. If the given endpoints lead to several clusters, also those of each cluster. Just the given
 * endpoints if none returns the members.
 */
export async function allEndpoints(context: CommandContext, given: boolean): Promise<EndpointsToAsk> {
  // Without an endpoint, no check would fail.
  if (context.endpoints.length === 0) throw new CliError(exitCodes.usage, "--endpoints is empty");
  if (given) return { endpoints: context.endpoints };
  try {
    const list = await context.withClient(knownMembers);
    const urls = list.members
      .map(({ clientUrl }) => context.memberUrl(clientUrl))
      .filter((url) => url !== "");
    if (urls.length === 0) return { endpoints: context.endpoints };
    if (omitsItsSender(list)) {
      return {
        endpoints: [...new Set([...urls, ...context.endpoints])],
        incomplete:
          "members may be missing, because a member that is being added or removed listed them: run this again, or ask another member",
      };
    }
    warnOfSharedClientUrls(context, list);
    warnOfSharedPeerUrls(context, list);
    // A member and the one that replaces it on the same host share a URL until the change ends.
    return { endpoints: [...new Set(urls), ...(await foreignEndpoints(context, list, urls))] };
  } catch (error) {
    if (!(error instanceof RstoreError)) throw error;
    return {
      endpoints: context.endpoints,
      incomplete: `only the given endpoints were asked, because the members could not be listed (${error.message}): run this again`,
    };
  }
}

/** Members may all advertise a load balancer, or have copies of one file of settings. */
function warnOfSharedClientUrls(context: CommandContext, { members }: MemberList): void {
  const urls = members.map(({ clientUrl }) => context.memberUrl(clientUrl));
  for (const url of new Set(urls)) {
    const sharing = members.filter((_, at) => urls[at] === url);
    // Members with one peer URL are the old and the new disk of one replica.
    if (url === "" || new Set(sharing.map(({ peerUrl }) => peerUrl)).size === 1) continue;
    const names = sharing.map(({ name, id }) => name || idText(id)).join(", ");
    context.progress(
      `warning: members ${names} have the same client URL, ${url}, so only one of them is asked. Give each its own --client-advertise: see docs/guide/standalone.md#a-new-address-for-clients`,
    );
  }
}

/**
 * A leader records its `--peer-advertise`, even if that is the address of another member. The cluster goes on, but calls
 * for the leader's peer port reach the other member. Only voters are compared: a learner may have the URL of the voter
 * that it replaces.
 */
export function warnOfSharedPeerUrls(context: CommandContext, { members }: MemberList): void {
  const voters = members.filter(({ kind, peerUrl }) => kind === "voter" && peerUrl !== "");
  for (const url of new Set(voters.map(({ peerUrl }) => peerUrl))) {
    const sharing = voters.filter(({ peerUrl }) => peerUrl === url);
    if (sharing.length === 1) continue;
    const names = sharing.map(({ id, name }) => `${idText(id)} (${name})`).join(", ");
    context.progress(
      `warning: voters ${names} have the same peer URL, ${url}, so only one of them is reached there. Give each its own --peer-advertise, or remove a voter that no longer runs: see docs/guide/standalone.md#new-addresses`,
    );
  }
}

/**
 * Each of several clusters looks healthy by itself, while clients write to any of them (B3). A cluster also looks healthy
 * if an endpoint is a replica that has left it, or a refused copy of a member. Such endpoints get a note.
 */
async function foreignEndpoints(
  context: CommandContext,
  { header: { clusterId }, members, configurationIndex }: MemberList,
  memberUrls: readonly string[],
): Promise<string[]> {
  if (context.endpoints.length === 1) return [];
  const others = context.endpoints.filter((endpoint) => !memberUrls.includes(endpoint));
  const statuses = await Promise.all(others.map((endpoint) => statusForCheck(context, endpoint)));
  for (const [at, status] of statuses.entries()) {
    if (status === undefined) continue;
    if (members.some(({ id }) => id === status.header.memberId)) {
      const refusal = status.problems.find((problem) => problem.includes(problemPhrases.otherProcess));
      if (refusal !== undefined) {
        context.progress(`note: ${others[at]} is not among the members below: ${refusal}`);
      }
      continue;
    }
    const isBlank = status.header.clusterId === 0n;
    if (!isBlank && status.header.clusterId !== clusterId) continue;
    if (!isBlank && status.role !== "removed") {
      // A lagging member returns an old list, which may lack a new member.
      if (status.header.leaderId !== 0n || status.configurationIndex >= configurationIndex) continue;
      context.progress(
        `note: ${others[at]} still acts as member ${idText(status.header.memberId)}, but is not among the members below. If it was removed while it was cut off, stop or reset it: it answers serializable reads with old data`,
      );
      continue;
    }
    context.progress(
      `note: ${others[at]} ${isBlank ? "is blank" : "was removed"}, so it is not among the members below. If it should be a member, read its log`,
    );
  }
  const isForeign = ({ header, name, role }: ReplicaStatus): boolean => {
    if (header.clusterId !== clusterId) return header.clusterId !== 0n;
    // A copy of a lone member leads a cluster of its own, with the same ids.
    return (
      role === "leader" && members.some((member) => member.id === header.memberId && member.name !== name)
    );
  };
  if (!statuses.some((status) => status !== undefined && isForeign(status))) return [];
  // The members may have left their listed addresses. Without their given ones, only the other cluster would answer.
  const isShown = (status: ReplicaStatus): boolean =>
    isForeign(status) || members.some(({ id }) => id === status.header.memberId);
  return others.filter((_, at) => statuses[at] !== undefined && isShown(statuses[at]));
}

/** Undefined unless the replicas belong to different clusters, or are copies of one member. */
export function splitText(all: readonly (ReplicaStatus | undefined)[]): string | undefined {
  const members = all.flatMap((one) => (one === undefined || one.header.clusterId === 0n ? [] : [one]));
  const finding = clustersText(members) ?? copiesText(members);
  if (finding === undefined) return undefined;
  return `${finding}, so a client may miss what it has written: see docs/runbooks/store.md#rstoreseveralleaders`;
}

/** For commands that copy many keys. Their calls go to any endpoint, so each cluster would get or give a part of the keys. */
export async function refuseSeveralClusters(context: CommandContext): Promise<void> {
  if (context.endpoints.length < 2) return;
  const statuses = await Promise.all(context.endpoints.map((endpoint) => statusForCheck(context, endpoint)));
  // A removed replica serves no keys.
  const split = splitText(statuses.filter((status) => status?.role !== "removed"));
  if (split === undefined) return;
  throw new CliError(exitCodes.usage, `--endpoints must lead to only one cluster, but ${split}`);
}

function clustersText(members: readonly ReplicaStatus[]): string | undefined {
  const clusters = [...new Set(members.map(({ header }) => idText(header.clusterId)))];
  return clusters.length > 1
    ? `the replicas belong to different clusters, ${clusters.join(" and ")}`
    : undefined;
}

/** Finds two replicas with the same member id. Their names must differ, because one replica may have several addresses. */
function copiesText(members: readonly ReplicaStatus[]): string | undefined {
  for (const { header, name } of members) {
    const copy = members.find((other) => other.header.memberId === header.memberId && other.name !== name);
    if (copy === undefined) continue;
    return `${name} and ${copy.name} are both member ${idText(header.memberId)}, and run on copies of one data directory`;
  }
  return undefined;
}
