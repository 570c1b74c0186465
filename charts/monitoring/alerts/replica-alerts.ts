import type { Timing } from "../timing.ts";
import type { Alert } from "./alert.ts";
import {
  aReplica,
  aStore,
  byReplica,
  byStore,
  exitCode,
  ofReplicas,
  ofStore,
  replicaLabels,
  replicasOfPods,
  storeLabels,
} from "./series.ts";

const up = 'up{job="rstore"}';
const ready = "rstore_replica_ready";
const started = 'process_start_time_seconds{job="rstore"}';
const onReplica = "on (namespace, store, replica)";

/** Single replicas: the store goes on without one of them. */
export function replicaAlerts(timing: Timing): Alert[] {
  return [
    replicaDown(timing),
    membersDisconnected(timing),
    replicaRestarts(timing),
    dataCorrupt(timing),
    directoryNotWritable(timing),
    storeFetchedAgain(timing),
    memoryNearLimit(timing),
    certificateExpires(timing),
    certificateProblem(timing),
  ];
}

function replicaDown(timing: Timing): Alert {
  const window = timing.duration("5m");
  const scraped = (...values: string[]) => ofReplicas("up", values, ',job="rstore"');
  return {
    name: "RstoreReplicaDown",
    severity: "warning",
    // A replica that answers has another five minutes, to start and to catch up.
    expr:
      `max ${byReplica} (${up}) == 0 ` +
      `or max ${byReplica} (max_over_time(${ready}[${window}])) == 0 and ${onReplica} ${ready} offset ${window}`,
    for: timing.duration("5m"),
    summary: `${aReplica} is down`,
    description: `${aReplica} could not be scraped for five minutes, or was not ready to serve for ten.`,
    fires: [
      { series: scraped("1x5 0x20", "1x25", "1x25"), at: "15m", labels: replicaLabels(0) },
      { series: ofReplicas(ready, ["0x30", "1x30", "1x30"]), at: "15m", labels: replicaLabels(0) },
    ],
    quiet: [
      { series: scraped("1x11 0x13", "1x25", "1x25"), at: "15m" },
      { series: ofReplicas(ready, ["0x9 1x20", "1x5 0x20", "1x30"]), at: "14m" },
      // A new replica.
      { series: ofReplicas(ready, ["_x5 0x20", "1x30", "1x30"]), at: "14m" },
    ],
  };
}

/** A replica can't tell a peer that is down from one that it can't reach, so the series of both are needed. */
function membersDisconnected(timing: Timing): Alert {
  const andHasLeader = `and ${onReplica} rstore_raft_has_leader == 1`;
  const servingPeers = `label_replace(rstore_replica_info ${andHasLeader}, "peer", "$1", "member", "(.+)")`;
  const link = (connected: string, hasLeader: readonly string[], memberAtPeer = "b1") => ({
    ...ofReplicas("rstore_peer_connected", [connected], ',peer="b1",peer_name="carts-1"'),
    ...ofReplicas("rstore_replica_info", ["_x30", "1x30"], `,member="${memberAtPeer}"`),
    ...ofReplicas("rstore_raft_has_leader", hasLeader),
  });
  return {
    name: "RstoreMembersDisconnected",
    severity: "warning",
    expr:
      "max by (namespace, store, replica, peer_name) " +
      `(rstore_peer_connected == 0 ${andHasLeader} and on (namespace, store, peer) ${servingPeers})`,
    for: timing.duration("10m"),
    summary: `${aReplica} has no connection to {{ $labels.peer_name }}`,
    description:
      `${aReplica} can't connect to {{ $labels.peer_name }}, although both have a leader. ` +
      "If that leader stops, the next election may fail.",
    fires: [
      {
        series: link("0x30", ["1x30", "1x30"]),
        at: "15m",
        labels: { ...replicaLabels(0), peer_name: "carts-1" },
      },
    ],
    quiet: [
      { series: link("0x8 1x20", ["1x30", "1x30"]), at: "12m" },
      // One of the two is down or cut off, which other alerts report.
      { series: link("0x30", ["1x30", "_x30"]), at: "15m" },
      { series: link("0x30", ["1x30", "0x30"]), at: "15m" },
      { series: link("0x30", ["0x30", "1x30"]), at: "15m" },
      // The pod of the peer has the disk of a new member.
      { series: link("0x30", ["1x30", "1x30"], "c2"), at: "15m" },
    ],
  };
}

function replicaRestarts(timing: Timing): Alert {
  const window = timing.duration("15m");
  const startedAt = (values: string, more = "") =>
    ofReplicas("process_start_time_seconds", [values], `,job="rstore"${more}`);
  return {
    name: "RstoreReplicaRestarts",
    severity: "warning",
    // The pod that replaces another one has a new address and with it a new series.
    expr:
      `sum ${byReplica} (changes(${started}[${window}])) + ` +
      `count ${byReplica} (last_over_time(${started}[${window}])) - 1 >= 3`,
    summary: `${aReplica} restarts again and again`,
    description: `${aReplica} was started {{ $value | printf "%.0f" }} times in 15 minutes.`,
    fires: [
      { series: startedAt("100x3 200x3 300x3 400x10"), at: "12m", labels: replicaLabels(0), value: "3" },
    ],
    quiet: [
      {
        series: {
          ...startedAt("100x3 200x3 _x10", ',instance="a"'),
          ...startedAt("_x8 300x10", ',instance="b"'),
        },
        at: "12m",
      },
    ],
  };
}

/**
 * Replicas whose last process ended with one of these codes. The pod keeps the code: a replica that has served for an
 * hour since is healthy again.
 */
function exitedWith(codes: readonly number[], timing: Timing): string {
  const exited = codes.map((code) => `${exitCode}{container="replica"} == ${code}`).join(" or ");
  return (
    `${replicasOfPods(exited)} ` +
    `unless ${onReplica} (min_over_time(${ready}[${timing.duration("1h")}]) == 1 and ${onReplica} ` +
    `time() - ${started} > ${timing.horizonSeconds("1h")})`
  );
}

/** The series of a replica that ends with this code after an hour. */
const exits = (code: number, readiness = "1x60 stale", startedAt = "0x60 stale") => ({
  [`${exitCode}{namespace="shop",pod="carts-0",container="replica"}`]: `_x60 ${code}x90`,
  ...ofReplicas("up", ["1x60 0x90"], ',job="rstore"'),
  ...ofReplicas(ready, [readiness]),
  ...ofReplicas("process_start_time_seconds", [startedAt], ',job="rstore"'),
});

const problem = (kind: string) => ofReplicas("rstore_replica_problem", ["1x30"], `,kind="${kind}"`);

function dataCorrupt(timing: Timing): Alert {
  const reported = (report: string) =>
    ofStore("rstore_operator_store_replicas_reported", "1x30", `,report="${report}"`);
  return {
    name: "RstoreDataCorrupt",
    severity: "critical",
    expr:
      `max ${byReplica} (rstore_replica_problem{kind=~"disk-refused|directory-lost"}) == 1 ` +
      `or ${exitedWith([73, 80], timing)} ` +
      `or on (namespace, store) max ${byStore} (rstore_operator_store_replicas_reported{report="damaged"}) > 0`,
    for: timing.duration("1m"),
    summary: `The data of a replica of ${aStore} is damaged`,
    description:
      `A replica of ${aStore} has a damaged, outdated or lost disk, or its state differs from its leader's: its problem or its ` +
      "last exit code says which.",
    fires: [
      { series: problem("disk-refused"), at: "5m", labels: replicaLabels(0) },
      { series: problem("directory-lost"), at: "5m", labels: replicaLabels(0) },
      { series: exits(73), at: "70m", labels: replicaLabels(0) },
      { series: exits(80), at: "70m", labels: replicaLabels(0) },
      { series: reported("damaged"), at: "5m", labels: storeLabels },
    ],
    quiet: [
      { series: { ...problem("not-caught-up"), ...reported("silent") }, at: "5m" },
      { series: exits(76), at: "70m" },
      { series: exits(73, "1x60 0x2 1x70", `0x60 ${61 * 60}x72`), at: "125m" },
      // The replica heals itself.
      { series: problem("store-lost"), at: "5m" },
      { series: exits(74), at: "70m" },
    ],
  };
}

function directoryNotWritable(timing: Timing): Alert {
  return {
    name: "RstoreDirectoryNotWritable",
    // A mistaken chown often reaches all hosts, whose replicas then end at about the same time.
    severity: "critical",
    expr: `max ${byReplica} (rstore_replica_problem{kind="directory-denied"}) == 1`,
    for: timing.duration("1m"),
    summary: `${aReplica} may no longer write to its data directory`,
    description:
      `The owner or the permissions of the data directory of ${aReplica} have changed. It serves with its open files, and ends ` +
      "when it needs a new one. Give the directory back to its user, and don't restart it before that.",
    fires: [{ series: problem("directory-denied"), at: "5m", labels: replicaLabels(0) }],
    quiet: [{ series: problem("directory-lost"), at: "5m" }],
  };
}

function storeFetchedAgain(timing: Timing): Alert {
  return {
    name: "RstoreStoreFetchedAgain",
    severity: "warning",
    expr: `max ${byReplica} (rstore_replica_problem{kind="store-lost"}) == 1 or ${exitedWith([74], timing)}`,
    for: timing.duration("1m"),
    summary: `${aReplica} fetches its store again`,
    description: `The store on the disk of ${aReplica} was damaged or leaked pages. The replica fetches it from a peer.`,
    fires: [
      { series: problem("store-lost"), at: "5m", labels: replicaLabels(0) },
      { series: exits(74), at: "70m", labels: replicaLabels(0) },
    ],
    quiet: [
      { series: problem("not-caught-up"), at: "5m" },
      { series: exits(73), at: "70m" },
      { series: exits(74, "1x60 0x2 1x70", `0x60 ${61 * 60}x72`), at: "125m" },
    ],
  };
}

function memoryNearLimit(timing: Timing): Alert {
  const memory = ["rstore_process_anonymous_memory_bytes", "rstore_process_memory_limit_bytes"] as const;
  const heap = ["nodejs_heap_size_used_bytes", "rstore_process_heap_limit_bytes"] as const;
  const uses = ([used, limit]: readonly [string, string], percent: number) => ({
    ...ofReplicas(used, [`${percent}x60`], ',job="rstore"'),
    ...ofReplicas(limit, ["100x60"], ',job="rstore"'),
  });
  return {
    name: "RstoreMemoryNearLimit",
    severity: "warning",
    expr:
      `max ${byReplica} (${memory[0]} / ${memory[1]}) > 0.85 ` +
      `or max ${byReplica} (${heap[0]}{job="rstore"} / ${heap[1]}) > 0.85`,
    for: timing.duration("10m"),
    summary: `The memory of ${aReplica} is near its limit`,
    description:
      `${aReplica} uses {{ $value | humanizePercentage }} of its memory limit (without pages of files) or of its ` +
      "JavaScript heap; at 100% the process ends.",
    fires: [memory, heap].map((kind) => ({
      series: uses(kind, 90),
      at: "20m",
      labels: replicaLabels(0),
      value: "90%",
    })),
    quiet: [{ series: { ...uses(memory, 84), ...uses(heap, 84) }, at: "20m" }],
  };
}

/** The operator replaces a certificate 60 days before its end, and other issuers when a third of its life is left, or earlier. */
function certificateExpires(timing: Timing): Alert {
  const expiry = "rstore_tls_certificate_expiry_timestamp_seconds";
  const lifetime = "rstore_tls_certificate_lifetime_seconds";
  const series = (metric: string, days: number, port: string) =>
    ofReplicas(metric, [`${days * 86_400}x60`], `,port="${port}"`);
  const daysLeft = (days: number, ofDays: number, port: string) => ({
    ...series(expiry, days, port),
    ...series(lifetime, ofDays, port),
  });
  const firing = (port: string, value: string) => ({ at: "30m", labels: { ...storeLabels, port }, value });
  return {
    name: "RstoreCertificateExpires",
    severity: "warning",
    expr:
      `min by (namespace, store, port) (${expiry} - time() unless ${expiry} - time() > ${lifetime} / 4) ` +
      `< ${timing.horizonSeconds("21d")}`,
    for: timing.duration("10m"),
    summary: `A TLS certificate of ${aStore} expires`,
    description:
      `The certificate of ${aStore} for {{ $labels.port }} expires soon or has expired ` +
      "(time left: {{ $value | humanizeDuration }}). After its end, new connections fail.",
    fires: [
      { series: daysLeft(20, 90, "members"), ...firing("members", "19d 23h 30m 0s") },
      { series: daysLeft(11, 45, "clients"), ...firing("clients", "10d 23h 30m 0s") },
      // Without the lifetime, as when a scrape configuration drops it, the limit of 21 days applies.
      { series: series(expiry, 20, "members"), ...firing("members", "19d 23h 30m 0s") },
    ],
    quiet: [
      { series: { ...daysLeft(22, 90, "members"), ...daysLeft(89, 3650, "clients") }, at: "30m" },
      { series: { ...daysLeft(15, 45, "clients"), ...daysLeft(1, 3, "members") }, at: "30m" },
    ],
  };
}

function certificateProblem(timing: Timing): Alert {
  return {
    name: "RstoreCertificateProblem",
    severity: "warning",
    expr: `max ${byReplica} (rstore_replica_problem{kind="certificate"}) == 1`,
    // Certificate, key and authority may be replaced one after the other.
    for: timing.duration("10m"),
    summary: `${aReplica} has a problem with a TLS certificate`,
    description:
      `${aReplica} can't use the new files of a TLS certificate, or a certificate or an authority has ended or ends soon, or callers refuse its certificate. ` +
      "Correct the files before it restarts: it may not start with them.",
    fires: [{ series: problem("certificate"), at: "15m", labels: replicaLabels(0) }],
    quiet: [
      { series: ofReplicas("rstore_replica_problem", ["1x8 0x20"], ',kind="certificate"'), at: "12m" },
      { series: problem("not-caught-up"), at: "15m" },
    ],
  };
}
