import { cpSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "vitest";
import { scratchDirectory } from "../../cluster/reaper.ts";
import { chartFolder, helm, renderChart } from "../chart.ts";
import { restrictedNamespace } from "../site.ts";
import type { World } from "../world.ts";

type Json = boolean | number | string | readonly Json[] | { readonly [key: string]: Json };

/** A value other than the default for each setting. */
const changed: { readonly [key: string]: Json } = {
  watchNamespaces: ["chart-one", "chart-two"],
  image: { repository: "registry.example/team/rstore-operator", tag: "1.2.3", pullPolicy: "Always" },
  replicaImage: { repository: "registry.example/team/rstore-replica", tag: "1.2.4" },
  imagePullSecrets: [{ name: "registry" }],
  crds: { install: false },
  rbac: { create: false, readNodes: false, secrets: false },
  serviceAccount: { create: false, name: "operator", annotations: { "example.com/role": "r" } },
  replicas: 2,
  leaderElection: { enabled: false, leaseSeconds: 30 },
  logLevel: "warn",
  runAs: "Platform",
  resources: { requests: { cpu: "100m", memory: "256Mi" }, limits: { memory: "1Gi" } },
  nodeSelector: { "kubernetes.io/os": "linux" },
  affinity: {
    nodeAffinity: {
      requiredDuringSchedulingIgnoredDuringExecution: {
        nodeSelectorTerms: [
          { matchExpressions: [{ key: "kubernetes.io/arch", operator: "In", values: ["amd64"] }] },
        ],
      },
    },
  },
  topologySpreadConstraints: [
    { maxSkew: 2, topologyKey: "topology.kubernetes.io/zone", whenUnsatisfiable: "DoNotSchedule" },
  ],
  tolerations: [{ key: "dedicated", operator: "Equal", value: "store", effect: "NoSchedule" }],
  podAnnotations: { "example.com/note": "x" },
  podLabels: { "example.com/team": "blue" },
  test: { podAnnotations: { "example.org/note": "test" }, podLabels: { team: "test" } },
  monitoring: {
    enabled: true,
    labels: { release: "prometheus" },
    podMonitors: { enabled: false, interval: "30s", scrapeTimeout: "5s", userSecret: "scraper" },
    rules: {
      enabled: false,
      runbookUrl: "https://runbooks.example/rstore",
      labels: { team: "blue" },
      disabled: ["RstoreNoLeader"],
    },
    dashboards: {
      enabled: false,
      label: "dashboards",
      labelValue: "yes",
      annotations: { grafana_folder: "rstore" },
      namespace: "grafana",
    },
  },
};

/** Other values that a setting needs to have an effect. */
const companions: Readonly<Record<string, object>> = {
  "serviceAccount.create": { serviceAccount: { create: false, name: "operator" } },
};

interface Schema {
  readonly properties?: Readonly<Record<string, Schema>>;
}

/** Paths of all leaves, such as `a.b`. */
function leaves({ properties }: Schema, path: readonly string[] = []): readonly string[] {
  if (properties === undefined) return [path.join(".")];
  return Object.entries(properties).flatMap(([key, schema]) => leaves(schema, [...path, key]));
}

function at(path: string): Json | undefined {
  return path
    .split(".")
    .reduce<Json | undefined>((value, key) => (value as Record<string, Json>)?.[key], changed);
}

function nested(path: string, value: Json | undefined): object {
  return path.split(".").reduceRight<unknown>((inner, key) => ({ [key]: inner }), value) as object;
}

const release = { name: "rstore", namespace: "chart" };

export async function lintsClean(): Promise<void> {
  const report = await helm("lint", chartFolder, "--strict");
  expect(report).not.toMatch(/\[(WARNING|ERROR)\]/);
}

/** A parent chart can switch the chart on and off with Helm's usual condition, and give it an alias in camel case. */
export async function worksAsDependency(): Promise<void> {
  const parent = scratchDirectory("parent");
  cpSync(chartFolder, join(parent, "charts", "rstore"), { recursive: true });
  const dependencies = [{ name: "rstore", version: "*", alias: "keyStore", condition: "keyStore.enabled" }];
  const chart = { apiVersion: "v2", name: "platform", version: "1.0.0", dependencies };
  writeFileSync(join(parent, "Chart.yaml"), JSON.stringify(chart));
  const render = (isEnabled: boolean) =>
    helm("template", "shop", parent, "--set", `global.team=a,keyStore.enabled=${isEnabled}`);
  expect(await render(true)).toMatch(/kind: Deployment\nmetadata:\n +name: shop-keystore\n/);
  expect((await render(false)).trim()).toBe("");
}

/** Helm and parent charts set these values. The templates don't read them. */
const valuesOfParents: readonly string[] = ["global", "enabled"];

/** Each value of the schema has an effect on the rendered chart. */
export async function everyValueCounts(): Promise<void> {
  const schema = JSON.parse(readFileSync(join(chartFolder, "values.schema.json"), "utf8")) as Schema;
  const off = await renderChart({ ...release, values: {} });
  const monitored = await renderChart({ ...release, values: { monitoring: { enabled: true } } });
  for (const path of leaves(schema).filter((name) => !valuesOfParents.includes(name))) {
    const value = at(path);
    expect(value, `${path} has no other value in this test`).toBeDefined();
    const [root, ...rest] = path.split(".");
    const ofMonitoring = root === "monitoring" && path !== "monitoring.enabled";
    const values = ofMonitoring
      ? { monitoring: { enabled: true, ...nested(rest.join("."), value) } }
      : (companions[path] ?? nested(path, value));
    expect(await renderChart({ ...release, values }), path).not.toBe(ofMonitoring ? monitored : off);
  }
}

/** The API server accepts the rendered chart without warnings, in namespaces that report unrestricted pods. */
export async function isAccepted(world: World): Promise<void> {
  const { kubectl } = world;
  for (const namespace of [release.namespace, "chart-one", "chart-two"])
    await kubectl.apply(restrictedNamespace(namespace));
  const all = { ...changed, leaderElection: { enabled: true, leaseSeconds: 30 } };
  const made = { ...all, crds: { install: true }, rbac: { create: true, readNodes: true } };
  const account = {
    serviceAccount: { create: true, name: "operator", annotations: { "example.com/role": "r" } },
  };
  // The API server lacks the resources of the Prometheus operator.
  const monitoring = { enabled: true, podMonitors: { enabled: false }, rules: { enabled: false } };
  for (const values of [{ monitoring }, all, { ...made, ...account }]) {
    const text = await renderChart({ ...release, values });
    const flags = ["--dry-run=server", "--validate=strict", "--warnings-as-errors"];
    const report = await kubectl.applyText(text, ...flags);
    expect(report).toMatch(/deployment.apps\/rstore serverside-applied/);
  }
}

/** A rolling update would start the next operator beside one that ignores the lease (E17). */
export async function stopsOperatorWithoutElection({ kubectl, server }: World): Promise<void> {
  const namespace = "chart-election";
  await kubectl.apply(restrictedNamespace(namespace));
  const upgradeFrom = async (leaderElection: object): Promise<string> => {
    const values = { replicas: 0, leaderElection };
    await kubectl.applyText(await renderChart({ ...release, namespace, values }, "deployment.yaml"));
    const cluster = [`--kubeconfig=${server.kubeconfig}`, `--namespace=${namespace}`];
    const flags = ["--dry-run=server", "--take-ownership", "--show-only=templates/deployment.yaml"];
    return helm("template", release.name, chartFolder, ...cluster, ...flags);
  };
  expect(await upgradeFrom({ enabled: false })).toContain("type: Recreate");
  expect(await upgradeFrom({ enabled: true })).toContain("maxUnavailable: 0");
}

/** The operator has no right in such a namespace any more, so the status of its stores can't show the change. */
export async function warnsOfDroppedNamespaces({ kubectl, server }: World): Promise<void> {
  const namespace = "chart-dropped";
  await kubectl.apply(restrictedNamespace(namespace));
  // A refused lookup fails an upgrade, and the owner of a release needs no right to stores.
  const user = "chart-owner";
  const readable =
    "deployments,services,serviceaccounts,roles,rolebindings,clusterroles,clusterrolebindings,crd";
  await kubectl.run("create", "clusterrole", user, "--verb=get", `--resource=${readable}`);
  await kubectl.run("create", "clusterrolebinding", user, `--clusterrole=${user}`, `--user=${user}`);
  const droppedFrom = async (watchNamespaces: string[]) => {
    const values = { replicas: 0, watchNamespaces };
    await kubectl.applyText(await renderChart({ ...release, namespace, values }, "deployment.yaml"));
    const cluster = [
      `--kubeconfig=${server.kubeconfig}`,
      `--kube-as-user=${user}`,
      `--namespace=${namespace}`,
    ];
    const flags = ["--dry-run=server", "--take-ownership", "--set=watchNamespaces={default}"];
    const output = await helm("install", release.name, chartFolder, ...cluster, ...flags);
    return /no longer watches these namespaces: (.*)\./.exec(output)?.[1];
  };
  expect(await droppedFrom(["one", "default", "two"])).toBe("one, two");
  expect(await droppedFrom(["default"])).toBeUndefined();
  expect(await droppedFrom([])).toBe("all except default");
}

export async function refusesValues(values: object, message: RegExp): Promise<void> {
  await expect(renderChart({ ...release, values })).rejects.toThrow(message);
}

export const wrongValues: readonly (readonly [what: string, values: object, message: RegExp])[] = [
  ["a value that does not exist", { replica: 2 }, /additional properties 'replica' not allowed/],
  ["a switch that only a parent chart follows", { enabled: false }, /enabled.*must be true/],
  ["a namespace that is none", { watchNamespaces: ["A_b"] }, /watchNamespaces\/0.*does not match/],
  [
    "one namespace that is no list",
    { watchNamespaces: "default" },
    /watchNamespaces.*got string, want array/,
  ],
  ["a number of operators below 0", { replicas: -1 }, /replicas.*minimum/],
  [
    "a label of pods that the chart sets",
    { podLabels: { "app.kubernetes.io/name": "mine" } },
    /podLabels\/app.kubernetes.io~1name.*false schema/,
  ],
  ["a log level that is none", { logLevel: "loud" }, /logLevel.*one of 'debug', 'info', 'warn', 'error'/],
  ["an image without a name", { image: { repository: "" } }, /image\/repository.*minLength/s],
  ["a pull policy that is none", { image: { pullPolicy: "Sometimes" } }, /pullPolicy.*one of/],
  [
    "a quantity that is none",
    { resources: { limits: { memory: "lots" } } },
    /limits\/memory.*does not match/,
  ],
  ["a lease too short to be kept", { leaderElection: { leaseSeconds: 1 } }, /leaseSeconds.*minimum/],
  ["two operators that both act", { replicas: 2, leaderElection: { enabled: false } }, /replicas.*maximum/],
  ["no account to run as", { serviceAccount: { create: false } }, /serviceAccount.name is needed/],
];
