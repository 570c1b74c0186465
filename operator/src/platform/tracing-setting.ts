import type { EffectiveSpec } from "../api/v1alpha1/effective-spec.ts";

type Tracing = EffectiveSpec["tracing"];

/** The problem does not quote the endpoint, which can contain a password. */
export const tracingProblem =
  "spec.tracing.endpoint: must be a URL with a valid host and port, such as http://collector:4318/v1/traces";

/**
 * The tracing that replicas get: none if the endpoint is no URL, because they would not start.
 * The definition checks only the scheme. A stricter one would make stored resources invalid.
 */
export function tracingSetting(tracing: Tracing): Tracing {
  const { endpoint = "" } = tracing ?? {};
  // Kubernetes replaces `$(NAME)` with a variable of the pod, which a webhook may have added.
  return URL.canParse(endpoint) || endpoint.includes("$(") ? tracing : undefined;
}
