import type { Member, MemberListRequest, MemberListResponse } from "@rstore/proto/etcd/rpc";
import type { CallOptions, ReplicaApi } from "../runtime/replica-api.ts";
import { headerFrom } from "./convert.ts";
import { permitStatus } from "./permit-status.ts";

/**
 * etcd clients replace their configured addresses with the addresses of this list. While TLS is optional, members advertise
 * http URLs. A caller with TLS gets https URLs instead: it would otherwise go on in plain text, and fail once TLS is required.
 */
export async function listMembers(
  api: ReplicaApi,
  { linearizable }: MemberListRequest,
  call: CallOptions,
): Promise<MemberListResponse> {
  await permitStatus(api, call);
  const consistency = linearizable ? "linearizable" : "serializable";
  const { members } = await api.listMembers({ ...call, consistency, minRevision: 0n });
  const isEncrypted = call.requests?.[0]?.credentials?.isEncrypted === true;
  return {
    $typeName: "etcdserverpb.MemberListResponse",
    header: headerFrom(api.answerState()),
    members: members.map(
      ({ id, name, peerUrl, clientUrl, kind }): Member => ({
        $typeName: "etcdserverpb.Member",
        ID: id,
        name,
        peerURLs: [peerUrl],
        clientURLs: [isEncrypted ? clientUrl.replace(/^http:/, "https:") : clientUrl],
        isLearner: kind === "learner",
      }),
    ),
  };
}
