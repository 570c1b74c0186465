import { formatId } from "@rstore/proto/words/ids";
import type { PeerRefusal } from "./types.ts";

/** Explains a refusal, for logs that also have its reason. */
export function refusalDetail(refusal: PeerRefusal): string {
  switch (refusal.reason) {
    case "wrong-cluster":
      return `the refusing member belongs to cluster ${formatId(refusal.clusterId)}`;
    case "wrong-member":
      return `member ${formatId(refusal.memberId)} has the address now`;
    case "removed":
      return `the refused member was removed by the configuration at index ${refusal.index}`;
    default:
      return refusal.message;
  }
}
