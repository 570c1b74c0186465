import { secondsOf, type Timing } from "../timing.ts";
import type { Alert } from "./alert.ts";
import { aStore, byReplica, byStore, ofReplicas, ofStore, storeLabels, testReplica } from "./series.ts";

const up = 'up{job="rstore"}';
const info = "rstore_operator_store_info";
const leads = "rstore_operator_is_leader";
const condition = "rstore_operator_store_condition";

const conditionIs = (name: string, status: string, values: string) =>
  ofStore(condition, values, `,condition="${name}",status="${status}"`);

const clusterIs = (id: string, values: string) => ofStore(info, values, `,cluster="${id}"`);

/** Whether a store as a whole serves, and keeps serving. */
export function storeAlerts(timing: Timing): Alert[] {
  return [
    storeDown(timing),
    noLeader(timing),
    severalLeaders(timing),
    oneLossFromOutage(timing),
    leaderChangesOften(timing),
    storeDegraded(timing),
    changeStalled(timing),
    backupLate(timing),
  ];
}

function storeDown(timing: Timing): Alert {
  const gone =
    `count ${byStore} (last_over_time(${up}[${timing.duration("1h")}])) ` +
    `unless on (namespace, store) ${up} == 1`;
  const scraped = (...values: string[]) => ofReplicas("up", values, ',job="rstore"');
  const allGone = scraped("1x2 stale", "0x2 stale", "1x3 stale");
  const otherStore = { [`${info}{namespace="shop",store="other",cluster="bb"}`]: "1x30" };
  return {
    name: "RstoreStoreDown",
    severity: "critical",
    // A pod that was deleted or waits for a node is no target of Prometheus. Only the operator knows whether its store
    // was deleted, too. Stores that are not scraped are judged by the operator alone.
    expr:
      `sum ${byStore} (${up}) == 0 ` +
      `or (${gone}) and on (namespace, store) ${info} ` +
      `or (${gone}) unless on () ${leads} == 1 ` +
      `or max ${byStore} (${condition}{condition="Available",status="False"}) == 1 ` +
      `unless on (namespace, store) (${info}{cluster=""} or ${up} == 1)`,
    for: timing.duration("1m"),
    summary: `${aStore} is down`,
    description: `No replica of ${aStore} can be scraped, or the operator reports that none is available.`,
    fires: [
      { series: { ...scraped("0x10", "0x10", "1x2 0x8"), ...otherStore }, at: "5m", labels: storeLabels },
      { series: { ...allGone, ...clusterIs("aa", "1x30") }, at: "20m", labels: storeLabels },
      { series: allGone, at: "20m", labels: storeLabels },
      {
        series: { ...conditionIs("Available", "False", "1x20"), ...clusterIs("aa", "1x20") },
        at: "5m",
        labels: storeLabels,
      },
    ],
    quiet: [
      { series: scraped("0x10", "0x10", "1x10"), at: "5m" },
      { series: { ...scraped("1x2 stale", "0x2 stale", "1x30"), ...clusterIs("aa", "1x30") }, at: "20m" },
      // The store was deleted, and was the operator's only one.
      { series: { ...allGone, ...clusterIs("aa", "1x3 stale"), [leads]: "1x30" }, at: "20m" },
      // Replicas that answer know best whether there is a leader.
      {
        series: {
          ...scraped("0x10", "0x10", "1x10"),
          ...conditionIs("Available", "False", "1x20"),
          ...clusterIs("aa", "1x20"),
        },
        at: "5m",
      },
      // Not bootstrapped yet.
      { series: { ...conditionIs("Available", "False", "1x20"), ...clusterIs("", "1x20") }, at: "5m" },
    ],
  };
}

function noLeader(timing: Timing): Alert {
  const hasLeader = "rstore_raft_has_leader";
  const uninitialized = (...values: string[]) =>
    ofReplicas("rstore_replica_role", values, ',role="uninitialized"');
  return {
    name: "RstoreNoLeader",
    severity: "critical",
    // A leader that can't be scraped is known to the other replicas. A store whose replicas are all empty was not
    // bootstrapped yet, unless the operator knows its cluster: then all disks are lost.
    expr:
      `max ${byStore} (${hasLeader}) == 0 unless on (namespace, store) ` +
      `(min ${byStore} (max ${byReplica} (rstore_replica_role{role="uninitialized"})) == 1 ` +
      `unless on (namespace, store) ${info}{cluster!=""})`,
    for: timing.duration("1m"),
    summary: `${aStore} has no leader`,
    description:
      `No replica of ${aStore} that can be scraped knows a leader: writes and linearizable reads wait ` +
      "or fail.",
    fires: [
      {
        series: {
          ...ofReplicas(hasLeader, ["0x10", "1x2 0x8", "0x10"]),
          ...uninitialized("1x10", "0x10", "0x10"),
        },
        at: "5m",
        labels: storeLabels,
      },
      {
        series: {
          ...ofReplicas(hasLeader, ["0x10", "0x10", "0x10"]),
          ...uninitialized("1x10", "1x10", "1x10"),
          ...clusterIs("aa", "1x10"),
        },
        at: "5m",
        labels: storeLabels,
      },
    ],
    quiet: [
      { series: ofReplicas(hasLeader, ["0x10", "1x4 0x6", "0x4 1x6"]), at: "5m" },
      { series: ofReplicas(hasLeader, ["1x2 stale", "1x10", "1x10"]), at: "5m" },
      {
        series: {
          ...ofReplicas(hasLeader, ["0x10", "0x10", "0x10"]),
          ...uninitialized("1x10", "1x10", "1x10"),
        },
        at: "5m",
      },
    ],
  };
}

function severalLeaders(timing: Timing): Alert {
  const leads = (values: readonly string[], more?: string) =>
    ofReplicas("rstore_raft_is_leader", values, more);
  return {
    name: "RstoreSeveralLeaders",
    severity: "critical",
    expr: `sum ${byStore} (max ${byReplica} (rstore_raft_is_leader)) > 1`,
    // Prometheus keeps the last value of a pod that has ended for two scrape intervals.
    for: timing.duration("5m"),
    summary: `${aStore} has several leaders`,
    description:
      `{{ $value }} replicas of ${aStore} have reported for five minutes that they lead. A leader that is cut off ` +
      "steps down within seconds.",
    fires: [{ series: leads(["1x10", "1x10", "0x10"]), at: "5m", labels: storeLabels, value: "2" }],
    quiet: [
      { series: leads(["1x4 0x6", "0x4 1x6", "0x10"]), at: "5m" },
      // The leader's pod was deleted.
      { series: leads(["1x5 stale", "0x2 1x8", "0x10"]), at: "5m" },
      // Scraped by two instances of Prometheus.
      {
        series: {
          ...leads(["1x10", "0x10"], ',prometheus_replica="a"'),
          ...leads(["1x10", "0x10"], ',prometheus_replica="b"'),
        },
        at: "5m",
      },
    ],
  };
}

function oneLossFromOutage(timing: Timing): Alert {
  const members = "rstore_raft_configuration_members";
  const removed = 'rstore_replica_role{role="removed"}';
  const noneToLose = ofReplicas("rstore_raft_failures_tolerated", ["0x60"]);
  const voters = (...counts: string[]) => ofReplicas(members, counts, ',kind="voter"');
  return {
    name: "RstoreOneLossFromOutage",
    severity: "critical",
    // A removed replica may still report the members of an old configuration. Stores of one or two never survive a
    // loss: their size is a choice.
    expr:
      `max ${byStore} (rstore_raft_failures_tolerated) == 0 and on (namespace, store) ` +
      `max ${byStore} (${members}{kind="voter"} unless on (namespace, store, replica) ${removed} == 1) > 2`,
    for: timing.duration("5m"),
    summary: `${aStore} is one loss away from an outage`,
    description: `The leader of ${aStore} hears from just a majority of the voters: losing one more stops all writes.`,
    fires: [{ series: { ...noneToLose, ...voters("3x60") }, at: "10m", labels: storeLabels }],
    quiet: [
      { series: { ...noneToLose, ...voters("1x60") }, at: "10m" },
      {
        series: {
          ...noneToLose,
          ...voters("1x60", "3x60"),
          [`rstore_replica_role{${testReplica(1)},role="removed"}`]: "1x60",
        },
        at: "10m",
      },
    ],
  };
}

function leaderChangesOften(timing: Timing): Alert {
  const changes = (...values: string[]) => ofReplicas("rstore_raft_leader_changes_total", values);
  return {
    name: "RstoreLeaderChangesOften",
    severity: "warning",
    // increase() extrapolates to the ends of its range: three changes give a little more than 3.
    expr: `max ${byStore} (floor(increase(rstore_raft_leader_changes_total[${timing.duration("15m")}]))) > 3`,
    summary: `${aStore} changes its leader often`,
    description:
      `The leader of ${aStore} changed {{ $value | printf "%.0f" }} times in 15 minutes; each change stops ` +
      "writes for about a second.",
    fires: [
      { series: changes("0x10 1 2 3 4x7", "0x12 2x8", "0x20"), at: "20m", labels: storeLabels, value: "4" },
    ],
    quiet: [
      { series: changes("0x10 1x10", "0x12 2x8", "0x20"), at: "20m" },
      // A rolling change of three pods. The samples cover only a part of the range, so increase() extrapolates.
      { series: changes("_x10 5 6 7 8x7", "0x20", "0x20"), at: "20m" },
    ],
  };
}

function storeDegraded(timing: Timing): Alert {
  return {
    name: "RstoreStoreDegraded",
    severity: "warning",
    expr:
      `max ${byStore} (${condition}{condition="Degraded",status="True"} ` +
      `or ${condition}{condition="Available",status!="True"}) == 1`,
    for: timing.duration("15m"),
    summary: `${aStore} is degraded`,
    description:
      `The operator has reported for 15 minutes that ${aStore} is not at full strength (Degraded is True, or ` +
      "Available is not). The message of the condition says why.",
    fires: [
      { series: conditionIs("Degraded", "True", "1x30"), at: "20m", labels: storeLabels },
      { series: conditionIs("Available", "Unknown", "1x30"), at: "20m", labels: storeLabels },
      { series: conditionIs("Available", "False", "1x30"), at: "20m", labels: storeLabels },
    ],
    quiet: [
      { series: conditionIs("Degraded", "True", "1x10 0x1 1x20"), at: "20m" },
      {
        series: { ...conditionIs("Available", "True", "1x30"), ...conditionIs("Degraded", "False", "1x30") },
        at: "20m",
      },
    ],
  };
}

function changeStalled(timing: Timing): Alert {
  const started = "rstore_operator_store_change_started_timestamp_seconds";
  const progressing = `${condition}{condition="Progressing",status="True"}`;
  const window = timing.duration("1h");
  const step = (values: string) => ofStore(started, values, ',kind="ChangeMembership"');
  return {
    name: "RstoreChangeStalled",
    severity: "warning",
    // One step that lasts, or a sequence of steps that does not end.
    expr:
      `time() - max by (namespace, store, kind) (${started}) > ${secondsOf("15m")} ` +
      `or on (namespace, store) min ${byStore} (min_over_time(${progressing}[${window}])) * ${secondsOf("1h")} > 0 ` +
      `and on (namespace, store) ${progressing} offset ${window}`,
    summary: `A change of ${aStore} makes no progress`,
    description:
      `The operator has been changing ${aStore} for {{ $value | humanizeDuration }} or longer. The message of the ` +
      "condition Progressing says what it waits for; no other change begins meanwhile.",
    fires: [
      {
        series: step("0x30"),
        at: "20m",
        labels: { ...storeLabels, kind: "ChangeMembership" },
        value: "20m 0s",
      },
      {
        series: conditionIs("Progressing", "True", "1x90"),
        at: "70m",
        labels: storeLabels,
        value: "1h 0m 0s",
      },
    ],
    quiet: [
      { series: step("0x10 600x20"), at: "20m" },
      { series: conditionIs("Progressing", "True", "1x30 0x1 1x60"), at: "70m" },
      // A new store, or a new Prometheus.
      { series: conditionIs("Progressing", "True", "1x90"), at: "50m" },
    ],
  };
}

function backupLate(timing: Timing): Alert {
  const newest = "rstore_operator_store_backup_newest_timestamp_seconds";
  const interval = "rstore_operator_store_backup_interval_seconds";
  const series = (times: string, seconds: string) => ({
    ...ofStore(newest, times),
    ...ofStore(interval, seconds),
  });
  return {
    name: "RstoreBackupLate",
    severity: "critical",
    // The first full copy of a large store takes a while. Until it ends, the time of the newest backup is 0.
    expr:
      `time() - max ${byStore} (${newest}) ` +
      `> on (namespace, store) 2 * max ${byStore} (${interval}) + ${secondsOf("15m")} ` +
      `unless on (namespace, store) (${newest} == 0 unless on (namespace, store) ${newest} offset ${timing.duration("1h")})`,
    for: timing.duration("5m"),
    summary: `${aStore} has no recent backup`,
    description:
      `The newest backup of ${aStore} is {{ $value | humanizeDuration }} old; decades mean that there is none. ` +
      "Later writes would be lost with the whole cluster.",
    fires: [
      { series: series("60x60", "10x60"), at: "30m", labels: storeLabels, value: "29m 0s" },
      // There was never one.
      { series: series("0x100", "10x100"), at: "90m", labels: storeLabels, value: "1h 30m 0s" },
    ],
    quiet: [
      { series: series("0+60x60", "10x60"), at: "30m" },
      { series: series("0x60", "10x60"), at: "50m" },
    ],
  };
}
