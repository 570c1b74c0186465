import { execFile } from "node:child_process";
import { once } from "node:events";
import type { IncomingMessage } from "node:http";
import { get } from "node:https";
import { text } from "node:stream/consumers";
import { promisify } from "node:util";
import { kind, plural } from "@rstore/operator/internal/api/v1alpha1/custom-resource-definition";
import { createKubeClient, type KubeClient } from "@rstore/operator/internal/kube/kube-client";
import { kubeConfigFromEnvironment } from "@rstore/operator/internal/kube/kube-config";
import type { KubernetesObject, V1Lease, V1Node, V1Pod } from "@rstore/operator/internal/kube/objects";
import { Kubectl } from "../kubectl.ts";
import { clusterEnvironment, type Environment } from "./environment.ts";

const exec = promisify(execFile);

/** Namespace and name of the operator's release. */
export const releaseName = "rstore";
export const operatorNamespace = "rstore-system";
export const operatorSelector = "app.kubernetes.io/name=rstore-operator";

const testLabel = "rstore.dev/test";

/** The cluster under test, with uncached reads. */
export class KubeCluster {
  readonly environment: Environment = clusterEnvironment();
  readonly kubectl = new Kubectl({ kubectl: "kubectl", kubeconfig: this.environment.kubeconfig });
  readonly #config = kubeConfigFromEnvironment();
  readonly client: KubeClient = createKubeClient(this.#config, {
    fieldManager: "rstore-test",
    plurals: { [kind]: plural },
  });

  /** When a test last deleted the operator, by `performance.now()`. */
  operatorDeletedMs = Number.NEGATIVE_INFINITY;

  async helm(...args: readonly string[]): Promise<string> {
    const { stdout } = await exec("helm", [...args], { maxBuffer: 16 * 1024 * 1024 });
    return stdout;
  }

  /** Like `kubectl get --raw`, whose start is too costly for a poll. */
  async getRaw(path: string): Promise<string> {
    const options = {};
    await this.#config.applyToHTTPSOptions(options);
    const call = get(`${this.#config.getCurrentCluster()?.server}${path}`, options);
    const [response] = (await once(call, "response")) as [IncomingMessage];
    const body = await text(response);
    if (response.statusCode !== 200) throw new Error(`GET ${path}: ${response.statusCode}: ${body}`);
    return body;
  }

  async nodes(): Promise<readonly string[]> {
    const { items } = await this.client.list<V1Node>({ apiVersion: "v1", kind: "Node" }, {});
    return items.map(({ metadata }) => metadata?.name ?? "").sort();
  }

  async createNamespace(name: string): Promise<void> {
    await this.client.apply<KubernetesObject>({
      apiVersion: "v1",
      kind: "Namespace",
      // Stores must comply with the strictest pod security level.
      metadata: { name, labels: { "pod-security.kubernetes.io/enforce": "restricted", [testLabel]: "true" } },
    });
  }

  async deleteNamespace(name: string): Promise<void> {
    await this.kubectl.run("delete", "namespace", name, "--wait=false", "--ignore-not-found");
  }

  /** Deletes the leftovers of earlier runs, too. */
  async deleteTestNamespaces(): Promise<void> {
    await this.kubectl.run("delete", "namespace", "-l", testLabel, "--timeout=300s");
  }

  async pods(namespace: string, labelSelector: string): Promise<readonly V1Pod[]> {
    const { items } = await this.client.list<V1Pod>(
      { apiVersion: "v1", kind: "Pod" },
      { namespace, labelSelector },
    );
    return items;
  }

  /** Deletes the pod of the leader, so that another operator takes over. */
  async deleteOperator(): Promise<void> {
    const lease = { apiVersion: "coordination.k8s.io/v1", kind: "Lease" };
    const found = await this.client.read<V1Lease>({
      ...lease,
      namespace: operatorNamespace,
      name: releaseName,
    });
    const pod = found?.spec?.holderIdentity?.split("_")[0];
    const which = pod === undefined || pod === "" ? ["-l", operatorSelector] : [pod];
    await this.kubectl.run(
      ...["delete", "pod", "-n", operatorNamespace, "--wait=false", "--ignore-not-found"],
      ...which,
    );
    this.operatorDeletedMs = performance.now();
  }

  /**
   * Returns undefined if the environment has no such command.
   * @param command such as `cut`
   */
  async nodeFault(command: string, node: string): Promise<void> {
    const { nodeFaults } = this.environment;
    if (nodeFaults === undefined) throw new Error("RSTORE_NODE_FAULTS is not set");
    const number = /(\d+)$/.exec(node)?.[1];
    if (number === undefined) throw new Error(`the name of node ${node} has no number`);
    await exec(nodeFaults, [command, number], { timeout: 60_000 });
  }
}
