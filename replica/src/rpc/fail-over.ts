import { ReplicaError } from "../runtime/replica-api.ts";
import { endConnection, type NodeRequest, type NodeResponse } from "./node-request.ts";
import type { PlainAnswer } from "./plain-answer.ts";

/** Makes a refused caller go to another replica, if this one can't serve any request. Returns the answer to send. */
export type FailOver = (
  refusal: unknown,
  answer: PlainAnswer,
  request: NodeRequest,
  response: NodeResponse,
) => PlainAnswer;

/**
 * Ends the connection after a refusal by a replica that has no member. A caller that keeps its connection would stay with
 * this replica, although the Service or load balancer in between has others.
 */
export const failOver: FailOver = (refusal, answer, _request, response) => {
  if (isWithoutMember(refusal)) endConnection(response);
  return answer;
};

export function isWithoutMember(refusal: unknown): boolean {
  const reason = reasonOf(refusal);
  return reason === "member-removed" || reason === "not-initialized";
}

/** The etcd API wraps the refusals of writes and logins. */
export function reasonOf(refusal: unknown): ReplicaError["reason"] | undefined {
  if (refusal instanceof ReplicaError) return refusal.reason;
  return refusal instanceof Error && refusal.cause instanceof ReplicaError ? refusal.cause.reason : undefined;
}
