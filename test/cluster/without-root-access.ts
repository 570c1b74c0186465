import { spawnSync } from "node:child_process";

/** Drops the two capabilities by which root ignores file permissions. Only root may drop them. */
const dropping = "--bounding-set=-dac_override,-dac_read_search";

/** Put these arguments before a command, so that it obeys file permissions even as root. Empty for other users. */
export const withoutRootAccess: readonly string[] =
  spawnSync("setpriv", [dropping, "true"]).status === 0 ? ["setpriv", dropping] : [];
