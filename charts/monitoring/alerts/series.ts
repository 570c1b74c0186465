/** Labels of the store in the alerts' test cases. */
const testStore = 'namespace="shop",store="carts"';
export const storeLabels = { namespace: "shop", store: "carts" } as const;

export function testReplica(slot: number): string {
  return `${testStore},replica="carts-${slot}"`;
}

export function replicaLabels(slot: number) {
  return { ...storeLabels, replica: `carts-${slot}` };
}

/** In the text of an alert. Replicas outside of Kubernetes have no namespace. */
const inNamespace = "{{ with $labels.namespace }}{{ . }}/{{ end }}";
export const aStore = `${inNamespace}{{ $labels.store }}`;
export const aReplica = `${inNamespace}{{ $labels.replica }}`;

export const byStore = "by (namespace, store)";
export const byReplica = "by (namespace, store, replica)";

/** From kube-state-metrics. A pod keeps the code until its process ends again. */
export const exitCode = "kube_pod_container_status_last_terminated_exitcode";

/** Gives series of kube-state-metrics, which knows the pod and not the store, the labels of a replica. */
export function replicasOfPods(series: string): string {
  return (
    `max ${byReplica} (label_replace(${series}, "replica", "$1", "pod", "(.+)") ` +
    `* on (namespace, replica) group_left (store) max ${byReplica} (up{job="rstore"} * 0 + 1))`
  );
}

/** One series of the store as a whole. */
export function ofStore(metric: string, values: string, more = ""): Record<string, string> {
  return { [`${metric}{${testStore}${more}}`]: values };
}

/** One series for each replica, from slot 0 on. */
export function ofReplicas(metric: string, values: readonly string[], more = ""): Record<string, string> {
  return Object.fromEntries(values.map((value, slot) => [`${metric}{${testReplica(slot)}${more}}`, value]));
}

/**
 * A histogram's buckets in promtool's notation: `perMinute` observations in each bucket up to and including its
 * bound.
 */
export function histogram(
  metric: string,
  labels: string,
  perMinute: Readonly<Record<string, number>>,
): Record<string, string> {
  const series: Record<string, string> = {};
  let sum = 0;
  const bounds = Object.keys(perMinute).sort((a, b) => Number(a) - Number(b));
  for (const bound of bounds) {
    sum += perMinute[bound]!;
    series[`${metric}_bucket{${labels},le="${bound}"}`] = `0+${sum}x60`;
  }
  series[`${metric}_bucket{${labels},le="+Inf"}`] = `0+${sum}x60`;
  return series;
}
