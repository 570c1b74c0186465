import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { specSchema } from "../../api/v1alpha1/spec-schema.ts";
import { LocalStore } from "./local-store.ts";
import { readStatusFile, withSpec, writeStatusFile } from "./status-file.ts";
import { writeNewStoreFile } from "./store-file.ts";

test("a reconcile that can't read a data directory replaces the status of the previous run", async () => {
  const folder = mkdtempSync(join(tmpdir(), "rstore-local-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const spec = specSchema.parse({ replicas: 1 });
  const resource = { ...withSpec(undefined, spec), status: { readyReplicas: 1 } };
  writeNewStoreFile(folder, spec);
  writeStatusFile(folder, resource);
  // Unlike a file of another user, root can't read this either.
  mkdirSync(join(folder, "replica-0", "claim"), { recursive: true });
  const ignore = vi.fn();
  const onFailure = vi.fn();
  const store = new LocalStore({
    folder,
    resource,
    keeper: { version: 1, clientPort: 14_001, peerPort: 14_006, metricsPort: 14_101, kept: 1 },
    launcher: "never-started.js",
    logLevel: "warn",
    events: {
      onReplicaLine: ignore,
      onReplicaNote: ignore,
      onStep: ignore,
      onTurn: ignore,
      onFailure,
      onSpecRefused: ignore,
      onSpecChanged: ignore,
    },
  });
  store.start(ignore);
  await expect.poll(() => onFailure).toHaveBeenCalled();
  await store.stop();
  const { status } = readStatusFile(folder)!;
  expect(status.readyReplicas).toBeUndefined();
  expect(status.conditions?.[0]).toMatchObject({
    reason: "NotObserved",
    message: expect.stringContaining("EISDIR"),
  });
});
