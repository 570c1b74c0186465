import { hostname } from "node:os";
import * as z from "zod";
import { logFormats, logLevels } from "../log.ts";
import {
  address,
  addressOrEmpty,
  bytes,
  clientUrl,
  count,
  flag,
  GIB,
  KIB,
  MIB,
  milliseconds,
  numberFrom,
  oneOf,
  origins,
  peerUrls,
  traceUrl,
  url,
} from "./setting-types.ts";

const tlsModes = ["off", "optional", "required"] as const;
const tlsMode = oneOf(tlsModes).default("off");
const tlsFile = z.string().default("");

const auditModes = ["off", "keys", "hashes"] as const;
export type AuditMode = (typeof auditModes)[number];

const joinAccess = ["everybody", "invited"] as const;
export type JoinAccess = (typeof joinAccess)[number];

const metricsReaders = ["everybody", "users"] as const;

/** Every setting of a replica. Each is a flag, an RSTORE_ variable and a key of the configuration file. */
export const configSchema = z.object({
  dataDir: z.string().min(1).default("./data").describe("directory of this replica's data"),
  name: z
    .string()
    .min(1)
    .max(128)
    .default(hostname())
    .describe("name shown to people (default: the host name)"),
  clientListen: address(4001).default("127.0.0.1:4001").describe("address for clients"),
  clientAdvertise: clientUrl
    .default("")
    .describe("URL for clients of this replica (default: http://<client-listen>, https if TLS is required)"),
  peerListen: address(4101).default("127.0.0.1:4101").describe("address for members and administrators"),
  peerAdvertise: url.default("").describe("URL for other members (default: http://<peer-listen>)"),
  join: peerUrls
    .default("")
    .describe(
      "peer URLs of members, separated by commas: with an empty disk, ask them for a place in their cluster, and for a vote",
    ),
  joinToken: z
    .string()
    .default("")
    .describe("the token with which this replica may join, once, from rstore member invite"),
  joinAccess: oneOf(joinAccess)
    .default("everybody")
    .describe(
      "which replicas may join by --join: everybody who reaches the peer port, or invited: only with a token; give it to all replicas",
    ),
  leave: flag
    .default(false)
    .describe(
      "on SIGTERM, leave the cluster; with --join, the next start joins as a new member; without --leave, a stopped replica stays a member",
    ),
  metricsListen: address(4201).default("127.0.0.1:4201").describe("address for metrics and probes"),
  listenDualStack: flag
    .default(false)
    .describe("listening on 0.0.0.0 includes IPv6, like [::], if the machine has it"),

  clientTls: tlsMode.describe(
    "TLS on the client port: off, optional (plain connections are served too) or required",
  ),
  clientTlsCertFile: tlsFile.describe("PEM file of the client port's certificate, with intermediate ones"),
  clientTlsKeyFile: tlsFile.describe("PEM file of the key of that certificate"),
  clientTlsCaFile: tlsFile.describe(
    "PEM file of authorities for certificates of clients: those of others are refused; clients without one are served",
  ),
  peerTls: tlsMode.describe(
    "TLS between members, with a certificate on both sides: off, optional (members without it connect, too) or required",
  ),
  peerTlsCertFile: tlsFile.describe(
    "PEM file of this member's certificate, with intermediate ones; must be valid for the host of --peer-advertise",
  ),
  peerTlsKeyFile: tlsFile.describe("PEM file of the key of that certificate"),
  peerTlsCaFile: tlsFile.describe(
    "PEM file of the authorities for certificates of members and administrators",
  ),
  metricsTls: tlsMode.describe("the same for the metrics port: off, optional or required"),
  metricsTlsCertFile: tlsFile.describe("PEM file of the metrics port's certificate, with intermediate ones"),
  metricsTlsKeyFile: tlsFile.describe("PEM file of the key of that certificate"),
  metricsTlsCaFile: tlsFile.describe(
    "PEM file of authorities for certificates of callers of the metrics port, as for clients",
  ),
  metricsAccess: oneOf(metricsReaders)
    .default("everybody")
    .describe(
      "who may read metrics and the console: everybody, or users: the port then serves only probes until access control is on",
    ),

  heartbeatIntervalMs: milliseconds.default(100).describe("time between a leader's heartbeats"),
  electionTimeoutMs: milliseconds
    .default(1000)
    .describe(
      "time without a message of the leader before an election; random up to twice this, and longer while elections fail",
    ),
  missedHeartbeats: count
    .default(10)
    .describe("a connection to a peer that is silent for this many heartbeats is replaced"),
  promoteMaxLagEntries: count.default(1000).describe("a learner that lacks more entries gets no vote"),
  clusterVersionMax: count
    .default(0)
    .describe("highest cluster version, so that older replicas can return; 0: no limit"),

  quotaBytes: bytes.default(8 * GIB).describe("most bytes of store/; puts are refused above this"),
  reserveBytes: bytes
    .default(64 * MIB)
    .describe("disk space reserved in a file, which is released when the disk is full"),
  logRetainedEntries: count.default(20_000).describe("applied entries kept in the log"),
  logRetainedBytes: bytes.default(64 * MIB).describe("bytes of applied entries kept in the log"),
  logPinnedMaxBytes: bytes
    .default(512 * MIB)
    .describe("bytes of log kept for a follower that catches up by a snapshot"),
  flushBytes: bytes
    .default(16 * MIB)
    .describe(
      "applied changes are written to store/ at this size (at most 64MiB), or earlier during a catch-up",
    ),
  flushIntervalMs: milliseconds
    .default(200)
    .describe("applied changes are written to store/ at least this often"),
  diskDeadlineMs: milliseconds.default(30_000).describe("a disk write that takes longer ends the process"),

  compactionKeepRevisions: count
    .default(0)
    .describe("number of revisions that stay readable; older history is compacted; 0: no limit"),
  compactionKeepSeconds: count
    .default(0)
    .describe(
      "how long history stays readable before it is compacted; with both limits the longer history is kept; 0: no limit",
    ),

  requestMaxBytes: bytes.default(1536 * KIB).describe("most bytes of one request"),
  responseMaxBytes: bytes
    .default(4 * MIB)
    .describe("the response of a range read ends at this size; a larger value is returned alone"),
  batchMaxOperations: count.default(10_000).describe("most operations in one batch"),
  txnMaxOperations: count
    .default(128)
    .describe(
      "most operations in one list of a transaction, including the lists around it; a transaction never puts more than 10,000 keys",
    ),
  sessionTtlMs: milliseconds
    .default(600_000)
    .describe("TTL of a session that specifies none; it ends after this time without a write"),
  inflightMaxRequests: count
    .default(10_000)
    .describe("most requests in progress; as many calls of etcd's Lock and Campaign may wait in addition"),
  inflightMaxBytes: bytes.default(256 * MIB).describe("most bytes of requests and responses in progress"),
  connectionsMax: count.default(10_000).describe("most client connections"),
  streamsMax: count.default(10_000).describe("most streaming calls, such as watches, on all connections"),
  watchesMax: count.default(100_000).describe("most watches on all streams"),
  watchesPerStreamMax: count.default(10_000).describe("most watches on one stream"),
  watchProgressIntervalMs: milliseconds
    .default(10_000)
    .describe("how often a watch stream reports the revision up to which it has sent all changes"),
  etcdApi: flag.default(true).describe("the client port also serves the etcd v3 API, with the same data"),
  etcdListen: addressOrEmpty(2379, "127.0.0.1")
    .default("")
    .describe(
      "a further address where clients are served, for programs that expect an etcd at its port, such as 127.0.0.1:2379; none by default",
    ),
  allowedOrigins: origins
    .default("")
    .describe(
      "origins of web pages that may call the replica, separated by commas, such as https://app.example; * for all; none by default",
    ),
  requestTimeoutMs: milliseconds.default(5000).describe("deadline of a request that specifies none"),
  requestMaxTimeoutMs: milliseconds
    .default(60_000)
    .describe(
      "longest deadline that a request may specify; long reads of the etcd API have it if they specify none",
    ),

  logLevel: oneOf(logLevels)
    .default("info")
    .describe(`one of ${logLevels.join(", ")}`),
  auditLog: oneOf(auditModes)
    .default("off")
    .describe("log who reads and writes which keys: off, keys, or hashes of the keys; never values"),
  logFormat: oneOf(logFormats).default("auto").describe("json, text, or auto: text on a terminal"),
  slowRequestMs: milliseconds.default(1000).describe("a request that takes longer is logged"),
  slowFlushMs: milliseconds.default(500).describe("a disk write that takes longer is logged"),
  traceEndpoint: traceUrl
    .default("")
    .describe("OTLP/HTTP URL for traces, such as http://collector:4318/v1/traces; none by default"),
  traceSampleRatio: z
    .preprocess(numberFrom, z.number("give a number from 0 to 1, such as 0.1").min(0).max(1))
    .default(0.1)
    .describe("fraction of requests without a trace context that is traced"),
  supervised: flag.default(false).describe("stop when standard input closes"),
});

export type ReplicaConfig = z.infer<typeof configSchema>;
export type ConfigKey = keyof ReplicaConfig;

export function flagName(key: string): string {
  return key.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`);
}

export function environmentName(key: string): string {
  return `RSTORE_${key.replace(/[A-Z]/g, (letter) => `_${letter}`).toUpperCase()}`;
}
