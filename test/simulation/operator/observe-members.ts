import { hasCaughtUp, type Progress } from "@rstore/operator/internal/member/has-caught-up";
import type { Configuration, ConfiguredMember, MemberKind } from "@rstore/operator/internal/plan/observation";
import type { Identity, MemberListing, ReplicaStatus } from "@rstore/replica/internal/runtime/replica-api";
import type { ReplicaCaller } from "./replica-caller.ts";
import type { SlotObjects } from "./types.ts";

const ASK_TIMEOUT_MS = 400;
/** Less than the operator's limit, because simulated logs are short. */
const CAUGHT_UP_LAG_ENTRIES = 10n;

export interface Observed {
  readonly slot: SlotObjects;
  /** Undefined if it does not answer. */
  readonly identity: Identity | undefined;
  readonly status: ReplicaStatus | undefined;
  readonly isLeaderless: boolean;
  readonly term: bigint;
  /** 0n if it knows no leader. */
  readonly leaderId: bigint;
}

/** Requests the identity of the replica that was observed in a slot, like operator/src/member. */
export async function observeReplica(caller: ReplicaCaller, slot: SlotObjects): Promise<Observed> {
  const silent = { slot, identity: undefined, status: undefined, isLeaderless: true, term: 0n, leaderId: 0n };
  if (slot.replica === undefined) return silent;
  const to = { slot: slot.index, podUid: slot.replica.uid };
  const identity = await answered(caller.call(to, ASK_TIMEOUT_MS, async (replica) => replica.identity()));
  if (identity === undefined) return silent;
  if (identity.clusterId === 0n || identity.removedIndex !== undefined) return { ...silent, identity };
  const status = await answered(
    caller.call(to, ASK_TIMEOUT_MS, async (replica) => ({
      status: replica.status(),
      state: replica.answerState(),
    })),
  );
  if (status === undefined) return { ...silent, identity };
  const { leaderId, term } = status.state;
  return { slot, identity, status: status.status, isLeaderless: leaderId === 0n, term, leaderId };
}

/** The configuration from a linearizable read at the leader, or at a follower. Undefined if no member answers. */
export async function observeConfiguration(
  caller: ReplicaCaller,
  replicas: readonly Observed[],
  slotOfName: (name: string) => number | undefined,
): Promise<Configuration | undefined> {
  const leaders = replicas
    .filter(({ status }) => status?.role === "leader")
    .sort((a, b) => (a.term < b.term ? 1 : -1));
  for (const { slot, status } of leaders) {
    const answer = await listMembers(caller, slot);
    // An answer without progress is not from the leader, so it is unknown which members have caught up.
    if (answer === undefined || answer.list.progress.length === 0) continue;
    return configurationFrom(answer, status!.commitIndex, slotOfName);
  }
  return observeByFollowers(caller, replicas, slotOfName);
}

async function observeByFollowers(
  caller: ReplicaCaller,
  replicas: readonly Observed[],
  slotOfName: (name: string) => number | undefined,
): Promise<Configuration | undefined> {
  const isSilent = (id: bigint) => id !== 0n && !replicas.some(({ identity }) => identity?.memberId === id);
  const followers = replicas.filter(({ leaderId }) => isSilent(leaderId));
  for (const { slot } of followers.sort((a, b) => (a.term < b.term ? 1 : -1)).slice(0, 2)) {
    const answer = await listMembers(caller, slot);
    if (answer === undefined || !isSilent(answer.leaderId)) continue;
    const progress = replicas.flatMap(({ identity, status, leaderId }) =>
      identity === undefined || status === undefined || leaderId !== answer.leaderId
        ? []
        : [{ memberId: identity.memberId, matchIndex: status.commitIndex, active: true }],
    );
    const commitIndex = progress.reduce(
      (most, { matchIndex }) => (matchIndex > most ? matchIndex : most),
      0n,
    );
    const told = { ...answer, list: { ...answer.list, progress } };
    return { ...configurationFrom(told, commitIndex, slotOfName), isLeaderSilent: true };
  }
  return undefined;
}

function listMembers(caller: ReplicaCaller, slot: SlotObjects) {
  const to = { slot: slot.index, podUid: slot.replica!.uid };
  return answered(
    caller.call(to, ASK_TIMEOUT_MS, async (replica, options) => {
      const list = await replica.listMembers({ ...options, consistency: "linearizable", minRevision: 0n });
      return { list, ...replica.answerState() };
    }),
  );
}

type Listing = Omit<MemberListing, "progress"> & { readonly progress: readonly Progress[] };

function configurationFrom(
  answer: { readonly list: Listing; readonly leaderId: bigint; readonly term: bigint },
  commitIndex: bigint,
  slotOfName: (name: string) => number | undefined,
): Configuration {
  const { list, leaderId: leader, term } = answer;
  const progress = new Map(list.progress.map((of) => [of.memberId, of]));
  const members = list.members.map(({ id, name, kind }): ConfiguredMember => {
    const of = progress.get(id);
    const active = id === leader || of?.active === true;
    const caughtUp =
      id === leader || (of !== undefined && hasCaughtUp(of, commitIndex, CAUGHT_UP_LAG_ENTRIES));
    return { id: idText(id), name, slot: slotOfName(name), kind: kind as MemberKind, active, caughtUp };
  });
  return {
    term,
    index: list.configurationIndex,
    joint: list.joint,
    committed: list.committed,
    leader: leader === 0n ? undefined : idText(leader),
    members,
  };
}

/** The id in the form that resources use: 16 hexadecimal digits. */
export function idText(id: bigint): string {
  return id.toString(16).padStart(16, "0");
}

export function idFromText(id: string): bigint {
  return BigInt(`0x${id}`);
}

async function answered<T>(call: Promise<T>): Promise<T | undefined> {
  try {
    return await call;
  } catch {
    return undefined;
  }
}
