import { plural } from "../plural.ts";
import type { Collected } from "./collect.ts";

/** The README.txt of the archive. */
export function readmeText(
  { asked, membersProblem, files }: Collected,
  madeAt: Date,
  version: string,
): string {
  const missing = asked.filter(({ problem }) => problem !== undefined);
  const lines = [
    `Made by "rstore debug" ${version} at ${madeAt.toISOString()}, for a bug report.`,
    "",
    "The archive contains no keys and no values of the store. It contains addresses, names and settings of the",
    "replicas: read it before you pass it on.",
    "",
    "members.json             the configuration in force, from the first replica that answered",
    "replicas/NAME/           of each replica that answered:",
    "  identity.json          member id, cluster id and name from its disk",
    "  status.json            role, indexes, sizes, problems",
    "  settings.json          its settings; settings that may hold a secret are left out",
    "  process.json           Node.js, memory, the machine",
    "  console.json           the data of its console: members, ten minutes of rates, events",
    "  metrics.txt            its metrics, as Prometheus would read them",
    "  log.jsonl              the last 200 lines of its log of level info and above, a JSON object each",
    "local/                   files that `rstore local` keeps beside the data, if there are any",
    "summary.json             which replicas were asked, and which answered",
    "",
  ];
  if (membersProblem !== undefined) lines.push(`The list of members is missing: ${membersProblem}`, "");
  for (const { replica, problem } of missing) lines.push(`Missing from ${replica}: ${problem}`);
  if (missing.length > 0) lines.push("");
  lines.push(
    `${files.length} ${plural(files.length, "file")} of ${asked.length} ${plural(asked.length, "replica")}.`,
    "On Kubernetes, add the output of these commands to the report:",
    "  kubectl describe replicatedstore NAME; kubectl get pods,pvc -o wide",
    "  kubectl logs POD; kubectl logs POD --previous",
    "  kubectl logs -n rstore-system --selector app.kubernetes.io/name=rstore-operator --prefix --tail=-1",
    "",
  );
  return lines.join("\n");
}
