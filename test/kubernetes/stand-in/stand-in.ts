import { setTimeout as timer } from "node:timers/promises";
import type { V1Node, V1Pod } from "@rstore/operator/internal/kube/objects";
import { scratchDirectory } from "../../cluster/reaper.ts";
import type { AdminApi } from "../admin-api.ts";
import { keepBudgets } from "./budgets.ts";
import { collectGarbage, emptyNamespaces } from "./garbage.ts";
import { Kubelet } from "./kubelet.ts";
import { readObjects } from "./objects.ts";
import type { ReplicaPod } from "./replica-pod.ts";
import { keepStatefulSets } from "./stateful-sets.ts";
import { growVolumes, localClass, releaseVolumes, schedulePods, topologyLabel } from "./volumes.ts";

/** Bounds of the pause between rounds. After a slow round the pause is longer, which leaves processor time for replicas. */
const pauseMinMs = 150;
const pauseMaxMs = 500;
/** A search for garbage reads more objects than all the rest of a round. */
const garbageEveryRounds = 6;

/**
 * Replaces the parts of Kubernetes that an API server alone lacks: controllers of StatefulSets, claims, budgets and
 * namespaces, the scheduler, the garbage collector, and kubelets whose pods are real replicas on the loopback
 * interface.
 */
export class StandIn {
  readonly #api: AdminApi;
  readonly #kubelet: Kubelet;
  readonly #folder: string;
  #running: Promise<void> = Promise.resolve();
  #stopped = false;
  #failure: Error | undefined;

  /** @param program the replica as one JavaScript file */
  constructor(api: AdminApi, program: string) {
    this.#api = api;
    this.#folder = scratchDirectory("stand-in");
    this.#kubelet = new Kubelet(api, this.#folder, program);
  }

  async start(nodes: readonly string[]): Promise<void> {
    for (const name of ["standard", localClass]) await this.addStorageClass(name);
    for (const name of nodes) await this.addNode(name);
    this.#running = this.#keep();
  }

  async addStorageClass(name: string, allowVolumeExpansion = false): Promise<void> {
    const storageClass = {
      metadata: { name },
      provisioner: "rstore.dev/test",
      volumeBindingMode: "WaitForFirstConsumer",
      allowVolumeExpansion,
    };
    await this.#api.create("storageclasses", storageClass);
  }

  async addNode(name: string, labels: Readonly<Record<string, string>> = {}): Promise<void> {
    const metadata = { name, labels: { [topologyLabel]: name, ...labels } };
    await this.#api.create<V1Node>("nodes", { apiVersion: "v1", kind: "Node", metadata });
    await this.setNode(name, "True");
  }

  /** Sets the node's Ready condition to True, or to Unknown after ending everything on it. */
  async setNode(name: string, ready: "True" | "Unknown"): Promise<void> {
    const lastTransitionTime = new Date().toISOString();
    const condition = { type: "Ready", status: ready, lastTransitionTime, reason: "Test", message: "" };
    await this.#api.patch("nodes", { name, subresource: "status" }, { status: { conditions: [condition] } });
    // The API server adds this taint to new nodes.
    await this.#api.patch("nodes", { name }, { spec: { taints: null } });
  }

  replicaOf(pod: V1Pod): ReplicaPod | undefined {
    return this.#kubelet.replicaOf(pod);
  }

  /** Folder of the replicas' logs. */
  get folder(): string {
    return this.#folder;
  }

  /** Rejects if the last round failed. */
  async stop(): Promise<void> {
    this.#stopped = true;
    await this.#running;
    await this.#kubelet.stop();
    if (this.#failure !== undefined) throw this.#failure;
  }

  async #keep(): Promise<void> {
    for (let round = 0; !this.#stopped; round += 1) {
      const beganMs = performance.now();
      try {
        await this.#round();
        if (round % garbageEveryRounds === 0) await collectGarbage(this.#api);
        this.#failure = undefined;
      } catch (error) {
        // The server may answer 429 when it has just begun to serve a resource.
        this.#failure = error as Error;
      }
      await timer(Math.min(Math.max(performance.now() - beganMs, pauseMinMs), pauseMaxMs));
    }
  }

  async #round(): Promise<void> {
    const objects = await readObjects(this.#api);
    await keepStatefulSets(this.#api, objects);
    await schedulePods(this.#api, objects);
    await growVolumes(this.#api, objects);
    await this.#kubelet.keep(objects);
    for (const volume of await releaseVolumes(this.#api, objects)) this.#kubelet.deleteVolume(volume);
    await keepBudgets(this.#api, objects);
    await emptyNamespaces(this.#api);
  }
}
