import {
  CLUSTER_VERSION_SUPPORTED,
  FIRST_CLUSTER_VERSION,
} from "@rstore/replica/internal/apply/cluster-version";
import type { ReplicaConfig } from "@rstore/replica/internal/runtime/config";
import { limits, type RuntimeLimits } from "@rstore/replica/internal/runtime/limits";
import { loadConfig } from "@rstore/replica/internal/runtime/load-config";
import type { Shape } from "../plan/types.ts";
import type { Random } from "../world/random.ts";

const TICK_MIN_MS = 10;
const TICK_MAX_MS = 50;
const KIB = 1024;
/**
 * A leader checks at this interval whether it can raise the cluster version. Sometimes this is during a membership
 * change.
 */
const UPGRADE_LOOK_MS = 20;

/** The settings and limits of the replicas in one run. */
export interface ReplicaSettings {
  readonly config: ReplicaConfig;
  readonly limits: RuntimeLimits;
  readonly snapshotChunkBytes: number;
  readonly logCacheMaxBytes: number;
  /** The newest cluster version that the first programs support. From version 2 on, they move their log to segments. */
  readonly program: number;
  /** New directories start with a log in segments. */
  readonly segmentLog: boolean;
  readonly logSegmentMaxBytes: number;
}

/**
 * The settings from the shape. Limits that the shape does not contain are those of production or the smallest possible.
 */
export function drawSettings(shape: Shape, random: Random): ReplicaSettings {
  const { flushBytes, flushIntervalMs, logRetainedEntries, logRetainedBytes, logPinnedMaxBytes } =
    shape.limits;
  const config = loadConfig(
    {
      dataDir: "/data",
      electionTimeoutMs: shape.electionTimeoutMs,
      heartbeatIntervalMs: shape.heartbeatIntervalMs,
      flushBytes,
      flushIntervalMs,
      logRetainedEntries,
      logRetainedBytes,
      logPinnedMaxBytes,
      promoteMaxLagEntries: random.pick([0, 3, 1000]),
      reserveBytes: 64 * KIB,
      diskDeadlineMs: random.pick([5_000, 30_000]),
    },
    {},
  );
  const logKind = random.pick(["tables", "segments", "moved"]);
  return {
    config,
    limits: drawLimits(shape, random),
    snapshotChunkBytes: shape.limits.snapshotChunkBytes,
    logCacheMaxBytes: random.pick([1, 500, 5_000, 1024 * KIB]),
    program: firstProgram(shape, logKind),
    segmentLog: logKind === "segments",
    logSegmentMaxBytes: random.pick([2 * KIB, 32 * KIB, 256 * KIB]),
  };
}

/** Without services, a log may stay in tables permanently. */
function firstProgram({ upgrade, services }: Shape, logKind: string): number {
  if (upgrade !== undefined) return FIRST_CLUSTER_VERSION;
  return logKind === "tables" && services === undefined ? FIRST_CLUSTER_VERSION : CLUSTER_VERSION_SUPPORTED;
}

function drawLimits(shape: Shape, random: Random): RuntimeLimits {
  const tiny = <T>(usual: T, small: readonly T[]): T => (random.chance(0.3) ? random.pick(small) : usual);
  const { appendMaxBytes, inflightMaxMessages, entryMaxOperations, compactionMarginEntries } = shape.limits;
  const { services } = shape;
  const { deleteStepMaxKeys, clusterTimeSavedMs, watchStepMaxRecords } = services ?? limits;
  const drawn = {
    ...limits,
    deleteStepMaxKeys,
    clusterTimeSavedMs,
    watchStepMaxRecords,
    watchMessageMaxBytes: services?.watchMaxBytes ?? limits.watchMessageMaxBytes,
    watchStreamMaxBytes: services?.watchMaxBytes ?? limits.watchStreamMaxBytes,
    tickMs: tickMsOf(shape),
    appendMaxBytes,
    inflightMaxMessages,
    entryMaxOperations,
    compactionMarginEntries: BigInt(compactionMarginEntries),
    inflightMaxBytes: tiny(limits.inflightMaxBytes, [1, 1000]),
    uncommittedMaxBytes: tiny(limits.uncommittedMaxBytes, [1, 1000]),
    committedMaxBytes: tiny(limits.committedMaxBytes, [1, 300]),
    applyTurnMaxBytes: tiny(limits.applyTurnMaxBytes, [1, 100]),
    pendingReadsMax: tiny(limits.pendingReadsMax, [1, 3]),
    readRequestsMax: tiny(limits.readRequestsMax, [1, 2]),
    appendsUnderWayMax: tiny<number>(limits.appendsUnderWayMax, [1, 5]),
    forwardTargetBytes: tiny(limits.forwardTargetBytes, [1, 300]),
    forwardsUnderWayMax: tiny(limits.forwardsUnderWayMax, [1, 2]),
    entryTargetBytes: tiny(limits.entryTargetBytes, [1, 200]),
    scanStepMaxKeys: tiny(limits.scanStepMaxKeys, [1, 3]),
    scanStepMaxBytes: tiny(limits.scanStepMaxBytes, [1, 200]),
    scrubMaxRecords: 50,
    // Simulated time is short, so operations that take minutes in production take seconds here.
    housekeepingMs: shape.upgrade === undefined ? limits.housekeepingMs : UPGRADE_LOOK_MS,
    leaverMaxMs: random.pick([500, 5_000, limits.leaverMaxMs]),
    recoveryAskMs: 500,
    // With a short time, some new members are admitted before they could report their supported version.
    newcomerAskMs: random.pick([1, 50, limits.newcomerAskMs]),
    snapshotStalledMs: 4_000,
    snapshotRetryMs: 200,
  };
  // With tiny entries, a few writes are a backlog, in which they pass each other.
  const backlog = { writeWindowMinBytes: 200, passingAfterMs: 1, smallWriteMaxBytes: 80 };
  return {
    ...drawn,
    ...(drawn.entryTargetBytes === 200 && backlog),
    // Simulated work takes no time, so any limit above 0 is never reached. With 0, an entry pauses after each operation.
    ...(drawn.applyTurnMaxBytes === 1 && { applyTurnMaxMs: 0 }),
    ...(drawn.applyTurnMaxBytes === 100 && { flushMinBytes: 2000, flushMinRemovals: 4 }),
  };
}

/** A third of a heartbeat, because most events of an idle cluster are ticks. */
function tickMsOf({ heartbeatIntervalMs }: Shape): number {
  return Math.min(TICK_MAX_MS, Math.max(TICK_MIN_MS, Math.floor(heartbeatIntervalMs / 30) * 10));
}
