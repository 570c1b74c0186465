import { join } from "node:path";
import { CLUSTER_VERSION_SUPPORTED } from "./apply/cluster-version.ts";
import type { FatalError } from "./errors.ts";
import type { Logger } from "./log.ts";
import type { Clock } from "./runtime/clock.ts";
import type { ReplicaConfig } from "./runtime/config.ts";
import { DiskRefusals } from "./runtime/disk-refusals.ts";
import { DiskWatch } from "./runtime/disk-watch.ts";
import { Lifecycle } from "./runtime/lifecycle.ts";
import type { RuntimeLimits } from "./runtime/limits.ts";
import { PeerDesk } from "./runtime/peer-desk.ts";
import { PeerVersions } from "./runtime/peer-versions.ts";
import { Replica } from "./runtime/replica.ts";
import { RequestIntake } from "./runtime/request-intake.ts";
import type { RuntimeMetrics } from "./runtime/runtime-metrics.ts";
import { ownWhereabouts } from "./runtime/whereabouts.ts";
import { DiskSpace } from "./storage/disk-space.ts";
import type { Machine } from "./storage/machine.types.ts";
import type { DataDirectory, StorageUsage } from "./storage/types.ts";
import type { Tracing } from "./tracing/types.ts";
import type { PeerHandler, PeerTransport } from "./transport/types.ts";

export interface AssemblyParts<Transport extends PeerTransport> {
  /** An open directory. The replica closes it, or the one that replaces it after a reset. */
  readonly directory: DataDirectory;
  /** The machine on which the directory was opened. */
  readonly machine: Machine;
  readonly config: ReplicaConfig;
  readonly clock: Clock;
  /** Returns a number in [0, 1). */
  readonly random: () => number;
  readonly log: Logger;
  readonly metrics: RuntimeMetrics;
  readonly limits: RuntimeLimits;
  readonly version: string;
  /** The newest cluster version that this replica supports, if it differs from the program's. For tests. */
  readonly clusterVersionSupported?: number | undefined;
  /** Undefined if tracing is disabled. */
  readonly tracing?: Tracing | undefined;
  /** Problems outside of the store, such as an expired certificate or a deleted data directory. */
  readonly hostProblems?: () => readonly string[];
  /** Lists the data directory, for advice about a full disk. */
  readonly listDirectory?: () => Promise<string[]>;
  /** Whether the data directory waits because too many files are open. */
  readonly waitsForFiles?: () => boolean;
  /** Reported while the replica belongs to no cluster. */
  readonly blankProblem?: string | undefined;
  /** Called when the process must end. Nothing may be sent or answered afterwards. */
  readonly failed: (error: FatalError) => void;
  readonly createTransport: (handler: PeerHandler) => Transport;
}

export interface AssembledReplica<Transport extends PeerTransport> {
  /**
   * Call `start(transport)` when the ports for peers and clients are open. To stop, call its `stop`, close the ports,
   * then call its `close`.
   */
  readonly lifecycle: Lifecycle;
  readonly replica: Replica;
  readonly handler: PeerHandler;
  readonly transport: Transport;
  readonly disk: DiskWatch;
  /** Creates the context of client requests. */
  readonly intake: RequestIntake;
}

/** Creates a replica without its ports. Servers and simulations share this. */
export async function assembleReplica<Transport extends PeerTransport>(
  parts: AssemblyParts<Transport>,
): Promise<AssembledReplica<Transport>> {
  const { directory, config, log } = parts;
  let usage = (): StorageUsage => directory.store.usage();
  let logUsage = (): StorageUsage => directory.log.usage();
  const space = new DiskSpace({
    directory: directory.path,
    reserveFile: join(directory.path, "reserve"),
    reserveMaxBytes: config.reserveBytes,
    quotaBytes: config.quotaBytes,
    usage: () => usage(),
    logUsage: () => logUsage(),
    unwrittenBytes: () => lifecycle.member?.machine.store.overlay.bytes ?? 0,
    machine: parts.machine,
  });
  const disk = new DiskWatch(space, log, parts.listDirectory);
  const versions = new PeerVersions(
    {
      clusterVersionSupported: parts.clusterVersionSupported ?? CLUSTER_VERSION_SUPPORTED,
      clusterVersionMax: config.clusterVersionMax,
    },
    parts.limits,
  );
  const lifecycle = new Lifecycle({ ...parts, disk, versions });
  usage = () => lifecycle.storeUsage();
  logUsage = () => lifecycle.logUsage();
  await disk.check();
  const diskRefusals = new DiskRefusals(parts.clock, parts.limits);
  const replica = new Replica({ ...parts, lifecycle, disk, diskRefusals });
  const intake = new RequestIntake(parts);
  const whereabouts = ownWhereabouts(config);
  const startedMs = parts.clock.wallMs();
  const handler = new PeerDesk({ ...parts, lifecycle, diskRefusals, intake, whereabouts, startedMs });
  return { lifecycle, replica, handler, transport: parts.createTransport(handler), disk, intake };
}
