import { expect, onTestFinished, test, vi } from "vitest";
import type { AccessChange } from "../apply/access-change.ts";
import type { WriteOperation } from "../apply/operation.ts";
import { OVERLAY_MAX_BYTES } from "../mvcc/limits.ts";
import type { ReceivedSnapshot } from "../storage/types.ts";
import type { DiskWatch } from "./disk-watch.ts";
import { limits } from "./limits.ts";
import { anyPut, healthyDisk, openLoneMember, soon } from "./lone-member-harness.ts";

const valueBytes = 1000;
const hourMs = 3_600_000;

test("applied changes are flushed before they exceed the remaining disk space (B11)", async () => {
  const report = { ...healthyDisk.report };
  const { member, close } = await openLoneMember({
    config: { flushIntervalMs: hourMs },
    disk: { ...healthyDisk, report } as DiskWatch,
  });
  try {
    const { machine } = member;
    const put = { ...anyPut(), value: Buffer.alloc(valueBytes) };
    await member.writes.write([put], { deadlineMs: soon(), forward: false });
    expect(machine.durableAppliedIndex).toBeLessThan(machine.appliedIndex);
    report.freeBytes = valueBytes / limits.flushDiskShare;
    await member.writes.write([put], { deadlineMs: soon(), forward: false });
    const { appliedIndex } = machine;
    await expect.poll(() => machine.durableAppliedIndex, { timeout: 10_000 }).toBe(appliedIndex);
  } finally {
    await close();
  }
});

test("a full overlay is flushed, although the settings permit more bytes and more time", async () => {
  const { member, close } = await openLoneMember({
    config: { flushIntervalMs: hourMs, flushBytes: 2 * OVERLAY_MAX_BYTES },
  });
  try {
    const put = { ...anyPut(), value: Buffer.alloc(1024 * 1024) };
    for (let bytes = 0; bytes <= OVERLAY_MAX_BYTES; bytes += put.value.length) {
      await member.writes.write([put], { deadlineMs: soon(), forward: false });
    }
    // The overlay may become full only with the last write, so its flush may still be in progress.
    await expect.poll(() => member.machine.store.overlay.bytes).toBeLessThan(OVERLAY_MAX_BYTES);
  } finally {
    await close();
  }
});

test("compacted history leaves the disk without waiting for a long flush interval", async () => {
  const { member, close } = await openLoneMember({
    config: { flushIntervalMs: hourMs, compactionKeepRevisions: 2 },
    limits: { flushMaxRemovals: 5 },
  });
  try {
    const { machine } = member;
    await member.writes.write(Array.from({ length: 20 }, anyPut), { deadlineMs: soon(), forward: false });
    await expect.poll(() => machine.store.compactedRevision, { timeout: 10_000 }).toBeGreaterThan(0n);
    await expect.poll(() => machine.store.compactionPending, { timeout: 10_000 }).toBe(false);
    await expect.poll(() => machine.store.overlay.bytes, { timeout: 10_000 }).toBe(0);
  } finally {
    await close();
  }
});

test("nothing is written to a store that is being replaced, although history is left to be removed (A15)", async () => {
  const { member, directory, close } = await openLoneMember({
    config: { compactionKeepRevisions: 2 },
    limits: { flushMaxRemovals: 1 },
  });
  try {
    const { machine } = member;
    const puts = Array.from({ length: 200 }, anyPut);
    await member.writes.write(puts, { deadlineMs: soon(), forward: false });
    await expect.poll(() => machine.store.compactedRevision, { timeout: 10_000 }).toBeGreaterThan(0n);
    await machine.pause();
    expect(machine.store.compactionPending).toBe(true);
    const { store } = directory;
    const commit = store.commit.bind(store);
    let commits = 0;
    store.commit = (writes) => {
      commits++;
      return commit(writes);
    };
    machine.tick(performance.now() + hourMs);
    machine.tick(performance.now() + 2 * hourMs);
    expect(commits).toBe(0);
    machine.reload();
    // A step that finds nothing to remove leaves nothing to write.
    await expect
      .poll(() => {
        machine.tick(performance.now() + hourMs);
        return commits;
      })
      .toBeGreaterThan(0);
  } finally {
    await close();
  }
});

test("applied changes are flushed before a snapshot replaces the store, so that none reaches the new one (A15)", async () => {
  const { member, directory, close } = await openLoneMember({ config: { flushIntervalMs: hourMs } });
  onTestFinished(close);
  const { machine, snapshots } = member;
  await member.writes.write([anyPut()], { deadlineMs: soon(), forward: false });
  expect(machine.durableAppliedIndex).toBeLessThan(machine.appliedIndex);
  vi.spyOn(snapshots.receiver, "take").mockReturnValue({} as ReceivedSnapshot);
  let unflushed: bigint | undefined;
  vi.spyOn(directory, "install").mockImplementation(async () => {
    unflushed = machine.appliedIndex - machine.durableAppliedIndex;
  });
  const snapshot = { index: 100n, term: 5n, configuration: member.node.configuration };
  await snapshots.install(snapshot, Promise.resolve(), () => {});
  expect(unflushed).toBe(0n);
});

test("a role that 180,000 users have is deleted while many other changes wait for a flush", async () => {
  const { member, close } = await openLoneMember({
    config: { flushIntervalMs: hourMs, flushBytes: 32 * 1024 * 1024 },
    support: { clusterVersionSupported: 3 },
  });
  onTestFinished(close);
  await expect.poll(() => member.clusterVersion.applied).toBe(3);
  const { machine, writes } = member;
  const write = (operations: WriteOperation[]) =>
    writes.write(operations, { deadlineMs: soon(), forward: false });
  const change = (change: AccessChange) => write([{ type: "access", change }]);
  const { access } = machine.applier.operations;
  const users = Array.from({ length: 180_000 }, (_, at) => ({
    name: at.toString(36),
    sinceRevision: 1,
    password: "",
    roles: ["r"],
  }));
  // Faster than 360,000 writes. The member has no peers that could differ.
  access.adopt({ isEnabled: false, revision: 1, users, roles: [], issuers: [] }, Buffer.alloc(0));
  await machine.flush();
  await change({ action: "add-role", role: "r" });
  await machine.flush();
  for (let batch = 0; batch < 4; batch++) {
    await write(
      Array.from({ length: 10_000 }, (_, at) => ({ ...anyPut(), key: Buffer.from(`${batch}/${at}`) })),
    );
  }
  expect(machine.store.overlay.activeRecords).toBeGreaterThan(70_000);
  await change({ action: "delete-role", role: "r" });
  await machine.flush();
  expect(access.role("r")).toBeUndefined();
  expect(access.users.filter(({ roles }) => roles.length > 0)).toEqual([]);
});
