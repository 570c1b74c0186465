import { ReplicaError } from "../runtime/replica-api.ts";
import { endConnection, type NodeRequest, type NodeResponse } from "./node-request.ts";
import type { PlainAnswer } from "./plain-answer.ts";

/**
 * Ends the connection after a refusal by a replica that can't serve any request. A caller that keeps its connection would
 * stay with this replica, although the Service or load balancer in between has others. Returns the answer to send.
 */
export function failOver(
  refusal: unknown,
  answer: PlainAnswer,
  request: NodeRequest,
  response: NodeResponse,
): PlainAnswer {
  const reason = reasonOf(refusal);
  const isWithoutMember = reason === "member-removed" || reason === "not-initialized";
  const isBroken = (isWithoutMember || reason === "not-ready") && needsBrokenResponse(request);
  if (isWithoutMember || isBroken) endConnection(response);
  if (!isBroken) return answer;
  // One byte more than the body and its newline. Without any response, a proxy sends 502, which Patroni does not retry.
  const length = Buffer.byteLength(answer.body) + 2;
  return { ...answer, headers: { ...answer.headers, "content-length": String(length) } };
}

/** The etcd API wraps the refusals of writes and logins. */
function reasonOf(refusal: unknown): ReplicaError["reason"] | undefined {
  if (refusal instanceof ReplicaError) return refusal.reason;
  return refusal instanceof Error && refusal.cause instanceof ReplicaError ? refusal.cause.reason : undefined;
}

/**
 * Older versions of Patroni, such as 3.0, go to another member only if a connection breaks, as it does when a removed member
 * of etcd ends. After a complete error they stay, and demote their primary. Only for the list of members do they try all
 * addresses.
 */
function needsBrokenResponse({ httpVersionMajor, headers, url = "" }: NodeRequest): boolean {
  const isPatroni = headers["user-agent"]?.startsWith("Patroni/") === true;
  return isPatroni && httpVersionMajor === 1 && !url.endsWith("/member/list");
}
