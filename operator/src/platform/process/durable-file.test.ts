import { spawnSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { writeFileDurably } from "./durable-file.ts";

test("a file keeps its old contents if a write is cut short", () => {
  const folder = mkdtempSync(join(tmpdir(), "rstore-durable-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const path = join(folder, "file");
  writeFileDurably(path, "old");
  const script = `import { writeFileDurably } from "${new URL("durable-file.ts", import.meta.url)}";
    writeFileDurably(process.argv[1], "x".repeat(10_000));`;
  // The limit cuts a write short, as a full disk does.
  const command = ["-c", 'ulimit -f 1; exec "$@"', "sh", process.execPath, "-e", script, path];
  const { stderr } = spawnSync("sh", command, { encoding: "utf8" });
  expect(readFileSync(path, "utf8")).toBe("old");
  expect(stderr).toContain("EFBIG");
});
