import type { BootstrapStatus } from "../api/v1alpha1/types.ts";
import {
  explainRejected,
  explainStuck,
  explainUnanswered,
  explainUnreachableNodes,
} from "./explain-stuck.ts";
import { isLeaderless, LEADERLESS_GRACE_SECONDS, planLeaderlessRestart } from "./leaderless-restart.ts";
import { type Finding, type Outcome, progress, trouble } from "./outcome.ts";
import { beginRestore, planRestore } from "./restore.ts";
import { describeSlots, slotsWithDisks, startSlots } from "./slots.ts";
import type { Step } from "./step.ts";
import { adviceFor, counted, isClaimForeign, membersAt, orderedSlots, type View } from "./view.ts";

/**
 * For a store without a recorded cluster id: bootstraps a cluster once, or adopts the cluster that the disks belong
 * to.
 */
export function planBootstrap(view: View): Outcome {
  const { status } = view.input;
  if (status.bootstrap !== undefined) return confirmBootstrap(view, status.bootstrap);
  const steps = startSlots(
    view,
    slotsToAsk(view),
    "the disk in this slot has to be checked before a cluster is bootstrapped",
  );
  if (hasEarlierCluster(view)) return adopt(view, steps);
  const restore = planRestore(view);
  if (restore.findings !== undefined) {
    // How long a restore takes depends on the amount of data. With a warning, such as a missing Secret, it has not begun.
    const hasBegun = view.slot(0)?.warning === undefined;
    const waiting = explainWaiting(view, [0]).filter(({ reason }) => reason !== "PodStuck" || !hasBegun);
    return { steps: [...steps, ...(restore.steps ?? [])], findings: [...waiting, ...restore.findings] };
  }
  return waitForBlankDisks(view, steps) ?? bootstrapFirst(view);
}

/** Waits until every slot has a process and reports a blank disk. undefined: the wait is over. */
function waitForBlankDisks(view: View, steps: readonly Step[]): Outcome | undefined {
  const unasked = askedSlots(view).filter((index) => view.slot(index)?.report.kind !== "blank");
  if (unasked.length === 0 && steps.length === 0) return undefined;
  const message = `waiting for replicas to report whether their disks have data: ${describeSlots(view, unasked)}`;
  const troubles = explainWaiting(view, unasked).map((finding) => explainSurplus(view, unasked, finding));
  return { steps, findings: [...troubles, progress("WaitingForBlankDisks", message)] };
}

/**
 * Whether a disk has the data of a cluster that status does not record, except for the first member of a bootstrap.
 * The operator then must not bootstrap. Nor may it report the store as empty, because a person might then delete the claims.
 */
export function hasEarlierCluster({ input }: View): boolean {
  const first = input.status.bootstrap?.memberId;
  return input.slots.some(
    ({ report }) => report.kind === "removed" || (report.kind === "member" && report.memberId !== first),
  );
}

/** Says why slots above the wanted ones matter, for instance after `spec.replicas` was lowered. */
function explainSurplus(view: View, unasked: readonly number[], finding: Finding): Finding {
  const surplus = unasked.filter((index) => index >= view.input.spec.replicas);
  if (surplus.length === 0) return finding;
  const { replicas } = view.input.spec;
  const message = `${finding.message}; spec.replicas is ${replicas}, but the volumes above may hold a cluster: they have to be checked first`;
  return { ...finding, message };
}

/** Reasons why processes do not run or answer, where a person has to act. */
function explainWaiting(view: View, slots: readonly number[]): readonly Finding[] {
  const rejected = explainRejected(view, slots);
  if (rejected !== undefined) return [rejected];
  const waiting = slots.filter((index) => {
    const reason = view.slot(index)?.replica?.waiting;
    return reason !== undefined && reason !== "Starting";
  });
  const reason = view.slot(waiting[0] ?? -1)?.replica?.waiting;
  if (reason === undefined || reason === "Starting") {
    return [
      ...explainStuckSlots(view, slots),
      ...explainUnreachableNodes(view, slots),
      ...explainUnanswered(view, slots),
    ];
  }
  const message = `processes are not running: ${describeSlots(view, waiting)}`;
  return [trouble(`Pod${reason}`, message)];
}

function explainStuckSlots(view: View, slots: readonly number[]): readonly Finding[] {
  return slots.flatMap((index) => {
    const slot = view.slot(index);
    return (slot === undefined ? undefined : explainStuck(view, slot)) ?? [];
  });
}

/** The wanted slots and all slots up to the highest with a disk, since any disk may belong to a cluster. */
function slotsToAsk(view: View): number {
  return Math.max(view.input.spec.replicas, ...slotsWithDisks(view).map((index) => index + 1));
}

function askedSlots(view: View): readonly number[] {
  return Array.from({ length: slotsToAsk(view) }, (_, index) => index);
}

function silentSlots(view: View): readonly number[] {
  return askedSlots(view).filter((index) => (view.slot(index)?.report.kind ?? "silent") === "silent");
}

function bootstrapFirst(view: View): Outcome {
  const slot = view.slot(0)!;
  const { report } = slot;
  if (report.kind !== "blank") return {};
  if (view.input.spec.restores === true) return beginRestore(view);
  const bootstrap: BootstrapStatus = { clusterId: view.input.drawnClusterId, memberId: report.memberId };
  const reason = `all disks are blank: bootstrap cluster ${bootstrap.clusterId} in slot 0`;
  return {
    steps: [
      { kind: "recordBootstrap", bootstrap, reason },
      { kind: "bootstrap", slot: 0, ...bootstrap, reason },
    ],
    findings: [progress("Bootstrapping", reason)],
  };
}

/** Once status names the first member, no other member may be bootstrapped. */
function confirmBootstrap(view: View, bootstrap: BootstrapStatus): Outcome {
  const steps = startSlots(view, slotsToAsk(view), "a cluster is being bootstrapped");
  // After a restore of the control plane, the first member may have been replaced long ago.
  if (hasEarlierCluster(view)) return adopt(view, steps);
  const { clusterId, memberId } = bootstrap;
  if (view.input.slots.some(({ report }) => report.kind === "member" && report.memberId === memberId)) {
    const reason = `member ${memberId} confirmed cluster ${clusterId}`;
    return {
      steps: [...steps, { kind: "recordClusterId", clusterId, reason }],
      findings: [progress("Bootstrapping", reason)],
    };
  }
  const slot = orderedSlots(view).find(
    ({ report }) => report.kind === "blank" && report.memberId === memberId,
  );
  if (slot === undefined) return bootstrapMemberMissing(view, bootstrap, steps);
  // If the status and this disk were restored to a time before the bootstrap, the other disks have the cluster.
  const waiting = waitForBlankDisks(view, steps);
  if (waiting !== undefined) return waiting;
  const reason = `bootstrap cluster ${clusterId} in slot ${slot.index}`;
  const step: Step = { kind: "bootstrap", slot: slot.index, ...bootstrap, reason };
  return { steps: [step], findings: [progress("Bootstrapping", reason)] };
}

/** The first member may hold data, so a second one is never bootstrapped (B3). */
function bootstrapMemberMissing(view: View, bootstrap: BootstrapStatus, steps: readonly Step[]): Outcome {
  const silent = silentSlots(view);
  const first = `member ${bootstrap.memberId}, the first of cluster ${bootstrap.clusterId}`;
  if (silent.length > 0) {
    const troubles = explainWaiting(view, silent);
    return { steps, findings: [progress("Bootstrapping", `waiting for ${first}`), ...troubles] };
  }
  const problem = `no slot has the disk of ${first}. A second cluster is never bootstrapped: `;
  const text = "restore the volume, or delete the resource and its claims to start again";
  const lost = trouble("BootstrapMemberLost", problem + adviceFor(view, "first-member-lost", text));
  return { steps, findings: [explainDamage(view) ?? lost] };
}

/** Takes the cluster id from the disks, if the resource was created again, or its status is lost or outdated. */
function adopt(view: View, steps: readonly Step[]): Outcome {
  const clusterId = view.input.slots
    .map(({ report }) =>
      report.kind === "member" || report.kind === "removed" ? report.clusterId : undefined,
    )
    .find((id) => id !== undefined)!;
  if (!view.settled) {
    const message = `the disks belong to cluster ${clusterId}: waiting until its replicas run and their leader reports the members`;
    const leaderless = view.configuration === undefined;
    const restart = leaderless ? planLeaderlessRestart(view) : {};
    const troubles = leaderless ? explainNoLeader(view) : [];
    return {
      steps: [...steps, ...(restart.steps ?? [])],
      findings: [progress("Adopting", message), ...(restart.findings ?? []), ...troubles],
    };
  }
  const unread = unreadDisks(view);
  if (unread.length > 0) return { steps, findings: explainUnread(view, clusterId, unread) };
  const isRestoreIgnored = view.input.spec.restores === true && view.input.status.restore === undefined;
  const note = isRestoreIgnored
    ? ". spec.restoreFrom is ignored: to restore the backup instead, delete the store and its claims"
    : "";
  const reason = `adopt cluster ${clusterId} with ${counted(view.voters.length, "voter")}${note}`;
  return {
    steps: [...steps, { kind: "recordClusterId", clusterId, reason }],
    findings: [progress("Adopting", reason)],
  };
}

/**
 * The silent slots that an adoption waits for. Their disks belong to no member of the cluster that answered first, and
 * may have another cluster. The wait ends at the deadline for replacements. It has no end for a claim that had another
 * cluster, or that the adopted store would delete.
 */
function unreadDisks(view: View): readonly number[] {
  const { status, spec, now } = view.input;
  // All disks were blank when this store began its bootstrap or restore.
  if (status.bootstrap !== undefined || status.restore !== undefined) return [];
  return slotsWithDisks(view).filter((index) => {
    const slot = view.slot(index)!;
    if (isClaimForeign(view, slot)) return true;
    if (slot.report.kind !== "silent" || membersAt(view, index).length > 0) return false;
    const wouldBeDeleted = spec.whenScaled === "Delete" && index >= spec.replicas;
    return wouldBeDeleted || now - slot.report.since < spec.replaceAfterSeconds * 1_000;
  });
}

function explainUnread(view: View, clusterId: string, unread: readonly number[]): readonly Finding[] {
  const message = `cluster ${clusterId} serves, but disks that belong to none of its members may have another cluster: waiting for ${describeSlots(view, unread)}`;
  return [progress("Adopting", message), ...explainWaiting(view, unread)];
}

/** Explains why no leader can report the members. Empty while a member may still start or elect. */
function explainNoLeader(view: View): readonly Finding[] {
  const asked = askedSlots(view);
  const reportOf = (index: number) => view.slot(index)?.report;
  const silent = silentSlots(view);
  if (silent.length > 0) return explainWaiting(view, silent);
  const members = asked.filter((index) => reportOf(index)?.kind === "member");
  const isOver = members.every((index) => isLeaderless(view, view.slot(index)!, LEADERLESS_GRACE_SECONDS));
  if (!isOver) return [];
  const damage = members.length === 0 ? explainDamage(view) : undefined;
  if (damage !== undefined) return [damage];
  const others = asked.filter((index) => !members.includes(index));
  const save =
    members.length === 0
      ? ""
      : 'save the keys with `rstore export --serializable` in a member\'s pod (for 0.1.0, see "Export from 0.1.0" in docs/guide/running.md), check the file with `rstore import --dry-run`, and only then ';
  const text = `restore the original volumes, or ${save}delete the resource and its claims`;
  const advice = adviceFor(view, "no-leader", text);
  if (members.length === 0) {
    const problem = "all disks were checked, and none belongs to a member of the cluster: ";
    return [trouble("NoQuorum", problem + advice)];
  }
  const problem = `all disks were checked, and the members in ${describeSlots(view, members)} can't elect a leader`;
  if (others.length === 0) return [trouble("NoQuorum", problem)];
  const lost = `the disks in ${describeSlots(view, others)} belong to no member`;
  return [trouble("NoQuorum", `${problem}; ${lost}: if the majority was there, ${advice}`)];
}

/** A damaged disk does not report its member, and may have the only data. */
function explainDamage(view: View): Finding | undefined {
  const damaged = view.input.slots
    .filter(({ report }) => report.kind === "damaged")
    .map(({ index }) => index);
  if (damaged.length === 0) return undefined;
  const keep = adviceFor(view, "keep-damaged-disks", "Keep the claims");
  return trouble(
    "NoQuorum",
    `no member can start, because the data is damaged in ${describeSlots(view, damaged)}. ${keep} until you have restored a backup (docs/guide/backup.md) or salvaged the keys (docs/guide/salvage.md)`,
  );
}
