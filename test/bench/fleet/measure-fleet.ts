import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as elapsed } from "node:timers/promises";
import { customResourceDefinition } from "@rstore/operator/internal/api/v1alpha1/custom-resource-definition";
import type { ReplicatedStore } from "@rstore/operator/internal/api/v1alpha1/types";
import { eventually } from "../../cluster/eventually.ts";
import { scratchDirectory } from "../../cluster/reaper.ts";
import { AdminApi } from "../../kubernetes/admin-api.ts";
import { type ApiServer, kubeconfigOf, startApiServer } from "../../kubernetes/api-server.ts";
import { requiredAssets } from "../../kubernetes/assets.ts";
import { Kubectl } from "../../kubernetes/kubectl.ts";
import { OperatorProcess } from "../../kubernetes/operator-process.ts";
import { buildPrograms } from "../../kubernetes/programs.ts";
import { Latencies } from "../percentiles.ts";
import { cpuSeconds, rssAnonBytes } from "../process-usage.ts";
import type { Row } from "../report.ts";
import { PlayedMembers } from "./members.ts";
import { RequestCount } from "./request-count.ts";
import { keepPods, makeNamespaces, makeStore, membersOf, placeOfStore } from "./stores.ts";

export interface FleetOptions {
  readonly stores: number;
  /** Requests are counted for this many seconds. */
  readonly atRest: number;
  readonly edits: number;
  readonly onProgress: (line: string) => void;
}

const madeAtOnce = 10;
const verbs = ["get", "list", "watch", "update", "patch", "create"] as const;
const mebibyte = 1024 * 1024;
const patience = { timeoutMs: 600_000, intervalMs: 1_000 };

/** Measures the load of an operator with many healthy stores. The API server is real and the members are simulated. */
export async function measureFleet(options: FleetOptions): Promise<readonly Row[]> {
  const folder = scratchDirectory("fleet");
  const audit = { user: "operator", token: "test-operator", file: join(folder, "audit.log") };
  const server = await startApiServer(requiredAssets(), { audit });
  const api = new AdminApi(server);
  const ends: (() => void | Promise<void>)[] = [() => server.stop(), () => api.close()];
  try {
    await makeStores(server, api, options);
    const played = membersOf(options.stores);
    const members = new PlayedMembers(played);
    ends.unshift(() => members.stop());
    await members.start();
    const kubeconfig = join(folder, "operator.kubeconfig");
    writeFileSync(kubeconfig, kubeconfigOf(server.url, audit.token));
    const operator = await OperatorProcess.start({
      program: (await buildPrograms()).operator,
      kubeconfig,
      flags: ["--replica-repository=rstore-replica", "--replica-version=0.1.0"],
      podNamespace: "default",
      podName: "operator",
      cacheFolder: join(folder, "compiled"),
      logFile: join(folder, "operator.log"),
    });
    ends.unshift(() => operator.kill());
    const startMs = performance.now();
    const addresses = new Map(played.map(({ name, address }) => [name, address]));
    const areRunning = async () => (await keepPods(api, addresses)) === played.length;
    await eventually("every pod to run", areRunning, patience);
    await eventually("every store to be Healthy", () => areHealthy(api, options), patience);
    options.onProgress(`all are Healthy after ${Math.round((performance.now() - startMs) / 1000)} s`);
    // The operator reads corrected objects once more, which must not be counted.
    await elapsed(30_000);
    const rest = await measureRest(operator.pid, audit.file, options);
    // The server has closed connections that were idle for this long.
    const editor = new AdminApi(server);
    ends.unshift(() => editor.close());
    return [{ stores: options.stores, ...rest, ...(await measureEdits(editor, options)) }];
  } finally {
    for (const end of ends) await end();
  }
}

async function makeStores(server: ApiServer, api: AdminApi, options: FleetOptions): Promise<void> {
  const kubectl = new Kubectl(server);
  await kubectl.apply(customResourceDefinition());
  await kubectl.waitForDefinition("replicatedstores.rstore.dev");
  await makeNamespaces(api, options.stores);
  for (let from = 0; from < options.stores; from += madeAtOnce) {
    const count = Math.min(madeAtOnce, options.stores - from);
    await Promise.all(Array.from({ length: count }, (_, at) => makeStore(api, from + at)));
  }
  options.onProgress(`made ${options.stores} stores`);
}

async function areHealthy(api: AdminApi, { stores }: FleetOptions): Promise<boolean> {
  const all = (await api.list("replicatedstores")) as readonly unknown[] as ReplicatedStore[];
  const others = all.filter(({ status }) => status?.summary !== "Healthy");
  if (others.length > 0)
    throw new Error(
      `${others.length} of ${stores} stores are not healthy: ${JSON.stringify(others[0]?.status)}`,
    );
  return true;
}

async function measureRest(pid: number, auditFile: string, { atRest }: FleetOptions): Promise<Row> {
  const requests = new RequestCount(auditFile);
  const cpuBefore = cpuSeconds(pid);
  const startMs = performance.now();
  await elapsed(atRest * 1_000);
  const tookSeconds = (performance.now() - startMs) / 1_000;
  const counts = requests.read();
  const perSecond = verbs.map((verb) => [`${verb}/s`, (counts.get(verb) ?? 0) / tookSeconds]);
  return {
    ...Object.fromEntries(perSecond),
    "cpu %": (100 * (cpuSeconds(pid) - cpuBefore)) / tookSeconds,
    "RssAnon MiB": Math.round(rssAnonBytes(pid) / mebibyte),
  };
}

/** Measures the time from an edit of a store's spec until the operator has updated the store's objects. */
async function measureEdits(api: AdminApi, { stores, edits }: FleetOptions): Promise<Row> {
  const latencies = new Latencies();
  for (let at = 0; at < edits; at += 1) {
    const place = placeOfStore((at * 37) % stores);
    const annotations = { "example.com/edit": String(at) };
    const startMs = performance.now();
    await api.patch("replicatedstores", place, { spec: { service: { annotations } } });
    await eventually(
      `the Service of ${place.name} to follow`,
      async () =>
        (await api.read("services", place))?.metadata?.annotations?.["example.com/edit"] === String(at),
      { timeoutMs: 60_000, intervalMs: 5 },
    );
    latencies.add(performance.now() - startMs);
  }
  const [p50, p99] = latencies.percentiles([0.5, 0.99]);
  return { "edit p50 ms": p50!, "edit p99 ms": p99! };
}
