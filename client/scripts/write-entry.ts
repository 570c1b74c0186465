import { writeFileSync } from "node:fs";
import { join } from "node:path";

/** The name of the bundle that the entry loads. */
export const programName = "program";

const entry = `if (process.pid === 1) {
  for (const [signal, exitCode] of [["SIGINT", 130], ["SIGTERM", 143]]) {
    process.on(signal, () => {
      if (process.listenerCount(signal) === 1) process.exit(exitCode);
    });
  }
}
await import("./${programName}.js");
`;

/**
 * Writes `main.js`, which installs handlers for SIGINT and SIGTERM and then loads the bundle. Process 1 of a container ignores
 * signals that have no handler. A handler in the bundle would come too late, because Node.js first compiles the whole file.
 */
export function writeEntry(folder: string): void {
  writeFileSync(join(folder, "main.js"), entry);
}
