import { spawnSync } from "node:child_process";
import { cpSync, mkdirSync, rmdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { removeScratch, scratchDirectory } from "../cluster/reaper.ts";
import { cleanEnvironment, replicaBinary } from "../cluster/replica-process.ts";
import { withoutRootAccess } from "../cluster/without-root-access.ts";

const options = { env: cleanEnvironment(), encoding: "utf8", timeout: 60_000 } as const;

it("a flag with a typographic dash is named, instead of the setting that is then missing", () => {
  for (const words of [["–peer-advertise", "http://a:4101"], ["–peer-advertise=http://a:4101"]]) {
    const argv = [replicaBinary, "--peer-listen", "0.0.0.0:4101", ...words];
    const { status, stderr } = spawnSync(process.execPath, argv, options);
    expect([status, stderr]).toEqual([64, `error: unknown argument "${words.join(" ")}"\n`]);
  }
});

it.each(["--leave", "--join=http://a.example:4101", "--help", "-V"])(
  "%s is not taken for a missing data directory",
  (flag) => {
    // The wrong level keeps a replica from starting if the check is missing.
    const argv = [replicaBinary, "--data-dir", flag, "--log-level", "loud"];
    expect(spawnSync(process.execPath, argv, options)).toMatchObject({
      status: 64,
      stderr: `error: option '--data-dir' needs a value before ${flag.split("=")[0]}\n`,
    });
  },
);

it("a misspelt environment variable is named in the log, without its value", () => {
  // The data directory is a file, so the replica exits before it opens a port.
  const argv = [replicaBinary, "--data-dir", replicaBinary];
  const env = { ...options.env, RSTORE_JOIN_TOKNE: "secret" };
  const { stdout } = spawnSync(process.execPath, argv, { ...options, env });
  expect(stdout).toContain("RSTORE_JOIN_TOKNE is ignored: did you mean RSTORE_JOIN_TOKEN?");
  expect(stdout).not.toContain("secret");
});

it("a user who may not read the installed packages is not told to install them", () => {
  const checkout = scratchDirectory("umask");
  const packages = join(checkout, "node_modules");
  onTestFinished(() => {
    rmdirSync(packages);
    removeScratch(checkout);
  });
  mkdirSync(packages, { mode: 0 });
  cpSync(dirname(replicaBinary), join(checkout, "replica/bin"), { recursive: true });
  mkdirSync(join(checkout, "replica/src"));
  writeFileSync(join(checkout, "replica/package.json"), '{ "type": "module" }');
  writeFileSync(join(checkout, "replica/src/main.ts"), 'import "commander";');

  const script = join(checkout, "replica/bin/rstore-replica.js");
  const [program, ...argv] = [...withoutRootAccess, process.execPath, script];
  const { status, stderr } = spawnSync(program, argv, options);
  expect([status, stderr]).toEqual([1, expect.stringContaining(`may not read ${packages}: `)]);
});
