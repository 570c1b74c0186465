import { join } from "node:path";
import { setTimeout as timer } from "node:timers/promises";
import type { V1Pod } from "@rstore/operator/internal/kube/objects";
import { removeScratch, scratchDirectory } from "../cluster/reaper.ts";
import { replaceFile } from "../cluster/replace-file.ts";

const intervalMs = 1_000;

/**
 * Replaces Prometheus' own discovery of pods, which Debian's build does not contain. It writes a target for each port
 * of each pod with an address, with the same labels as the discovery.
 */
export class PodDiscovery {
  readonly #folder = scratchDirectory("discovery");
  readonly #list: () => Promise<readonly V1Pod[]>;
  readonly #running: Promise<void>;
  #isStopped = false;

  constructor(list: () => Promise<readonly V1Pod[]>) {
    this.#list = list;
    this.#running = this.#keep();
  }

  /** A file for `file_sd_configs`. */
  get file(): string {
    return join(this.#folder, "pods.json");
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#running;
    removeScratch(this.#folder);
  }

  async #keep(): Promise<void> {
    let written = "";
    while (!this.#isStopped) {
      // If the request fails, the present targets are kept.
      const pods = await this.#list().catch(() => undefined);
      const text = pods === undefined ? written : JSON.stringify(pods.flatMap(targetsOf));
      if (text !== written) {
        replaceFile(this.file, text);
        written = text;
      }
      await timer(intervalMs);
    }
  }
}

function targetsOf({ metadata, spec, status }: V1Pod): readonly object[] {
  const ip = status?.podIP;
  if (ip === undefined) return [];
  const meta = "__meta_kubernetes_";
  const marks = [
    ...Object.entries(metadata?.labels ?? {}).map(([name, value]) => [podLabel(name), value]),
    ...Object.entries(metadata?.annotations ?? {}).map(([name, value]) => [podAnnotation(name), value]),
  ];
  return (spec?.containers ?? []).flatMap(({ name: container, ports = [] }) =>
    ports.map(({ name = "", containerPort }) => ({
      targets: [`${ip}:${containerPort}`],
      labels: {
        ...Object.fromEntries(marks),
        [`${meta}namespace`]: metadata?.namespace ?? "",
        [`${meta}pod_name`]: metadata?.name ?? "",
        [`${meta}pod_container_name`]: container,
        [`${meta}pod_container_port_name`]: name,
      },
    })),
  );
}

/** The name that the discovery gives to a label of the pod. */
export function podLabel(name: string): string {
  return `__meta_kubernetes_pod_label_${sanitized(name)}`;
}

function podAnnotation(name: string): string {
  return `__meta_kubernetes_pod_annotation_${sanitized(name)}`;
}

function sanitized(name: string): string {
  return name.replaceAll(/[^a-zA-Z0-9_]/g, "_");
}
