import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { scale } from "./scale.ts";
import { describeLocal } from "./status.ts";

test("status and scale don't deny a cluster that has data but no processes.json", async () => {
  const data = mkdtempSync(join(tmpdir(), "rstore-no-cluster-"));
  onTestFinished(() => rmSync(data, { recursive: true }));
  const io = { stdin: process.stdin, stdout: process.stdout, stderr: process.stderr, env: {}, cwd: "/" };
  expect(() => describeLocal(data, io)).toThrow("there is no local cluster");
  mkdirSync(join(data, "replica-0"));
  const advice = /processes\.json is missing: .*the ports that it had/;
  expect(() => describeLocal(data, io)).toThrow(advice);
  await expect(scale(3, { data, waitMs: 0, onProgress: () => {} }, io)).rejects.toThrow(advice);
});
