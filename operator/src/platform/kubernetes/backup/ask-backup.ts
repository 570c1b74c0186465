import { once } from "node:events";
import { get, type IncomingMessage } from "node:http";
import { json } from "node:stream/consumers";
import { ports } from "../names.ts";

/** What `rstore backup create --follow` says at `/status`. */
export interface BackupReport {
  /** The cluster to which the times belong. */
  readonly clusterId?: string | undefined;
  readonly newestTime?: string | undefined;
  readonly oldestTime?: string | undefined;
  /** Why the last attempt failed. */
  readonly problem?: string | undefined;
}

const TIMEOUT_MS = 2_000;

/**
 * undefined: the pod does not answer. Times of another cluster are left out: the address may belong to the pod of another store
 * by now, and after a recovery the store's own pod names the old cluster until it has a backup of the new one.
 */
export async function askBackup(host: string, clusterId: string): Promise<BackupReport | undefined> {
  const report = await readReport(host);
  if (report?.clusterId === undefined || report.clusterId === clusterId) return report;
  return report.problem === undefined ? undefined : { problem: report.problem };
}

/** Each call has its own connection, since the pod may be another one by then. */
async function readReport(host: string): Promise<BackupReport | undefined> {
  const call = get({
    host,
    port: ports.metrics,
    path: "/status",
    agent: false,
    signal: AbortSignal.timeout(TIMEOUT_MS),
  });
  try {
    const [response] = (await once(call, "response")) as [IncomingMessage];
    return response.statusCode === 200 ? ((await json(response)) as BackupReport) : undefined;
  } catch {
    return undefined;
  }
}
