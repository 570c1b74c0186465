import { expect, test, vi } from "vitest";
import { runtimeCounted } from "../metrics/definitions.ts";
import { createInstruments } from "../metrics/instruments.ts";
import { Store } from "../mvcc/store.ts";
import { MemoryBackend } from "../mvcc/testing/memory-backend.ts";
import { Housekeeping } from "./housekeeping.ts";
import { limits } from "./limits.ts";
import { noMetrics } from "./runtime-metrics.ts";

type Parts = ConstructorParameters<typeof Housekeeping>[0];

const electionTimeoutMs = 1000;
const stallMs = limits.stalledWriteTimeouts * electionTimeoutMs;

/** Member 1 leads, and has stored its log up to index 7 of 9. Members 2 and 3 are voters, and 4 is a learner. */
function statusWith(...others: { id: bigint; match: bigint; recentActive?: boolean }[]): object {
  const members = [{ id: 1n, match: 7n }, ...others].map((one) => ({ recentActive: true, ...one }));
  return {
    id: 1n,
    lastIndex: 9n,
    durableIndex: 7n,
    members,
    configuration: { configuration: { voters: [1n, 2n, 3n] } },
  };
}

/** The parts for an idle leader, with some replaced by `change`. */
function idleParts(change: object): Parts {
  return {
    isLeader: () => true,
    snapshotSender: { tick: () => {}, pinnedIndexes: () => [] },
    clock: { nowMs: () => 0 },
    machine: {
      store: new Store(new MemoryBackend()),
      durableAppliedIndex: 0n,
      history: { endHolds: () => {} },
    },
    compactor: { tick: () => {} },
    clusterVersion: { applied: 1, tick: () => {} },
    status: () => statusWith({ id: 2n, match: 8n }, { id: 3n, match: 9n }),
    handOver: async () => {},
    writingSinceMs: () => undefined,
    directory: {
      snapshots: { storeLeaksPages: false },
      log: { indexLeaving: () => 0n, firstIndex: () => 1n, bytesAfter: () => 0 },
      store: { checkMetaStep: () => false, scrubStep: () => ({ records: 0, bytes: 0, passed: false }) },
    },
    limits,
    metrics: noMetrics,
    config: { logRetainedEntries: 1, logRetainedBytes: 1, electionTimeoutMs },
    disk: { check: async () => {}, report: { state: "ok" } },
    log: { isDebug: false, record: () => {} },
    failed: (error: unknown) => {
      throw error;
    },
    ...change,
  } as unknown as Parts;
}

/** Runs housekeeping until `untilMs`. Returns the times at which leadership was transferred. */
async function handOversUntil(untilMs: number, change: object): Promise<number[]> {
  const handOvers: number[] = [];
  let nowMs = 0;
  const handOver = async () => {
    handOvers.push(nowMs);
  };
  const housekeeping = new Housekeeping(idleParts({ handOver, ...change }));
  for (; nowMs <= untilMs; nowMs += limits.housekeepingMs) {
    housekeeping.tick(nowMs);
    await new Promise((resolve) => setImmediate(resolve));
  }
  return handOvers;
}

test("a leader on a full disk transfers leadership at intervals, so that full members don't pass it around (B11)", async () => {
  const disk = { check: async () => {}, report: { state: "full" } };
  expect(await handOversUntil(limits.fullHandOverMs, { disk })).toEqual([0, limits.fullHandOverMs]);
});

test("a member keeps no history for backups when its disk gets low", async () => {
  const ended: string[] = [];
  for (const state of ["ok", "low", "full"]) {
    const disk = { check: async () => {}, report: { state } };
    const machine = { ...idleParts({}).machine, history: { endHolds: () => void ended.push(state) } };
    await handOversUntil(0, { disk, machine });
  }
  expect(ended).toEqual(["low", "full"]);
});

test("a leader with a stalled disk write transfers leadership, and tries again if that failed (B12)", async () => {
  const writingSinceMs = () => 1000;
  expect(await handOversUntil(1000 + 2 * stallMs, { writingSinceMs })).toEqual([
    1000 + stallMs,
    1000 + 2 * stallMs,
  ]);
});

test("a leader with a stalled disk stays if the other voters have not stored its entries either", async () => {
  const status = () =>
    statusWith({ id: 2n, match: 8n }, { id: 3n, match: 9n, recentActive: false }, { id: 4n, match: 9n });
  expect(await handOversUntil(4 * stallMs, { writingSinceMs: () => 0, status })).toEqual([]);
});

test.each([
  { storedMs: 500, atMs: stallMs },
  { storedMs: 2000, atMs: 6000 },
  { storedMs: 8000, atMs: 14_000 },
])("a stalled leader stays for $atMs ms if another voter needed $storedMs ms", async ({ storedMs, atMs }) => {
  let nowMs = -limits.housekeepingMs;
  const writingSinceMs = () => {
    nowMs += limits.housekeepingMs;
    return 0;
  };
  const status = () => statusWith({ id: 2n, match: nowMs < storedMs ? 8n : 9n });
  expect(await handOversUntil(atMs, { writingSinceMs, status })).toEqual([atMs]);
});

test("a sequence of fast writes is no reason to transfer leadership (B12)", async () => {
  let nowMs = 0;
  const writingSinceMs = () => {
    nowMs += limits.housekeepingMs;
    return nowMs - stallMs;
  };
  expect(await handOversUntil(4 * stallMs, { writingSinceMs })).toEqual([]);
});

test("a follower does not transfer leadership (B12)", async () => {
  expect(await handOversUntil(4 * stallMs, { writingSinceMs: () => 0, isLeader: () => false })).toEqual([]);
});

test("verified records and complete passes are counted", async () => {
  const metrics = createInstruments(runtimeCounted);
  const steps = [false, true, false].map((passed) => ({ records: 5, bytes: 50, passed }));
  const store = { checkMetaStep: () => false, scrubStep: () => steps.shift()! };
  const log = { indexLeaving: () => 0n, firstIndex: () => 1n, bytesAfter: () => 0 };
  await handOversUntil(2 * limits.housekeepingMs, {
    metrics,
    directory: { log, store, snapshots: { storeLeaksPages: false } },
  });
  expect([metrics.scrubbedRecords.value, metrics.scrubPasses.value]).toEqual([15, 1]);
});

test("the log keeps less on a disk with little space, and a margin of large entries never exceeds its limit (B11)", async () => {
  const entryBytes = 100;
  const compacted: bigint[] = [];
  const log = {
    firstIndex: () => 1n,
    bytesAfter: (index: bigint) => Number(1000n - index) * entryBytes,
    indexLeaving: ({ bytes }: { bytes: number }) => 1000n - BigInt(Math.floor(bytes / entryBytes)),
    compact: async (through: bigint) => void compacted.push(through),
  };
  const directory = {
    log,
    store: { checkMetaStep: () => false, scrubStep: () => ({ records: 0, bytes: 0, passed: false }) },
    snapshots: { storeLeaksPages: false },
  };
  const machine = { ...idleParts({}).machine, durableAppliedIndex: 990n };
  const keeping = async (logRetainedBytes: number, growthBytes: number): Promise<bigint | undefined> => {
    const disk = { check: async () => {}, report: { state: "ok", growthBytes } };
    const config = { logRetainedEntries: 20_000, logRetainedBytes, electionTimeoutMs };
    await handOversUntil(0, { directory, machine, disk, config, isLeader: () => false });
    return compacted.pop();
  };
  expect(await keeping(400 * entryBytes, 1e9)).toBe(600n);
  expect(await keeping(400 * entryBytes, 200 * entryBytes), "before puts are refused").toBe(800n);
  expect(await keeping(400 * entryBytes, 0)).toBe(950n);
  expect(await keeping(entryBytes, 1e9), "not beyond what the store has").toBe(990n);
});

test.each([
  ["the lowest index", 1n, [700n, 500n], 500n, []],
  ["another index if one is beyond the limit", 1n, [499n, 700n], 700n, ["snapshot.outdated"]],
  ["no index that it has passed", 602n, [600n], 900n, []],
])("for followers, the log is kept after %s (A15)", async (_, firstIndex, pinned, through, warnings) => {
  const compact = vi.fn(async () => {});
  const record = vi.fn();
  const bytesAfter = (index: bigint) => Number(1000n - index);
  const { directory, machine } = idleParts({});
  await handOversUntil(0, {
    directory: {
      ...directory,
      log: { firstIndex: () => firstIndex, indexLeaving: () => 900n, bytesAfter, compact },
    },
    machine: { ...machine, durableAppliedIndex: 990n },
    snapshotSender: { tick: () => {}, pinnedIndexes: () => pinned },
    disk: { check: async () => {}, report: { state: "ok", growthBytes: 1e9 } },
    config: { logRetainedBytes: 100, logPinnedMaxBytes: 500, electionTimeoutMs },
    log: { record },
  });
  expect(compact.mock.calls).toEqual([[through]]);
  expect(record.mock.calls.map(([id]) => id)).toEqual([...warnings, "log.compacted"]);
});

test("the disk is checked early if a fast writer may have filled it (B11)", () => {
  let checks = 0;
  const report = { state: "ok", roomBytes: 80 * 1024 * 1024 };
  const check = async () => {
    checks += 1;
  };
  const housekeeping = new Housekeeping(idleParts({ disk: { check, report } }));
  const checksAfter = (appendedBytes: number): number => {
    const before = checks;
    housekeeping.appended([{ index: 1n, term: 1n, type: "normal", data: Buffer.alloc(appendedBytes) }]);
    housekeeping.tick(1);
    return checks - before;
  };
  housekeeping.tick(0);
  expect([checksAfter(6 * 1024 * 1024), checksAfter(5 * 1024 * 1024), checksAfter(1)]).toEqual([0, 1, 0]);
  report.roomBytes = 0;
  expect([checksAfter(1), checksAfter(limits.diskCheckMinBytes)]).toEqual([0, 1]);
  // Puts are refused already, so nothing can fill the disk quickly.
  report.state = "low";
  expect(checksAfter(50 * 1024 * 1024)).toBe(0);
});

test.each([
  ["fast", 0, limits.scrubMaxRecords],
  ["slow", limits.crossCheckMaxMs / 2, 2],
])("a step of the cross-check is bounded on a %s disk", async (_, readMs, expected) => {
  let records = 0;
  const step = (isSpent: (records: number) => boolean) => {
    while (records <= limits.scrubMaxRecords && !isSpent(records)) records++;
    return { kind: "continues" };
  };
  const machine = { ...idleParts({}).machine, store: { crossCheck: { step } } };
  await handOversUntil(0, { machine, clock: { nowMs: () => records * readMs } });
  expect(records).toBe(expected);
});
