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
 * Writes `main.js`, which handles signals until the program does. The first process of a container ignores signals without a
 * handler, and Node.js compiles a whole bundle before it runs the first line.
 */
export function writeEntry(folder: string): void {
  writeFileSync(join(folder, "main.js"), entry);
}
