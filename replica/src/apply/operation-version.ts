import { CLUSTER_VERSION_SUPPORTED, FIRST_CLUSTER_VERSION, TRANSACTIONS_VERSION } from "./cluster-version.ts";
import type { WriteOperation } from "./operation.ts";

/** A feature and the cluster version that it needs. */
export interface NeededVersion {
  readonly version: number;
  /** The name that callers know. */
  readonly feature: string;
}

/**
 * The cluster version that an operation needs, if it is not the first. An older replica would end, or apply the
 * operation differently.
 */
export function neededVersion(operation: WriteOperation): NeededVersion | undefined {
  const feature = newFeature(operation);
  return feature === undefined ? undefined : { version: TRANSACTIONS_VERSION, feature };
}

/** Whether all operations may be proposed at this cluster version. */
export function isKnownToAll(operations: readonly WriteOperation[], version: number): boolean {
  return (
    version >= CLUSTER_VERSION_SUPPORTED ||
    operations.every((operation) => (neededVersion(operation)?.version ?? FIRST_CLUSTER_VERSION) <= version)
  );
}

function newFeature(operation: WriteOperation): string | undefined {
  if (operation.request !== undefined) return "request_id";
  if (operation.caller !== undefined) return "callers";
  switch (operation.type) {
    case "put":
      if (operation.lease !== 0n) return "a lease";
      if (operation.keepValue) return "keep_value";
      return operation.keepLease ? "keep_lease" : undefined;
    case "delete":
    case "compact":
      return undefined;
    case "txn":
      return "a transaction";
    case "lease-grant":
    case "lease-renew":
    case "lease-revoke":
      return "a lease";
    case "session-open":
    case "session-close":
      return "a session";
    case "access":
      return "users and roles";
    case "expire":
    case "raise-revision":
      return operation.type;
  }
}
