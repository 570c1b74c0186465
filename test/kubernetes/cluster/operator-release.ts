import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import type { ImageName } from "./environment.ts";
import {
  type KubeCluster,
  operatorNamespace,
  operatorSelector,
  releaseName as release,
} from "./kube-cluster.ts";

const chartFolder = fileURLToPath(new URL("../../../charts/rstore", import.meta.url));

/** The Helm release that all tests share. */
export class OperatorRelease {
  readonly cluster: KubeCluster;
  #current: Promise<void> | undefined;

  constructor(cluster: KubeCluster) {
    this.cluster = cluster;
  }

  /** Installs this checkout, or upgrades to it. */
  install(): Promise<void> {
    const { operatorImage, replicaImage } = this.cluster.environment;
    // Renders dashboards only: the cluster has no definitions of PodMonitor and PrometheusRule.
    const more = ["--set", "monitoring.enabled=true"];
    this.#current = this.#install(chartFolder, operatorImage, replicaImage, more);
    return this.#current;
  }

  /** Installs this checkout if no earlier test has done so. */
  ensureCurrent(): Promise<void> {
    return this.#current ?? this.install();
  }

  /** Installs the earlier chart and images. */
  async installBefore(): Promise<void> {
    const { chart, operatorImage, replicaImage } = this.cluster.environment.before;
    if (chart !== undefined) {
      await this.#install(chart, operatorImage, replicaImage);
      return;
    }
    console.warn(
      "NOT FROM AN EARLIER VERSION: RSTORE_CHART_BEFORE is not set; this one is upgraded to itself",
    );
    const folder = mkdtempSync(join(tmpdir(), "rstore-chart-"));
    try {
      cpSync(chartFolder, folder, { recursive: true });
      const file = join(folder, "Chart.yaml");
      const text = readFileSync(file, "utf8");
      writeFileSync(file, text.replace(/^(version|appVersion): .*/gm, "$1: 0.0.1"));
      await this.#install(folder, operatorImage, replicaImage);
    } finally {
      rmSync(folder, { recursive: true });
    }
  }

  test(): Promise<string> {
    return this.cluster.helm("test", release, "-n", operatorNamespace, "--timeout", "180s");
  }

  /** Runs `check` without an operator. Reinstalls it even if `check` fails, because later tests need it. */
  async whileUninstalled(check: () => Promise<void>): Promise<void> {
    try {
      await this.cluster.helm("uninstall", release, "-n", operatorNamespace, "--wait", "--timeout", "180s");
      await check();
    } finally {
      await this.install();
    }
  }

  /** The last lines of the log of each operator. Never rejects. */
  logs(): Promise<string> {
    const args = ["logs", "-n", operatorNamespace, "--selector", operatorSelector, "--prefix", "--tail=60"];
    return this.cluster.kubectl.run(...args).catch(String);
  }

  async #install(
    folder: string,
    operatorImage: ImageName,
    replicaImage: ImageName,
    more: readonly string[] = [],
  ): Promise<void> {
    const all = this.#arguments(folder, operatorImage, replicaImage);
    await this.cluster.helm("upgrade", "--install", ...all, ...more, "--create-namespace");
  }

  #arguments(folder: string, operatorImage: ImageName, replicaImage: ImageName): readonly string[] {
    const values = {
      "image.repository": operatorImage.repository,
      "image.tag": operatorImage.tag,
      "replicaImage.repository": replicaImage.repository,
      "replicaImage.tag": replicaImage.tag,
    };
    const settings = Object.entries(values).flatMap(([name, value]) => ["--set-string", `${name}=${value}`]);
    return [
      release,
      folder,
      ...["-n", operatorNamespace],
      ...settings,
      // A second operator takes over when a node is lost.
      ...["--set", "replicas=2"],
      // Without a CPU request the operator starves beside the stores on two cores.
      ...["--set", "resources.requests.cpu=300m"],
      ...["--wait", "--timeout", "180s"],
    ];
  }
}
