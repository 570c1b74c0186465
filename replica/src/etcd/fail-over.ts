import type { PutRequest, PutResponse } from "@rstore/proto/etcd/rpc";
import { type FailOver, failOver, isWithoutMember, reasonOf } from "../rpc/fail-over.ts";
import { endConnection, type NodeRequest } from "../rpc/node-request.ts";
import { type ReplicaApi, ReplicaError } from "../runtime/replica-api.ts";

/** Part of the value of a standby's member key. Patroni writes JSON without spaces. */
const STANDBY_ROLE = '"role":"replica"';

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
 * Fails the put of a Patroni standby's member key if this member has not applied it, so that the standby moves to another
 * member. Patroni reads its keys from a watch, and would notice the loss of its primary late here. In etcd such a put times
 * out. The puts of a primary must succeed: after a failed one, a primary that knows only this member can demote itself.
 */
export function failLaggingPut(
  api: Pick<ReplicaApi, "answerState">,
  request: NodeRequest,
  { value }: PutRequest,
  { header }: PutResponse,
): void {
  if (!needsBrokenResponse(request) || header!.revision <= api.answerState().revision) return;
  if (!Buffer.from(value).includes(STANDBY_ROLE)) return;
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
