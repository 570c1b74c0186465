import type { EffectiveSpec } from "../api/v1alpha1/effective-spec.ts";
import type { StepEvent } from "../platform/kubernetes/act-context.ts";
import { hasInvalidPodEndpoint, tracingProblem } from "../platform/tracing-endpoint.ts";

/** A Warning about a tracing endpoint that is no URL. It is no condition, because the store works. */
export function ignoredTracingEvent(tracing: EffectiveSpec["tracing"]): StepEvent | undefined {
  if (!hasInvalidPodEndpoint(tracing)) return undefined;
  return { type: "Warning", reason: "TracingIgnored", note: `${tracingProblem}. The store sends no traces` };
}
