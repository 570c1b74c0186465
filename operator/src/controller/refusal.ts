import { shortened } from "@rstore/proto/words/shortened";
import { isKubeError, KubeError } from "../kube/kube-error.ts";
import { ReplicaCallError } from "../member/replica-error.ts";
import type { Finding } from "../plan/outcome.ts";
import { ControllerLateError, StepOutdatedError } from "../platform/step-outdated-error.ts";

/** Errors that an outdated plan, a replica or the API server may cause at any time. */
export function isExpected(error: unknown): error is Error {
  return (
    error instanceof KubeError || error instanceof ReplicaCallError || error instanceof StepOutdatedError
  );
}

/** An Event's note has at most 1,024 bytes. */
const maxCharacters = 900;

/** A refusal that a retry does not help; undefined: it may. */
export function refusalFrom(failure: Error | undefined): Finding | undefined {
  if (!isKubeError(failure, "invalid") && !isKubeError(failure, "forbidden")) return undefined;
  const message = shortened(`the API server refused a request: ${failure?.message}`, maxCharacters);
  return { level: "trouble", reason: "Refused", message };
}

/**
 * A failure of Kubernetes itself that occurred in two reconciles in a row, although their reads succeeded. Examples are
 * a full range of addresses for Services, and an admission webhook that does not answer.
 */
export function lastingFailureFrom(
  failure: Error | undefined,
  before: string | undefined,
): Finding | undefined {
  if (failure?.message !== before) return undefined;
  if (failure instanceof ControllerLateError)
    return { level: "trouble", reason: "Refused", message: failure.message };
  if (!isKubeError(failure, "unavailable")) return undefined;
  const message = shortened(`the API server failed repeatedly: ${failure?.message}`, maxCharacters);
  return { level: "trouble", reason: "Refused", message };
}
