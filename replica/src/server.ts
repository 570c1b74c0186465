import { randomBytes } from "node:crypto";
import { lookup } from "node:dns/promises";
import { assembleReplica } from "./assemble-replica.ts";
import type { Console } from "./console/console.ts";
import { diagnose } from "./diagnose.ts";
import type { FatalError } from "./errors.ts";
import { createEtcdApi } from "./etcd/etcd-api.ts";
import type { ReplicaEvents } from "./events.ts";
import { Audit } from "./guard/audit.ts";
import { GuardedReplica } from "./guard/guarded-replica.ts";
import { Identities } from "./guard/identities.ts";
import { ListedUrlsCheck } from "./listed-urls-check.ts";
import type { ListenAddress } from "./listen.ts";
import { ProcessWatch, type Resources } from "./metrics/process-watch.ts";
import { Metrics } from "./metrics.ts";
import { SESSION_MAX_ANSWERS } from "./mvcc/limits.ts";
import { decodeConfiguration } from "./raft/confchange/codec.ts";
import { nestedDirectoryProblem } from "./restore/nested-directory.ts";
import { refuseUnfinishedRestore } from "./restore/restore-mark.ts";
import { ownAccessRoutes } from "./rpc/access-service.ts";
import { wildcardOrigins } from "./rpc/allowed-origins.ts";
import { createBackupApi } from "./rpc/backup-service.ts";
import { type ClientServer, type ClientServerOptions, createClientServer } from "./rpc/client-server.ts";
import { clusterRoutes } from "./rpc/cluster-service.ts";
import { diagnosticsRoutes } from "./rpc/diagnostics-service.ts";
import { maintenanceRoutes } from "./rpc/maintenance-service.ts";
import { membershipRoutes } from "./rpc/membership-service.ts";
import { createMetricsServer } from "./rpc/metrics-server.ts";
import { valuesOf } from "./rpc/peer-rights.ts";
import { openTls, type ReplicaTls } from "./rpc/replica-tls.ts";
import { RequestLog } from "./rpc/request-log.ts";
import { usersMissing } from "./runtime/access-errors.ts";
import { loopbackBehind, unreachableBy } from "./runtime/advertised-url.ts";
import { withNewIdIfBlank } from "./runtime/blank-id.ts";
import { systemClock } from "./runtime/clock.ts";
import { collectReading } from "./runtime/collect-reading.ts";
import type { ReplicaConfig } from "./runtime/config.ts";
import type { DiskWatch } from "./runtime/disk-watch.ts";
import { Joiner } from "./runtime/joiner.ts";
import { LeaderWithRoom } from "./runtime/leader-with-room.ts";
import type { Lifecycle } from "./runtime/lifecycle.ts";
import { limits as runtimeLimits } from "./runtime/limits.ts";
import { Liveness } from "./runtime/liveness.ts";
import { ProblemWatch } from "./runtime/problem-watch.ts";
import type { Replica } from "./runtime/replica.ts";
import type { RpcLimits } from "./runtime/replica-api.ts";
import { ShortageWatch } from "./runtime/shortage-watch.ts";
import { type Serving, serveConsole } from "./serve-console.ts";
import { layoutOf } from "./storage/layout.ts";
import { openDataDirectory } from "./storage/open-data-directory.ts";
import { withPatience } from "./storage/patient-files.ts";
import { isOfLog } from "./storage/segments/segment-maker.ts";
import { DirectoryWatch } from "./storage/system/directory-watch.ts";
import { systemMachine } from "./storage/system/system-machine.ts";
import { unnamedVolumeOf } from "./storage/system/unnamed-volume.ts";
import type { DataDirectory } from "./storage/types.ts";
import { startTracing } from "./tracing/start-tracing.ts";
import { dialPeers } from "./transport/http2/dial-peers.ts";
import { createPeerServer } from "./transport/http2/peer-server.ts";
import { limitsFromSettings } from "./transport/limits.ts";
import { peerPortCalls } from "./transport/peer-port-call.ts";
import { createPeerTransport } from "./transport/peer-transport.ts";
import { version } from "./version.ts";

/** Recent log entries in memory. Entries for followers that are further behind are read from disk. */
const LOG_CACHE_MAX_BYTES = 16 * 1024 * 1024;

export interface RunningReplica {
  /** Leaves the cluster for good, if it can in time. Call it before `stop`. */
  leave(): Promise<void>;
  /** Transfers leadership, finishes requests in progress, and writes everything to disk. */
  stop(): Promise<void>;
}

function endpoint(address: string, { listenDualStack }: ReplicaConfig): ListenAddress {
  const colon = address.lastIndexOf(":");
  const host = address.slice(0, colon).replace(/^\[|\]$/g, "");
  return {
    host: listenDualStack && host === "0.0.0.0" ? "::" : host,
    port: Number(address.slice(colon + 1)),
  };
}

/** Creates a replica from its parts: disk, runtime, transport, and the three ports. */
export async function startReplica(
  config: ReplicaConfig,
  log: ReplicaEvents,
  failed: (error: FatalError) => void,
): Promise<RunningReplica> {
  await refuseUnfinishedRestore(config.dataDir);
  const clock = systemClock;
  const random = Math.random;
  const metrics = new Metrics();
  const tls = await openTls(config, log);
  const probes = await startProbes(config, metrics, log, tls);
  const opened = await openDirectory(config, log, metrics, failed);
  const place = await DirectoryWatch.start({ ...layoutOf(config.dataDir), isOfLog });
  const tracing = await startTracing({ ...config, version, log });
  const peerLimits = limitsFromSettings(config);
  const dial = dialPeers(tls.peers, clock, log);
  const { lifecycle, replica, handler, transport, disk, intake } = await assembleReplica({
    ...opened,
    machine: systemMachine,
    config,
    clock,
    random,
    log,
    metrics: metrics.runtime,
    limits: runtimeLimits,
    version,
    tracing,
    hostProblems: () => [...tls.problems(), ...place.problems()],
    failed,
    createTransport: (peerHandler) =>
      createPeerTransport({ handler: peerHandler, clock, random, logger: log, limits: peerLimits, dial }),
  });
  const limits = rpcLimits(config);
  const call = peerPortCalls(dial, clock);
  const joiner = new Joiner({ api: replica, call, config, clock, random, log, files: systemMachine.files });
  const leaderWithRoom = new LeaderWithRoom({ api: replica, disk, call, clock, log });
  const refuseSecondCluster = (clusterId: bigint) => joiner.refuseSecondCluster(clusterId);
  const peerServer = await createPeerServer({
    handler,
    links: transport.links,
    clock,
    listen: endpoint(config.peerListen, config),
    limits: peerLimits,
    services: (router) => {
      const diagnostics = () => diagnose({ config, api: replica, metrics, log, console: probes.console });
      diagnosticsRoutes(config.peerAdvertise, diagnostics, { limits, log })(router);
      membershipRoutes(replica, { ...config, limits, log, refuseSecondCluster })(router);
      ownAccessRoutes(replica, new Identities(replica), { limits, log })(router);
      maintenanceRoutes(replica, { limits, log })(router);
      clusterRoutes(replica, { limits, log })(router);
    },
    tls: tls.peers?.acceptor,
    contextValues: valuesOf,
    logger: log,
  });
  const listen = endpoint(config.clientListen, config);
  const etcdListen = config.etcdListen === "" ? undefined : endpoint(config.etcdListen, config);
  const requests = new RequestLog({ intake, log, slowRequestMs: config.slowRequestMs });
  const { allowedOrigins } = config;
  const port = { limits, metrics, listen, etcdListen, tls: tls.clients, requests, log, allowedOrigins };
  const guard = openGuard(replica, config, log);
  const clientServer = await serveClients(guard, config, { replica, disk, probes }, port);
  replica.readMemory.unsentBytes = clientServer.unsentBytes;
  metrics.readReplica(() => collectReading({ replica, lifecycle, disk, place, tls, clock, transport }));
  probes.serve({ lifecycle, replica, transport }, guard.api);
  lifecycle.start(transport);
  const tasks = [...createChecks(replica, disk, probes, log), joiner, leaderWithRoom];
  for (const task of tasks) task.start();
  const stopDiskChecks = checkDiskWithoutMember(lifecycle, disk);
  reportHidden(config, log);
  void reportUnnamedVolume(config, log);
  for (const origin of wildcardOrigins(allowedOrigins)) log.record("replica.origin.wildcard", { origin });
  recordStarted(config, log, { clientServer, peerServer, probes });
  return {
    leave: () => joiner.leave(),
    async stop() {
      for (const task of tasks) task.stop();
      stopDiskChecks();
      await clientServer.leave();
      await lifecycle.stop();
      await clientServer.close();
      await transport.close();
      await peerServer.close();
      await probes.close();
      tls.close();
      place.close();
      await lifecycle.close();
      await tracing?.stop();
    },
  };
}

/** The periodic checks that only write to the log. */
function createChecks(
  api: Replica,
  disk: DiskWatch,
  { resources }: Probes,
  log: ReplicaEvents,
): readonly { start(): void; stop(): void }[] {
  const clock = systemClock;
  return [
    new ProblemWatch({ problems: () => api.problems(), clock, log }),
    new ShortageWatch({ resources, storeBytes: () => disk.report.usedBytes, clock, log }),
    new ListedUrlsCheck({ api, clock, log }),
  ];
}

/**
 * Keeps the state of the disk current while the replica is blank, is removed or fetches a lost store. A running member checks
 * the disk itself. Returns the function that stops the checks.
 */
function checkDiskWithoutMember(lifecycle: Lifecycle, disk: DiskWatch): () => void {
  let isChecking = false;
  const check = async (): Promise<void> => {
    if (isChecking || lifecycle.member !== undefined || lifecycle.resetting) return;
    isChecking = true;
    // A failing disk is reported by the next write.
    await disk.check().catch(() => undefined);
    isChecking = false;
  };
  const timer = setInterval(() => void check(), runtimeLimits.housekeepingMs).unref();
  return () => clearInterval(timer);
}

async function openDirectory(
  config: ReplicaConfig,
  log: ReplicaEvents,
  metrics: Metrics,
  failed: (error: FatalError) => void,
): Promise<{
  directory: DataDirectory;
  waitsForFiles: () => boolean;
  blankProblem: string | undefined;
  listDirectory: () => Promise<string[]>;
}> {
  const noted = (note: string): void => log.record("storage.repaired", { note });
  const machine = withPatience(systemMachine, noted);
  const opened = await openDataDirectory(config.dataDir, {
    machine,
    randomBytes,
    decodeConfiguration,
    onFatal: failed,
    commitDeadlineMs: config.diskDeadlineMs,
    logCacheMaxBytes: LOG_CACHE_MAX_BYTES,
    snapshotStepTime: { clock: systemClock, maxMs: runtimeLimits.scanStepMaxMs },
    noted,
    logFlushed: (entries) => metrics.runtime.logFlushEntries.observe(entries),
  });
  const directory = config.join === "" ? opened : await withNewIdIfBlank(opened);
  const isBlank = directory.identity.clusterId === undefined;
  const blankProblem = isBlank ? await nestedDirectoryProblem(config.dataDir) : undefined;
  const listDirectory = () => systemMachine.files.list(config.dataDir);
  return { directory, waitsForFiles: () => machine.isWaiting(), blankProblem, listDirectory };
}

/** The one place that decides who may do what, on the ports for clients and metrics. */
interface Guard {
  readonly api: GuardedReplica;
  readonly logins: Identities;
}

function openGuard(replica: Replica, { auditLog }: ReplicaConfig, log: ReplicaEvents): Guard {
  const audit = auditLog === "off" ? undefined : new Audit(log, auditLog);
  const logins = new Identities(replica, audit);
  return { api: new GuardedReplica(replica, logins, audit), logins };
}

function serveClients(
  { api, logins }: Guard,
  config: ReplicaConfig,
  { replica, disk, probes }: { readonly replica: Replica; readonly disk: DiskWatch; readonly probes: Probes },
  port: Omit<ClientServerOptions, "api" | "apis" | "logins">,
): Promise<ClientServer> {
  const { limits, metrics, log } = port;
  const isFull = (): boolean => disk.report.state !== "ok";
  const memory = {
    limitBytes: () => probes.resources().memoryBytes,
    unsentBytes: () => replica.readMemory.unsentBytes(),
  };
  const etcd = config.etcdApi
    ? [createEtcdApi({ api, logins, config, isFull, memory, limits, metrics, log })]
    : [];
  const apis = [createBackupApi(api, { limits, log }), ...etcd];
  return createClientServer({ api, logins, apis, memoryUse: probes.resources, ...port });
}

interface OpenPorts {
  readonly clientServer: ClientServer;
  readonly peerServer: { readonly port: number };
  readonly probes: Probes;
}

function recordStarted(config: ReplicaConfig, log: ReplicaEvents, open: OpenPorts): void {
  const { address, etcdAddress } = open.clientServer;
  const clients = openAddress(config.clientListen, address.port);
  log.record("replica.started", {
    clientListen: etcdAddress
      ? `${clients} and ${openAddress(config.etcdListen, etcdAddress.port)}`
      : clients,
    peerListen: openAddress(config.peerListen, open.peerServer.port),
    metricsListen: openAddress(config.metricsListen, open.probes.port),
    tookMs: process.uptime() * 1000,
  });
}

/** The address of a setting, with the port that the system has chosen if the setting has port 0. */
function openAddress(setting: string, port: number): string {
  return setting.replace(/\d+$/, `${port}`);
}

/** Logs a warning for each port that listens at a name which stands for loopback on this machine. */
async function reportLoopback(config: ReplicaConfig, log: ReplicaEvents): Promise<void> {
  for (const [setting, listens] of [
    ["--client-listen", config.clientListen],
    ["--etcd-listen", config.etcdListen],
    ["--peer-listen", config.peerListen],
    ["--metrics-listen", config.metricsListen],
  ] as const) {
    if (listens === "") continue;
    const address = await loopbackBehind(endpoint(listens, config).host, lookup).catch(() => undefined);
    if (address !== undefined) log.record("replica.loopback", { setting, listens, address });
  }
}

/** Logs a warning if others can't reach an advertised URL or a port. */
function reportHidden(config: ReplicaConfig, log: ReplicaEvents): void {
  const { clientListen, etcdListen, peerListen } = config;
  for (const [setting, url, listens] of [
    ["--client-advertise", config.clientAdvertise, clientListen],
    ["--client-advertise", config.clientAdvertise, etcdListen],
    ["--peer-advertise", config.peerAdvertise, peerListen],
  ] as const) {
    if (listens === "") continue;
    const isHidden = unreachableBy(url) !== undefined && unreachableBy(`http://${listens}`) !== "local";
    if (isHidden) log.record("replica.hidden", { setting, url, listens });
  }
  void reportLoopback(config, log);
}

async function reportUnnamedVolume({ dataDir }: ReplicaConfig, log: ReplicaEvents): Promise<void> {
  const volume = await unnamedVolumeOf(dataDir);
  if (volume !== undefined) log.record("replica.volume.unnamed", { dataDir, volume });
}

interface Probes {
  /** From now on the probes report the state of the replica, and `guard` knows the users. */
  serve(parts: Serving, guard: GuardedReplica): void;
  readonly console: Console;
  readonly resources: () => Resources;
  readonly port: number;
  close(): Promise<void>;
}

/**
 * Opens the port for metrics and probes, which also answers while the disk is being recovered, however long that takes
 * (C4).
 */
async function startProbes(
  config: ReplicaConfig,
  metrics: Metrics,
  log: ReplicaEvents,
  tls: ReplicaTls,
): Promise<Probes> {
  let serving: Serving | undefined;
  let guard: GuardedReplica | undefined;
  const turns = (): number | undefined =>
    serving?.lifecycle.leaving ? undefined : serving?.lifecycle.member?.loop.turns;
  const liveness = new Liveness({ clock: systemClock, turns });
  const certificates = () => tls.certificates();
  const served = serveConsole({
    config,
    log,
    metrics,
    clock: systemClock,
    peerTls: tls.peers && { certificate: tls.peers.certificate, isRequired: tls.peers.acceptor.isRequired },
    certificates,
    serving: () => serving,
  });
  const server = await createMetricsServer({
    api: { readiness: () => serving?.replica.readiness() ?? ["opening its data directory"] },
    liveness: () => liveness.problems(),
    metrics,
    console: served.routes,
    permit:
      config.metricsAccess === "everybody"
        ? undefined
        : async (caller) => {
            if (guard === undefined) throw usersMissing("this replica is starting");
            await guard.permitUser(caller);
          },
    listen: endpoint(config.metricsListen, config),
    allowedOrigins: config.allowedOrigins,
    tls: tls.metrics,
    log,
  });
  const watch = new ProcessWatch(version, metrics.process.eventLoopDelay);
  metrics.readProcess(() => ({ ...watch.read(), certificates: certificates() }));
  watch.start();
  liveness.start();
  return {
    console: served.console,
    resources: () => watch.resources(),
    port: server.address.port,
    serve(parts, guardedBy) {
      serving = parts;
      guard = guardedBy;
    },
    close() {
      liveness.stop();
      watch.stop();
      served.close();
      return server.close();
    },
  };
}

function rpcLimits(config: ReplicaConfig): RpcLimits {
  return {
    ...config,
    defaultTimeoutMs: config.requestTimeoutMs,
    maxTimeoutMs: config.requestMaxTimeoutMs,
    // In whole seconds, like the TTLs of the etcd API.
    leaseMinTtlMs: Math.ceil((1.5 * config.electionTimeoutMs) / 1000) * 1000,
    sessionMaxAnswers: SESSION_MAX_ANSWERS,
  };
}
