import { execFileSync } from "node:child_process";
import { copyFileSync, cpSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { parse, parseAllDocuments, visit } from "yaml";
import { scratchDirectory } from "../cluster/reaper.ts";
import { chartFolder, helm, renderChart } from "./chart.ts";

interface Rendered {
  readonly kind: string;
  readonly metadata: { readonly name: string; readonly namespace?: string };
  readonly roleRef?: { readonly name: string };
  readonly spec?: Record<string, unknown> & {
    readonly template?: { readonly spec: Record<string, unknown>; readonly metadata: { labels: object } };
    readonly containers?: readonly Record<string, unknown>[];
  };
}

async function render(namespace: string, values: object = {}): Promise<readonly Rendered[]> {
  const text = await renderChart({ name: "rstore", namespace, values });
  return parseAllDocuments(text)
    .map((document) => document.toJS() as Rendered | null)
    .filter((object) => object !== null);
}

/** `helm template` prints no notes, and `helm upgrade` needs a cluster. */
function renderNotes(...flags: string[]): Promise<string> {
  const folder = scratchDirectory("chart");
  cpSync(chartFolder, folder, { recursive: true });
  const template = 'notes: {{ include "rstore/templates/NOTES.txt" . | quote }}';
  writeFileSync(join(folder, "templates", "notes.yaml"), template);
  return helm("template", folder, "--show-only=templates/notes.yaml", ...flags);
}

const { appVersion } = parse(readFileSync(join(chartFolder, "Chart.yaml"), "utf8")) as { appVersion: string };

const bindings = (objects: readonly Rendered[]) =>
  objects.filter(({ kind }) => kind === "ClusterRoleBinding");

function named(objects: readonly Rendered[], kind: string, name: string): Rendered {
  return objects.find((object) => object.kind === kind && object.metadata.name === name)!;
}

describe("the rendered chart", () => {
  it("tells Helm, Argo CD and Flux to keep the definition, whose deletion would delete every store", async () => {
    const definition = named(await render("one"), "CustomResourceDefinition", "replicatedstores.rstore.dev");
    expect(definition.metadata).toHaveProperty("annotations", {
      "helm.sh/resource-policy": "keep",
      "argocd.argoproj.io/sync-options": "Prune=false",
      "kustomize.toolkit.fluxcd.io/prune": "disabled",
    });
  });

  it("uses no cluster-wide name twice for releases in different namespaces", async () => {
    const namesIn = async (namespace: string) =>
      (await render(namespace))
        .filter(({ kind }) => kind.startsWith("ClusterRole"))
        .map(({ kind, metadata }) => `${kind} ${metadata.name}`);
    const [one, two] = [await namesIn("one"), await namesIn("two")];
    expect(one).toHaveLength(4);
    expect(one.filter((name) => two.includes(name))).toEqual([]);
  });

  it("names each ClusterRoleBinding after its ClusterRole, since an upgrade can't change a roleRef", async () => {
    const objects = await render("one");
    expect(bindings(objects)).toHaveLength(2);
    for (const { metadata, roleRef } of bindings(objects)) {
      expect(roleRef?.name).toBe(metadata.name);
      expect(named(objects, "ClusterRole", metadata.name)).toBeDefined();
    }
  });

  it.each([
    [{}, "10s"],
    [{ interval: "5s" }, "5s"],
    [{ interval: null }, "10s"],
    [{ scrapeTimeout: null }, undefined],
    [{ interval: "1m", scrapeTimeout: "50s" }, "50s"],
    [{ interval: "1m", scrapeTimeout: "1m500ms" }, "1m"],
  ])("gives no PodMonitor a timeout above its interval: %j", async (podMonitors, scrapeTimeout) => {
    const objects = await render("one", { monitoring: { enabled: true, podMonitors } });
    for (const name of ["rstore-replicas", "rstore-operator"]) {
      const endpoints = named(objects, "PodMonitor", name).spec!.podMetricsEndpoints as {
        scrapeTimeout?: string;
      }[];
      expect(endpoints.map((endpoint) => endpoint.scrapeTimeout)).toEqual([scrapeTimeout]);
    }
  });

  it("tests the release with a pod that is scheduled like the operator", async () => {
    const values = {
      imagePullSecrets: [{ name: "registry" }],
      nodeSelector: { "kubernetes.io/os": "linux" },
      tolerations: [{ key: "dedicated", operator: "Exists" }],
      resources: { requests: { cpu: "100m", memory: "262144Ki" }, limits: { memory: "1Gi" } },
    };
    const { spec } = named(await render("one", values), "Pod", "rstore-test");
    const { resources, ...ofThePod } = values;
    expect(spec).toMatchObject(ofThePod);
    expect(spec!.containers![0]).toMatchObject({ resources });
  });

  it("gives the pod of the test its own labels and annotations, and the operator's affinity to nodes only", async () => {
    const terms = [{ matchExpressions: [{ key: "kubernetes.io/arch", operator: "In", values: ["amd64"] }] }];
    const nodeAffinity = { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms: terms } };
    const test = { podLabels: { team: "blue" }, podAnnotations: { "linkerd.io/inject": "disabled" } };
    const objects = await render("one", { test, affinity: { nodeAffinity, podAntiAffinity: {} } });
    const { metadata, spec } = named(objects, "Pod", "rstore-test");
    expect(metadata).toMatchObject({
      labels: test.podLabels,
      annotations: { "helm.sh/hook": "test", ...test.podAnnotations },
    });
    expect(spec!.affinity).toEqual({ nodeAffinity });
  });

  it.each([
    ["0.2.0+0c82d346be13", "rstore-0.2.0_0c82d346be13"],
    [`0.2.0-${"a".repeat(49)}+1`, `rstore-0.2.0-${"a".repeat(49)}`],
  ])("has valid labels if Flux appends a revision to its version: %s", async (version, label) => {
    const folder = scratchDirectory("package");
    await helm("package", chartFolder, "--version", version, "--destination", folder);
    const text = await helm("template", join(folder, `rstore-${version}.tgz`));
    expect(new Set(text.match(/(?<=helm\.sh\/chart: ).*/g))).toEqual(new Set([label]));
  });

  it.each([[[]], [["1234"]]])("quotes names that look like numbers, watching %j", async (watchNamespaces) => {
    const name = "1234";
    const monitoring = { enabled: true, podMonitors: { userSecret: name }, dashboards: { label: name } };
    const values = { watchNamespaces, serviceAccount: { name }, monitoring };
    const text = await renderChart({ name, namespace: name, values });
    const types = new Set<string>();
    for (const document of parseAllDocuments(text)) {
      visit(document, {
        Scalar(_, { source, value }) {
          if (source === name) types.add(typeof value);
        },
      });
    }
    expect([...types]).toEqual(["string"]);
  });

  it("takes null for an empty list or map, as a key without entries in a file of values", async () => {
    const values = {
      watchNamespaces: null,
      imagePullSecrets: null,
      affinity: null,
      podLabels: null,
      podAnnotations: null,
      test: null,
      monitoring: { enabled: true, labels: null, rules: { labels: null, disabled: null } },
    };
    expect(await render("one", values)).toEqual(await render("one", { monitoring: { enabled: true } }));
  });

  it("names the required values that are null", async () => {
    const values = { image: null, logLevel: null, leaderElection: { leaseSeconds: null } };
    const refusal = await render("one", values).catch(String);
    for (const name of ["image", "logLevel", "leaseSeconds"]) expect(refusal).toContain(name);
  });

  it("keeps the leader election if its switch is null, so that two operators never act at once", async () => {
    const values = { replicas: 2, leaderElection: { enabled: null } };
    expect(await render("one", values)).toEqual(await render("one", { replicas: 2 }));
  });

  it("runs a single operator without an election if the switch is null, as 0.1.0 does", async () => {
    const off = await render("one", { leaderElection: { enabled: false } });
    expect(await render("one", { leaderElection: { enabled: null } })).toEqual(off);
  });

  it("names the sections of monitoring that are null, unless monitoring is off", async () => {
    const sections = { podMonitors: null, rules: null, dashboards: null };
    const refusal = await render("one", { monitoring: { enabled: true, ...sections } }).catch(String);
    for (const name of Object.keys(sections)) expect(refusal).toContain(name);
    expect(await render("one", { monitoring: sections })).toEqual(await render("one", {}));
  });

  it("accepts tags with a digest for both images", async () => {
    const tag = `0.2.0@sha256:${"0f".repeat(32)}`;
    const objects = await render("one", { image: { tag }, replicaImage: { tag } });
    expect(named(objects, "Deployment", "rstore").spec!.template!.spec.containers).toMatchObject([
      { image: `rstore-operator:${tag}`, args: expect.arrayContaining([`--replica-version=${tag}`]) },
    ]);
  });

  it.each(["image", "replicaImage"])("warns of a repository of %s that no node can pull", async (key) => {
    const install = ["install", "rstore", chartFolder, "--dry-run=client", "--kubeconfig=/dev/null"];
    const notes = async (name: string) =>
      (await helm(...install, `--set=${key}.repository=${name}`)).split("NOTES:")[1];
    expect(await notes("registry.example:5000/a:0.2.0")).toContain(`move the tag to ${key}.tag`);
    expect(await notes("https://registry.example/a")).toContain("remove the scheme");
    expect(await notes("registry.example/Team/a")).toContain("lower case");
    expect(await notes("my.Registry:5000/team/a")).not.toContain("WARNING");
  });

  it("prints commands for a first store that work in a shell and can't edit an existing store", async () => {
    const output = await helm("install", "rstore", chartFolder, "--dry-run=client", "--kubeconfig=/dev/null");
    const [commands] = /^ *kubectl create.*--watch$/ms.exec(output.split("NOTES:")[1]!)!;
    const kubectl = 'kubectl() { if [ "$1" = create ]; then cat; else echo "# $1"; fi; }';
    const printed = execFileSync("sh", ["-c", `${kubectl}\n${commands}`], { encoding: "utf8" });
    expect(printed).toMatch(/\n# get\n$/);
    // Users may run both, and a store with another size would refuse the manifest of the README.
    const readme = readFileSync(join(chartFolder, "../../README.md"), "utf8");
    const [manifest] = /^apiVersion: rstore\.dev.*?(?=^EOF$)/ms.exec(readme)!;
    expect(parse(printed)).toEqual(parse(manifest));
  });

  it("says after an upgrade that stores keep their version", async () => {
    expect(await renderNotes("--is-upgrade")).toContain("spec.version");
    expect(await renderNotes()).not.toContain("spec.version");
  });

  it("names the operator by its image tag if one is set, since the chart's version may not be the image's", async () => {
    expect(await renderNotes("--set=image.tag=0.1.0")).toContain(
      "operator with the image tag 0.1.0 is installed",
    );
    expect(await renderNotes()).toContain(`operator of rstore ${appVersion} is installed`);
  });

  it.each(["image", "replicaImage"])(
    "warns after an upgrade of a tag of %s from another version",
    async (key) => {
      const notes = (tag: string) => renderNotes("--is-upgrade", `--set=${key}.tag=${tag}`);
      for (const tag of ["0.1.0", `${appVersion}1`]) {
        expect(await notes(tag)).toContain(`WARNING: ${key}.tag is ${tag}`);
      }
      for (const tag of [
        "",
        "null",
        `v${appVersion}`,
        `${appVersion}-2`,
        `${appVersion}@sha256:${"a".repeat(64)}`,
      ]) {
        expect(await notes(tag)).not.toContain("WARNING");
      }
    },
  );

  it("warns that existing stores outside watchNamespaces keep their last status", async () => {
    const flags = ["--dry-run=client", "--kubeconfig=/dev/null", "--set=watchNamespaces={one}"];
    const output = await helm("install", "rstore", chartFolder, ...flags);
    expect(output.split("NOTES:")[1]).toContain("keeps its last STATUS, even Healthy");
  });

  it.each(["null", "{one}"])("warns of other releases without the definition, watching %s", async (list) => {
    const flags = ["--dry-run=client", "--kubeconfig=/dev/null", "--set=crds.install=false"];
    const output = await helm("install", "rstore", chartFolder, ...flags, `--set=watchNamespaces=${list}`);
    expect(output.split("NOTES:")[1]).toContain("give each its own watchNamespaces");
  });

  it("says that the operator does nothing until its rights are bound, if the chart binds none", async () => {
    const flags = ["--dry-run=client", "--kubeconfig=/dev/null"];
    const notes = async (value: string) =>
      (await helm("install", "rstore", chartFolder, ...flags, `--set=rbac.create=${value}`)).split(
        "NOTES:",
      )[1];
    expect(await notes("false")).toContain("does nothing until you bind its rights");
    expect(await notes("null")).toContain("does nothing until you bind its rights");
    expect(await notes("true")).not.toContain("bind its rights");
  });

  it("leaves user and group of its pods to the platform if a value says so (OpenShift)", async () => {
    const contextsWith = async (values: object) => {
      const objects = await render("one", values);
      const { template } = named(objects, "Deployment", "rstore").spec!;
      return [template!.spec, named(objects, "Pod", "rstore-test").spec!].map(
        ({ securityContext }) => securityContext,
      );
    };
    const others = { runAsNonRoot: true, seccompProfile: { type: "RuntimeDefault" } };
    const fixed = { ...others, runAsUser: 65_532, runAsGroup: 65_532 };
    expect(await contextsWith({})).toEqual([fixed, fixed]);
    expect(await contextsWith({ runAs: "Platform" })).toEqual([others, others]);
  });

  it("spreads several operators over nodes if possible, also after a roll-out", async () => {
    const { template } = named(await render("one", { replicas: 2 }), "Deployment", "rstore").spec!;
    const matchLabels = {
      "app.kubernetes.io/name": "rstore-operator",
      "app.kubernetes.io/instance": "rstore",
    };
    expect(template!.spec.topologySpreadConstraints).toEqual([
      {
        maxSkew: 1,
        topologyKey: "kubernetes.io/hostname",
        whenUnsatisfiable: "ScheduleAnyway",
        labelSelector: { matchLabels },
        matchLabelKeys: ["pod-template-hash"],
      },
    ]);
    expect(template!.metadata.labels).toMatchObject(matchLabels);
  });

  it("accepts other spread constraints, with their own selector, and none", async () => {
    const constraint = {
      maxSkew: 2,
      topologyKey: "topology.kubernetes.io/zone",
      whenUnsatisfiable: "DoNotSchedule",
      labelSelector: { matchLabels: { team: "blue" } },
    };
    const specWith = async (topologySpreadConstraints: readonly object[]) =>
      named(await render("one", { topologySpreadConstraints }), "Deployment", "rstore").spec!.template!.spec;
    expect((await specWith([constraint])).topologySpreadConstraints).toEqual([constraint]);
    expect(await specWith([])).not.toHaveProperty("topologySpreadConstraints");
  });

  it("keeps empty matchLabelKeys in a spread constraint, as in 0.1.0", async () => {
    const topologySpreadConstraints = [
      { maxSkew: 1, topologyKey: "zone", whenUnsatisfiable: "DoNotSchedule", matchLabelKeys: [] },
    ];
    const { template } = named(await render("one", { topologySpreadConstraints }), "Deployment", "rstore")
      .spec!;
    expect(template!.spec).toMatchObject({ topologySpreadConstraints });
  });

  it("makes the operator the default container of its pod, beside the annotations of the user", async () => {
    const podAnnotations = { "example.com/note": "x" };
    const { template } = named(await render("one", { podAnnotations }), "Deployment", "rstore").spec!;
    expect(template!.metadata).toMatchObject({
      annotations: { "kubectl.kubernetes.io/default-container": "operator", ...podAnnotations },
    });
  });

  it("has nothing of the copies that editors and merge tools leave", async () => {
    const folder = scratchDirectory("chart");
    cpSync(chartFolder, folder, { recursive: true });
    const copies = [
      ...["~", ".bak", ".save", ".tmp", ".orig", ".rej"].map((suffix) => `rbac.yaml${suffix}`),
      ...["BACKUP", "BASE", "LOCAL", "REMOTE"].map((side) => `rbac_${side}_123.yaml`),
      "#rbac.yaml#",
    ];
    const templates = join(folder, "templates");
    for (const copy of copies) copyFileSync(join(templates, "rbac.yaml"), join(templates, copy));
    const sources = async (chart: string) => (await helm("template", chart)).match(/^# Source: .*/gm);
    expect(await sources(folder)).toEqual(await sources(chartFolder));
  });
});
