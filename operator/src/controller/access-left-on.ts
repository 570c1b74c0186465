import { hasListedAccounts, type PresentAccess } from "../member/access-changes.ts";
import { type ReplicaAddress, ReplicaClient } from "../member/replica-client.ts";
import { ReplicaCallError } from "../member/replica-error.ts";
import type { Finding } from "../plan/outcome.ts";
import type { Store } from "../platform/kubernetes/store.ts";

const checkEveryMs = 60_000;

export interface LeftAccessCheck {
  readonly generation: number;
  /** When to ask the store again, in milliseconds since the epoch. */
  readonly dueMs: number;
  readonly findings: readonly Finding[];
}

interface Parts {
  readonly store: Store;
  readonly generation: number;
  readonly nowMs: number;
  readonly address: ReplicaAddress;
}

/**
 * Checks whether a store without `spec.access` still has the access control of an earlier one: the field was removed, or the
 * data is from a backup or from kept volumes. The operator only reports this, because a missing field must not open a store.
 */
export async function checkLeftAccess(
  { store, generation, nowMs, address }: Parts,
  before: LeftAccessCheck | undefined,
): Promise<LeftAccessCheck> {
  const known = before?.generation === generation ? before : undefined;
  if (known !== undefined && nowMs < known.dueMs) return known;
  const dueMs = nowMs + checkEveryMs;
  try {
    const findings = findingsFrom(store, await new ReplicaClient(address).access());
    // The operator switches access control on only after an edit, so an open store is asked once for each generation.
    return { generation, dueMs: findings.length > 0 ? dueMs : Number.POSITIVE_INFINITY, findings };
  } catch (error) {
    if (!(error instanceof ReplicaCallError)) throw error;
    return { generation, dueMs, findings: known?.findings ?? [] };
  }
}

function findingsFrom({ spec }: Store, present: PresentAccess): readonly Finding[] {
  if (!present.enabled || !hasListedAccounts(present)) return [];
  // With TLS the accounts can go on using their tokens, so the field may have been removed on purpose.
  const level = spec.tls.clients === "Disabled" ? "trouble" : "hint";
  const message =
    "access control is still on from an earlier spec.access, so calls without a token or password are refused: set spec.access again, with enabled: false to open the store to everybody";
  return [{ level, reason: "AccessLeftOn", message }];
}
