import { beforeEach, expect, test } from "vitest";
import { createLogger } from "../log.ts";
import { runtimeCounted } from "../metrics/definitions.ts";
import { createInstruments } from "../metrics/instruments.ts";
import type { InstallSnapshot, SnapshotMetadata } from "../raft/types.ts";
import {
  type DurableLog,
  type SnapshotDescription,
  type SnapshotSource,
  StorageError,
} from "../storage/types.ts";
import type { Clock } from "./clock.ts";
import { limits } from "./limits.ts";
import type { RuntimeMetrics } from "./runtime-metrics.ts";
import { SnapshotSender } from "./snapshot-sender.ts";

const configuration = {
  index: 1n,
  configuration: { voters: [1n, 2n], outgoing: [], learners: [], learnersNext: [], context: Buffer.of() },
};
const at = (index: bigint) => ({ index, term: 1n, configuration });
const offerTo = (to: bigint, index: bigint): InstallSnapshot => ({
  type: "InstallSnapshot",
  from: 1n,
  to,
  term: 1n,
  snapshot: at(index),
});

let nowMs: number;
let finishCopy: (index: bigint) => void;
let failCopy: (error: StorageError) => void;
let acknowledged: bigint;
let durableApplied: bigint;
let firstIndex: bigint;
let isActive: boolean;
let copies: number;
let current: SnapshotDescription | undefined;
let results: boolean[];
let metrics: RuntimeMetrics;
let sender: SnapshotSender;

beforeEach(() => {
  metrics = createInstruments(runtimeCounted);
  nowMs = 0;
  copies = 0;
  results = [];
  isActive = false;
  durableApplied = 100n;
  firstIndex = 90n;
  acknowledged = 0n;
  current = undefined;
  let offered: SnapshotMetadata | undefined;
  const source: Partial<SnapshotSource> = {
    create: () =>
      new Promise((resolve, reject) => {
        copies += 1;
        failCopy = reject;
        finishCopy = (index) => {
          current = { snapshotId: "s", snapshot: at(index), sizeBytes: 1, checksum: Buffer.of() };
          resolve(current);
        };
      }),
    current: () => current,
    discard: async () => {
      current = undefined;
    },
  };
  const log: Partial<DurableLog> = {
    snapshot: () => offered,
    firstIndex: () => firstIndex,
    bytesAfter: (index) => Number(durableApplied - index),
    offerSnapshot: (snapshot) => {
      offered = snapshot;
    },
  };
  sender = new SnapshotSender({
    source: source as SnapshotSource,
    log: log as DurableLog,
    logger: createLogger({ level: "silent", format: "json", name: "" }),
    clock: { nowMs: () => nowMs } as Clock,
    limits,
    metrics,
    offer: () => {},
    term: () => 1n,
    durableApplied: () => durableApplied,
    acknowledged: () => acknowledged,
    isActive: () => isActive,
    sent: (_, ok) => void results.push(ok),
    failed: (error) => {
      throw error;
    },
  });
});

async function made(): Promise<void> {
  sender.logForCore().snapshot();
  finishCopy(105n);
  await new Promise((resolve) => setImmediate(resolve));
}

test("during a copy the log is kept from the copy's start, or the copy would be too old when it is complete (A15)", async () => {
  expect(sender.pinnedIndexes(0)).toEqual([]);
  expect(sender.logForCore().snapshot()).toBeUndefined();
  expect(sender.pinnedIndexes(0)).toEqual([100n]);
});

test("a new copy is kept usable for a while until it is offered (A15)", async () => {
  await made();
  sender.tick();
  expect(sender.pinnedIndexes(0)).toEqual([105n]);
  nowMs = limits.snapshotStalledMs;
  sender.tick();
  expect(sender.pinnedIndexes(0)).toEqual([]);
});

test("a low disk gives up the copy only when no follower may still fetch or install it (B11)", async () => {
  const isKept = (isDiskLow: boolean): boolean => {
    sender.tick({ isDiskLow });
    return current !== undefined;
  };
  await made();
  expect(isKept(true), "before the offer").toBe(true);
  sender.offer(offerTo(2n, 105n));
  expect(isKept(true), "during the transfer").toBe(true);
  sender.fetched(2n, false);
  expect(isKept(true), "until the transfer continues").toBe(true);
  acknowledged = 105n;
  expect(isKept(false), "on a disk with room").toBe(true);
  expect(isKept(true)).toBe(false);
});

test("the log is kept until the follower has installed the snapshot (A15)", async () => {
  await made();
  sender.offer(offerTo(2n, 105n));
  sender.fetched(2n, true);
  sender.tick();
  expect(sender.pinnedIndexes(0), "fetched, not acknowledged").toEqual([105n]);
  acknowledged = 105n;
  sender.tick();
  expect(sender.pinnedIndexes(0), "acknowledged").toEqual([]);
});

/** The follower has installed the snapshot at 105, and the log ends at 205. An entry has one byte. */
async function installed({ isOfferedAgain = false } = {}): Promise<void> {
  await made();
  sender.offer(offerTo(2n, 105n));
  sender.fetched(2n, true);
  if (isOfferedAgain) sender.offer(offerTo(2n, 105n));
  acknowledged = 105n;
  durableApplied = 205n;
  sender.tick();
}

test.each([false, true])(
  "the log is kept until the follower has caught up (offered again: %s)",
  async (isOfferedAgain) => {
    await installed({ isOfferedAgain });
    for (acknowledged of [105n, 150n, 204n]) {
      expect(sender.pinnedIndexes(0)).toEqual([acknowledged]);
      nowMs += limits.snapshotStalledMs - 1;
      sender.tick();
    }
    acknowledged = 205n;
    expect(sender.pinnedIndexes(0)).toEqual([]);
  },
);

test("no log is kept for a follower that stalls after its snapshot", async () => {
  await installed();
  nowMs += limits.snapshotStalledMs;
  expect(sender.pinnedIndexes(0)).toEqual([]);
});

test("no log is kept for a follower that falls further behind after its snapshot", async () => {
  await installed();
  durableApplied += 10n;
  expect(sender.pinnedIndexes(10)).toEqual([105n]);
  durableApplied += 1n;
  expect(sender.pinnedIndexes(10)).toEqual([]);
});

test("the log is kept during a long installation, while the follower answers heartbeats", async () => {
  await made();
  sender.offer(offerTo(2n, 105n));
  sender.fetched(2n, true);
  isActive = true;
  nowMs = 2 * limits.snapshotStalledMs;
  sender.tick();
  expect(sender.pinnedIndexes(0)).toEqual([105n]);
});

test("a silent follower that never acknowledges the snapshot keeps the log for a limited time", async () => {
  await made();
  sender.offer(offerTo(2n, 105n));
  sender.fetched(2n, true);
  nowMs = limits.snapshotStalledMs;
  sender.tick();
  expect(sender.pinnedIndexes(0)).toEqual([]);
});

test.each(["stalls", "breaks off"])("the log is kept for the next offer when a transfer %s", async (how) => {
  await made();
  sender.offer(offerTo(2n, 105n));
  if (how === "stalls") nowMs = limits.snapshotStalledMs;
  else sender.fetched(2n, false);
  sender.tick();
  expect(sender.underWay).toBe(0);
  expect(sender.pinnedIndexes(0)).toEqual([105n]);
  nowMs += limits.snapshotStalledMs;
  sender.tick();
  expect(sender.pinnedIndexes(0), "for a limited time").toEqual([]);
});

test("heartbeats of a follower whose transfer has failed don't keep the log", async () => {
  await made();
  sender.offer(offerTo(2n, 105n));
  sender.fetched(2n, false);
  isActive = true;
  nowMs = limits.snapshotStalledMs;
  sender.tick();
  expect(sender.pinnedIndexes(0)).toEqual([]);
});

test("a copy is not offered in place of another snapshot", async () => {
  await made();
  sender.offer(offerTo(2n, 104n));
  expect([sender.underWay, results]).toEqual([0, [false]]);
});

test.each([true, false])("the core learns whether a transfer has succeeded (%s)", async (ok) => {
  await made();
  sender.offer(offerTo(2n, 105n));
  sender.fetched(2n, ok);
  expect(results).toEqual([ok]);
});

test("a copy is replaced when the log is compacted past it (A15)", async () => {
  await made();
  firstIndex = 106n;
  expect([sender.logForCore().snapshot(), copies]).toEqual([at(105n), 1]);
  firstIndex = 107n;
  expect([sender.logForCore().snapshot(), copies]).toEqual([undefined, 2]);
});

test("a copy is kept while a follower fetches it, even if the log is compacted past it", async () => {
  await made();
  sender.offer(offerTo(2n, 105n));
  firstIndex = 107n;
  sender.tick();
  expect(current).toBeDefined();
  sender.fetched(2n, true);
  sender.tick();
  expect(current).toBeUndefined();
});

test("a member that lost its store gets a new copy if the existing one is too old for its log (B7)", async () => {
  await made();
  durableApplied = 110n;
  sender.request({ from: 2n, to: 1n, minIndex: 106n });
  expect([sender.underWay, copies]).toEqual([0, 2]);
  sender.request({ from: 2n, to: 1n, minIndex: 105n });
  expect(sender.underWay).toBe(1);
});

test("no copy is made for a member that lost its store until this store has the required index (B7)", () => {
  const request = { from: 2n, to: 1n, minIndex: 0n };
  durableApplied = 0n;
  sender.request(request);
  durableApplied = 99n;
  sender.request({ ...request, minIndex: 100n });
  expect(copies).toBe(0);
  durableApplied = 100n;
  sender.request({ ...request, minIndex: 100n });
  expect(copies).toBe(1);
});

test("sent, created and failed snapshots are counted", async () => {
  await made();
  sender.offer(offerTo(2n, 105n));
  sender.offer(offerTo(3n, 105n));
  sender.offer(offerTo(4n, 105n));
  expect(sender.underWay).toBe(3);
  nowMs = 3000;
  sender.fetched(2n, true);
  sender.fetched(3n, false);
  nowMs = limits.snapshotStalledMs;
  sender.tick();
  const { snapshotSends, snapshotSendDuration, snapshotCreateDuration } = metrics;
  expect(snapshotSends.labels({ result: "ok" }).value).toBe(1);
  expect(snapshotSends.labels({ result: "failed" }).value).toBe(2);
  expect(snapshotSendDuration.sum).toBe(3);
  expect(snapshotCreateDuration.counts.reduce((sum, count) => sum + count)).toBe(1);
});

test("an offer that is repeated during the installation does not count as failed", async () => {
  await made();
  sender.offer(offerTo(2n, 105n));
  sender.fetched(2n, true);
  sender.offer(offerTo(2n, 105n));
  acknowledged = 105n;
  nowMs = limits.snapshotStalledMs;
  sender.tick();
  expect(metrics.snapshotSends.labels({ result: "failed" }).value).toBe(0);
  expect([sender.underWay, sender.pinnedIndexes(0)]).toEqual([0, []]);
});

test("a requested snapshot that is not fetched counts as failed, although the member has the log (B7)", async () => {
  await made();
  acknowledged = 105n;
  sender.request({ from: 2n, to: 1n, minIndex: 100n });
  nowMs = limits.snapshotStalledMs;
  sender.tick();
  expect(metrics.snapshotSends.labels({ result: "failed" }).value).toBe(1);
});

test("a copy that the source has discarded is replaced by a new one", async () => {
  await made();
  expect(sender.logForCore().snapshot()).toEqual(at(105n));
  current = undefined;
  expect(sender.logForCore().snapshot()).toBeUndefined();
  expect(copies).toBe(2);
});

async function refused(code: StorageError["code"]): Promise<void> {
  sender.logForCore().snapshot();
  failCopy(new StorageError(code, "refused"));
  await new Promise((resolve) => setImmediate(resolve));
  nowMs += limits.snapshotRetryMs;
}

test("lacksRoom is true from a copy that found no room until a copy succeeds", async () => {
  await refused("badSnapshot");
  expect(sender.lacksRoom).toBe(false);
  await refused("noSpace");
  expect(sender.lacksRoom).toBe(true);
  await made();
  expect(sender.lacksRoom).toBe(false);
});

test("lacksRoom ends when no member asks for a snapshot any more", async () => {
  await refused("noSpace");
  nowMs += limits.snapshotStalledMs;
  expect(sender.lacksRoom).toBe(false);
});
