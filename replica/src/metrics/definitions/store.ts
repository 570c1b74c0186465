import {
  type CountedDefinition,
  flag,
  type ScrapedDefinition,
  stateSamples,
} from "@rstore/proto/program/metric-definition";
import { formatId } from "@rstore/proto/words/ids";
import { problemKinds, type ReplicaReading } from "../reading.ts";

const roles = [
  "leader",
  "follower",
  "candidate",
  "pre-candidate",
  "learner",
  "removed",
  "uninitialized",
] as const;

export const storeScraped: readonly ScrapedDefinition<ReplicaReading>[] = [
  {
    name: "rstore_store_revision",
    help: "The store's revision.",
    type: "gauge",
    read: ({ state }) => Number(state.revision),
  },
  {
    name: "rstore_store_compacted_revision",
    help: "The oldest readable revision.",
    type: "gauge",
    read: ({ status }) => Number(status.compactedRevision),
  },
  {
    name: "rstore_store_compaction_pending",
    help: "1 while compacted history is being removed.",
    type: "gauge",
    read: ({ member }) => flag(member?.compactionPending ?? false),
  },
  {
    name: "rstore_store_keys",
    help: "Number of keys in the store.",
    type: "gauge",
    read: ({ status }) => status.totalKeys,
  },
  {
    name: "rstore_store_leases",
    help: "Leases that have not ended.",
    type: "gauge",
    read: ({ member }) => member?.leases ?? 0,
  },
  {
    name: "rstore_store_leases_max",
    help: "Most leases that may exist.",
    type: "gauge",
    read: ({ member }) => member?.leasesMax ?? 0,
  },
  {
    name: "rstore_store_sessions",
    help: "Open sessions. Within a session, a repeated write is applied once.",
    type: "gauge",
    read: ({ member }) => member?.sessions ?? 0,
  },
  {
    name: "rstore_store_sessions_max",
    help: "Most sessions that may be open.",
    type: "gauge",
    read: ({ member }) => member?.sessionsMax ?? 0,
  },
  {
    name: "rstore_replica_info",
    help: "1, with the ids of the member and its cluster, and its name, which other members report as peer_name.",
    type: "gauge",
    labels: { member: "self", cluster: "self", name: "self" },
    read: ({ identity }) => [
      {
        labels: {
          member: formatId(identity.memberId),
          cluster: formatId(identity.clusterId),
          name: identity.name,
        },
        value: 1,
      },
    ],
  },
  {
    name: "rstore_replica_incarnation",
    help: "Number of starts of this member with its disk.",
    type: "gauge",
    read: ({ identity }) => Number(identity.incarnation),
  },
  {
    name: "rstore_replica_role",
    help: "1 for the role of this replica.",
    type: "gauge",
    labels: { role: roles },
    read: ({ status }) => stateSamples("role", roles, (role) => role === status.role),
  },
  {
    name: "rstore_replica_ready",
    help: "1 if the replica is ready to serve.",
    type: "gauge",
    read: ({ ready }) => flag(ready),
  },
  {
    name: "rstore_replica_problem",
    help: "1 for each reason why the replica refuses all or some requests, or may lose its data. store-lost: the store was lost or damaged and is fetched from a peer; disk-refused: peers report that the disk is an old copy; already-running: peers report another process of this member; directory-lost: the data directory was deleted, unmounted or replaced; directory-denied: the replica may no longer write to its data directory; certificate: callers refuse a TLS certificate or will soon, the authority of callers ends, or a certificate's new files are not used, which can prevent the next start; commit-stalled: writes wait, and the replica has seen no commit for five election timeouts.",
    type: "gauge",
    labels: { kind: problemKinds },
    read: ({ problems }) =>
      stateSamples("kind", problemKinds, (kind) => (problems as readonly string[]).includes(kind)),
  },
];

export const storeCounted = {
  compactions: {
    name: "rstore_store_compactions_total",
    help: "Compactions of the history that this member has applied.",
    type: "counter",
  },
} as const satisfies Record<string, CountedDefinition>;
