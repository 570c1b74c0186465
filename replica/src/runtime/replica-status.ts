import { isVoter } from "../raft/confchange/configuration.ts";
import type { DiskReport } from "../storage/disk-space.ts";
import type { DataDirectory } from "../storage/types.ts";
import type { ReplicaConfig } from "./config.ts";
import type { Member } from "./member.ts";
import type { PeerVersions } from "./peer-versions.ts";
import type { ReplicaStatus } from "./replica-api.ts";

interface StatusParts {
  readonly version: string;
  readonly config: ReplicaConfig;
  readonly directory: DataDirectory;
  readonly member: Member | undefined;
  readonly disk: DiskReport;
  readonly diskRefused: boolean;
  readonly problems: readonly string[];
  readonly versions: PeerVersions;
}

export function replicaStatus(parts: StatusParts): ReplicaStatus {
  const { directory, member, config } = parts;
  const { log, store } = directory;
  const state = member?.node.status();
  return {
    version: parts.version,
    role: roleOf(directory, member),
    firstIndex: log.firstIndex(),
    lastIndex: log.lastIndex(),
    lastTerm: log.term(log.lastIndex()) ?? 0n,
    lastWriteMs: member?.machine.applier.operations.samples.newestMs ?? 0,
    commitIndex: state?.commit ?? 0n,
    appliedIndex: member?.machine.appliedIndex ?? 0n,
    durableAppliedIndex: member?.machine.durableAppliedIndex ?? 0n,
    configurationIndex: state?.configuration.index ?? 0n,
    joint: state?.joint ?? false,
    compactedRevision: member?.machine.store.compactedRevision ?? 0n,
    totalKeys: member?.machine.store.totalKeys ?? 0,
    storeBytesUsed: store.usage().usedBytes,
    storeBytesQuota: config.quotaBytes,
    logBytesUsed: log.usage().usedBytes,
    diskBytesAvailable: parts.disk.freeBytes,
    hasRoom: parts.disk.state === "ok",
    diskRefused: parts.diskRefused,
    problems: parts.problems,
    clusterVersion: member?.clusterVersion.applied ?? 0,
    clusterVersionSupported: parts.versions.own.clusterVersionSupported,
    clusterVersionHeldBackBy: member?.clusterVersion.waitsFor() ?? [],
    disconnectedVoters: member?.disconnectedVoters ?? [],
  };
}

function roleOf(directory: DataDirectory, member: Member | undefined): ReplicaStatus["role"] {
  if (directory.identity.removedIndex !== undefined) return "removed";
  if (member === undefined) return "uninitialized";
  const { configuration } = member.node.configuration;
  if (member.role === "follower" && !isVoter(configuration, member.id)) return "learner";
  return member.role;
}
