import { existsSync } from "node:fs";
import { join } from "node:path";
import { keeperFilePath, LocalError, localCommand } from "@rstore/operator/local";

/** The error for a folder that lacks the files of a cluster. A start without processes.json does not know the ports. */
export function noClusterError(folder: string): LocalError {
  const path = keeperFilePath(folder);
  if (!existsSync(path) && existsSync(join(folder, "replica-0"))) {
    return new LocalError(
      `${path} is missing: stop the store if it runs, and start it with the ports that it had, and with --tls if it had TLS`,
    );
  }
  return new LocalError(
    `there is no local cluster in ${folder}: start one with "${localCommand("up", folder)}"`,
  );
}
