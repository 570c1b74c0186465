import type { RestoreResult } from "@rstore/proto/backup/restore-stream";
import { STARTED_BY_OPERATOR } from "@rstore/proto/words/started-by-operator";
import type { CliIo } from "../context.ts";

/**
 * The last lines of a restore or a recovery.
 * @param othersAdvice how a person adds the other replicas
 */
export function newClusterAdvice({ env }: CliIo, cluster: RestoreResult, othersAdvice: string): string {
  const begins = `the new cluster ${cluster.clusterId} begins at revision ${cluster.revision}`;
  if (env[STARTED_BY_OPERATOR] === "true") return `${begins}: the operator starts its replicas`;
  return `${begins}: start its first replica on ${cluster.dataDir}\n${othersAdvice}`;
}
