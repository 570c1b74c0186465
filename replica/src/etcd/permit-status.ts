import { type CallOptions, type ReplicaApi, ReplicaError } from "../runtime/replica-api.ts";

/**
 * Admits a caller to the status, the alarms and the list of members, which rstore's own API shows to everybody. As in
 * etcd, the caller must identify itself, but a certificate that names no user is sufficient: health checks use such ones.
 */
export async function permitStatus(api: Pick<ReplicaApi, "permit">, call: CallOptions): Promise<void> {
  try {
    await api.permit({ type: "inspect" }, call);
  } catch (thrown) {
    const isUserUnknown =
      thrown instanceof ReplicaError &&
      thrown.reason === "permission-denied" &&
      thrown.detail.subject === "user";
    if (!isUserUnknown) throw thrown;
  }
}
