import { millisecondsFromTimestamp, timestampFromMilliseconds } from "../api/v1alpha1/timestamp.ts";
import type { Change } from "../api/v1alpha1/types.ts";
import { changeMembership } from "./membership.ts";
import type { Slot } from "./observation.ts";
import type { Proposal } from "./outcome.ts";
import { canLose } from "./quorum-guard.ts";
import { restartOfReplaced } from "./replace.ts";
import { type Step, sameIds } from "./step.ts";
import { hasLastingCopy, reportedId, type View } from "./view.ts";

/**
 * If a latched step has had no effect this long after its last attempt, it will never have one: a platform starts a
 * step within a minute of its plan, and its calls have deadlines.
 */
const STEP_EXPIRES_SECONDS = 120;

/** The time of the last attempt is written to status only this often, and not with each attempt. */
const TRIED_EVERY_SECONDS = 30;

/** Writes the latch before the step. The step is taken only if that write succeeded. */
export function latchAndAct(view: View, proposal: Proposal): readonly Step[] {
  const { latch } = proposal;
  if (latch === undefined) return proposal.steps;
  const change: Change = {
    ...latch,
    startedTime: timestampFromMilliseconds(view.input.now),
    configurationIndex: view.configuration!.index.toString(),
  };
  return [{ kind: "latch", change, reason: latch.reason }, ...proposal.steps];
}

/**
 * Decides about the latched step: clear the latch when the effect is visible or impossible, repeat the step when it
 * would be planned again, otherwise make sure that it can't happen later.
 */
export function resolveLatch(view: View, change: Change, proposal: Proposal | undefined): readonly Step[] {
  switch (change.kind) {
    case "ChangeMembership":
      return resolveMembership(view, change, proposal);
    case "DeleteClaim":
      return resolveClaim(view, change, proposal);
    case "Restart":
      return resolveRestart(view, change, proposal);
    case "StopSlots":
      return resolveStop(view, change, proposal);
  }
}

function resolveMembership(view: View, change: Change, proposal: Proposal | undefined): readonly Step[] {
  const { configuration } = view;
  if (configuration === undefined || !view.settled) return [];
  if (configuration.index > BigInt(change.configurationIndex)) {
    // Record the new voters first: they decide which members count as down when no member answers.
    if (!isRecorded(view)) return [];
    return [clear(`the configuration has changed, to index ${configuration.index}`)];
  }
  const again = proposal?.latch?.voters;
  if (again !== undefined && sameIds(again, change.voters ?? [])) return proposal!.steps;
  // The latched request may still arrive. A new configuration with the same members raises the index, and the leader
  // refuses requests for an older one.
  const reason =
    "the latched change is no longer wanted or possible: a new configuration index makes a late request fail";
  const voters = view.voters.map(({ id }) => id);
  const learners = view.learners.map(({ id }) => id);
  return [changeMembership(view, voters, learners, reason)];
}

function isRecorded(view: View): boolean {
  const recorded = (view.input.status.members ?? []).filter(
    ({ role }) => role === "Leader" || role === "Follower",
  );
  return sameIds(
    recorded.map(({ id }) => id),
    view.voters.map(({ id }) => id),
  );
}

function resolveClaim(view: View, change: Change, proposal: Proposal | undefined): readonly Step[] {
  const slot = view.slot(change.slot ?? -1);
  if (slot?.claim?.uid !== change.uid) return [clear(`the claim of slot ${change.slot} is gone`)];
  return slot?.claim?.deleting === true
    ? finishDeletion(view, slot, change)
    : repeatOrExpire(view, change, proposal);
}

/**
 * Ends the process whose claim is being deleted. Kubernetes can't undo the deletion, and removes the volume with its
 * data as soon as the process ends. So the plan checks again that the member has not come back and that the others are
 * a majority.
 */
function finishDeletion(view: View, slot: Slot, change: Change): readonly Step[] {
  const { replica } = slot;
  if (replica === undefined) return [];
  const learner = view.learners.find(({ id }) => id === reportedId(slot));
  // A late request has added the learner. Its copy may be the last one that can be saved.
  if (learner !== undefined && !hasLastingCopy(view)) {
    return [clear(`learner ${learner.id} runs in slot ${slot.index}, and no voter has a lasting volume`)];
  }
  const voter = view.voterAt(slot.index);
  if (voter === undefined) return [restartOfReplaced(slot, replica.uid, change.reason)];
  if (reportedId(slot) === voter.id) {
    return [clear(`member ${voter.id} is back in slot ${slot.index}`)];
  }
  const voters = view.voters.map(({ id }) => id);
  const isSafe = !voter.active && canLose(voters, view.live, voter.id);
  return isSafe ? [restartOfReplaced(slot, replica.uid, change.reason)] : [];
}

function resolveRestart(view: View, change: Change, proposal: Proposal | undefined): readonly Step[] {
  const replica = view.slot(change.slot ?? -1)?.replica;
  if (replica?.uid !== change.uid) return [clear(`the process of slot ${change.slot} has ended`)];
  if (replica?.deleting !== true) return repeatOrExpire(view, change, proposal);
  // The node may never confirm the end, so the latch expires. The process counts as lost meanwhile.
  return clearWhenExpired(view, change, `the process of slot ${change.slot} is ending`);
}

function resolveStop(view: View, change: Change, proposal: Proposal | undefined): readonly Step[] {
  const isKept = view.input.slots.some(({ index, kept }) => kept && index >= (change.slot ?? 0));
  if (!isKept) return [clear(`no process is kept in slot ${change.slot} and above`)];
  return repeatOrExpire(view, change, proposal);
}

function repeatOrExpire(view: View, change: Change, proposal: Proposal | undefined): readonly Step[] {
  const { latch } = proposal ?? {};
  const isSame = latch?.kind === change.kind && latch.uid === change.uid && latch.slot === change.slot;
  if (!isSame) {
    if (view.input.isChangeRefused === true)
      return [clear("the step was refused, and is no longer wanted or safe")];
    return clearWhenExpired(view, change, "the step had no effect, and is no longer wanted or safe");
  }
  if (secondsSinceTried(view, change) < TRIED_EVERY_SECONDS) return proposal!.steps;
  return [latchNow(view, change, `retry: ${change.reason}`), ...proposal!.steps];
}

function clearWhenExpired(view: View, change: Change, reason: string): readonly Step[] {
  const since = secondsSinceTried(view, change);
  if (since >= STEP_EXPIRES_SECONDS) return [clear(reason)];
  // A time in the future would block the store until then, so the present time replaces it.
  return since < 0 ? [latchNow(view, change, "it was latched by a clock that was ahead")] : [];
}

function latchNow({ input }: View, change: Change, reason: string): Step {
  return { kind: "latch", change: { ...change, triedTime: timestampFromMilliseconds(input.now) }, reason };
}

function secondsSinceTried({ input }: View, { triedTime, startedTime }: Change): number {
  return (input.now - (millisecondsFromTimestamp(triedTime ?? startedTime) ?? 0)) / 1_000;
}

function clear(reason: string): Step {
  return { kind: "clearLatch", reason };
}
