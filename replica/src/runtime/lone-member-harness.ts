import { randomBytes } from "node:crypto";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { PutOperation } from "../apply/operation.ts";
import type { FatalError } from "../errors.ts";
import { createLogger, type Logger } from "../log.ts";
import { decodeConfiguration } from "../raft/confchange/codec.ts";
import { openDataDirectory } from "../storage/open-data-directory.ts";
import type { DataDirectory } from "../storage/types.ts";
import type { PeerTransport, VersionSupport } from "../transport/types.ts";
import { systemClock } from "./clock.ts";
import type { ReplicaConfig } from "./config.ts";
import type { DiskWatch } from "./disk-watch.ts";
import { Lifecycle } from "./lifecycle.ts";
import { limits, type RuntimeLimits } from "./limits.ts";
import { loadConfig } from "./load-config.ts";
import type { Member } from "./member.ts";
import { PeerVersions } from "./peer-versions.ts";
import { noMetrics } from "./runtime-metrics.ts";

/** A transport without any peers. */
export const silentTransport = {
  setPeers: () => {},
  send: () => {},
  isDisconnected: () => false,
} as unknown as PeerTransport;

export const healthyDisk = {
  check: async () => {},
  problem: () => undefined,
  problems: () => [],
  report: { state: "ok", freeBytes: Number.POSITIVE_INFINITY, growthBytes: Number.POSITIVE_INFINITY },
} as unknown as DiskWatch;

export const soon = (): number => systemClock.nowMs() + 60_000;

export function anyPut(): PutOperation {
  const key = Buffer.from("k");
  return { type: "put", key, value: key, lease: 0n, previous: false, expectedModRevision: undefined };
}

/**
 * Clients learn and call the address that a member advertises. The default is that of `npm start`, whose store tests must
 * never reach. Nothing can listen on port 0.
 */
const nowhere = { clientAdvertise: "http://127.0.0.1:0", peerAdvertise: "http://127.0.0.1:0" };

interface LoneReplicaOptions {
  readonly config?: Partial<ReplicaConfig>;
  readonly limits?: Partial<RuntimeLimits>;
  readonly log?: Logger;
  readonly support?: Partial<VersionSupport>;
  /** An existing data directory. The caller removes it. */
  readonly path?: string;
  readonly failed?: (error: FatalError) => void;
  readonly disk?: DiskWatch;
}

export interface LoneReplica {
  readonly directory: DataDirectory;
  readonly lifecycle: Lifecycle;
  close(): Promise<void>;
}

/**
 * Opens a replica with the real disk and clock. It has a new, empty directory unless one is given, belongs to no
 * cluster and is not started.
 */
export async function openLoneReplica(options: LoneReplicaOptions = {}): Promise<LoneReplica> {
  const path = options.path ?? mkdtempSync(join(tmpdir(), "rstore-lone-"));
  const directory = await openDataDirectory(path, { randomBytes, decodeConfiguration, onFatal: () => {} });
  const lifecycle = new Lifecycle({
    directory,
    config: { ...loadConfig({ dataDir: path }, {}), ...nowhere, ...options.config },
    clock: systemClock,
    random: () => 0.5,
    log: options.log ?? createLogger({ level: "silent", format: "json", name: "" }),
    metrics: noMetrics,
    limits: { ...limits, ...options.limits },
    versions: new PeerVersions(
      { clusterVersionSupported: 1, clusterVersionMax: 0, ...options.support },
      limits,
    ),
    disk: options.disk ?? healthyDisk,
    failed: options.failed ?? (() => {}),
  });
  return {
    directory,
    lifecycle,
    async close() {
      await lifecycle.stop();
      await lifecycle.close();
      if (options.path === undefined) rmSync(path, { recursive: true, force: true });
    },
  };
}

/** Bootstraps a cluster with a single member, which leads. */
export async function openLoneMember(
  options: LoneReplicaOptions = {},
): Promise<LoneReplica & { readonly member: Member }> {
  const replica = await openLoneReplica(options);
  const { lifecycle } = replica;
  lifecycle.start(silentTransport);
  if (lifecycle.member === undefined) await lifecycle.bootstrap(77n, lifecycle.identity().memberId);
  const member = lifecycle.expectMember();
  await member.awaitLeader(member.id, soon());
  return { ...replica, member };
}
