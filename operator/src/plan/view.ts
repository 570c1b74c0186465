import { ownClusterId } from "../api/v1alpha1/own-cluster-id.ts";
import { millisecondsFromTimestamp } from "../api/v1alpha1/timestamp.ts";
import type { MemberId, MemberStatus } from "../api/v1alpha1/types.ts";
import type { Configuration, ConfiguredMember, NodeState, PlanInput, Slot } from "./observation.ts";
import type { AdviceCode } from "./outcome.ts";

/** The observation, with members assigned to slots. */
export interface View {
  readonly input: PlanInput;
  /** undefined: no member answered. */
  readonly configuration: Configuration | undefined;
  /** The configuration is committed and not joint. Only then is it certain who is no longer a member. */
  readonly settled: boolean;
  /** In a joint configuration, those of the incoming half. */
  readonly voters: readonly ConfiguredMember[];
  readonly learners: readonly ConfiguredMember[];
  /** Members that answer, have caught up, and whose process is not ending. */
  readonly live: ReadonlySet<MemberId>;
  /** Voters without a known slot, and voters whose slot has another voter's disk. */
  readonly unslotted: readonly ConfiguredMember[];
  slot(index: number): Slot | undefined;
  /** The slot of the member's disk, now or when it was last seen. */
  slotOf(id: MemberId): number | undefined;
  /** What is observed in the slot that `slotOf` returns. */
  slotHolding(id: MemberId): Slot | undefined;
  voterAt(slot: number): ConfiguredMember | undefined;
}

export function viewFromInput(input: PlanInput): View {
  const { configuration } = input;
  const slots = new Map(input.slots.map((slot) => [slot.index, slot]));
  const reportedAt = new Map<MemberId, number>();
  // If several slots have copies of one disk, the lowest slot that the peers accept wins, because it is sorted last.
  const byPreference = input.slots.toSorted(
    (a, b) => Number(isRefused(b)) - Number(isRefused(a)) || b.index - a.index,
  );
  for (const slot of byPreference) {
    const id = reportedId(slot);
    if (id !== undefined) reportedAt.set(id, slot.index);
  }
  const rememberedAt = new Map((input.status.members ?? []).map(({ id, slot }) => [id, slot]));
  const namedAt = new Map((configuration?.members ?? []).map(({ id, slot }) => [id, slot]));
  const slotOf = (id: MemberId): number | undefined =>
    reportedAt.get(id) ?? rememberedAt.get(id) ?? namedAt.get(id);
  const slotHolding = (id: MemberId): Slot | undefined => slots.get(slotOf(id) ?? -1);

  const members = configuration?.members ?? [];
  const voters = members.filter(({ kind }) => kind === "voter");
  const voterBySlot = new Map<number, ConfiguredMember>();
  for (const voter of [...voters].sort((a, b) => (a.id < b.id ? -1 : 1))) {
    const at = slotOf(voter.id);
    if (at === undefined) continue;
    if (!voterBySlot.has(at) || reportedAt.get(voter.id) === at) voterBySlot.set(at, voter);
  }
  const isLive = (member: ConfiguredMember): boolean =>
    member.active && member.caughtUp && isServed(member.id, slotHolding(member.id));
  return {
    input,
    configuration,
    settled: configuration?.committed === true && !configuration.joint,
    voters,
    learners: members.filter(({ kind }) => kind === "learner"),
    live: new Set(members.filter(isLive).map(({ id }) => id)),
    unslotted: voters.filter((voter) => voterBySlot.get(slotOf(voter.id) ?? -1) !== voter),
    slot: (index) => slots.get(index),
    slotOf,
    slotHolding,
    voterAt: (index) => voterBySlot.get(index),
  };
}

/** The voters of the last known configuration. */
export function recordedVoters({ input }: View): readonly MemberStatus[] {
  return (input.status.members ?? []).filter(({ role }) => role !== "Learner");
}

/** The voters that replicas wait for, and that the status does not list. */
export function unrecordedVoters({ input }: View): ReadonlySet<MemberId> {
  const missed = input.slots.flatMap(({ report }) =>
    report.kind === "member" ? (report.disconnectedVoters ?? []) : [],
  );
  return new Set(missed.filter((id) => !input.status.members?.some((member) => member.id === id)));
}

/** The member id on the slot's disk, if the replica reports it. */
export function reportedId(slot: Slot | undefined): MemberId | undefined {
  const report = slot?.report;
  return report === undefined || report.kind === "silent" || report.kind === "damaged"
    ? undefined
    : report.memberId;
}

/** Whether the other members refuse the replica, because its disk is an old copy or another process runs as the same member. */
export function isRefused({ report }: Slot): boolean {
  return report.kind === "member" && (report.refused === true || report.otherProcess !== undefined);
}

/** Whether a process is running that matches what the leader heard of the member. */
function isServed(id: MemberId, slot: Slot | undefined): boolean {
  if (slot?.replica === undefined || slot.replica.deleting) return false;
  return slot.report.kind === "silent" ? slot.replica.ready : reportedId(slot) === id;
}

/**
 * Since when the replica has been unreachable; undefined: it answered. The times in status count, too, if they are
 * recent: a new operator must not start the deadline again.
 */
export function silentSince(view: View, slot: Slot): number | undefined {
  if (slot.report.kind !== "silent") return undefined;
  if (!wasKeptUp(view)) return slot.report.since;
  const { status, now } = view.input;
  const remembered = (status.members ?? [])
    .filter((member) => member.slot === slot.index && member.health === "Unreachable")
    .map(({ since }) => millisecondsFromTimestamp(since) ?? now);
  return Math.min(slot.report.since, ...remembered);
}

/** Whether an operator has updated status until recently, so that its times are without a gap. */
export function wasKeptUp({ input }: View): boolean {
  const { status, now, spec } = input;
  const lastObserved = millisecondsFromTimestamp(status.lastObservedTime);
  return lastObserved !== undefined && (now - lastObserved) * 2 <= spec.replaceAfterSeconds * 1_000;
}

/**
 * Whether the disk is an old copy: other members refuse it, or it reports fewer starts than status has, and the
 * leader does not hear of the member (B2).
 */
export function isStaleDisk(view: View, slot: Slot): boolean {
  const { report } = slot;
  if (report.kind !== "member") return false;
  const remembered = view.input.status.members?.find(({ id }) => id === report.memberId)?.incarnation;
  const member = view.configuration?.members.find(({ id }) => id === report.memberId);
  const isOld = remembered !== undefined && report.incarnation < BigInt(remembered);
  return (isOld || report.refused === true) && member !== undefined && !member.active;
}

export function isConfigured(view: View, id: MemberId): boolean {
  return view.configuration?.members.some((member) => member.id === id) === true;
}

/** The index at which the member was removed; undefined: not known. */
export function removalOf(view: View, id: MemberId): bigint | undefined {
  return view.configuration?.removed?.find((removed) => removed.id === id)?.index;
}

/** Members whose disk is in the slot, or was when it was last seen. */
export function membersAt(view: View, slot: number): readonly ConfiguredMember[] {
  return (view.configuration?.members ?? []).filter(({ id }) => view.slotOf(id) === slot);
}

export function highestVoterSlot(view: View): number {
  const members = (view.configuration?.members ?? []).filter(({ kind }) => kind !== "learner");
  return Math.max(-1, ...members.map(({ id }) => view.slotOf(id) ?? -1));
}

/** All cluster ids in status and on disks. */
export function clusterIdsOf(input: PlanInput): readonly string[] {
  const ids = new Set<string>();
  const own = ownClusterId(input.status);
  if (own !== undefined) ids.add(own);
  for (const { report } of input.slots) {
    if (report.kind === "member" || report.kind === "removed") ids.add(report.clusterId);
  }
  return [...ids].sort();
}

/** Whether the replica does not answer, and had the data of another cluster when it last did. */
export function isClaimForeign(view: View, slot: Slot): boolean {
  const { foreignClaims, foreignSlots = slotsOfClaims(view, foreignClaims) } = view.input.status;
  const isUnread = slot.report.kind === "silent" || slot.report.kind === "damaged";
  return isUnread && mayKeepData(slot) && foreignSlots.includes(slot.index);
}

/**
 * The slots in `status.diskConflict` that may still have their data. For `LeaderOutdated`, the old copy comes first.
 * Empty once a person has resolved the conflict by deleting the old copy, or all disks but one.
 */
export function slotsInConflict(view: View): readonly Slot[] {
  const {
    reason,
    claims,
    slots: recorded = slotsOfClaims(view, claims),
  } = view.input.status.diskConflict ?? {};
  // An old copy on a deleted claim leads until its process ends, and could remove the newer members.
  const isOldCopyRunning = ({ index, report }: Slot): boolean =>
    reason === "LeaderOutdated" && index === recorded[0] && report.kind === "member";
  const slots = recorded
    .flatMap((index) => view.slot(index) ?? [])
    .filter((slot) => mayKeepData(slot) || isOldCopyRunning(slot));
  const isOldCopyGone = reason === "LeaderOutdated" && slots[0]?.index !== recorded[0];
  return slots.length < 2 || isOldCopyGone ? [] : slots;
}

/**
 * Converts the UIDs that earlier operators recorded to slots. A claim that is gone gives -1. One UID can give several
 * slots, because the copy of a local directory has the UID of its original.
 */
function slotsOfClaims(view: View, uids: readonly string[] = []): readonly number[] {
  return [...new Set(uids)].flatMap((uid) => {
    const slots = orderedSlots(view).filter(({ claim }) => claim?.uid === uid);
    return slots.length === 0 ? [-1] : indicesOf(slots);
  });
}

/** Whether the slot has a claim that is not deleted, and not known to be without data. */
export function mayKeepData({ claim, report }: Slot): boolean {
  return claim?.deleting === false && claim.isEmpty !== true && report.kind !== "blank";
}

/** Whether the replica does not answer, or answers only with its identity. */
export function givesNoStatus(slot: Slot | undefined): boolean {
  const report = slot?.report;
  return report?.kind === "silent" || (report?.kind === "member" && report.lacksStatus === true);
}

/** Whether the volume ends with the process, because its claim was deleted. */
export function isDiskGoing({ claim }: Slot): boolean {
  return claim === undefined || claim.deleting;
}

/** Whether the replica serves from open files that were deleted. */
export function hasLostDirectory({ report }: Slot): boolean {
  return report.kind === "member" && report.directory === "lost";
}

/** Whether the replica has started without its store, and has not yet fetched one from a peer. */
export function hasLostStore({ report }: Slot): boolean {
  return report.kind === "member" && report.isStoreLost === true;
}

/** Whether the member's data ends with its process, because its claim or its files were deleted. */
export function isDataGoing(slot: Slot): boolean {
  return isDiskGoing(slot) || hasLostDirectory(slot);
}

/** Whether the replica runs with open files, and no longer has the permission to open them. */
export function hasDeniedDirectory({ report }: Slot): boolean {
  return report.kind === "member" && report.directory === "denied";
}

/** Whether a new process would find the member's data, and have the permission to open it. */
export function survivesRestart(slot: Slot): boolean {
  return !isDataGoing(slot) && !hasDeniedDirectory(slot);
}

/**
 * Whether a live voter has data that outlives its process. Otherwise a majority is not enough: somebody may be
 * deleting the other pods right now, and the plan would end the last copy of the data.
 */
export function hasLastingCopy(view: View): boolean {
  return view.voters.some(({ id }) => {
    const slot = view.slotHolding(id);
    return view.live.has(id) && slot !== undefined && !isDataGoing(slot);
  });
}

/** Whether the node is not known to be lost or unreachable. */
export function isNodeThere({ node }: Slot): boolean {
  return node.state === "ok" || node.state === "unknown";
}

/** Whether the node is gone, out of service, or has been unreachable past the deadline for replacements. */
export function isNodeLost({ input }: View, node: NodeState): boolean {
  if (node.state !== "unreachable") return node.state === "gone" || node.state === "out-of-service";
  return input.now - node.since >= input.spec.replaceAfterSeconds * 1_000;
}

export function orderedSlots(view: View): readonly Slot[] {
  return [...view.input.slots].sort((a, b) => a.index - b.index);
}

export function indicesOf(slots: readonly Slot[]): readonly number[] {
  return slots.map(({ index }) => index);
}

/** The advice of the store's platform. */
export function adviceFor({ input }: View, code: AdviceCode, onKubernetes: string): string {
  return input.advice?.[code] ?? onKubernetes;
}

/** The number with its noun: 1 replica, 2 replicas. */
export function counted(count: number, noun: string): string {
  return `${count} ${noun}${count === 1 ? "" : "s"}`;
}
