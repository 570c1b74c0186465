import type { Client } from "../client.ts";
import type { MemberList } from "../types.ts";

/** Without a majority no member has a leader, and the first list is used after this time. */
const othersMaxMs = 1_000;

/** The members, also while the majority is down. The list of another member is preferred to one that may be outdated. */
export async function knownMembers(client: Client): Promise<MemberList> {
  const first = await client.listMembers({ consistency: "serializable" });
  if (!mayBeOutdated(first)) return first;
  const newer = client.endpoints.map(async (endpoint) => {
    const list = await client.listMembers({ consistency: "serializable", endpoint, timeoutMs: othersMaxMs });
    if (list.header.clusterId !== first.header.clusterId || mayBeOutdated(list))
      throw new Error("no newer list");
    return list;
  });
  return Promise.any(newer).catch(() => first);
}

/** A member without a leader may be cut off, and have missed changes of membership. */
function mayBeOutdated(list: MemberList): boolean {
  return list.header.leaderId === 0n || omitsItsSender(list);
}

/**
 * A new member replays the log, and lists earlier members until it has the entry that adds it. A member that is being
 * removed omits itself before the change is committed.
 */
export function omitsItsSender({ header, members }: MemberList): boolean {
  return header.leaderId !== 0n && !members.some(({ id }) => id === header.memberId);
}
