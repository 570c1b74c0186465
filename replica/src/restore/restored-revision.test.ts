import { randomBytes } from "node:crypto";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { Applier } from "../apply/applier.ts";
import { decodeConfiguration } from "../raft/confchange/codec.ts";
import { openDataDirectory } from "../storage/open-data-directory.ts";
import { RestoredDirectory } from "./restored-directory.ts";

const failed = (error: Error): never => {
  throw error;
};

const RAISED = 1_000_000n;

const parts = {
  key(restored: RestoredDirectory) {
    const key = Buffer.from("k");
    return restored.add({ revision: 2, sub: 0, version: 1, createRevision: 2, key, value: key, lease: 0n });
  },
  /** Adds keys until one of them fills a batch, so that no change is left for the next one. */
  async batch(restored: RestoredDirectory) {
    const value = Buffer.alloc(900_000);
    for (let revision = 2; ; revision++) {
      const life = { version: 1, createRevision: revision, lease: 0n };
      const flushed = restored.add({ ...life, revision, sub: 0, key: Buffer.from(`k${revision}`), value });
      if (flushed !== undefined) return flushed;
    }
  },
  lease: (restored: RestoredDirectory) => restored.addLease({ id: 1n, ttlMs: 1000, remainingMs: 1000 }),
  users(restored: RestoredDirectory) {
    const users = [{ name: "a", sinceRevision: 1, password: "", roles: [] }];
    return restored.setAccess({ isEnabled: false, revision: 2, users, roles: [], issuers: [] });
  },
};

// Users come last in a recovery, and in a restore whose last increment has no changes.
test.for<{ order: (keyof typeof parts)[] }>([
  { order: [] },
  { order: ["users"] },
  { order: ["batch"] },
  { order: ["key", "lease", "users"] },
  { order: ["users", "lease", "key"] },
])("the raised revision is on disk after a restore of $order", async ({ order }) => {
  const dataDir = mkdtempSync(join(tmpdir(), "rstore-restored-"));
  onTestFinished(() => rmSync(dataDir, { recursive: true }));
  const config = { dataDir, name: "a", peerAdvertise: "", clientAdvertise: "" };
  const restored = await RestoredDirectory.create(config, failed);
  for (const name of order) await parts[name](restored);
  await restored.finish(RAISED);

  const directory = await openDataDirectory(dataDir, { randomBytes, decodeConfiguration, onFatal: failed });
  onTestFinished(() => directory.close());
  const { clusterId } = restored;
  const { store } = new Applier({ backend: directory.store, clusterId, decodeConfiguration });
  expect([store.revision, store.compactedRevision]).toEqual([RAISED, RAISED]);
});
