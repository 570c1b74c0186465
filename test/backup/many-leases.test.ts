import { join } from "node:path";
import { type BackupLease, decodeLeases, sectionKinds } from "@rstore/proto/backup/sections";
import { SeededRandom } from "@rstore/proto/testing/seeded-random";
import { readBackup } from "@rstore/replica/internal/backup/read-backup";
import { recover } from "@rstore/replica/internal/restore/recover";
import { RestoredDirectory } from "@rstore/replica/internal/restore/restored-directory";
import type { ReplicaConfig } from "@rstore/replica/internal/runtime/config";
import { expect, test } from "vitest";
import { scratchDirectory } from "../cluster/reaper.ts";
import { RandomStore } from "./random-store.ts";
import { copyState } from "./store-contents.ts";

const failed = (error: Error): never => {
  throw error;
};

const configOf = (dataDir: string) =>
  ({ dataDir, name: "a", peerAdvertise: "http://a:1", clientAdvertise: "http://a:2" }) as ReplicaConfig;

// A restore takes a missing lease for one that has ended, and deletes its keys after seconds.
test("more leases than fit in one step keep their full TTLs through a restore, a recovery and a backup", async ({
  signal,
}) => {
  const leases = Array.from({ length: 2001 }, (_, at) => ({ id: BigInt(at + 1), ttlMs: 60_000 + at }));
  const folder = scratchDirectory("many-leases");
  const [from, recovered] = [join(folder, "restored"), join(folder, "recovered")];
  const restored = await RestoredDirectory.create(configOf(from), failed);
  for (const lease of leases) await restored.addLease({ ...lease, remainingMs: 1000 });
  await restored.finish(1000n);
  await recover(configOf(recovered), { from, raiseRevision: "1000" }, failed);

  const store = new RandomStore(new SeededRandom(1), { ...(await copyState(recovered)), nowMs: 0 });
  const request = { after: 0n, options: {} as never, withoutRests: true };
  const saved: BackupLease[] = [];
  for await (const part of readBackup(store, request, signal)) {
    if (part.type === "section" && part.kind === sectionKinds.leases) saved.push(...decodeLeases(part.data));
  }
  expect(saved.length).toBe(leases.length);
  for (const [at, lease] of leases.entries())
    expect(saved[at]).toEqual({ ...lease, remainingMs: lease.ttlMs });
});
