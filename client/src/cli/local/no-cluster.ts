import { existsSync, readdirSync } from "node:fs";
import { keeperFilePath, LocalError, localCommand } from "@rstore/operator/local";

/** The error for a folder without processes.json or status.json. Only the former has the ports. */
export function noClusterError(folder: string): LocalError {
  const path = keeperFilePath(folder);
  const start = localCommand("up", folder);
  if (existsSync(path)) {
    return new LocalError(
      `status.json is missing in ${folder}: stop the store if it runs, and start it with "${start}"`,
    );
  }
  if (hasReplicas(folder)) {
    return new LocalError(
      `${path} is missing: stop the store if it runs, and start it with the ports that it had, and with --tls if it had TLS`,
    );
  }
  return new LocalError(`there is no local cluster in ${folder}: start one with "${start}"`);
}

function hasReplicas(folder: string): boolean {
  try {
    return readdirSync(folder).some((name) => /^replica-\d$/.test(name));
  } catch {
    return false;
  }
}
