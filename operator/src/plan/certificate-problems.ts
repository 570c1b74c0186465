import type { Finding } from "./outcome.ts";
import { listSlots } from "./slots.ts";
import { orderedSlots, type View } from "./view.ts";

/**
 * Reports what replicas say about their certificates. A Secret can be in order while a pod has other files, and such a
 * replica stays ready.
 */
export function findCertificateProblems(view: View): readonly Finding[] {
  const reported = orderedSlots(view).flatMap(({ index, report }) =>
    report.kind === "member"
      ? (report.certificateProblems ?? []).map((problem) => ({ index, ...problem }))
      : [],
  );
  return [...Map.groupBy(reported, ({ message }) => message)].map(([message, slots]) => ({
    level: slots[0]!.isRefused ? "trouble" : "notice",
    reason: "CertificateProblem",
    message: `in ${listSlots(slots.map(({ index }) => index))}, ${message}`,
  }));
}
