import type { Timing } from "../timing.ts";
import type { Alert } from "./alert.ts";
import {
  aReplica,
  aStore,
  byReplica,
  byStore,
  histogram,
  ofReplicas,
  replicaLabels,
  storeLabels,
  testReplica,
} from "./series.ts";

const put = ',service="rstore.v1.KvService",method="Put"';
const scan = ',service="rstore.v1.KvService",method="RangeStream"';
const etcdPut = ',service="etcdserverpb.KV",method="Put"';
const healthWatch = ',service="grpc.health.v1.Health",method="Watch"';

function answers(code: string, perMinute: number, call = put): Record<string, string> {
  return ofReplicas("rstore_rpc_requests_total", [`0+${perMinute}x60`], `${call},code="${code}"`);
}

function failedWrites(reason: string, perMinute: number): Record<string, string> {
  return {
    ...ofReplicas("rstore_raft_proposals_committed_total", ["0+98x60"]),
    ...ofReplicas("rstore_raft_proposals_failed_total", [`0+${perMinute}x60`], `,reason="${reason}"`),
  };
}

/** What callers notice. */
export function requestAlerts(timing: Timing): Alert[] {
  return [
    {
      name: "RstoreRequestsFailing",
      severity: "critical",
      expr: "store:rstore_rpc_request_failures:ratio_rate5m > 0.05",
      for: timing.duration("5m"),
      summary: `Requests to ${aStore} fail`,
      description: `{{ $value | humanizePercentage }} of the requests to ${aStore} fail or miss their deadline.`,
      fires: [
        {
          series: {
            ...answers("ok", 90),
            ...answers("unavailable", 10),
            ...answers("ok", 1000, healthWatch),
          },
          at: "20m",
          labels: storeLabels,
          value: "10%",
        },
        {
          series: { ...answers("ok", 80, etcdPut), ...answers("unavailable", 20, etcdPut) },
          at: "20m",
          labels: storeLabels,
          value: "20%",
        },
      ],
      quiet: [
        { series: { ...answers("ok", 90), ...answers("invalid_argument", 10) }, at: "20m" },
        // Each Watch ends by its deadline.
        { series: { ...answers("ok", 90), ...answers("deadline_exceeded", 20, healthWatch) }, at: "20m" },
      ],
    },
    {
      name: "RstoreProposalsFailing",
      severity: "warning",
      expr: "store:rstore_raft_proposals_failed:ratio_rate5m > 0.01",
      for: timing.duration("5m"),
      summary: `Writes of ${aStore} fail`,
      description: `{{ $value | humanizePercentage }} of the writes to ${aStore} fail or miss their deadline.`,
      fires: [{ series: failedWrites("no-leader", 2), at: "20m", labels: storeLabels, value: "2%" }],
      quiet: [{ series: failedWrites("compare-failed", 50), at: "20m" }],
    },
    proposalsStalled(timing),
    requestsSlow(timing),
    requestsRefused(timing),
  ];
}

function proposalsStalled(timing: Timing): Alert {
  const window = timing.duration("2m");
  const pending = ofReplicas("rstore_raft_proposals_pending", ["7x20"]);
  return {
    name: "RstoreProposalsStalled",
    severity: "critical",
    expr:
      `max ${byStore} (min_over_time(rstore_raft_proposals_pending[${window}])) > 0 and on (namespace, store) ` +
      `max ${byStore} (changes(rstore_raft_commit_index[${window}])) == 0`,
    for: timing.duration("1m"),
    summary: `Writes of ${aStore} are stuck`,
    description: `{{ $value }} writes to ${aStore} wait, and nothing was committed for two minutes.`,
    fires: [
      {
        series: { ...pending, ...ofReplicas("rstore_raft_commit_index", ["100x20"]) },
        at: "10m",
        labels: storeLabels,
        value: "7",
      },
    ],
    quiet: [{ series: { ...pending, ...ofReplicas("rstore_raft_commit_index", ["100+1x20"]) }, at: "10m" }],
  };
}

function requestsSlow(timing: Timing): Alert {
  const requests = (perMinute: Readonly<Record<string, number>>, method = put) =>
    histogram("rstore_rpc_request_duration_seconds", `${testReplica(0)}${method}`, perMinute);
  const commits = (perMinute: Readonly<Record<string, number>>) =>
    histogram("rstore_raft_commit_duration_seconds", testReplica(0), perMinute);
  return {
    name: "RstoreRequestsSlow",
    severity: "warning",
    // Where most requests are reads, slow writes show in the commits only.
    expr: "store:rstore_rpc_request_duration_seconds:p99 > 1 or store:rstore_raft_commit_duration_seconds:p99 > 0.5",
    for: timing.duration("10m"),
    summary: `Requests to ${aStore} are slow`,
    description:
      `One in a hundred requests to ${aStore}, or one in a hundred of its commits, takes ` +
      "{{ $value | humanizeDuration }} or longer.",
    fires: [
      { series: requests({ "0.01": 90, "1": 0, "2.5": 10 }), at: "30m", labels: storeLabels, value: "2.35s" },
      { series: commits({ "0.01": 90, "1": 10 }), at: "30m", labels: storeLabels, value: "901ms" },
    ],
    quiet: [
      {
        series: { ...requests({ "0.01": 90, "1": 10 }), ...commits({ "0.01": 90, "0.25": 10 }) },
        at: "30m",
      },
      { series: { ...requests({ "0.01": 90 }), ...requests({ "10": 0, "30": 10 }, scan) }, at: "30m" },
    ],
  };
}

function requestsRefused(timing: Timing): Alert {
  const requests = "rstore_rpc_requests_total";
  const connections = "rstore_rpc_connections_refused_total";
  const window = timing.duration("5m");
  return {
    name: "RstoreRequestsRefused",
    severity: "warning",
    expr:
      `sum ${byReplica} (rate(${requests}{code="resource_exhausted"}[${window}])) / ` +
      `(sum ${byReplica} (rate(${requests}[${window}])) > 0) > 0.01 ` +
      `or sum ${byReplica} (increase(${connections}[${timing.duration("3m")}])) > 0`,
    for: timing.duration("5m"),
    summary: `${aReplica} refuses requests or connections`,
    description:
      `${aReplica} has refused requests (more than 1%) or connections for five minutes, because a limit or the quota ` +
      "is reached.",
    fires: [
      {
        series: { ...answers("ok", 90), ...answers("resource_exhausted", 10) },
        at: "20m",
        labels: replicaLabels(0),
      },
      { series: ofReplicas(connections, ["0+2x30"]), at: "20m", labels: replicaLabels(0) },
    ],
    quiet: [
      { series: { ...answers("ok", 1000), ...answers("resource_exhausted", 5) }, at: "20m" },
      { series: ofReplicas(connections, ["0x10 1x20"]), at: "17m" },
    ],
  };
}
