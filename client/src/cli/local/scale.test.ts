import { existsSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { StoredResource } from "@rstore/operator/local";
import { announced } from "@rstore/proto/testing/skips";
import { expect, onTestFinished, test } from "vitest";
import { progressOf, scale } from "./scale.ts";

const io = { stdin: process.stdin, stdout: process.stdout, stderr: process.stderr, env: {}, cwd: "/" };
const noFullDevice = !existsSync("/dev/full") && "there is no /dev/full: run this test on Linux";

test.skipIf(announced(noFullDevice))("scale names the folder whose disk is full", async () => {
  const data = mkdtempSync(join(tmpdir(), "rstore-scale-"));
  onTestFinished(() => rmSync(data, { recursive: true }));
  const keeper = { version: 1, clientPort: 4001, peerPort: 4101, metricsPort: 4201, kept: 3 };
  writeFileSync(join(data, "processes.json"), JSON.stringify(keeper));
  symlinkSync("/dev/full", join(data, "store.yaml.new"));
  await expect(scale(5, { data, waitMs: 0, onProgress: () => {} }, io)).rejects.toMatchObject({
    message: `${data} has no room left on its disk: free some space`,
  });
});

test("the progress line shows a message only once if two conditions have it", () => {
  const message = "replace a by b (slot 0)";
  const conditions = ["Progressing", "Degraded"].map((type) => ({ type, status: "True", message }));
  const resource = { metadata: { generation: 2 }, status: { observedGeneration: 2, conditions } };
  expect(progressOf(resource as unknown as StoredResource)).toBe(message);
});
