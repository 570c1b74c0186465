import { formatId } from "@rstore/proto/words/ids";
import type { MemberId } from "../raft/types.ts";
import type { PeerRefusal } from "./types.ts";

/** Explains a refusal of the member `caller`, for logs that also have its reason. */
export function refusalDetail(refusal: PeerRefusal, caller: MemberId): string {
  switch (refusal.reason) {
    case "wrong-cluster":
      return `the refusing member belongs to cluster ${formatId(refusal.clusterId)}`;
    case "wrong-member":
      return refusal.memberId === caller
        ? "the address of another member leads to this replica itself: that is normal if this replica replaces that member, or if that member is down and has the same machine and port; otherwise check --peer-advertise of both"
        : `member ${formatId(refusal.memberId)} has the address now`;
    case "removed":
      return `the refused member was removed by the configuration at index ${refusal.index}`;
    default:
      return refusal.message;
  }
}
