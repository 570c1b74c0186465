import type { SimulatedOperator } from "./simulated-operator.ts";

/**
 * Does what the documentation of `Adopting` asks of a person. With `whenScaled: Delete`, an adoption waits without a
 * deadline for the disks above `spec.replicas`. If the node of such a disk is lost, only the deletion of its claim ends the wait.
 */
export function deleteAwaitedClaims({ api, platform, truth }: SimulatedOperator): void {
  const { spec, status } = api.resource;
  const reasons = (status.conditions ?? []).map(({ reason }) => reason);
  const isAsked = reasons.includes("Adopting") && reasons.includes("PodUnschedulable");
  if (!isAsked || spec.whenScaled !== "Delete" || truth.known?.isSettled !== true) return;
  const { voters } = truth.known.configuration;
  for (const place of platform.places.slice(spec.replicas)) {
    const member = place.slot.disk.durableLog()?.memberId;
    if (place.claim?.boundTo?.isOk !== false || voters.some((id) => id === member)) continue;
    platform.deleteClaim(place, place.claim.uid);
  }
}
