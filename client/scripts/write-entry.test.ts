import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { announced } from "@rstore/proto/testing/skips";
import { describe, expect, it, onTestFinished } from "vitest";
import { programName, writeEntry } from "./write-entry.ts";
import { writeModuleType } from "./write-package.ts";

/** Options of `unshare` that run a program as process 1, as a container does. */
const asFirst = ["--user", "--map-root-user", "--pid", "--fork", "--kill-child"];
const isPossible = spawnSync("unshare", [...asFirst, "true"]).status === 0;

/** Runs a program that gets SIGTERM before its first statement, and ends with code 1 if it misses the signal. */
function signalledWhileLoading(statement: string) {
  const folder = mkdtempSync(join(tmpdir(), "rstore-entry-"));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  writeModuleType(folder);
  writeEntry(folder);
  writeFileSync(
    join(folder, `${programName}.js`),
    `process.kill(process.pid, "SIGTERM"); ${statement}; setTimeout(() => process.exit(1), 10_000);`,
  );
  return spawnSync("unshare", [...asFirst, process.execPath, join(folder, "main.js")], { encoding: "utf8" });
}

describe.skipIf(announced(!isPossible && "`unshare --user --pid` does not work here"))(
  "SIGTERM while the first process of a container loads its bundle",
  () => {
    it("ends a program that has no handler yet", () => {
      expect(signalledWhileLoading("")).toMatchObject({ status: 143 });
    });

    it("reaches a handler that the program adds while it loads", () => {
      const stop = 'process.on("SIGTERM", () => setImmediate(() => process.exit(0)))';
      expect(signalledWhileLoading(stop)).toMatchObject({ status: 0 });
    });
  },
);
