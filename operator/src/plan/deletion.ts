import type { Slot } from "./observation.ts";
import { type Outcome, progress } from "./outcome.ts";
import { describeSlots } from "./slots.ts";
import type { Step } from "./step.ts";
import { clusterIdsOf, counted, isClaimForeign, isNodeLost, orderedSlots, type View } from "./view.ts";

/**
 * Plans for a resource that is being deleted. Claims are deleted by policy, and only after every process has ended.
 */
export function planDeletion(view: View): Outcome {
  const finish = (reason: string): Outcome => ({
    steps: [{ kind: "finishDeletion", reason }],
    findings: [progress("Deleting", `the store is being deleted; ${reason}`)],
  });
  if (view.input.spec.whenDeleted === "Retain") return finish("claims are kept");
  if (view.input.isOrphaning === true) {
    return finish(
      "claims are kept: the store was deleted with --cascade=orphan, or has not taken its objects over",
    );
  }
  const slots = orderedSlots(view);
  if (clusterIdsOf(view.input).length > 1 || slots.some((slot) => isClaimForeign(view, slot))) {
    return finish("claims are kept: they carry data of more than one cluster");
  }
  const running = slots.filter(({ replica, kept }) => replica !== undefined || kept);
  if (running.length > 0) {
    const reason = "the store is being deleted, with its claims";
    return {
      steps: [{ kind: "stopSlots", from: 0, reason }, ...releaseLost(view, running)],
      findings: [progress("Deleting", explainRunning(view, running))],
    };
  }
  const claims = slots.filter(({ claim }) => claim !== undefined);
  if (claims.length === 0) return finish("no claim with its labels is left");
  const steps = claims.flatMap(({ index, claim }): Step[] =>
    claim === undefined || claim.deleting
      ? []
      : [
          {
            kind: "deleteClaim",
            slot: index,
            uid: claim.uid,
            reason: "the store is deleted, and spec.storage.whenDeleted is Delete",
          },
        ],
  );
  const message = `deletes ${counted(claims.length, "claim")}`;
  return { steps, findings: [progress("Deleting", message)] };
}

/**
 * Removes the processes of lost nodes by force, since no such node confirms their end. Their data is deleted with the
 * store anyway.
 */
function releaseLost(view: View, running: readonly Slot[]): readonly Step[] {
  return running.flatMap(({ index, replica, node }): Step[] => {
    if (replica?.deleting !== true || !isNodeLost(view, node)) return [];
    const reason = `the store is being deleted, and the node of the process is ${node.state}`;
    return [{ kind: "restartSlot", slot: index, replicaUid: replica.uid, how: "force", reason }];
  });
}

function explainRunning(view: View, running: readonly Slot[]): string {
  const message = "waiting for all processes to end";
  const unreachable = running.filter(({ node }) => node.state === "unreachable").map(({ index }) => index);
  if (unreachable.length === 0) return message;
  const seconds = view.input.spec.replaceAfterSeconds;
  return `${message}. Those on unreachable nodes, in ${describeSlots(view, unreachable)}, are given up after ${seconds} s`;
}
