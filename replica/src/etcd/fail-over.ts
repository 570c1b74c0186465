import type { PutResponse } from "@rstore/proto/etcd/rpc";
import { type FailOver, failOver, isWithoutMember, reasonOf } from "../rpc/fail-over.ts";
import { endConnection, type NodeRequest } from "../rpc/node-request.ts";
import { type ReplicaApi, ReplicaError } from "../runtime/replica-api.ts";

/** Like `failOver`, but Patroni gets an incomplete response, also from a replica that is not ready. */
export const gatewayFailOver: FailOver = (refusal, answer, request, response) => {
  const cannotServe = isWithoutMember(refusal) || reasonOf(refusal) === "not-ready";
  if (!cannotServe || !needsBrokenResponse(request)) return failOver(refusal, answer, request, response);
  endConnection(response);
  // One byte more than the body and its newline. Without any response, a proxy sends 502, which Patroni does not retry.
  const length = Buffer.byteLength(answer.body) + 2;
  return { ...answer, headers: { ...answer.headers, "content-length": String(length) } };
};

/**
 * Throws if Patroni has made a put that this member has not applied. Patroni knows its keys only from a watch, so it would
 * miss the end of its primary here. In etcd such a put times out, and Patroni goes to another member. Its other calls must
 * succeed: otherwise a primary that knows only this member would lose its lock.
 */
export function failLaggingPut(
  api: Pick<ReplicaApi, "answerState">,
  request: NodeRequest,
  { header }: PutResponse,
): void {
  if (!needsBrokenResponse(request) || header!.revision <= api.answerState().revision) return;
  const message = "the put is applied, but this member has not caught up with the leader: use another one";
  throw new ReplicaError("not-ready", message, { outcome: "unknown" });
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
