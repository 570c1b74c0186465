import { createHash } from "node:crypto";
import type { EffectiveSpec } from "../../api/v1alpha1/effective-spec.ts";
import { bytesOf } from "../../api/v1alpha1/quantity.ts";
import { originsSetting } from "../origins-setting.ts";

/** The settings of new processes. */
export interface Template {
  /** Flags of rstore-replica, with their values. */
  readonly flags: readonly string[];
  /** Hash of the flags. */
  readonly hash: string;
}

/** The settings that all replicas share. */
export function templateFrom({
  raft,
  limits,
  storage,
  compaction,
  logLevel,
  auditLog,
  allowedOrigins,
  tracing,
  clusterVersionMax,
}: EffectiveSpec): Template {
  const quota =
    limits.storeQuota === undefined ? Math.floor(bytesOf(storage.size) / 2) : bytesOf(limits.storeQuota);
  const settings: Record<string, number | string | undefined> = {
    "heartbeat-interval-ms": Math.round(raft.heartbeatIntervalSeconds * 1_000),
    "election-timeout-ms": Math.round(raft.electionTimeoutSeconds * 1_000),
    "quota-bytes": quota,
    "request-max-bytes": limits.requestMax === undefined ? undefined : bytesOf(limits.requestMax),
    "connections-max": limits.connectionsMax,
    "compaction-keep-revisions": compaction?.keepRevisions,
    "compaction-keep-seconds": compaction?.keepSeconds,
    "log-level": logLevel,
    "audit-log": auditLog?.toLowerCase(),
    "allowed-origins": originsSetting(allowedOrigins),
    "trace-endpoint": tracing?.endpoint,
    "trace-sample-ratio": tracing?.sampleRatio,
    "cluster-version-max": clusterVersionMax,
  };
  const flags = Object.entries(settings).flatMap(([name, value]) =>
    value === undefined ? [] : [`--${name}`, String(value)],
  );
  const hash = createHash("sha256").update(flags.join(" ")).digest("hex").slice(0, 16);
  return { flags, hash };
}

/** The allowed origins that the template leaves out, such as `http://localhost:*`. Replicas can't warn of them. */
export function droppedOrigins(origins: readonly string[] = []): string[] {
  return origins.filter((origin) => originsSetting([origin]) === undefined);
}
