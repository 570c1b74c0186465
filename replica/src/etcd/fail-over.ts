import { type FailOver, failOver, isWithoutMember, reasonOf } from "../rpc/fail-over.ts";
import { endConnection, type NodeRequest } from "../rpc/node-request.ts";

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
 * Older versions of Patroni, such as 3.0, go to another member only if a connection breaks, as it does when a removed member
 * of etcd ends. After a complete error they stay, and demote their primary. Only for the list of members do they try all
 * addresses.
 */
function needsBrokenResponse({ httpVersionMajor, headers, url = "" }: NodeRequest): boolean {
  const isPatroni = headers["user-agent"]?.startsWith("Patroni/") === true;
  return isPatroni && httpVersionMajor === 1 && !url.endsWith("/member/list");
}
