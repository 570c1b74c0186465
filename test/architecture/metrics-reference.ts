import { operatorDefinitions } from "@rstore/operator/internal/metrics/definitions";
import { backupMetrics } from "@rstore/proto/program/backup-metrics";
import { libraryMetrics } from "@rstore/proto/program/library-metrics";
import { replicaDefinitions } from "@rstore/replica/internal/metrics/definitions";

interface Definition {
  readonly name: string;
  readonly help: string;
  readonly type: string;
  readonly labels?: Readonly<Record<string, readonly string[] | string>>;
  readonly buckets?: readonly number[];
}

interface Group {
  readonly title: string;
  readonly metrics: readonly Definition[];
}

/** Generates the reference of all metrics from their definitions. */
export function metricsReference(): string {
  return `${[
    intro,
    "## Replica",
    replicaIntro,
    ...replicaDefinitions.map((group) => section(group)),
    "## Operator",
    operatorIntro,
    ...operatorDefinitions.map((group) => section(group)),
    "## Command line",
    "`rstore backup create --follow` serves these at the address in `--status-listen`.",
    section({
      title: "Backups",
      metrics: Object.entries(backupMetrics).map(([name, help]) => ({ name, help, type: "gauge" })),
    }),
    "## prom-client",
    "Replicas and the operator also export these metrics of the library prom-client:",
    libraryMetrics.map((name) => `- \`${name}\``).join("\n"),
  ].join("\n\n")}\n`;
}

const intro = `# Metrics

<!-- Made by \`npm run generate\` from replica/src/metrics, operator/src/metrics and proto/src/program. -->

Replicas and the operator answer \`GET /metrics\` in the text format of Prometheus. The port is set by \`metricsListen\`
for replicas and by \`--listen\` for the operator. Metrics contain no keys and no values.

Names have the form \`rstore_<subsystem>_<noun>_<unit>\`. Units are seconds and bytes, and counters end in \`_total\`.
Every label has few values: a closed list, members of the configuration (\`peer\`), methods of the API, or stores. The
series of removed members and of deleted stores disappear.`;

const replicaIntro = `Prometheus adds the labels that identify the replica (\`namespace\`, \`store\`, \`replica\`). The chart's PodMonitor takes
\`store\` from the pod's label \`app.kubernetes.io/instance\`, and \`replica\` from its name. \`peer\` is the id of another
member, and \`peer_name\` is the name of its replica, which on Kubernetes is the name of its pod. Some metrics have samples
only on the leader.`;

const operatorIntro = `\`namespace\` and \`store\` identify the ReplicatedStore. Scrape the operator with \`honorLabels: true\`, as the chart's
PodMonitor does. Otherwise \`namespace\` is that of the operator. Times are in seconds since 1970, for comparison with
\`time()\`.`;

function section({ title, metrics }: Group): string {
  const rows = metrics.map(row).join("\n");
  return `### ${title}\n\n| metric | type | labels | meaning |\n| --- | --- | --- | --- |\n${rows}`;
}

function row({ name, type, labels, help, buckets }: Definition): string {
  const shown = Object.entries(labels ?? {}).map(([label, values]) => labelText(label, values));
  const bounds = buckets === undefined ? "" : ` Buckets: ${buckets.join(", ")}.`;
  return `| \`${name}\` | ${type} | ${shown.join("; ")} | ${help}${bounds} |`;
}

function labelText(label: string, values: readonly string[] | string): string {
  if (typeof values === "string") return `\`${label}\``;
  return `\`${label}\`: ${values.join(", ")}`;
}
