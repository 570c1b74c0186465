import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { lockDirectory } from "@rstore/operator/local";
import { expect, onTestFinished, test } from "vitest";
import { scale } from "./scale.ts";
import { describeLocal, localStatusText } from "./status.ts";

const io = { stdin: process.stdin, stdout: process.stdout, stderr: process.stderr, env: {}, cwd: "/" };

/** The folder of a running store whose reconciles fail. */
function unobservedStore(): string {
  const folder = mkdtempSync(join(tmpdir(), "rstore-status-"));
  const lock = lockDirectory(folder);
  onTestFinished(() => {
    lock.release();
    rmSync(folder, { recursive: true });
  });
  const write = (name: string, value: object) => writeFileSync(join(folder, name), JSON.stringify(value));
  const since = "2026-01-01T00:00:00.000Z";
  const member = { id: "0123456789abcdef", name: "r0", slot: 0, caughtUp: true, since };
  const available = {
    type: "Available",
    message: "EACCES",
    observedGeneration: 1,
    lastTransitionTime: since,
  };
  write("processes.json", { version: 1, clientPort: 14_001, peerPort: 14_006, metricsPort: 14_101, kept: 1 });
  const kind = { apiVersion: "rstore.dev/v1alpha1", kind: "ReplicatedStore" };
  write("store.yaml", { ...kind, metadata: { name: "local" }, spec: { replicas: 1 } });
  write("status.json", {
    ...kind,
    metadata: { name: "local", uid: "1", generation: 1 },
    spec: { replicas: 1 },
    status: {
      members: [{ ...member, role: "Leader", health: "Healthy" }],
      conditions: [{ ...available, status: "Unknown", reason: "NotObserved" }],
    },
  });
  return folder;
}

test("members are not shown as healthy while the store can't be observed", async () => {
  const described = describeLocal(unobservedStore(), io);
  expect(described.members).toMatchObject([{ role: "Follower", health: "Unknown" }]);
  expect(await localStatusText(described)).toContain("running, state unknown: 1 replica wanted");
});

test("a change of size that waits in vain says why the store can't be observed", async () => {
  const options = { data: unobservedStore(), waitMs: 0, onProgress: () => {} };
  await expect(scale(1, options, io)).rejects.toThrow("continues in the background: EACCES");
});
