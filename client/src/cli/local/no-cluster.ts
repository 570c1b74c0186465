import { existsSync, readdirSync } from "node:fs";
import { keeperFilePath, LocalError, localCommand } from "@rstore/operator/local";

/**
 * The error for a folder that lacks processes.json or status.json. The ports of the store are saved in processes.json,
 * so the user must give them again only if that file is missing.
 */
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
