import { existsSync } from "node:fs";
import { describe, expect, onTestFinished, test } from "vitest";
import { DiskSpace } from "../storage/disk-space.ts";
import { layoutOf } from "../storage/layout.ts";
import type { Space } from "../storage/machine.types.ts";
import { removeFolder, temporaryFolder } from "../storage/testing/fixtures.ts";
import { systemClock } from "./clock.ts";
import { DiskRefusals } from "./disk-refusals.ts";
import type { Lifecycle } from "./lifecycle.ts";
import { limits } from "./limits.ts";
import { loadConfig } from "./load-config.ts";
import { anyPut, healthyDisk, openLoneMember, soon } from "./lone-member-harness.ts";
import { Replica } from "./replica.ts";
import type { RangeRequest } from "./replica-api.ts";

const everything: RangeRequest = {
  start: new Uint8Array(0),
  end: new Uint8Array(0),
  revision: undefined,
  limit: 0,
  reverse: false,
  keysOnly: false,
  countOnly: false,
};

/** A member with keys on its disk. */
async function memberForTest(): Promise<{ lifecycle: Lifecycle; path: string }> {
  const path = temporaryFolder();
  const { lifecycle, member, close } = await openLoneMember({ path });
  onTestFinished(() => close().then(() => removeFolder(path)));
  const puts = ["a", "b", "c"].map((key) => ({ ...anyPut(), key: Buffer.from(key) }));
  await member.writes.write(puts, { deadlineMs: soon(), forward: false });
  await member.machine.flush();
  return { lifecycle, path };
}

/** A replica whose reads take one key in each step, and wait for `resumed` after the first. */
function slowReplica(lifecycle: Lifecycle, resumed: Promise<void>): Replica {
  return new Replica({
    lifecycle,
    config: loadConfig({}, {}),
    version: "",
    clock: { ...systemClock, soon: (callback) => void resumed.then(callback) },
    disk: healthyDisk,
    limits: { ...limits, scanStepMaxKeys: 1 },
    diskRefusals: new DiskRefusals(systemClock, limits),
  });
}

const closings: Record<string, (lifecycle: Lifecycle) => Promise<unknown>> = {
  stop: (lifecycle) => lifecycle.stop().then(() => lifecycle.close()),
  reset(lifecycle) {
    const { clusterId, memberId } = lifecycle.identity();
    return lifecycle.reset(clusterId, memberId, 9n);
  },
};

const reads: Record<string, (replica: Replica, resumed: Promise<void>) => Promise<unknown>> = {
  hash: (replica) => replica.hash(undefined, { deadlineMs: soon() }),
  range: (replica) => replica.range(everything, { deadlineMs: soon() }),
  backup(replica, resumed) {
    const cursor = replica.openHistory(0n);
    return resumed.then(() => cursor.step(() => {}));
  },
};

describe.each(Object.entries(closings))("work that outlasts a %s", (_name, closeDirectory) => {
  test.each(Object.entries(reads))("a %s is refused, and marks no store as damaged", async (_name, read) => {
    const { lifecycle, path } = await memberForTest();
    const { promise: resumed, resolve: resume } = Promise.withResolvers<void>();
    const answer = read(slowReplica(lifecycle, resumed), resumed).catch((error: unknown) => error);
    await closeDirectory(lifecycle);
    resume();
    expect.soft(await answer).toMatchObject({ reason: "shutting-down" });
    expect(existsSync(layoutOf(path).damageMark)).toBe(false);
  });

  test("a check of the disk completes", async () => {
    const { lifecycle, path } = await memberForTest();
    const measured = Promise.withResolvers<Space>();
    const checked = new DiskSpace({
      directory: path,
      reserveFile: `${path}/reserve`,
      reserveMaxBytes: 0,
      quotaBytes: Number.POSITIVE_INFINITY,
      usage: () => lifecycle.storeUsage(),
      logUsage: () => lifecycle.logUsage(),
      faults: { statfs: () => measured.promise },
    }).check();
    await closeDirectory(lifecycle);
    measured.resolve({ freeBytes: 2 ** 30, totalBytes: 2 ** 31 });
    expect(await checked).toMatchObject({ state: "ok" });
  });
});
