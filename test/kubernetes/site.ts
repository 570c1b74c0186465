import { writeFileSync } from "node:fs";
import { join } from "node:path";
import type {
  ConditionType,
  ReplicatedStore,
  ReplicatedStoreSpec,
  ReplicatedStoreStatus,
} from "@rstore/operator/internal/api/v1alpha1/types";
import type { V1PersistentVolumeClaim, V1Pod } from "@rstore/operator/internal/kube/objects";
import { formatId } from "@rstore/proto/words/ids";
import { expect } from "vitest";
import { eventually } from "../cluster/eventually.ts";
import { clusterAt, maintenanceAt } from "../cluster/services.ts";
import { ApiProxy } from "./api-proxy.ts";
import { kubeconfigOf } from "./api-server.ts";
import { Audit } from "./audit.ts";
import { type Release, renderChart } from "./chart.ts";
import { OperatorInProcess } from "./operator-in-process.ts";
import { OperatorProcess } from "./operator-process.ts";
import type { World } from "./world.ts";

/** For two cores under load. */
export const settleMs = 240_000;

/** The stores of these tests mostly wait. Fewer heartbeats save processor time meanwhile. */
const fewHeartbeats = { heartbeatIntervalSeconds: 0.2 };

interface RenderedDeployment {
  readonly spec: {
    readonly template: { readonly spec: { readonly containers: readonly { args: string[] }[] } };
  };
}

/** A connection of operators to the API server. */
export interface Way {
  readonly proxy: ApiProxy;
  readonly audit: Audit;
  readonly kubeconfig: string;
}

interface SiteParts {
  readonly flags: readonly string[];
  readonly token: string;
}

export interface SiteOptions {
  /** Values of the chart. watchNamespaces is the namespace of the site. */
  readonly values?: object;
  /** false: the test itself ensures that one operator runs at a time, so that the next one starts at once. */
  readonly leaderElection?: boolean;
}

/**
 * A namespace with the installed chart, as far as an API server alone allows: the operator is a process with the
 * chart's flags and the rights of its ServiceAccount.
 */
export class Site {
  readonly world: World;
  readonly namespace: string;
  readonly store = "demo";
  readonly release: Release;
  readonly #flags: readonly string[];
  readonly #token: string;
  readonly #ways: Way[] = [];
  readonly #acknowledged: string[] = [];
  /** Stops what runs here. */
  readonly #ends: (() => Promise<void>)[] = [];

  private constructor(world: World, release: Release, parts: SiteParts) {
    this.world = world;
    this.release = release;
    this.namespace = release.namespace;
    this.#flags = parts.flags;
    this.#token = parts.token;
  }

  /** Checks of the operators that use the default connection. */
  get audit(): Audit {
    return this.#ways[0]!.audit;
  }

  /** Cleans up after success and failure. Fails if a call of an operator broke a rule. */
  static async use(
    world: World,
    namespace: string,
    options: SiteOptions,
    test: (site: Site) => Promise<void>,
  ) {
    const site = await Site.#create(world, namespace, options);
    const outcome = await Promise.allSettled([test(site)]);
    const closed = await Promise.allSettled([site.#close()]);
    for (const result of [...outcome, ...closed]) if (result.status === "rejected") throw result.reason;
    expect(site.#ways.flatMap(({ audit }) => audit.faults)).toEqual([]);
  }

  static async #create(world: World, namespace: string, options: SiteOptions): Promise<Site> {
    const { values = {}, leaderElection = false } = options;
    const release: Release = {
      name: `rstore-${namespace}`,
      namespace,
      values: {
        watchNamespaces: [namespace],
        leaderElection: { enabled: leaderElection, leaseSeconds: 15 },
        logLevel: "debug",
        ...values,
      },
    };
    const { kubectl } = world;
    await kubectl.apply(restrictedNamespace(namespace));
    await kubectl.applyText(await renderChart(release, "service-account.yaml", "rbac.yaml"));
    const deployment = await renderChart(release, "deployment.yaml");
    const { spec } = await kubectl.parse<RenderedDeployment>(deployment);
    const flags = spec.template.spec.containers[0]!.args;
    const token = await kubectl.run("create", "token", release.name, "-n", namespace, "--duration=2h");
    const site = new Site(world, release, { flags, token: token.trim() });
    await site.addWay();
    return site;
  }

  /** Adds a connection with its own proxy and checks. */
  async addWay(): Promise<Way> {
    const proxy = await ApiProxy.start(this.world.server);
    const way = {
      proxy,
      audit: new Audit(proxy, this.world.rights),
      kubeconfig: this.#writeKubeconfig(proxy),
    };
    this.#ways.push(way);
    return way;
  }

  #writeKubeconfig(proxy: ApiProxy): string {
    const file = join(this.world.logs, `${this.namespace}-${this.#ways.length}.kubeconfig`);
    writeFileSync(file, kubeconfigOf(proxy.url, this.#token));
    return file;
  }

  /** Runs an operator in the process of the tests, with its own connection. */
  async runOperator(way: Way): Promise<OperatorInProcess> {
    const { namespace } = this;
    const operator = new OperatorInProcess({
      namespace,
      kubeconfig: way.kubeconfig,
      proxy: way.proxy,
      logFile: this.world.logFile(`${namespace}-in-process`),
    });
    this.#ends.push(() => operator.cut());
    await operator.start();
    return operator;
  }

  /** Starts an operator beside the running ones. */
  async startOperator(
    name = "operator",
    way = this.#ways[0]!,
    program = this.world.programs.operator,
  ): Promise<OperatorProcess> {
    const operator = await OperatorProcess.start({
      program,
      kubeconfig: way.kubeconfig,
      flags: this.#flags,
      podNamespace: this.namespace,
      podName: name,
      cacheFolder: this.world.compileCache,
      logFile: this.world.logFile(`${this.namespace}-${name}`),
    });
    this.#ends.push(() => operator.kill());
    return operator;
  }

  async apply(spec: ReplicatedStoreSpec): Promise<void> {
    await this.world.kubectl.apply({
      apiVersion: "rstore.dev/v1alpha1",
      kind: "ReplicatedStore",
      metadata: { name: this.store, namespace: this.namespace },
      spec: { storage: { size: "1Gi", storageClassName: "standard" }, raft: fewHeartbeats, ...spec },
    });
  }

  async scale(replicas: number): Promise<void> {
    const count = `--replicas=${replicas}`;
    await this.world.kubectl.run("scale", `rstore/${this.store}`, "-n", this.namespace, count);
  }

  async read(): Promise<ReplicatedStore> {
    const place = { namespace: this.namespace, name: this.store };
    const found = await this.world.admin.read("replicatedstores", place);
    if (found === undefined) throw new Error(`${this.namespace}/${this.store} is gone`);
    return found as unknown as ReplicatedStore;
  }

  /** Waits until the store has its size and is settled. */
  settled(replicas: number, timeoutMs = settleMs): Promise<ReplicatedStoreStatus> {
    const what = `${this.namespace} to settle at ${replicas}`;
    return eventually(what, async () => statusOfSettled(await this.read(), replicas), { timeoutMs });
  }

  /** Waits until the store has this number of voters and no other members. Replicas may be down. */
  async membersAre(replicas: number): Promise<void> {
    await eventually(
      `${this.namespace} to have ${replicas} voters`,
      async () => {
        const { members = [] } = (await this.read()).status ?? {};
        const voters = members.filter(({ role }) => role === "Leader" || role === "Follower");
        return voters.length === replicas && members.length === replicas;
      },
      { timeoutMs: settleMs },
    );
  }

  /** By slot. */
  async pods(): Promise<readonly V1Pod[]> {
    const pods = await this.world.admin.list<V1Pod>("pods", this.namespace);
    return [...pods].sort((a, b) => (a.metadata!.name! < b.metadata!.name! ? -1 : 1));
  }

  async claims(): Promise<readonly V1PersistentVolumeClaim[]> {
    const claims = await this.world.admin.list<V1PersistentVolumeClaim>(
      "persistentvolumeclaims",
      this.namespace,
    );
    return [...claims].sort((a, b) => (a.metadata!.name! < b.metadata!.name! ? -1 : 1));
  }

  /** Writes through any replica. `expectWhole` checks that the write is kept. */
  async write(key: string): Promise<void> {
    await eventually(`a write of ${key}`, () => this.#put(key), { timeoutMs: settleMs, intervalMs: 200 });
    this.#acknowledged.push(key);
  }

  async #put(key: string): Promise<boolean> {
    for (const url of await this.#clientUrls()) {
      const body = JSON.stringify(key);
      const headers = { "content-type": "application/json" };
      const signal = AbortSignal.timeout(3000);
      const answer = await fetch(`${url}/key/${key}`, { method: "PUT", body, headers, signal }).catch(
        () => undefined,
      );
      if (answer?.ok === true) return true;
    }
    return false;
  }

  async #clientUrls(): Promise<readonly string[]> {
    const pods = await this.pods();
    return pods.flatMap(({ status }) => (status?.podIP === undefined ? [] : [`http://${status.podIP}:4001`]));
  }

  /** The store has its size and one cluster, status agrees with the leader, and every acknowledged write is there. */
  async expectWhole(replicas: number): Promise<ReplicatedStoreStatus> {
    const status = await this.settled(replicas);
    const pods = await this.pods();
    expect(pods.map(({ metadata }) => metadata?.name)).toEqual(
      Array.from({ length: replicas }, (_, slot) => `${this.store}-${slot}`),
    );
    const urls = await this.#clientUrls();
    const headers = await Promise.all(urls.map(async (url) => (await maintenanceAt(url).status({})).header!));
    expect(new Set(headers.map(({ clusterId }) => formatId(clusterId)))).toEqual(new Set([status.clusterId]));
    expect(status.members?.map(({ id }) => id).sort()).toEqual(
      headers.map(({ memberId }) => formatId(memberId)).sort(),
    );
    const [url] = urls;
    const { members, joint } = await clusterAt(url!).listMembers({});
    expect(joint).toBe(false);
    expect(members.map(({ id }) => formatId(id)).sort()).toEqual(status.members?.map(({ id }) => id).sort());
    for (const key of this.#acknowledged) expect((await fetch(`${url}/key/${key}`)).status, key).toBe(200);
    return status;
  }

  /** Stops everything and deletes the namespace. */
  async #close(): Promise<void> {
    await Promise.all(this.#ends.map((end) => end()));
    const { kubectl } = this.world;
    const patch = ["--type=merge", "-p", '{"metadata":{"finalizers":null}}'];
    await kubectl.run("patch", "rstore", this.store, "-n", this.namespace, ...patch).catch(() => {});
    await kubectl.run("delete", "namespace", this.namespace, "--timeout=60s", "--ignore-not-found");
    await Promise.all(this.#ways.map(({ proxy }) => proxy.stop()));
  }
}

/** A namespace that accepts only pods of the restricted security level. */
export function restrictedNamespace(name: string): object {
  const labels = {
    "pod-security.kubernetes.io/enforce": "restricted",
    "pod-security.kubernetes.io/warn": "restricted",
  };
  return { apiVersion: "v1", kind: "Namespace", metadata: { name, labels } };
}

/** Throws with the difference from a settled store. */
function statusOfSettled({ metadata, status }: ReplicatedStore, replicas: number): ReplicatedStoreStatus {
  if (status === undefined) throw new Error("there is no status");
  const conditions: Record<ConditionType, string> = {
    Available: "True",
    Progressing: "False",
    Degraded: "False",
  };
  for (const [type, wanted] of Object.entries(conditions)) {
    const condition = status.conditions?.find((candidate) => candidate.type === type);
    if (condition?.status !== wanted)
      throw new Error(`${type} is ${condition?.status}: ${condition?.reason}, ${condition?.message}`);
  }
  if (status.observedGeneration !== metadata.generation) throw new Error("status is of an older spec");
  if (status.change !== undefined) throw new Error(`under way: ${status.change.reason}`);
  const voters = status.members?.filter(({ role }) => role === "Leader" || role === "Follower") ?? [];
  if (voters.length !== replicas || status.members?.length !== replicas)
    throw new Error(`${voters.length} of ${status.members?.length} members vote`);
  if (status.scaleOut !== undefined || status.replicas !== replicas) throw new Error("pods are being ended");
  if (status.ready !== `${replicas}/${replicas}`) throw new Error(`ready is ${status.ready}`);
  return status;
}
