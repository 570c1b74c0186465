import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { lockDirectory } from "@rstore/operator/local";
import { expect, onTestFinished, test } from "vitest";
import { scale } from "./scale.ts";
import { describeLocal } from "./status.ts";

const io = { stdin: process.stdin, stdout: process.stdout, stderr: process.stderr, env: {}, cwd: "/" };

function emptyFolder(): string {
  const data = mkdtempSync(join(tmpdir(), "rstore-no-cluster-"));
  onTestFinished(() => rmSync(data, { recursive: true }));
  return data;
}

test("status and scale don't deny a cluster that has data but no processes.json", async () => {
  const data = emptyFolder();
  expect(() => describeLocal(data, io)).toThrow("there is no local cluster");
  mkdirSync(join(data, "replica-1"));
  const advice = /processes\.json is missing: .*the ports that it had/;
  expect(() => describeLocal(data, io)).toThrow(advice);
  await expect(scale(3, { data, waitMs: 0, onProgress: () => {} }, io)).rejects.toThrow(advice);
});

test("status and scale name a missing status.json", async () => {
  const data = emptyFolder();
  const keeper = { version: 1, clientPort: 4001, peerPort: 4101, metricsPort: 4201, kept: 3 };
  writeFileSync(join(data, "processes.json"), JSON.stringify(keeper));
  expect(() => describeLocal(data, io)).toThrow(/status\.json is missing in .*rstore local up/);
  const lock = lockDirectory(data);
  onTestFinished(() => lock.release());
  await expect(scale(3, { data, waitMs: 0, onProgress: () => {} }, io)).rejects.toThrow(
    "status.json is missing",
  );
});
