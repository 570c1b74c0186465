import { randomBytes } from "node:crypto";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { Applier } from "../apply/applier.ts";
import { decodeConfiguration } from "../raft/confchange/codec.ts";
import { openDataDirectory } from "../storage/open-data-directory.ts";
import { RestoredDirectory } from "./restored-directory.ts";

vi.mock(import("../mvcc/limits.ts"), async (original) => ({ ...(await original()), LEASES_MAX: 2 as never }));

const failed = (error: Error): never => {
  throw error;
};

const TTL_MS = 60_000;

/** Restores one key for each of the leases 1 to 4 from a backup that has the leases `saved`, and opens the result. */
async function restoredLeases(saved: readonly bigint[]) {
  const dataDir = mkdtempSync(join(tmpdir(), "rstore-restored-"));
  onTestFinished(() => rmSync(dataDir, { recursive: true }));
  const config = { dataDir, name: "a", peerAdvertise: "", clientAdvertise: "" };
  const restored = await RestoredDirectory.create(config, failed);
  for (const lease of [1n, 2n, 3n, 4n]) {
    const revision = Number(lease) + 1;
    const key = Buffer.from(`k${lease}`);
    await restored.add({ revision, sub: 0, version: 1, createRevision: revision, key, value: key, lease });
  }
  for (const id of saved) await restored.addLease({ id, ttlMs: TTL_MS, remainingMs: TTL_MS });
  await restored.finish(1_000_000n);

  const directory = await openDataDirectory(dataDir, { randomBytes, decodeConfiguration, onFatal: failed });
  onTestFinished(() => directory.close());
  const { clusterId } = restored;
  return new Applier({ backend: directory.store, clusterId, decodeConfiguration }).operations.leases;
}

test("keys whose leases had ended expire after a restore, although the other leases reach the limit", async () => {
  const leases = await restoredLeases([1n, 2n]);
  expect([1n, 2n, 3n, 4n].map((id) => leases.get(id)?.ttlMs)).toEqual([TTL_MS, TTL_MS, 10_000, 10_000]);
});

test("a restore keeps more leases than the limit, as an etcd may have, and refuses new ones until enough have ended", async () => {
  const leases = await restoredLeases([1n, 2n, 3n, 4n]);
  expect([1n, 2n, 3n, 4n].map((id) => leases.get(id)?.ttlMs)).toEqual([TTL_MS, TTL_MS, TTL_MS, TTL_MS]);

  leases.remove(1n);
  leases.remove(2n);
  expect(leases.grant(5n, TTL_MS)).toMatchObject({ refusal: { subject: "leases_max", limit: 2 } });
  leases.remove(3n);
  expect(leases.grant(5n, TTL_MS)).toMatchObject({ type: "lease-grant" });
});
