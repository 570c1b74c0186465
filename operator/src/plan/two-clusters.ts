import type { Slot } from "./observation.ts";
import { type Finding, trouble } from "./outcome.ts";
import { describeSlots } from "./slots.ts";
import { orderedSlots, type View } from "./view.ts";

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
  const message = `the disks belong to different clusters: ${clusters}.${danger} Nothing is changed until the claims of all but one are removed`;
  return trouble("TwoClusters", message);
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
