import type { Timing } from "../timing.ts";
import type { Alert } from "./alert.ts";
import {
  aReplica,
  byReplica,
  byStore,
  exitCode,
  ofReplicas,
  replicaLabels,
  replicasOfPods,
} from "./series.ts";

const gi = 1024 ** 3;

const problem = (kind: string, values: string) =>
  ofReplicas("rstore_replica_problem", [values], `,kind="${kind}"`);

/** Room in the store and on its disks, and disks that hang. */
export function diskAlerts(timing: Timing): Alert[] {
  const used = (gibibytes: number) => ({
    ...ofReplicas("rstore_storage_store_used_bytes", [`${gibibytes * gi}x60`]),
    ...ofReplicas("rstore_storage_store_quota_bytes", [`${4 * gi}x60`]),
  });
  const available = (gibibytes: number) => ({
    ...ofReplicas("rstore_storage_disk_available_bytes", [`${gibibytes * gi}x60`]),
    ...ofReplicas("rstore_storage_disk_size_bytes", [`${10 * gi}x60`]),
  });
  return [
    {
      name: "RstoreQuotaNearlyUsed",
      severity: "warning",
      expr: "replica:rstore_storage_store_used:ratio > 0.85",
      for: timing.duration("10m"),
      summary: `${aReplica} has used most of its quota`,
      description: `${aReplica} uses {{ $value | humanizePercentage }} of its quota; at 100% puts are refused.`,
      fires: [{ series: used(3.5), at: "20m", labels: replicaLabels(0), value: "87.5%" }],
      quiet: [{ series: used(3.25), at: "20m" }],
    },
    {
      name: "RstoreQuotaExceeded",
      severity: "critical",
      expr: `max ${byReplica} (rstore_replica_problem{kind="quota"}) == 1`,
      for: timing.duration("1m"),
      summary: `${aReplica} has used its quota`,
      description: `${aReplica} has used its quota: puts are refused while it leads. Reads, deletes and compaction go on.`,
      fires: [{ series: problem("quota", "1x30"), at: "5m", labels: replicaLabels(0) }],
      quiet: [{ series: problem("quota", "1x3 0x27"), at: "5m" }],
    },
    {
      name: "RstoreDiskNearlyFull",
      severity: "warning",
      expr: "replica:rstore_storage_disk_used:ratio > 0.85",
      for: timing.duration("10m"),
      summary: `The disk of ${aReplica} is nearly full`,
      description: `{{ $value | humanizePercentage }} of the disk of ${aReplica} is used.`,
      fires: [{ series: available(1), at: "20m", labels: replicaLabels(0), value: "90%" }],
      quiet: [{ series: available(2), at: "20m" }],
    },
    diskFull(timing),
    diskStalled(timing),
  ];
}

function diskFull(timing: Timing): Alert {
  const waiting = "kube_pod_container_status_waiting_reason";
  const loops = `max_over_time(${waiting}{container="replica",reason="CrashLoopBackOff"}[${timing.duration("5m")}])`;
  const cannotStart =
    `${replicasOfPods(`${exitCode}{container="replica"} == 76 and on (namespace, pod) ${loops}`)} ` +
    "unless on (namespace, store, replica) rstore_replica_ready == 1";
  const pod = 'namespace="shop",pod="carts-0",container="replica"';
  const crashes = (code: number, backOff: string, ready = "stale") => ({
    [`${exitCode}{${pod}}`]: `${code}x60`,
    [`${waiting}{${pod},reason="CrashLoopBackOff"}`]: backOff,
    ...ofReplicas("up", ["0x60"], ',job="rstore"'),
    ...ofReplicas("rstore_replica_ready", [ready]),
  });
  return {
    name: "RstoreDiskFull",
    severity: "critical",
    // A replica that has ended for lack of room reports nothing, and the alert must not end with it.
    expr:
      'max by (namespace, store, replica, kind) (rstore_replica_problem{kind=~"disk-low|disk-full"}) == 1 ' +
      `or on (namespace, store, replica) label_replace(${cannotStart}, "kind", "disk-full", "", "")`,
    for: timing.duration("1m"),
    summary: `The disk of ${aReplica} is full`,
    description:
      `${aReplica} reports {{ $labels.kind }}: puts are refused while it leads. When nothing can be appended any more, ` +
      "the replica ends with code 76.",
    fires: [
      ...["disk-low", "disk-full"].map((kind) => ({
        series: problem(kind, "1x60"),
        at: "5m",
        labels: { ...replicaLabels(0), kind },
      })),
      { series: crashes(76, "1x8 stale"), at: "10m", labels: { ...replicaLabels(0), kind: "disk-full" } },
    ],
    quiet: [
      { series: problem("quota", "1x60"), at: "5m" },
      { series: crashes(64, "1x60"), at: "10m" },
      // It has room again.
      { series: crashes(76, "1x8 stale", "_x9 1x20"), at: "10m" },
      // Its node is lost, long after the disk was full.
      { series: crashes(76, "1x8 stale"), at: "30m" },
    ],
  };
}

function diskStalled(timing: Timing): Alert {
  const window = timing.duration("10m");
  const underWay = "rstore_storage_log_flush_under_way_seconds";
  const longest = `max ${byReplica} (max_over_time(${underWay}[${window}]))`;
  const led = `max ${byReplica} (max_over_time(rstore_raft_is_leader[${window}])) == 1`;
  const leads = (values: string) => ofReplicas("rstore_raft_is_leader", [values]);
  return {
    name: "RstoreDiskStalled",
    severity: "critical",
    // The replica may end before the next scrape, so the last ten minutes count. A short stall of one follower harms
    // nobody: the other replicas are a majority.
    expr:
      `${longest} > 15 ` +
      `or ${longest} > 5 and on (namespace, store, replica) ${led} ` +
      `or ${longest} > 5 and on (namespace, store) count ${byStore} (${longest} > 5) > 1`,
    summary: `The disk of ${aReplica} hangs`,
    description:
      `A write of ${aReplica} to its log took {{ $value | humanizeDuration }} or longer in the last 10 minutes; after ` +
      "30s the replica ends.",
    fires: [
      {
        series: ofReplicas(underWay, ["0 0 16 stale _ 0x20"]),
        at: "6m",
        labels: replicaLabels(0),
        value: "16s",
      },
      // The leader hands over.
      {
        series: { ...ofReplicas(underWay, ["0 0 12 stale _ 0x20"]), ...leads("1 1 1 stale _ 0x20") },
        at: "6m",
        labels: replicaLabels(0),
        value: "12s",
      },
    ],
    quiet: [
      { series: ofReplicas(underWay, ["0 0 2"]), at: "2m" },
      { series: ofReplicas(underWay, ["0 0 20 0x30"]), at: "15m" },
      // One follower, and a replica of another store.
      {
        series: {
          ...ofReplicas(underWay, ["0 0 12 0x20"]),
          ...leads("0x20"),
          [`${underWay}{namespace="shop",store="other",replica="other-0"}`]: "12x20",
        },
        at: "6m",
      },
    ],
  };
}
