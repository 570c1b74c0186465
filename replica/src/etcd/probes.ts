import { jsonAnswer, type PlainAnswer } from "../rpc/plain-answer.ts";
import type { EtcdParts } from "./etcd-parts.ts";

type Probe = (query: URLSearchParams) => PlainAnswer;

/** Returns why it fails; empty if it passes. */
type Check = () => readonly string[];

/** The probes of etcd, by path. Each check of `/livez` and `/readyz` also has a path of its own. */
export function createProbes(parts: EtcdParts): ReadonlyMap<string, Probe> {
  const { api } = parts;
  const live: Readonly<Record<string, Check>> = {
    // Passes without a leader and without a cluster. Otherwise a process manager would end replicas that wait for each other.
    serializable_read: () => [],
  };
  const ready: Readonly<Record<string, Check>> = {
    // A replica with damaged data ends.
    data_corruption: () => [],
    linearizable_read: () => api.readiness(),
    non_learner: () => (api.status().role === "learner" ? ["the replica is a learner"] : []),
    serializable_read: () => (api.answerState().clusterId === 0n ? ["the replica has no cluster"] : []),
  };
  return new Map<string, Probe>([
    ["/health", (query) => healthAnswer(parts, query)],
    ...probesOf("/livez", live),
    ...probesOf("/readyz", ready),
  ]);
}

function healthAnswer({ api, isFull }: EtcdParts, query: URLSearchParams): PlainAnswer {
  const needsLeader = query.get("serializable") !== "true";
  const needsSpace = !query.getAll("exclude").includes("NOSPACE");
  const problems = needsLeader ? api.readiness() : [];
  let reason = problems.length === 0 ? "" : `RANGE ERROR:${problems.join("; ")}`;
  if (needsSpace && isFull()) reason = "ALARM NOSPACE";
  if (needsLeader && api.answerState().leaderId === 0n) reason = "RAFT NO LEADER";
  return jsonAnswer(reason === "" ? 200 : 503, { health: String(reason === ""), reason });
}

function* probesOf(
  path: string,
  checks: Readonly<Record<string, Check>>,
): Generator<readonly [string, Probe]> {
  yield [path, (query) => answer(checks, query)];
  for (const [name, check] of Object.entries(checks)) {
    yield [`${path}/${name}`, (query) => answer({ [name]: check }, query)];
  }
}

function answer(checks: Readonly<Record<string, Check>>, query: URLSearchParams): PlainAnswer {
  const excluded = query.getAll("exclude");
  const results = Object.entries(checks)
    .filter(([name]) => !excluded.includes(name))
    .map(([name, check]) => ({ name, problems: check() }));
  const isPassed = results.every(({ problems }) => problems.length === 0);
  const lines = results.map(({ name, problems }) =>
    problems.length === 0 ? `[+]${name} ok` : `[-]${name} failed: ${problems.join("; ")}`,
  );
  const shown = isPassed && !query.has("verbose") ? [] : lines;
  return {
    status: isPassed ? 200 : 503,
    body: [...shown, ...(isPassed ? ["ok"] : [])].join("\n"),
    headers: { "content-type": "text/plain; charset=utf-8" },
  };
}
