import { ownClusterId } from "../api/v1alpha1/own-cluster-id.ts";
import type { Slot } from "./observation.ts";
import { type Finding, trouble } from "./outcome.ts";
import { describeSlots } from "./slots.ts";
import { adviceFor, clusterIdsOf, isClaimForeign, orderedSlots, type View } from "./view.ts";

/**
 * Reports which slots have the disks of which cluster, because a person has to choose the claims to delete. A cluster with a
 * leader is ready and serves clients, even if it is not the cluster of this store.
 */
export function explainTwoClusters(view: View, clusterIds: readonly string[]): Finding {
  const clusters = clusterIds.map((id) => describeCluster(view, id)).join(", ");
  const serving = clusterIds.filter((id) => slotsOf(view, id).some(({ replica }) => replica?.ready === true));
  const danger =
    serving.length > 1
      ? " Clients can reach more than one of them, and may miss what they have written."
      : "";
  return advise(view, clusterIds, `the disks belong to different clusters: ${clusters}.${danger} `);
}

/** A status can be older than the disks, as after a restore of the control plane. The other cluster then has the only data. */
function advise(view: View, clusterIds: readonly string[], problem: string): Finding {
  const choose = (text: string): Finding =>
    trouble("TwoClusters", problem + adviceFor(view, "choose-cluster", text));
  const [only, ...more] = clusterIds.filter((id) => slotsOf(view, id).length > 0);
  if (more.length > 0) return choose("Nothing is changed until the claims of all but one are removed");
  const unread = orderedSlots(view)
    .filter(({ kept, report }) => kept && ["silent", "damaged"].includes(report.kind))
    .map(({ index }) => index);
  if (unread.length > 0) {
    const keep = adviceFor(view, "keep-other-cluster", "keep its claims");
    return trouble(
      "TwoClusters",
      `${problem}Nothing is changed. Cluster ${only} may have the only data, so ${keep} until you know the cluster of ${describeSlots(view, unread)}`,
    );
  }
  return choose(
    `Nothing is changed until the claims of this store's cluster are back. To go on with cluster ${only} instead, keep its claims: delete the resource with --cascade=orphan, and create it again`,
  );
}

function describeCluster(view: View, id: string): string {
  const indices = slotsOf(view, id).map(({ index }) => index);
  const owner = id === view.input.status.clusterId ? "this store's cluster, " : "";
  return `${id} (${owner}${indices.length === 0 ? "no replica answers" : describeSlots(view, indices)})`;
}

function slotsOf(view: View, clusterId: string): readonly Slot[] {
  return orderedSlots(view).filter(
    ({ report }) => (report.kind === "member" || report.kind === "removed") && report.clusterId === clusterId,
  );
}

/**
 * The next value of `status.foreignSlots`. The status has to remember these slots, because a replica that has ended
 * can't report its cluster. If the store has no cluster of its own yet, the slots of all clusters are listed.
 */
export function foreignSlotsOf(view: View): readonly number[] {
  const { status } = view.input;
  // During a recovery the status still names the old cluster.
  const isMixed = clusterIdsOf(view.input).length > 1 && status.recovery?.startedTime === undefined;
  const reportsOther = ({ report }: Slot): boolean =>
    (report.kind === "member" || report.kind === "removed") && report.clusterId !== ownClusterId(status);
  return orderedSlots(view)
    .filter((slot) => isClaimForeign(view, slot) || (isMixed && reportsOther(slot)))
    .map(({ index }) => index);
}

/** Reports the claims of another cluster whose replicas no longer answer, as in a stopped store. */
export function findForeignClaims(view: View): readonly Finding[] {
  const indices = view.input.slots.filter((slot) => isClaimForeign(view, slot)).map(({ index }) => index);
  if (indices.length === 0) return [];
  const slots = describeSlots(view, indices);
  // Before an adoption the claims of all clusters are listed, also those of the wanted one.
  const message =
    ownClusterId(view.input.status) === undefined
      ? `the disks belonged to different clusters, and a replica no longer answers: ${slots}. Its claim may have the data that you want, so no cluster is adopted until it answers or you delete the claim`
      : `a replica that no longer answers had data of another cluster: ${slots}. Its claim may have the only copy, so the operator does not delete it`;
  return [trouble("TwoClusters", message)];
}
