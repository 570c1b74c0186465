import type { Client } from "../client.ts";
import type { MemberList } from "../types.ts";

/** Without a majority no member has a leader, and the first list is used after this time. */
const othersMaxMs = 1_000;

/**
 * The members, also while the majority is down. A member without a leader may be cut off and have missed changes, so the
 * list of a member with a leader is preferred.
 */
export async function knownMembers(client: Client): Promise<MemberList> {
  const first = await client.listMembers({ consistency: "serializable" });
  if (first.header.leaderId !== 0n) return first;
  const withLeader = client.endpoints.map(async (endpoint) => {
    const list = await client.listMembers({ consistency: "serializable", endpoint, timeoutMs: othersMaxMs });
    const { clusterId, leaderId } = list.header;
    if (clusterId !== first.header.clusterId || leaderId === 0n) throw new Error("no newer list");
    return list;
  });
  return Promise.any(withLeader).catch(() => first);
}
