import { ruleGroups } from "@rstore/charts/render/rules";
import { promtool } from "@rstore/charts/testing/promtool";
import { realTiming } from "@rstore/charts/timing";
import { announced, missingProgram } from "@rstore/proto/testing/skips";
import { describe, expect, it } from "vitest";
import { parseAllDocuments } from "yaml";
import { chartFolder, helm, renderChart } from "../kubernetes/chart.ts";
import { shippedDashboards } from "./panel-queries.ts";

const release = { name: "rstore", namespace: "chart" };

interface Rendered {
  readonly kind: string;
  readonly metadata: { readonly labels: Readonly<Record<string, string>> };
  readonly data?: Readonly<Record<string, string>>;
  readonly spec?: {
    readonly groups: readonly RenderedGroup[];
    readonly podMetricsEndpoints: readonly [{ readonly basicAuth?: object }];
  };
}

interface RenderedGroup {
  readonly rules: readonly {
    readonly alert?: string;
    readonly labels?: object;
    readonly annotations?: { readonly runbook: string; readonly runbook_url?: string };
  }[];
}

function objectsOf(yaml: string): readonly Rendered[] {
  return parseAllDocuments(yaml)
    .map((document) => document.toJS() as Rendered | null)
    .filter((object) => object !== null);
}

async function render(monitoring: object, template: string): Promise<readonly Rendered[]> {
  const values = { monitoring: { enabled: true, ...monitoring } };
  return objectsOf(await renderChart({ ...release, values }, `monitoring/${template}.yaml`));
}

async function groupsWith(rules: object): Promise<readonly RenderedGroup[]> {
  const [rule] = await render({ rules }, "prometheus-rule");
  return rule!.spec!.groups;
}

function alertsOf(groups: readonly RenderedGroup[]) {
  return groups.flatMap(({ rules }) => rules).filter(({ alert }) => alert !== undefined);
}

describe("the chart's monitoring", () => {
  it("contains exactly the rules of the source", async () => {
    expect(await groupsWith({})).toEqual(ruleGroups(realTiming));
  });

  it("has links to the configured location of the runbooks", async () => {
    const runbookUrl = "https://example.org/books/";
    const served = alertsOf(await groupsWith({ runbookUrl }));
    expect(served.find(({ alert }) => alert === "RstoreNoLeader")?.annotations).toMatchObject({
      runbook: "docs/runbooks/store.md#rstorenoleader",
      runbook_url: "https://example.org/books/store.md#rstorenoleader",
    });
    for (const { annotations } of served)
      expect(annotations?.runbook_url).toBe(annotations?.runbook.replace("docs/runbooks/", runbookUrl));
    for (const { annotations } of alertsOf(await groupsWith({})))
      expect(annotations).not.toHaveProperty("runbook_url");
  });

  it("excludes disabled alerts, and adds labels to the others", async () => {
    const before = alertsOf(await groupsWith({}));
    const after = alertsOf(await groupsWith({ disabled: ["RstoreRequestsSlow"], labels: { team: "blue" } }));
    expect(after).toHaveLength(before.length - 1);
    expect(after.map(({ alert }) => alert)).not.toContain("RstoreRequestsSlow");
    for (const { labels } of after) expect(labels).toMatchObject({ team: "blue" });
  });

  it("sends a user and password from a Secret to replicas, and not to the operator", async () => {
    const endpointsWith = async (podMonitors: object) =>
      (await render({ podMonitors }, "pod-monitors")).map(({ spec }) => spec!.podMetricsEndpoints[0]);
    const [ofReplicas, ofOperator] = await endpointsWith({ userSecret: "scraper" });
    const { basicAuth, ...others } = ofReplicas!;
    const keyOf = (key: string) => ({ name: "scraper", key });
    expect(basicAuth).toEqual({ username: keyOf("username"), password: keyOf("password") });
    expect(await endpointsWith({})).toEqual([others, ofOperator]);
  });

  it("contains the dashboards with the label that Grafana's sidecar uses", async () => {
    const maps = await render({}, "dashboards");
    expect(maps.map(({ kind, metadata }) => [kind, metadata.labels.grafana_dashboard])).toEqual(
      shippedDashboards().map(() => ["ConfigMap", "1"]),
    );
    const texts = maps.flatMap(({ data }) => Object.values(data!));
    expect(texts.map((text) => JSON.parse(text))).toEqual(shippedDashboards());
  });

  it("excludes resources without a definition in the cluster, and everything if it is disabled", async () => {
    const on = ["--set=monitoring.enabled=true"];
    const without = await helm("template", "rstore", chartFolder, ...on);
    expect(without).toContain("kind: ConfigMap");
    expect(without).not.toMatch(/kind: (?:PodMonitor|PrometheusRule)/);
    const api = (kind: string) => `--api-versions=monitoring.coreos.com/v1/${kind}`;
    const rules = await helm("template", "rstore", chartFolder, ...on, api("PrometheusRule"));
    expect(rules).toContain("kind: PrometheusRule");
    expect(rules).not.toContain("kind: PodMonitor");
    const both = [api("PodMonitor"), api("PrometheusRule")];
    const off = await helm("template", "rstore", chartFolder, ...both);
    expect(off).not.toMatch(/kind: (?:PodMonitor|PrometheusRule|ConfigMap)/);
  });

  it.skipIf(announced(missingProgram("promtool")))("contains rules that promtool accepts", async () => {
    const groups = await groupsWith({ labels: { team: "blue" } });
    const { ok, output } = await promtool(["check", "rules", "rules.yaml"], { "rules.yaml": { groups } });
    expect(output).toContain("SUCCESS");
    expect(ok).toBe(true);
  });
});
