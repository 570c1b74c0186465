import { setTimeout as wait } from "node:timers/promises";
import { idText } from "../../bytes.ts";
import type { ReplicaStatus } from "../../types.ts";
import { statusForCheck } from "../ask-replicas.ts";
import type { CommandContext } from "../context.ts";

/** The cluster to back up, if the endpoints belong to several (B3). */
export interface ClusterChoice {
  /** Undefined if there is only one endpoint, or none has answered. */
  readonly clusterId: string | undefined;
  /** The given endpoints without those of other clusters. */
  readonly endpoints: string[];
  /** Set while several clusters answer. */
  readonly problem: string | undefined;
}

interface Answer {
  readonly endpoint: string;
  readonly clusterId: string;
  readonly hasLeader: boolean;
}

/**
 * Asks each endpoint for its cluster, and chooses the one with a leader and the most endpoints. Among equal ones it keeps
 * the earlier choice, or takes that of the first endpoint.
 */
export async function chooseCluster(
  context: CommandContext,
  earlier: ClusterChoice = { clusterId: undefined, endpoints: context.endpoints, problem: undefined },
): Promise<ClusterChoice> {
  const answers = await askEndpoints(context);
  const of = (id: string): readonly Answer[] => answers.filter(({ clusterId }) => clusterId === id);
  const leads = (id: string): number => Number(of(id).some(({ hasLeader }) => hasLeader));
  const stays = (id: string): number => Number(id === earlier.clusterId);
  const [chosen, ...others] = [...new Set(answers.map(({ clusterId }) => clusterId))].sort(
    (a, b) => leads(b) - leads(a) || of(b).length - of(a).length || stays(b) - stays(a),
  );
  if (chosen === undefined) return earlier;
  // The earlier decision holds for a silent endpoint, because a change of the endpoints interrupts a full copy.
  const endpoints = context.endpoints.filter((url) => {
    const answer = answers.find(({ endpoint }) => endpoint === url);
    return answer === undefined ? earlier.endpoints.includes(url) : answer.clusterId === chosen;
  });
  if (others.length === 0) return { clusterId: chosen, endpoints, problem: undefined };
  const named = (id: string): string =>
    `cluster ${id} at ${of(id)
      .map(({ endpoint }) => endpoint)
      .join(", ")}`;
  const problem = `the endpoints belong to different clusters: ${named(chosen)} is backed up, and ${others.map(named).join(" and ")} is not. See "Two clusters" in docs/guide/backup.md`;
  return { clusterId: chosen, endpoints, problem };
}

interface WatchOptions {
  readonly everyMs: number;
  readonly signal: AbortSignal;
  readonly chosen: (choice: ClusterChoice) => void;
}

/** Chooses again at each interval. Returns when the endpoints to use have changed, or the signal is aborted. */
export async function nextChoice(
  context: CommandContext,
  current: ClusterChoice,
  { everyMs, signal, chosen }: WatchOptions,
): Promise<ClusterChoice> {
  let choice = current;
  while (choice.endpoints.join() === current.endpoints.join()) {
    await wait(everyMs, undefined, { signal }).catch(() => {});
    if (signal.aborted) break;
    choice = await chooseCluster(context, choice);
    chosen(choice);
  }
  return choice;
}

/** A replica that does not answer takes no part in the choice. */
async function askEndpoints(context: CommandContext): Promise<readonly Answer[]> {
  if (context.endpoints.length < 2) return [];
  const asked = context.endpoints.map(async (endpoint) => {
    const status = await statusForCheck(context, endpoint);
    return status === undefined ? [] : answersFrom(endpoint, status);
  });
  return (await Promise.all(asked)).flat();
}

function answersFrom(endpoint: string, { header, role }: ReplicaStatus): readonly Answer[] {
  if (header.clusterId === 0n || role === "removed") return [];
  return [{ endpoint, clusterId: idText(header.clusterId), hasLeader: header.leaderId !== 0n }];
}
