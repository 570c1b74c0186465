import { spawnSync } from "node:child_process";

/** Permissions apply to root only without these capabilities. Other users don't have them, and may not drop them. */
const dropping = "--bounding-set=-dac_override,-dac_read_search";

/** The start of a command line that makes file permissions apply to the command, even if the tests run as root. */
export const withoutRootAccess: readonly string[] =
  spawnSync("setpriv", [dropping, "true"]).status === 0 ? ["setpriv", dropping] : [];
