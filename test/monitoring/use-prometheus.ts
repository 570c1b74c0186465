import { rulesFile } from "@rstore/charts/render/rules";
import type { Timing } from "@rstore/charts/timing";
import { onTestFinished } from "vitest";
import type { ReplicaProcess } from "../cluster/replica-process.ts";
import { Prometheus } from "./prometheus.ts";

export const storeLabels = { namespace: "shop", store: "carts" } as const;

/** A scrape target with the labels that a PodMonitor would add. */
function targetOf({ name, metricsPort }: ReplicaProcess): object {
  return { targets: [`127.0.0.1:${metricsPort}`], labels: { ...storeLabels, replica: name, pod: name } };
}

/** A Prometheus with the chart's rules that scrapes these replicas until the test ends. */
export async function prometheusForTest(
  replicas: readonly ReplicaProcess[],
  timing: Timing,
): Promise<Prometheus> {
  const scraped = { job_name: "rstore", static_configs: replicas.map(targetOf) };
  const prometheus = await Prometheus.start([scraped], rulesFile(timing));
  onTestFinished(() => prometheus.stop());
  return prometheus;
}
