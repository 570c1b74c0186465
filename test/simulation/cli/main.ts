import "../../scripts/require-own-packages.ts";
import { mkdirSync, readdirSync, writeFileSync } from "node:fs";
import { availableParallelism } from "node:os";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { typedPath } from "../../scripts/typed-path.ts";
import { runPlan } from "../run.ts";
import type { Surroundings } from "./carry-out.ts";
import { createProgress } from "./progress.ts";
import { simCommand } from "./sim-command.ts";
import { WorkerPool } from "./worker-pool.ts";

const folder = (name: string): string => fileURLToPath(new URL(`../${name}`, import.meta.url));
/** The longest plans take less than a minute. A run beyond this limit hangs. */
const runMaxMs = 300_000;

// A reader may close the pipe, as `head` does. The exit code must still say whether a property was violated.
for (const stream of [process.stdout, process.stderr]) {
  stream.on("error", (error: NodeJS.ErrnoException) => {
    if (error.code !== "EPIPE") throw error;
  });
}

const progress = createProgress(process.stderr);

const surroundings: Surroundings = {
  runPlan,
  createPool: (workers) =>
    new WorkerPool({ workers, module: fileURLToPath(new URL("./worker.ts", import.meta.url)), runMaxMs }),
  cores: Math.max(1, Math.min(2, availableParallelism())),
  write: (text) => {
    progress.clear();
    process.stdout.write(text);
  },
  writeError: (text) => {
    progress.clear();
    process.stderr.write(text);
  },
  progress: progress.show,
  writeFile: (path, text) => {
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, text);
  },
  resolvePath: typedPath,
  regressions: () =>
    readdirSync(folder("regressions"))
      .filter((name) => name.endsWith(".json"))
      .sort()
      .map((name) => join(folder("regressions"), name)),
  failuresFolder: folder("failures"),
  randomSeed: () => Math.floor(Math.random() * 1e9),
};

process.exitCode = await simCommand(process.argv.slice(2), surroundings);
