import { chooseSurvivor, recoveryPlanId } from "@rstore/proto/backup/recovery-plan";
import { timestampFromMilliseconds } from "../api/v1alpha1/timestamp.ts";
import type { MemberId, RecoveryStatus } from "../api/v1alpha1/types.ts";
import { votersToAsk } from "./leaderless-restart.ts";
import type { Slot } from "./observation.ts";
import { type Finding, type Outcome, progress, trouble } from "./outcome.ts";
import { majority } from "./quorum-guard.ts";
import { restartOfReplaced } from "./replace.ts";
import { isDue, maybeSetTemplate } from "./rolling-change.ts";
import { describeSlots, slotsWithDisks, startSlots } from "./slots.ts";
import type { Step } from "./step.ts";
import {
  adviceFor,
  clusterIdsOf,
  hasLostDirectory,
  hasLostStore,
  indicesOf,
  isDataGoing,
  orderedSlots,
  recordedVoters,
  reportedId,
  type View,
} from "./view.ts";

/** The slots of a store without a majority, except for those that have no data of a member. */
interface Remains {
  readonly disks: RecoveryStatus["disks"];
  /** Their disks can't come back by themselves. */
  readonly lost: readonly Slot[];
  /** They may still bring a disk back. */
  readonly awaited: readonly Slot[];
  /** The recorded voters whose disks are lost; undefined: the others may still become a majority. */
  readonly lostVoters: readonly MemberId[] | undefined;
}

function remainsOf(view: View): Remains {
  const disks: RecoveryStatus["disks"][number][] = [];
  const lost: Slot[] = [];
  const awaited: Slot[] = [];
  for (const slot of slotsWithData(view)) {
    const { index, report } = slot;
    if (
      report.kind === "member" &&
      report.logEnd !== undefined &&
      !isDataGoing(slot) &&
      !hasLostStore(slot)
    ) {
      disks.push({ slot: index, memberId: report.memberId, ...report.logEnd });
    } else if (isDiskLost(slot)) lost.push(slot);
    else awaited.push(slot);
  }
  return { disks, lost, awaited, lostVoters: lostVotersOf(view, lost) };
}

/** Slots that may have the data of a voter. Kept claims of removed members are left out: they have no process. */
function slotsWithData(view: View): readonly Slot[] {
  const members = (view.input.status.members ?? []).map(({ id }) => view.slotOf(id));
  return orderedSlots(view).filter(({ index, kept, replica, claim, report }) => {
    const isUsed = kept || replica !== undefined || members.includes(index);
    return isUsed && claim?.isEmpty !== true && report.kind !== "blank" && report.kind !== "removed";
  });
}

/**
 * Whether the slot's disk can't come back by itself. A node that is only unreachable may still run its processes, so
 * its disks count as lost only when a person has deleted the node or marked it as out of service.
 */
function isDiskLost({ report, claim, node }: Slot): boolean {
  if (report.kind !== "silent" || claim === undefined) return false;
  if (node.state === "ok") return claim.lost;
  const isNodeGone = node.state === "gone" || node.state === "out-of-service";
  return isNodeGone && (claim.lost || claim.deleting || !claim.attachableElsewhere);
}

function lostVotersOf(view: View, lost: readonly Slot[]): readonly MemberId[] | undefined {
  const isLost = (id: MemberId): boolean => {
    const slot = view.slotHolding(id);
    if (slot === undefined) return false;
    const reported = reportedId(slot);
    return reported === undefined ? slot.claim?.isEmpty === true || lost.includes(slot) : reported !== id;
  };
  const hasMajority = (group: readonly MemberId[]): boolean =>
    group.filter((id) => !isLost(id)).length >= majority(group.length);
  const recorded = recordedVoters(view).map(({ id }) => id);
  return recorded.length === 0 || votersToAsk(view).some(hasMajority) ? undefined : recorded.filter(isLost);
}

/** Shows what is left, and which disk would be taken. undefined: more disks may come back, or none is left. */
export function proposeRecovery(view: View): RecoveryStatus | undefined {
  const { clusterId } = view.input.status;
  if (view.configuration !== undefined || clusterId === undefined) return undefined;
  // The longest log could be that of another cluster.
  if (clusterIdsOf(view.input).length > 1) return undefined;
  return proposeFrom(view, remainsOf(view), clusterId);
}

function proposeFrom(
  view: View,
  { disks, awaited, lostVoters }: Remains,
  clusterId: string,
): RecoveryStatus | undefined {
  if (lostVoters === undefined || awaited.length > 0 || disks.length === 0) return undefined;
  if (view.input.spec.recover === undefined) return undefined;
  const chosen = chooseSurvivor(disks);
  return { plan: recoveryPlanId(chosen), slot: chosen.slot, clusterId, disks };
}

/**
 * Does nothing until a person has confirmed the plan (E13). Then deletes the claims of lost disks, so that these can't come
 * back as a majority of the old cluster. The new cluster begins only when no slot can have such a disk.
 */
export function planLostMajority(view: View): Outcome {
  const remains = remainsOf(view);
  if (remains.lostVoters === undefined) return {};
  const { lost, lostVoters } = remains;
  const owners = `${lostVoters.length} of ${recordedVoters(view).length} voters`;
  const what =
    lostVoters.length === 1
      ? `the disk of ${owners} is lost, and with it the majority`
      : `the disks of ${owners} are lost, and with them the majority`;
  const recovery = proposeFrom(view, remains, view.input.status.clusterId!);
  if (recovery === undefined) return awaitDisks(view, remains, what);
  const { plan: confirmed, raiseRevision } = view.input.spec.recover ?? {};
  if (confirmed !== recovery.plan) {
    const other = confirmed === undefined ? "" : `, and not ${confirmed}`;
    const message = `${what}. The store can go on with the disk in slot ${recovery.slot}: see status.recovery. Nothing happens until spec.recover.plan is ${recovery.plan}${other}`;
    return { findings: [majorityLost([message, ...warnOfNewMember(view, recovery)].join(". "))] };
  }
  if (lost.length > 0) {
    const reason = "its disk is lost, and must not come back as a part of the old cluster";
    return {
      steps: lost.flatMap((slot) => replaceDisk(slot, reason)),
      findings: [recovering(`lost disks are being replaced: ${describeSlots(view, indicesOf(lost))}`)],
    };
  }
  const reason = `no lost disk can come back: a new cluster begins with the disk in slot ${recovery.slot}`;
  const startedTime = timestampFromMilliseconds(view.input.now);
  // The recovery goes on even if `spec.recover` is removed, so the status keeps all that it needs.
  const started = { ...recovery, startedTime, ...(raiseRevision !== undefined && { raiseRevision }) };
  return { steps: [{ kind: "recordRecovery", recovery: started, reason }], findings: [recovering(reason)] };
}

/** A member that was added shortly before the loss may have only the start of the log. */
function warnOfNewMember(view: View, { slot, disks }: RecoveryStatus): readonly string[] {
  const { memberId } = disks.find((disk) => disk.slot === slot)!;
  if (recordedVoters(view).some(({ id }) => id === memberId)) return [];
  return [
    "This disk belongs to a new member that status.members does not list as a voter. It may lack most of the data: prefer a backup (docs/guide/backup.md)",
  ];
}

function replaceDisk({ index: slot, claim, replica, ...rest }: Slot, reason: string): readonly Step[] {
  const steps: Step[] = [];
  if (claim?.deleting === false) steps.push({ kind: "deleteClaim", slot, uid: claim.uid, reason });
  if (replica?.deleting === false) {
    steps.push(restartOfReplaced({ ...rest, index: slot, replica }, replica.uid, reason));
  }
  return steps;
}

/** Explains why there is no plan yet. */
function awaitDisks(view: View, { disks, awaited }: Remains, what: string): Outcome {
  const unread = awaited.length + disks.length === 0 ? startUnreadDisks(view, what) : undefined;
  if (unread !== undefined) return unread;
  if (view.input.spec.recover === undefined || awaited.length + disks.length === 0) {
    const text =
      "Restore the original volumes, or go on with a backup or a remaining disk (docs/guide/backup.md), or delete the resource and its claims to start again";
    return { findings: [majorityLost(`${what}. ${adviceFor(view, "majority-lost", text)}`)] };
  }
  // The disk of such a member ends with its process, and may be the last copy of the data.
  const going = awaited.filter((slot) => slot.report.kind === "member" && isDataGoing(slot));
  const fetching = awaited.filter((slot) => !going.includes(slot) && hasLostStore(slot));
  const staying = awaited.filter((slot) => !going.includes(slot) && !fetching.includes(slot));
  const mute = staying.filter(({ report }) => report.kind === "member" && report.leaderless);
  const others = staying.filter((slot) => !mute.includes(slot));
  const advice = [
    ...warnOfDeletedData(view, going),
    ...explainLostStores(view, fetching, disks.length + awaited.length > fetching.length),
    ...explainSilence(view, others),
    ...(mute.length === 0
      ? []
      : [`Version 0.2.0 or later (spec.version) is needed in ${describeSlots(view, indicesOf(mute))}`]),
  ];
  return { steps: updateMute(view, mute), findings: [majorityLost([what, ...advice].join(". "))] };
}

/**
 * Starts every slot that has a disk and no process, so that no data is reported as lost while a disk is unread. Such a
 * disk may be a copy that a person kept while the store was stopped. undefined: there is no such slot.
 */
function startUnreadDisks(view: View, what: string): Outcome | undefined {
  const unread = slotsWithDisks(view).filter((index) => !view.slot(index)!.kept);
  if (unread.length === 0) return undefined;
  const steps = startSlots(view, Math.max(...unread) + 1, "the disk in this slot may belong to a member");
  const message = `${what}. The data may still be in ${describeSlots(view, unread)}, which the operator checks now`;
  return { steps, findings: [majorityLost(message)] };
}

function explainSilence(view: View, slots: readonly Slot[]): readonly string[] {
  if (slots.length === 0) return [];
  const crashLoop =
    "A replica in a crash loop may have the only intact disk: read its log, and delete only its pod to start it at once";
  const where = describeSlots(view, indicesOf(slots));
  const isOne = slots.length === 1;
  return [
    isOne ? `The replica in ${where} has to answer first` : `The replicas in ${where} have to answer first`,
    ...(slots.some(({ replica }) => replica?.waiting === "CrashLoop") ? [crashLoop] : []),
    isOne
      ? "If its disk is lost as well, delete its claim and pod"
      : "If their disks are lost as well, delete their claims and pods",
  ];
}

/** A log without its store can't be recovered. The replica can still fetch the store from another disk that is left. */
function explainLostStores(view: View, slots: readonly Slot[], isOtherLeft: boolean): readonly string[] {
  if (slots.length === 0) return [];
  const problem = `The folder store/ was lost or damaged in ${describeSlots(view, indicesOf(slots))}`;
  const advice = isOtherLeft
    ? 'has to be fetched from another member first: see "When the majority is lost" in docs/guide/troubleshooting.md'
    : "no other disk is left: bring back a lost disk, restore a backup (docs/guide/backup.md), or salvage the keys (docs/guide/salvage.md)";
  return [`${problem}, and ${advice}`];
}

export function warnOfDeletedData(view: View, slots: readonly Slot[]): readonly string[] {
  const withFiles = indicesOf(slots.filter((slot) => !hasLostDirectory(slot)));
  const withoutFiles = indicesOf(slots.filter(hasLostDirectory));
  const save = `The store can't go on with ${describeSlots(view, withoutFiles)}, whose files were deleted. Run \`rstore export --serializable\` there to save the keys, check the file with \`rstore import --dry-run\`, and only then delete claim and pod`;
  return [
    ...(withFiles.length === 0 ? [] : [warnOfDeletedClaims(view, withFiles)]),
    ...(withoutFiles.length === 0 ? [] : [save]),
  ];
}

function warnOfDeletedClaims(view: View, slots: readonly number[]): string {
  const where = describeSlots(view, slots);
  const warning =
    slots.length === 1
      ? `The replica in ${where} runs on a deleted claim, and its data is lost when its pod ends. Don't delete this pod`
      : `The replicas in ${where} run on deleted claims, and their data is lost when their pods end. Don't delete these pods`;
  return `${warning}: see "When the majority is lost" in docs/guide/troubleshooting.md`;
}

/**
 * Updates replicas whose version does not report where their log ends. Without a majority, their restart interrupts
 * nothing.
 */
function updateMute(view: View, mute: readonly Slot[]): readonly Step[] {
  const reason = "its version can't report where its log ends";
  const restarts = mute.flatMap(({ index: slot, replica }): Step[] => {
    if (replica === undefined || replica.deleting || !isDue(view.input, replica)) return [];
    return [{ kind: "restartSlot", slot, replicaUid: replica.uid, how: "delete", reason }];
  });
  return restarts.length === 0 ? [] : [...maybeSetTemplate(view, reason), ...restarts];
}

export function recovering(message: string): Finding {
  return progress("Recovering", message);
}

export function majorityLost(message: string): Finding {
  return trouble("MajorityLost", message);
}
