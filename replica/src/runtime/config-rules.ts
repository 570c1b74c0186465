import { unreachableBy } from "./advertised-url.ts";
import type { ReplicaConfig } from "./config.ts";
import { KIB, MIB, showBytes } from "./setting-types.ts";

const SILENCE_MAX_MS = 30_000;
/** Members send their highest cluster version as a uint32. */
const CLUSTER_VERSION_FIELD_MAX = 2 ** 32 - 1;

/**
 * Whether the advertised URL is only the default for a listening address without a host. A URL such as
 * http://0.0.0.0:8001 may be chosen on purpose for a mapped port, and most systems reach it locally.
 */
function isUnnamed(advertised: string, listens: string): boolean {
  return unreachableBy(advertised) === "nowhere" && advertised.includes(listens);
}

/** Files without a mode would leave a port open that seems to be protected. */
function tlsRules(config: ReplicaConfig): readonly [holds: boolean, problem: string][] {
  return (["client", "peer", "metrics"] as const).flatMap((port) => {
    const [cert, key, ca] = [
      config[`${port}TlsCertFile`],
      config[`${port}TlsKeyFile`],
      config[`${port}TlsCaFile`],
    ];
    const isOff = config[`${port}Tls`] === "off";
    return [
      [
        isOff || (cert !== "" && key !== ""),
        `--${port}-tls needs --${port}-tls-cert-file and --${port}-tls-key-file; \`rstore certificates\` makes both`,
      ],
      [
        !isOff || (cert === "" && key === "" && ca === ""),
        `files for TLS are given, but --${port}-tls is off: set it to optional or required, or remove the settings of the files`,
      ],
      [
        isOff || port !== "peer" || ca !== "",
        "--peer-tls needs --peer-tls-ca-file, the authority of the members; `rstore certificates` makes it",
      ],
    ] as [boolean, string][];
  });
}

/** Returns what is wrong with the settings together. A replica refuses unsafe and useless combinations at its start. */
export function brokenRules(config: ReplicaConfig): string[] {
  const rules: readonly [holds: boolean, problem: string][] = [
    [
      config.electionTimeoutMs >= 5 * config.heartbeatIntervalMs,
      `--election-timeout-ms (${config.electionTimeoutMs}) must be at least five heartbeats (--heartbeat-interval-ms is ${config.heartbeatIntervalMs})`,
    ],
    [
      config.missedHeartbeats >= 2,
      "--missed-heartbeats must be at least 2, because one heartbeat may be late",
    ],
    [
      config.missedHeartbeats * config.heartbeatIntervalMs <= SILENCE_MAX_MS,
      `--missed-heartbeats (${config.missedHeartbeats}) times --heartbeat-interval-ms (${config.heartbeatIntervalMs}) must be at most ${SILENCE_MAX_MS}: otherwise a dead peer is detected too late`,
    ],
    [config.heartbeatIntervalMs >= 10, "--heartbeat-interval-ms must be at least 10, the length of a tick"],
    [
      config.requestMaxBytes >= 4 * KIB,
      "--request-max-bytes must be at least 4KiB: a key of 1,024 bytes must fit",
    ],
    [
      config.requestMaxBytes <= 64 * MIB,
      "--request-max-bytes must be at most 64MiB: larger entries delay heartbeats",
    ],
    [
      config.inflightMaxBytes >= config.requestMaxBytes,
      `--inflight-max-bytes (${showBytes(config.inflightMaxBytes)}) must be at least --request-max-bytes (${showBytes(config.requestMaxBytes)}), otherwise large requests are always refused`,
    ],
    [config.responseMaxBytes >= 1, "--response-max-bytes must be at least 1, otherwise all range reads fail"],
    [
      config.clusterVersionMax <= CLUSTER_VERSION_FIELD_MAX,
      `--cluster-version-max must be at most ${CLUSTER_VERSION_FIELD_MAX}: for no limit, give 0`,
    ],
    [config.batchMaxOperations >= 1, "--batch-max-operations must be at least 1"],
    [config.txnMaxOperations >= 1, "--txn-max-operations must be at least 1"],
    [
      config.inflightMaxRequests >= 1,
      "--inflight-max-requests must be at least 1, otherwise all requests are refused",
    ],
    [config.streamsMax >= 1, "--streams-max must be at least 1, otherwise all watches are refused"],
    [config.watchesPerStreamMax >= 1, "--watches-per-stream-max must be at least 1"],
    [
      config.watchesPerStreamMax <= config.watchesMax,
      `--watches-per-stream-max (${config.watchesPerStreamMax}) must be at most --watches-max (${config.watchesMax})`,
    ],
    [
      config.connectionsMax >= 1,
      "--connections-max must be at least 1, otherwise all connections are refused",
    ],
    [
      config.requestTimeoutMs <= config.requestMaxTimeoutMs,
      `--request-timeout-ms (${config.requestTimeoutMs}) must be at most --request-max-timeout-ms (${config.requestMaxTimeoutMs})`,
    ],
    [
      config.etcdApi || config.etcdListen === "",
      "--etcd-listen is for programs that speak the etcd API, which --etcd-api switches off: omit one of them",
    ],
    ...tlsRules(config),
    [
      config.clientTls !== "required" || config.clientAdvertise.startsWith("https:"),
      `--client-advertise must be an https URL if --client-tls is required, not ${config.clientAdvertise}`,
    ],
    [config.quotaBytes >= MIB, "--quota-bytes must be at least 1MiB"],
    [
      !isUnnamed(config.clientAdvertise, config.clientListen),
      `set --client-advertise to a URL with the name or address of this machine: clients cannot reach ${config.clientAdvertise}`,
    ],
    [
      !isUnnamed(config.peerAdvertise, config.peerListen),
      `set --peer-advertise to a URL with the name or address of this machine: other members cannot reach ${config.peerAdvertise}`,
    ],
  ];
  return rules.filter(([holds]) => !holds).map(([, problem]) => problem);
}
