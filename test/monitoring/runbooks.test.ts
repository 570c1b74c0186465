import { readFileSync } from "node:fs";
import { alertGroups } from "@rstore/charts/alerts/alert-groups";
import { recordingRules } from "@rstore/charts/alerts/recording-rules";
import { promtool } from "@rstore/charts/testing/promtool";
import { realTiming } from "@rstore/charts/timing";
import { announced, missingProgram } from "@rstore/proto/testing/skips";
import { describe, expect, it } from "vitest";
import { parse } from "yaml";
import { readmeText } from "../../client/src/cli/debug/readme-text.ts";
import { shippedQueries } from "./panel-queries.ts";
import { guideConfigs } from "./scrape-configs.ts";

const docs = new URL("../../docs/", import.meta.url);
const read = (path: string): string => readFileSync(new URL(path, docs), "utf8");

const groups = alertGroups(realTiming);
const pages = groups.map(({ name, alerts }) => ({ name, alerts, text: read(`runbooks/${name}.md`) }));
const guides = ["install", "running", "troubleshooting"];
const documents = [...pages, ...guides.map((name) => ({ name, text: read(`guide/${name}.md`) }))];

const kubectlVerbs = new Set(
  (
    "annotate apply auth config cordon cp create debug delete describe drain edit events exec explain get label logs " +
    "patch port-forward replace rollout run scale set taint top uncordon version wait"
  ).split(" "),
);

/** Inline code, and the lines of `sh` blocks. */
function codeOf(text: string): string[] {
  const blocks = [...text.matchAll(/^```sh\n([\s\S]*?)^```/gm)].flatMap(([, block]) => block!.split("\n"));
  const spans = text.replaceAll(/^```[\s\S]*?^```/gm, "").matchAll(/`([^`\n]+)`/g);
  return [...blocks, ...[...spans].map(([, span]) => span!)];
}

const isCommand = (code: string): boolean => /^(?:kubectl|helm|rstore|metrics) /.test(code);

/** Queries that begin with a metric, with or without a selector. */
const queriesOf = (text: string): string[] =>
  codeOf(text).filter((code) => !isCommand(code) && /\b(?:(?:rstore|process)_\w+|up\{|ALERTS\{)/.test(code));

describe("runbooks", () => {
  it.each(pages)("$name: has a section for each alert, with its severity and delay", ({ alerts, text }) => {
    const [, ...sections] = text.split(/^## /m);
    expect(sections.map((section) => section.split("\n")[0])).toEqual(alerts.map(({ name }) => name));
    for (const [at, { name, severity, for: delay }] of alerts.entries()) {
      const after = delay === undefined ? "at once" : `after ${delay}`;
      const [, beginning] = sections[at]!.split("\n\n");
      expect(beginning?.toLowerCase(), name).toMatch(new RegExp(`^${severity}, ${after}\\. `));
      for (const part of ["\n**Meanwhile:** ", "\n```sh\n", "\n| cause | how it shows | what to do |\n"])
        expect(sections[at], name).toContain(part);
    }
  });

  it("README.md lists each alert", () => {
    const listed = [...read("runbooks/README.md").matchAll(/\[(Rstore\w+)\]/g)].map(([, name]) => name);
    expect(listed).toEqual(groups.flatMap(({ alerts }) => alerts.map(({ name }) => name)));
  });

  it.each(documents)("$name: contains only existing commands of kubectl", ({ text }) => {
    for (const command of codeOf(text).filter(isCommand)) {
      const verb = /^kubectl (\S+)/.exec(command)?.[1];
      if (verb !== undefined) expect(kubectlVerbs, command).toContain(verb);
      // An injected sidecar can come first in these lists.
      expect(command).not.toMatch(/container(?:s|Statuses)\[\d/);
    }
  });

  it("select a store by name and namespace, because another namespace may have a store of the same name", () => {
    for (const { text } of documents) {
      for (const [selector] of text.matchAll(/\{[^{}\n]*\bstore="[^{}\n]*\}/g))
        expect(selector).toContain('namespace="');
    }
  });

  it("don't list refusals by the replica that refuses, which readers would take for the faulty one", () => {
    for (const query of documents.flatMap(({ text }) => queriesOf(text)))
      expect(query).not.toMatch(/\breplica\b.*rstore_peer_refused_total/);
  });

  it("name `wrong-member` as the sign of two clusters, because replicas check the member id first", () => {
    expect(read("runbooks/store.md")).toMatch(/^\| disks of different clusters.*`wrong-member`/m);
  });

  describe("about failed requests", () => {
    const requests = read("runbooks/requests.md");
    /** The causes in the section of an alert whose column "how it shows" contains a text. */
    const causesOf = (alert: string, sign: string): string[] =>
      [
        ...requests
          .split(`## ${alert}\n`)[1]!
          .split("\n## ")[0]!
          .matchAll(/^\| (.*?) \| (.*?) \|/gm),
      ]
        .filter(([, , shows]) => shows!.includes(sign))
        .map(([, cause]) => cause!);

    it("explain `outcome-unknown` by a lost majority, elections or slow commits, and not by a bug", () => {
      expect(causesOf("RstoreRequestsFailing", "`unknown`")).toEqual(["writes fail"]);
      expect(causesOf("RstoreProposalsFailing", "`outcome-unknown`").join()).toMatch(
        /no majority.*elections.*commits are slower/,
      );
    });

    it("say that writes fail with the reason `no-leader`, not `no-quorum`, when the majority is lost", () => {
      expect(causesOf("RstoreProposalsFailing", "`no-leader`")).toContain("no majority");
      expect(causesOf("RstoreProposalsFailing", "`no-quorum`")).toEqual([]);
    });

    it("name a full disk as a cause of the alert RstoreRequestsRefused, and the log line `request.refused` as a sign", () => {
      for (const sign of ["disk-low", "`request.refused`"])
        expect(causesOf("RstoreRequestsRefused", sign), sign).toHaveLength(1);
    });
  });

  it("ask to check each export through `kubectl exec`, which can cut it off without an error", () => {
    for (const { name, text } of [...documents, { name: "backup", text: read("guide/backup.md") }]) {
      for (const [steps] of text.matchAll(/kubectl exec \S+ -- rstore export .*\n.*/g))
        expect(steps, name).toMatch(/rstore import --dry-run|#check-an-export/);
    }
  });

  it("use the name of the operator's Deployment in the chart", () => {
    for (const { text } of documents) {
      const named = [...text.matchAll(/\b(?:deploy|deployment)\/([\w-]+)/g)].map(([, name]) => name);
      expect(new Set(named)).toEqual(named.length === 0 ? new Set() : new Set(["rstore"]));
    }
  });

  it("the archive of `rstore debug` asks for the whole logs of all operators, since only one of them leads", () => {
    const nothing = { asked: [], files: [], membersProblem: undefined } as never;
    const archive = readmeText(nothing, new Date(), "1.2.3");
    // With a selector, kubectl prints only 10 lines by default.
    expect(archive).toMatch(/kubectl logs .*--selector app.kubernetes.io\/name=rstore-operator .*--tail=-1/);
  });

  it.skipIf(announced(missingProgram("promtool")))("contain only valid PromQL queries", async () => {
    const queries = documents.flatMap(({ text }) => queriesOf(text));
    expect(queries.length).toBeGreaterThan(50);
    const rules = queries.map((expr, at) => ({ record: `runbook:${at}`, expr }));
    const file = { groups: [{ name: "runbooks", rules }] };
    const { output } = await promtool(["check", "rules", "rules.yaml"], { "rules.yaml": file });
    expect(output).toContain(`SUCCESS: ${rules.length} rules found`);
  });
});

describe.each(["install", "standalone"])("the configuration of Prometheus in %s.md", (name) => {
  const [block] = /^scrape_configs:\n.*?(?=^```)/ms.exec(read(`guide/${name}.md`))!;
  const jobs: { scrape_interval?: string; relabel_configs?: object[] }[] = parse(block).scrape_configs;

  it("scrapes as often as the chart, because the default of a minute misses a stalled disk", () => {
    const { interval } = parse(read("../charts/rstore/values.yaml")).monitoring.podMonitors;
    for (const job of jobs) expect(job.scrape_interval).toBe(interval);
  });

  it("adds the label pod, by which dashboards tell processes apart", () => {
    for (const { relabel_configs = [] } of jobs)
      expect(relabel_configs).toContainEqual(expect.objectContaining({ target_label: "pod" }));
  });
});

it("the scrape configuration in install.md skips operator pods in the phases Failed and Succeeded", () => {
  const source_labels = ["__meta_kubernetes_pod_phase"];
  const dropped = { source_labels, regex: "Failed|Succeeded", action: "drop" };
  const relabel_configs = expect.arrayContaining([dropped]);
  expect(guideConfigs("")).toContainEqual(
    expect.objectContaining({ job_name: "rstore-operator", relabel_configs }),
  );
});

describe("alerts, dashboards and documents", () => {
  const recorded = recordingRules(realTiming);
  const queries = [
    ...groups.flatMap(({ alerts }) => alerts),
    ...shippedQueries(),
    ...recorded,
    ...documents.flatMap(({ text }) => queriesOf(text)).map((expr) => ({ expr })),
  ]
    .map(({ expr }) => expr)
    .join("\n");

  it("use only existing metrics", () => {
    const reference = read("reference/metrics.md");
    const metrics = queries.matchAll(
      /(?<![\w:])((?:rstore|process|nodejs)_\w+?)(?:_bucket|_sum|_count)?(?![\w:])/g,
    );
    const names = new Set([...metrics].map(([, metric]) => metric));
    expect([...names].filter((name) => !reference.includes(`\`${name}\``))).toEqual([]);
  });

  it("use only existing recorded series, and all of them", () => {
    const names = new Set([...queries.matchAll(/\b(?:store|replica):[\w:]+/g)].map(([name]) => name));
    expect([...names].sort()).toEqual(recorded.map(({ record }) => record).sort());
  });
});
