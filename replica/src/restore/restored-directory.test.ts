import { randomBytes } from "node:crypto";
import {
  chownSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { announced } from "@rstore/proto/testing/skips";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { decodeConfiguration } from "../raft/confchange/codec.ts";
import { LocalDirectory } from "../storage/data-directory.ts";
import { openDataDirectory } from "../storage/open-data-directory.ts";
import { belongsToMember, refuseUnfinishedRestore } from "./restore-mark.ts";
import { RestoredDirectory } from "./restored-directory.ts";

const failed = (error: Error): never => {
  throw error;
};

test.each([true, false])(
  "a restore takes the place of a replica without a cluster, but not of other files (log in segments: %s)",
  async (segmentLog) => {
    const dataDir = mkdtempSync(join(tmpdir(), "rstore-restored-"));
    onTestFinished(() => rmSync(dataDir, { recursive: true }));
    const config = { dataDir, name: "a", peerAdvertise: "http://a:4101", clientAdvertise: "http://a:4001" };
    const options = { randomBytes, decodeConfiguration, onFatal: failed, segmentLog };
    const blank = await openDataDirectory(dataDir, options);
    await expect(RestoredDirectory.create(config, failed)).rejects.toThrow("is in use by another process");
    await blank.close();
    await refuseUnfinishedRestore(dataDir);

    writeFileSync(join(dataDir, "notes"), "");
    await expect(RestoredDirectory.create(config, failed)).rejects.toThrow(
      /is not empty.*It contains .*"notes"/,
    );
    rmSync(join(dataDir, "notes"));
    const restored = await RestoredDirectory.create(config, failed);
    expect(restored.memberId).not.toBe(blank.identity.memberId);
    await restored.finish(1_000_000_000n);

    // As if it had been killed just before its end.
    writeFileSync(join(dataDir, "restoring"), "");
    await refuseUnfinishedRestore(dataDir);
    expect(existsSync(join(dataDir, "restoring"))).toBe(false);
    await expect(RestoredDirectory.create(config, failed)).rejects.toThrow("is not empty");
  },
);

test("no replica starts on an unfinished restore, and a later restore removes it but no other files", async () => {
  const dataDir = mkdtempSync(join(tmpdir(), "rstore-restored-"));
  onTestFinished(() => rmSync(dataDir, { recursive: true }));
  const config = { dataDir, name: "a", peerAdvertise: "http://a:4101", clientAdvertise: "http://a:4001" };
  await refuseUnfinishedRestore(dataDir);

  const first = await RestoredDirectory.create(config, failed);
  await expect(refuseUnfinishedRestore(dataDir)).rejects.toThrow(/unfinished restore.*`rstore recover`/);
  await expect(RestoredDirectory.create(config, failed)).rejects.toThrow("is in use by another process");
  expect(existsSync(join(dataDir, "superblock"))).toBe(true);
  await first.abort();

  writeFileSync(join(dataDir, "only.backup"), "");
  await expect(RestoredDirectory.create(config, failed)).rejects.toThrow('and also "only.backup"');
  mkdirSync(join(dataDir, "snapshots"));
  renameSync(join(dataDir, "only.backup"), join(dataDir, "snapshots/only.backup"));
  await expect(RestoredDirectory.create(config, failed)).rejects.toThrow('and also "snapshots/only.backup"');
  rmSync(join(dataDir, "snapshots/only.backup"));

  // A restore that is killed early leaves these.
  for (const name of ["mapping-probe", "mapping-probe-wal"]) writeFileSync(join(dataDir, name), "");
  const second = await RestoredDirectory.create(config, failed);
  expect(second.memberId).not.toBe(first.memberId);
  await second.finish(1_000_000_000n);
  await refuseUnfinishedRestore(dataDir);
  await expect(RestoredDirectory.create(config, failed)).rejects.toThrow("is not empty");
});

test("an unfinished restore is named although its files can't be read, such as those of root", async () => {
  const dataDir = mkdtempSync(join(tmpdir(), "rstore-restored-"));
  onTestFinished(() => rmSync(dataDir, { recursive: true }));
  writeFileSync(join(dataDir, "restoring"), "");
  // Also for root, whom permissions don't stop.
  symlinkSync("superblock", join(dataDir, "superblock"));
  await expect(refuseUnfinishedRestore(dataDir)).rejects.toThrow("has an unfinished restore");
});

test("a data directory that cannot be looked into ends a replica with that reason", async () => {
  const folder = mkdtempSync(join(tmpdir(), "rstore-restored-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  // Also for root, whom permissions don't stop.
  writeFileSync(join(folder, "file"), "");
  await expect(refuseUnfinishedRestore(join(folder, "file"))).rejects.toMatchObject({
    reason: "directoryUnusable",
  });
});

test("a restore into a directory that can't be made or written says so", async () => {
  const folder = mkdtempSync(join(tmpdir(), "rstore-restored-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  writeFileSync(join(folder, "file"), "");
  const config = { dataDir: join(folder, "file", "data"), name: "a", peerAdvertise: "", clientAdvertise: "" };
  await expect(RestoredDirectory.create(config, failed)).rejects.toMatchObject({
    reason: "directoryUnusable",
  });
});

describe("a restore stays within the storage's limit for a batch", () => {
  async function begin(): Promise<RestoredDirectory> {
    const dataDir = mkdtempSync(join(tmpdir(), "rstore-restored-"));
    onTestFinished(() => rmSync(dataDir, { recursive: true }));
    return RestoredDirectory.create({ dataDir, name: "a", peerAdvertise: "", clientAdvertise: "" }, failed);
  }

  async function addLeases(restored: RestoredDirectory, count: bigint): Promise<void> {
    for (let id = 1n; id <= count; id++) await restored.addLease({ id, ttlMs: 1000, remainingMs: 1000 });
  }

  test("with 130,000 leases", async () => {
    const restored = await begin();
    await addLeases(restored, 130_000n);
    await expect(restored.finish(1_000_000n)).resolves.toBeUndefined();
  });

  test("with 130,000 keys whose leases have ended", async () => {
    const restored = await begin();
    for (let revision = 2; revision < 130_002; revision++) {
      const key = Buffer.from(`k${revision}`);
      const change = { revision, sub: 0, version: 1, createRevision: revision, key, value: key };
      await restored.add({ ...change, lease: BigInt(revision) });
    }
    await expect(restored.finish(1_000_000n)).resolves.toBeUndefined();
  });

  test("with many users after many leases", async () => {
    const restored = await begin();
    await addLeases(restored, 29_000n);
    const users = Array.from({ length: 200_000 }, (_, at) => ({
      name: at.toString(36),
      sinceRevision: 1,
      password: "",
      roles: [],
    }));
    await restored.setAccess({ isEnabled: false, revision: 2, users, roles: [], issuers: [] });
    await expect(restored.finish(1_000_000n)).resolves.toBeUndefined();
  });
});

/** The user id does not tell: in a container, root may lack the capabilities, or be the only user. */
function canUseFilesOfOthers(): boolean {
  const folder = mkdtempSync(join(tmpdir(), "rstore-restored-"));
  try {
    chownSync(folder, 4321, 4321);
    writeFileSync(join(folder, "probe"), "");
    return true;
  } catch {
    return false;
  } finally {
    rmSync(folder, { recursive: true });
  }
}

const missing = !canUseFilesOfOthers() && "they need root, with the right to give files to other users";

describe.skipIf(announced(missing))("what root restores belongs to the owner of the directory", () => {
  const ownersIn = (dataDir: string) =>
    new Set(
      ["", ...readdirSync(dataDir, { recursive: true, encoding: "utf8" })].map(
        (path) => statSync(join(dataDir, path)).uid,
      ),
    );

  async function restoreOwnedBy(uid: number) {
    const dataDir = mkdtempSync(join(tmpdir(), "rstore-restored-"));
    onTestFinished(() => rmSync(dataDir, { recursive: true }));
    chownSync(dataDir, uid, uid);
    const config = { dataDir, name: "a", peerAdvertise: "http://a:4101", clientAdvertise: "http://a:4001" };
    return { dataDir, config, restored: await RestoredDirectory.create(config, failed) };
  }

  test("when it is complete", async () => {
    const { dataDir, restored } = await restoreOwnedBy(4321);
    await restored.finish(1_000_000_000n);
    expect(existsSync(join(dataDir, "superblock"))).toBe(true);
    expect(ownersIn(dataDir)).toEqual(new Set([4321]));
  });

  test("from the moment on at which the directory belongs to the new cluster", async () => {
    const { dataDir, restored } = await restoreOwnedBy(4321);
    const owners: unknown[] = [];
    vi.spyOn(LocalDirectory.prototype, "stampCluster").mockImplementationOnce(() => {
      owners.push(ownersIn(dataDir));
      return Promise.reject(new Error("killed"));
    });
    await expect(restored.finish(1_000_000_000n)).rejects.toThrow("killed");
    await restored.abort();
    expect(owners).toEqual([new Set([4321])]);
  });

  test.each(["restore", "belongs"])(
    "also if it ended before it gave the files away, and `%s` is run again",
    async (tool) => {
      const { dataDir, config, restored } = await restoreOwnedBy(0);
      await restored.finish(1_000_000_000n);
      writeFileSync(join(dataDir, "restoring"), "");
      chownSync(dataDir, 4321, 4321);
      if (tool === "restore") {
        await expect(RestoredDirectory.create(config, failed)).rejects.toThrow("has a complete restore");
      } else {
        expect(await belongsToMember(dataDir)).toBe(true);
      }
      expect(ownersIn(dataDir)).toEqual(new Set([4321]));
      expect(existsSync(join(dataDir, "restoring"))).toBe(false);
    },
  );
});
