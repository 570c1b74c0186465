import type { ReplicaConfig } from "./config.ts";
import type { MemberRecord } from "./replica-api.ts";

/** The fields of a member's record that belong to the place where it runs, and not to its disk. */
export type Whereabouts = Pick<MemberRecord, "name" | "peerUrl" | "clientUrl">;

export function ownWhereabouts({ name, peerAdvertise, clientAdvertise }: ReplicaConfig): Whereabouts {
  return { name, peerUrl: peerAdvertise, clientUrl: clientAdvertise };
}

/**
 * A record is outdated if the member reports another peer URL, or has turned TLS for clients on or off. Other differences
 * are kept, because `rstore member add` may have chosen another name, or the URL of a proxy for clients.
 */
export function isOutdated(record: Whereabouts, reported: Whereabouts): boolean {
  const hasNewScheme =
    record.clientUrl !== reported.clientUrl && isSamePlace(record.clientUrl, reported.clientUrl);
  return record.peerUrl !== reported.peerUrl || hasNewScheme;
}

/**
 * What replaces an outdated record. A member that has moved also gets the name that it reports: its old name may now be
 * that of another host or pod. A member that has only turned TLS on or off keeps its name.
 */
export function updated(record: Whereabouts, reported: Whereabouts): Whereabouts {
  return isSamePlace(record.peerUrl, reported.peerUrl) ? { ...reported, name: record.name } : reported;
}

function isSamePlace(a: string, b: string): boolean {
  return a.replace(/^https?:/, "") === b.replace(/^https?:/, "");
}
