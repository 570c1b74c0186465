import type { ListMembersResponse } from "@rstore/proto/rstore/v1/cluster";
import { MemberKind as WireKind } from "@rstore/proto/rstore/v1/cluster";
import { Role, type StatusResponse } from "@rstore/proto/rstore/v1/maintenance";
import { formatId } from "@rstore/proto/words/ids";
import { ownClusterId } from "../api/v1alpha1/own-cluster-id.ts";
import { timestampFromMilliseconds } from "../api/v1alpha1/timestamp.ts";
import type { ReplicatedStoreStatus } from "../api/v1alpha1/types.ts";
import type { Configuration, ConfiguredMember, LogEnd, MemberKind, Report } from "../plan/observation.ts";
import { committedConfiguration } from "./committed-configuration.ts";
import { hasCaughtUp, type Progress } from "./has-caught-up.ts";
import { idToWire } from "./member-id.ts";
import { type ReplicaAddress, ReplicaClient, type TargetMember } from "./replica-client.ts";
import { ReplicaCallError } from "./replica-error.ts";
import { reportedProblems } from "./reported-problems.ts";

/** The report of a replica that answers. */
export type Answer = Exclude<Report, { readonly kind: "silent" | "damaged" }>;

/** The name and peer URL that a replica is configured with. They identify it, whatever its disk holds. */
export type ExpectedMember = Pick<TargetMember, "name" | "peerUrl">;

export interface ObservedReplica {
  readonly answer: Answer | undefined;
  /** Whether the answer came over TLS. Absent of replicas without TLS. */
  readonly isSecure?: boolean;
  /** The member that answers at the address instead. */
  readonly stranger?: ExpectedMember;
  /** Absent of replicas that are blank, removed or silent. */
  readonly status: StatusResponse | undefined;
}

/**
 * Asks one replica for its identity. Never rejects: a replica without an answer is silent. So is one whose address
 * was given to another replica.
 */
export async function observeReplica(
  address: ReplicaAddress,
  expected: ExpectedMember,
): Promise<ObservedReplica> {
  const replica = new ReplicaClient(address);
  const observed = await observeWith(replica, expected);
  if (address.tls === undefined || observed.answer === undefined) return observed;
  return { ...observed, isSecure: await replica.isSecure() };
}

async function observeWith(replica: ReplicaClient, expected: ExpectedMember): Promise<ObservedReplica> {
  const identity = await answered(replica.identity());
  if (identity === undefined) return { answer: undefined, status: undefined };
  const { name, peerUrl } = identity;
  if (name !== expected.name || peerUrl !== expected.peerUrl)
    return { answer: undefined, status: undefined, stranger: { name, peerUrl } };
  const memberId = formatId(identity.memberId);
  if (identity.clusterId === 0n) return { answer: { kind: "blank", memberId }, status: undefined };
  const clusterId = formatId(identity.clusterId);
  if (identity.removed) {
    const { removedIndex } = identity;
    return { answer: { kind: "removed", memberId, clusterId, removedIndex }, status: undefined };
  }
  const status = await answered(replica.status());
  const leaderless = status === undefined || status.header?.leaderId === 0n;
  const { incarnation } = identity;
  const refused = status?.diskRefused === true;
  const logEnd = logEndOf(status);
  const answer = { kind: "member", memberId, clusterId, incarnation, leaderless, refused } as const;
  const disconnectedVoters = (status?.disconnectedVoters ?? []).map(formatId);
  const links = disconnectedVoters.length > 0 && { disconnectedVoters };
  const reported = status
    ? { ...reportedProblems(status), ...committedConfiguration(status) }
    : { lacksStatus: true };
  return { answer: { ...answer, ...reported, ...(logEnd && { logEnd }), ...links }, status };
}

/** Only without a leader is it sure that the log does not grow. */
function logEndOf(status: StatusResponse | undefined): LogEnd | undefined {
  if (status === undefined || status.lastTerm === 0n || leaderOf(status) !== 0n) return undefined;
  const { lastTerm, lastIndex, lastWriteMs } = status;
  const lastWriteTime =
    lastWriteMs === 0n ? {} : { lastWriteTime: timestampFromMilliseconds(Number(lastWriteMs)) };
  return { lastTerm: Number(lastTerm), lastIndex: Number(lastIndex), ...lastWriteTime };
}

/**
 * The linearizable configuration from the leader, or else from its followers; undefined: nobody gave one. The
 * replicas' own reports only decide who is asked first.
 */
export async function observeConfiguration(
  asked: readonly AskedReplica[],
  slotOfName: (name: string) => number | undefined,
  recorded: ReplicatedStoreStatus = {},
): Promise<Configuration | undefined> {
  const replicas = preferOwnCluster(asked, recorded);
  const leaders = replicas.filter(({ status }) => status?.role === Role.LEADER).sort(byTerm);
  for (const leader of leaders) {
    const list = await answered(new ReplicaClient(leader.address).listMembers());
    // An answer without progress is not the leader's: it does not tell who has caught up.
    if (list === undefined || list.progress.length === 0) continue;
    return configurationFrom(list, leader.status!.commitIndex, slotOfName);
  }
  return observeByFollowers(replicas, slotOfName);
}

/**
 * Leaves out other clusters if a member of the store's own cluster answers: terms of different clusters can't be compared.
 * During a recovery the status still names the old cluster.
 */
function preferOwnCluster(
  replicas: readonly AskedReplica[],
  recorded: ReplicatedStoreStatus,
): readonly AskedReplica[] {
  const clusterId = ownClusterId(recorded);
  const members = replicas.filter(({ answer }) => answer?.kind === "member");
  const foreign = members.filter(({ answer }) => answer?.kind === "member" && answer.clusterId !== clusterId);
  if (foreign.length === members.length || recorded.recovery?.startedTime !== undefined) return replicas;
  return replicas.filter((replica) => !foreign.includes(replica));
}

/** Each of them may take until its deadline. */
const followersAskedMax = 2;

/**
 * Asks followers of a leader that does not answer the operator. They ask their leader, so it has a majority. The
 * progress of members comes from their own status.
 */
async function observeByFollowers(
  replicas: readonly AskedReplica[],
  slotOfName: (name: string) => number | undefined,
): Promise<Configuration | undefined> {
  const isSilent = (id: bigint) =>
    id !== 0n && !replicas.some(({ answer }) => answer?.memberId === formatId(id));
  const followers = replicas
    .filter(({ status }) => isSilent(leaderOf(status)))
    .sort(byTerm)
    .slice(0, followersAskedMax);
  for (const { address } of followers) {
    const list = await answered(new ReplicaClient(address).listMembers());
    const leader = leaderOf(list);
    if (list === undefined || !isSilent(leader)) continue;
    const progress = replicas.flatMap(({ answer, status }): Progress[] => {
      if (answer === undefined || status === undefined || leaderOf(status) !== leader) return [];
      return [{ memberId: idToWire(answer.memberId), matchIndex: status.commitIndex, active: true }];
    });
    const commitIndex = progress.reduce(
      (most, { matchIndex }) => (matchIndex > most ? matchIndex : most),
      0n,
    );
    return { ...configurationFrom({ ...list, progress }, commitIndex, slotOfName), isLeaderSilent: true };
  }
  return undefined;
}

type AskedReplica = ObservedReplica & { readonly address: ReplicaAddress };
type Listing = Omit<ListMembersResponse, "progress"> & { readonly progress: readonly Progress[] };

/** 0: no leader is known. */
function leaderOf(answer: Pick<StatusResponse, "header"> | undefined): bigint {
  return answer?.header?.leaderId ?? 0n;
}

/** Highest term first. */
function byTerm(a: ObservedReplica, b: ObservedReplica): number {
  const term = ({ status }: ObservedReplica) => status?.header?.term ?? 0n;
  return term(a) < term(b) ? 1 : -1;
}

function configurationFrom(
  list: Listing,
  commitIndex: bigint,
  slotOfName: (name: string) => number | undefined,
): Configuration {
  const progress = new Map(list.progress.map((of) => [of.memberId, of]));
  const leader = list.header?.leaderId ?? 0n;
  const members = list.members.map(({ id, name, kind }): ConfiguredMember => {
    const of = progress.get(id);
    const active = id === leader || of?.active === true;
    const caughtUp = id === leader || (of !== undefined && hasCaughtUp(of, commitIndex));
    return { id: formatId(id), name, slot: slotOfName(name), kind: kindOf(kind), active, caughtUp };
  });
  return {
    term: list.header?.term ?? 0n,
    index: list.configurationIndex,
    joint: list.joint,
    committed: list.committed,
    leader: leader === 0n ? undefined : formatId(leader),
    members,
  };
}

function kindOf(kind: WireKind): MemberKind {
  if (kind === WireKind.LEARNER) return "learner";
  return kind === WireKind.OUTGOING ? "outgoing" : "voter";
}

async function answered<T>(call: Promise<T>): Promise<T | undefined> {
  try {
    return await call;
  } catch (error) {
    if (error instanceof ReplicaCallError) return undefined;
    throw error;
  }
}
