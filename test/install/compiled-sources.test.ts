import { type ExecFileException, execFile } from "node:child_process";
import { globSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { announced } from "@rstore/proto/testing/skips";
import { afterAll, afterEach, beforeAll, describe, expect, it } from "vitest";
import { removeScratch, scratchDirectory } from "../cluster/reaper.ts";
import { cleanEnvironment } from "../cluster/replica-process.ts";
import { whyNoNamespaces } from "../namespaces/network.ts";
import { copyCheckout } from "../readme/checkout.ts";

const description = "Reads and writes an rstore cluster";

/** The command line of a new checkout compiles its sources when it is first used. */
describe("a checkout's command line", () => {
  let checkout: string;
  let original: string;
  const edited = () => join(checkout, "client/src/cli/program.ts");

  beforeAll(() => {
    checkout = scratchDirectory("compiled");
    copyCheckout(checkout);
    original = readFileSync(edited(), "utf8");
  });
  afterEach(() => {
    rmSync(cache(), { recursive: true });
    writeFileSync(edited(), original);
  });
  afterAll(() => removeScratch(checkout));

  const cache = () => join(checkout, "node_modules/.cache");
  const bundles = () => globSync("rstore/rstore@*/main.js", { cwd: cache() });

  const rstore = (...args: readonly string[]) => runWithin([], ...args);

  /** Runs the command line within another command, such as one that creates a mount namespace. */
  function runWithin(before: readonly string[], ...args: readonly string[]): Promise<string> {
    const [file, ...argv] = [...before, process.execPath, join(checkout, "client/bin/rstore.js"), ...args];
    return new Promise((resolve, reject) => {
      const done = (error: ExecFileException | null, stdout: string, stderr: string) =>
        error === null ? resolve(stdout) : reject(new Error(stderr, { cause: error }));
      execFile(file!, argv, { cwd: checkout, env: cleanEnvironment() }, done);
    });
  }

  function edit(from: string, to: string): void {
    const text = readFileSync(edited(), "utf8");
    expect(text).toContain(from);
    writeFileSync(edited(), text.replace(from, to));
  }

  it("runs the present sources after each edit, and reuses the bundle otherwise", async () => {
    expect(await rstore("--help")).toContain(description);
    const [first] = bundles();
    expect(await rstore("--help")).toContain(description);
    expect(bundles()).toEqual([first]);
    edit(description, "Edited");
    expect(await rstore("--help")).toContain("Edited");
    edit("Edited", 'A syntax error" in');
    await expect(rstore("--help")).rejects.toThrow(/program\.ts/);
    edit('A syntax error" in', description);
    expect(await rstore("--help")).toContain(description);
  });

  it("serves all commands that start at the same time, and compiles only once", async () => {
    const answers = await Promise.all([1, 2, 3, 4].map(() => rstore("--help")));
    for (const answer of answers) expect(answer).toContain(description);
    expect(bundles()).toHaveLength(1);
  });

  it.each(["main.js", "package.json", "chunk-*.js"])(
    "compiles again if a power failure has left %s of the bundle empty",
    async (pattern) => {
      await rstore("--version");
      const files = globSync(`rstore/rstore@*/${pattern}`, { cwd: cache() });
      expect(files).not.toEqual([]);
      for (const file of files) writeFileSync(join(cache(), file), "");
      expect(await rstore("--help")).toContain(description);
      expect(bundles()).toHaveLength(2);
    },
  );

  it("runs the sources directly if no bundle can be stored", async () => {
    writeFileSync(cache(), "");
    expect(await rstore("--help")).toContain(description);
  });

  it.skipIf(announced(whyNoNamespaces()))(
    "works on a read-only disk, with and without a bundle",
    async () => {
      const mount = 'mount --bind "$0" "$0" && mount -o remount,ro,bind "$0" && exec "$@"';
      const readOnly = ["unshare", "-m", "sh", "-c", mount, checkout];
      mkdirSync(cache());
      expect(await runWithin(readOnly, "--help")).toContain(description);
      expect(bundles()).toEqual([]);
      await rstore("--version");
      expect(await runWithin(readOnly, "--help")).toContain(description);
      edit(description, "Edited");
      expect(await runWithin(readOnly, "--help")).toContain("Edited");
    },
  );
});
