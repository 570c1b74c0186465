import { execFile } from "node:child_process";
import { createHash } from "node:crypto";
import { existsSync } from "node:fs";
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { scratchDirectory } from "../../cluster/reaper.ts";

const run = promisify(execFile);
const folder = fileURLToPath(new URL(".", import.meta.url));

/** Go compiles some hundred packages when its cache is empty. */
export const buildMaxMs = 600_000;

/** Builds the module in go/, and resolves to the program's path. */
export async function buildGo(go: string): Promise<string> {
  const program = join(scratchDirectory("go"), "client");
  await run(go, ["build", "-o", program], { cwd: join(folder, "go") });
  return program;
}

/**
 * Installs python/requirements.txt into an environment of its own, and resolves to its interpreter. The environment stays
 * in the checkout for other tests, until the requirements change.
 */
export async function installPython(python: string): Promise<string> {
  const requirements = join(folder, "python", "requirements.txt");
  const digest = createHash("sha256")
    .update(await readFile(requirements))
    .digest("hex")
    .slice(0, 16);
  const environment = fileURLToPath(new URL(`../../dist/python-${digest}`, import.meta.url));
  const interpreter = join(environment, "bin", "python");
  const complete = join(environment, "complete");
  if (existsSync(complete)) return interpreter;
  await run(python, ["-m", "venv", "--clear", environment]);
  const options = ["--quiet", "--no-compile", "--no-deps", "--requirement", requirements];
  await run(interpreter, ["-m", "pip", "install", ...options]);
  await writeFile(complete, "");
  return interpreter;
}

export const programOf = (name: string): string => join(folder, name);
