import { expect, onTestFinished, test } from "vitest";
import { REPLICA } from "../apply/access-state.ts";
import type { DiskWatch } from "./disk-watch.ts";
import { HistoryReader } from "./history-reader.ts";
import { limits } from "./limits.ts";
import { anyPut, healthyDisk, openLoneMember, soon } from "./lone-member-harness.ts";

test("a leader proposes compactions according to the settings", async () => {
  const { member, close } = await openLoneMember({ config: { compactionKeepRevisions: 2 } });
  try {
    const { store } = member.machine;
    const put = anyPut();
    await member.writes.write([put, put, put, put, put], { deadlineMs: soon(), forward: false });
    expect(store.revision).toBe(6n);
    await expect.poll(() => store.compactedRevision, { timeout: 10_000 }).toBe(4n);
    expect(store.get(put.key, 4n)).toMatchObject({ modRevision: 4n });
    expect(store.get(put.key, 3n)).toMatchObject({ reason: "compacted" });
  } finally {
    await close();
  }
});

test("each flush removes only a part of a long history, so that it does not take long", async () => {
  const flushMaxRemovals = 3;
  const { member, directory, close } = await openLoneMember({
    config: { compactionKeepRevisions: 2 },
    limits: { flushMaxRemovals },
  });
  try {
    const { store } = directory;
    const commit = store.commit.bind(store);
    const removals: number[] = [];
    store.commit = (writes) => {
      const removed = [...writes].filter(({ table, value }) => table === "rev" && value === undefined);
      if (removed.length > 0) removals.push(removed.length);
      return commit(writes);
    };
    const puts = Array.from({ length: 20 }, anyPut);
    await member.writes.write(puts, { deadlineMs: soon(), forward: false });
    await expect.poll(() => removals.reduce((sum, count) => sum + count, 0), { timeout: 30_000 }).toBe(17);
    expect(Math.max(...removals)).toBeLessThanOrEqual(flushMaxRemovals);
  } finally {
    await close();
  }
});

test.each([
  { writes: "many small", count: 2000, valueBytes: 1 },
  { writes: "a few large", count: 2, valueBytes: limits.scanStepMaxBytes },
])("compacted history is removed as fast as $writes writes add history", async ({ count, valueBytes }) => {
  // Flushes remove nothing here, so the result does not depend on time.
  const { member, close } = await openLoneMember({ limits: { flushMaxRemovals: 0 } });
  onTestFinished(close);
  const { machine, writes } = member;
  const { store } = machine;
  const options = { deadlineMs: soon(), forward: false };
  const puts = Array.from({ length: count }, () => ({ ...anyPut(), value: Buffer.alloc(valueBytes) }));
  await writes.write(puts, options);
  await writes.write([{ type: "compact", revision: store.revision }], options);

  const release = machine.history.hold(() => {});
  await writes.write(puts, options);
  expect(store.overlay.event(2, 0)).toBeDefined();
  release();

  await writes.write(puts, options);
  await expect.poll(() => store.compactionPending).toBe(false);
  expect(store.overlay.event(count, 0)).toBeUndefined();
});

test("a flush removes no more history than the disk has room for, however much is written (B11)", async () => {
  const roomRemovals = 20;
  const freeBytes = (roomRemovals * limits.removalBytes) / limits.flushDiskShare;
  const disk = { ...healthyDisk, report: { ...healthyDisk.report, freeBytes } } as DiskWatch;
  const { member, close } = await openLoneMember({
    disk,
    limits: { flushMaxRemovals: 0, scanStepMaxKeys: 1 },
  });
  onTestFinished(close);
  const { machine, writes } = member;
  const { store } = machine;
  const options = { deadlineMs: soon(), forward: false };
  const puts = Array.from({ length: 100 }, anyPut);
  await writes.write(puts, options);
  await writes.write([{ type: "compact", revision: store.revision }], options);
  for (const flushes of [1, 2]) {
    await machine.flush();
    await writes.write(puts, options);
    const removed = puts.filter((_, at) => store.overlay.event(at + 2, 0) === undefined);
    expect(removed).toHaveLength(flushes * roomRemovals);
  }
});

test("history that a backup still needs is removed when the disk is nearly full, and the backup fails", async () => {
  const { member, close } = await openLoneMember({ config: { compactionKeepRevisions: 2 } });
  try {
    const { machine } = member;
    const reader = new HistoryReader({ machine, isFull: () => false, limits }, 0n);
    // There is no compacted history yet, so the backup continues.
    machine.history.endHolds();
    const put = anyPut();
    await member.writes.write([put, put, put, put, put], { deadlineMs: soon(), forward: false });
    await expect.poll(() => machine.store.compactedRevision, { timeout: 10_000 }).toBe(4n);
    expect(machine.store.compactionPending).toBe(true);
    machine.history.endHolds();
    await expect.poll(() => machine.store.compactionPending, { timeout: 10_000 }).toBe(false);
    expect(() => reader.step(() => {})).toThrow("too little space");
    reader.close();
  } finally {
    await close();
  }
});

test("with access control on, the leader still compacts history and ends leases", async () => {
  const { member, close } = await openLoneMember({
    config: { compactionKeepRevisions: 2 },
    support: { clusterVersionSupported: 3 },
  });
  try {
    const { store, applier } = member.machine;
    await expect.poll(() => member.clusterVersion.applied, { timeout: 10_000 }).toBe(3);
    const put = { ...anyPut(), caller: REPLICA };
    const operations = [
      { type: "access", change: { action: "add-user", user: "root", password: "" } },
      { type: "access", change: { action: "grant-role", user: "root", role: "root" } },
      { type: "access", change: { action: "enable", tokenKey: put.key } },
      { type: "lease-grant", lease: 1n, ttlMs: 1, caller: REPLICA },
      { ...put, lease: 1n },
      put,
      put,
      put,
    ] as const;
    await member.writes.write(operations, { deadlineMs: soon(), forward: false });
    expect(applier.operations.access.isEnabled).toBe(true);
    await expect.poll(() => store.compactedRevision, { timeout: 10_000 }).toBe(3n);
    await expect.poll(() => applier.operations.leases.get(1n), { timeout: 10_000 }).toBeUndefined();
  } finally {
    await close();
  }
});
