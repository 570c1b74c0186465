import { execFile } from "node:child_process";
import { existsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { announced } from "@rstore/proto/testing/skips";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { removeScratch, scratchDirectory } from "../cluster/reaper.ts";
import { cleanEnvironment } from "../cluster/replica-process.ts";

const exec = promisify(execFile);
const checkout = fileURLToPath(new URL("../..", import.meta.url));
/** npm installs all build dependencies into its own clone. */
const installTimeoutMs = 900_000;

const missing = !existsSync(join(checkout, ".git")) && "they need a clone with Git";

/**
 * Installs the last commit of this checkout. The features of the package are tested in client/scripts/build.test.ts.
 */
describe.skipIf(announced(missing))("npm install of the repository's address", () => {
  let project: string;
  const run = (file: string, ...args: readonly string[]) =>
    exec(file, [...args], { cwd: project, env: cleanEnvironment() });

  beforeAll(async () => {
    project = scratchDirectory("git-install");
    writeFileSync(join(project, "package.json"), '{ "type": "module" }');
    await run("npm", "install", `@rstore/client@git+file://${checkout}`);
  }, installTimeoutMs);
  afterAll(() => removeScratch(project));

  it("provides the command line, and the client library for import and require", async () => {
    expect((await run("npx", "rstore", "--version")).stdout).toMatch(/^\d+\.\d+\.\d+\n$/);
    const show = "console.log(typeof Client)";
    const imported = `import { Client } from "@rstore/client"; ${show}`;
    const required = `const { Client } = require("@rstore/client"); ${show}`;
    expect((await run("node", "--input-type=module", "-e", imported)).stdout).toBe("function\n");
    expect((await run("node", "--input-type=commonjs", "-e", required)).stdout).toBe("function\n");
    const types = "node_modules/@rstore/client/client/dist/types/index.d.ts";
    expect(existsSync(join(project, types))).toBe(true);
  });
});
