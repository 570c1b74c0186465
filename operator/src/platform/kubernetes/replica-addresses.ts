import type { CallerTls, ReplicaAddress } from "../../member/replica-client.ts";
import { memberUrls } from "./names.ts";
import type { StoreObjects } from "./read-store-objects.ts";
import type { Store } from "./store.ts";
import { tlsModeOf } from "./tls-mode.ts";

export interface AddressParts {
  readonly store: Store;
  readonly objects: Pick<StoreObjects, "pods">;
  /** The address of the replica whose pod has this IP. */
  readonly addressOf: (ip: string) => ReplicaAddress;
  /** The operator's certificate for calls to replicas with TLS. */
  readonly administrator?: Omit<CallerTls, "isRequired" | "host"> | undefined;
}

/** Addresses of the replicas whose pods have one, by slot. */
export function replicaAddresses({
  store,
  objects,
  addressOf,
  administrator,
}: AddressParts): Map<number, ReplicaAddress> {
  const addresses = new Map<number, ReplicaAddress>();
  for (const [slot, pod] of objects.pods) {
    const ip = pod.status?.podIP;
    if (ip === undefined || ip === "") continue;
    const memberTls = tlsModeOf(pod, "members");
    const host = new URL(memberUrls(store, slot).peerUrl).hostname;
    const tls =
      memberTls === "off" || administrator === undefined
        ? undefined
        : { ...administrator, host, isRequired: memberTls === "required" };
    const isClientPortClosed = tlsModeOf(pod, "clients") === "required";
    addresses.set(slot, {
      ...addressOf(ip),
      electionTimeoutMs: Math.round(store.spec.raft.electionTimeoutSeconds * 1_000),
      ...(tls && { tls }),
      ...(isClientPortClosed && { isClientPortClosed }),
    });
  }
  return addresses;
}
