import type { Slot } from "./observation.ts";
import { type Finding, troubleWithAdvice } from "./outcome.ts";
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
  return advise(view, clusterIds, `the disks belong to different clusters: ${clusters}.${danger} `);
}

/** A status can be older than the disks, as after a restore of the control plane. The other cluster then has the only data. */
function advise(view: View, clusterIds: readonly string[], problem: string): Finding {
  const choose = (text: string): Finding =>
    troubleWithAdvice("TwoClusters", problem, { code: "choose-cluster", text });
  const [only, ...more] = clusterIds.filter((id) => slotsOf(view, id).length > 0);
  if (more.length > 0) return choose("Nothing is changed until the claims of all but one are removed");
  const unread = orderedSlots(view)
    .filter(({ kept, report }) => kept && ["silent", "damaged"].includes(report.kind))
    .map(({ index }) => index);
  if (unread.length > 0) {
    return troubleWithAdvice(
      "TwoClusters",
      `${problem}Nothing is changed. Cluster ${only} may have the only data, so `,
      { code: "keep-other-cluster", text: "keep its claims" },
      ` until you know the cluster of ${describeSlots(view, unread)}`,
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
