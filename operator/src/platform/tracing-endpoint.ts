// The CRD checks only the scheme of spec.tracing.endpoint. A stricter CRD would make stored resources invalid.
import type { EffectiveSpec } from "../api/v1alpha1/effective-spec.ts";

type Tracing = EffectiveSpec["tracing"];

/** The problem does not quote the endpoint, which can contain a password. */
export const tracingProblem =
  "spec.tracing.endpoint: must be a URL with a valid host and port, such as http://collector:4318/v1/traces";

/** Whether a replica would refuse to start with this endpoint. */
export function hasInvalidEndpoint(tracing: Tracing): boolean {
  return tracing?.endpoint !== undefined && !URL.canParse(tracing.endpoint);
}

/** Kubernetes replaces `$(NAME)` with a variable of the pod, which a webhook may have added. Such an endpoint passes. */
export function hasInvalidPodEndpoint(tracing: Tracing): boolean {
  return hasInvalidEndpoint(tracing) && !tracing?.endpoint?.includes("$(");
}
