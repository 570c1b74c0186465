import { createServer, type ServerResponse } from "node:http";
import { acceptAbsoluteTargets } from "@rstore/proto/program/absolute-targets";
import { backupMetrics } from "@rstore/proto/program/backup-metrics";
import { type ListenAddress, listen } from "@rstore/proto/program/listen";
import { CliError, exitCodes } from "../exit-codes.ts";
import type { FollowReport, FollowState } from "./follow-state.ts";

/** Serves `/status`, `/metrics` and `/readyz` about the backups that this process writes. */
export async function serveStatus(
  state: FollowState,
  address: ListenAddress,
): Promise<{ readonly address: ListenAddress; close(): void }> {
  const server = createServer((request, response) => {
    const { report } = state;
    switch (request.url?.split("?")[0]) {
      case "/status":
        return answer(response, 200, JSON.stringify(report), "application/json");
      case "/metrics":
        return answer(response, 200, metricsText(report), "text/plain; version=0.0.4; charset=utf-8");
      case "/readyz": {
        const why =
          report.problem ?? (report.newestTime === undefined ? "there is no backup yet" : undefined);
        return answer(response, why === undefined ? 200 : 503, why ?? "ok");
      }
      default:
        return answer(response, 404, "there are /status, /metrics and /readyz");
    }
  });
  server.requestTimeout = 10_000;
  acceptAbsoluteTargets(server);
  const opened = await listen(server, address, "the status of backups").catch((cause: Error) => {
    throw new CliError(exitCodes.usage, `--status-listen: ${cause.message}`, { cause });
  });
  return {
    address: opened,
    close() {
      server.close();
      server.closeAllConnections();
    },
  };
}

function answer(
  response: ServerResponse,
  status: number,
  text: string,
  type = "text/plain; charset=utf-8",
): void {
  response.writeHead(status, { "content-type": type });
  response.end(`${text}\n`);
}

/** Times are 0 until an attempt succeeds, so that an alert on their age fires. */
function metricsText({ oldestTime, newestTime, revision, problem }: FollowReport): string {
  const seconds = (time: string | undefined): number => (time === undefined ? 0 : Date.parse(time) / 1000);
  const gauge = (name: keyof typeof backupMetrics, value: number): string =>
    `# HELP ${name} ${backupMetrics[name]}\n# TYPE ${name} gauge\n${name} ${value}`;
  return [
    gauge("rstore_backup_newest_timestamp_seconds", seconds(newestTime)),
    gauge("rstore_backup_oldest_timestamp_seconds", seconds(oldestTime)),
    gauge("rstore_backup_revision", revision ?? 0),
    gauge("rstore_backup_failing", problem === undefined ? 0 : 1),
  ].join("\n");
}
