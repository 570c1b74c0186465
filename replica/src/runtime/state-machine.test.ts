import { expect, test, vi } from "vitest";
import { encodeCommandBatch } from "../apply/command.ts";
import type { WriteOperation } from "../apply/operation.ts";
import { MemoryBackend } from "../mvcc/testing/memory-backend.ts";
import type { KvWrite } from "../storage/kv-backend.types.ts";
import type { DurableStore } from "../storage/types.ts";
import type { Clock } from "./clock.ts";
import { limits } from "./limits.ts";
import { loadConfig } from "./load-config.ts";
import { anyPut } from "./lone-member-harness.ts";
import { noMetrics } from "./runtime-metrics.ts";
import { StateMachine } from "./state-machine.ts";

/** A state machine with the default settings, in simulated time. */
class Bench {
  readonly disk = { flushMs: 5, recordMs: 0 };
  readonly flushesMs: number[] = [];
  readonly machine: StateMachine;
  isCaughtUp = false;
  #nowMs = 0;

  constructor() {
    const backend = new MemoryBackend();
    const commit = async (writes: readonly KvWrite[]): Promise<void> => {
      const tookMs = this.disk.flushMs + this.disk.recordMs * writes.length;
      this.flushesMs.push(tookMs);
      this.#nowMs += tookMs;
      backend.write(writes);
    };
    this.machine = new StateMachine({
      ...loadConfig({}, {}),
      store: Object.assign(backend, { commit }) as unknown as DurableStore,
      clock: { nowMs: () => this.#nowMs } as Clock,
      flushRoomBytes: () => Number.POSITIVE_INFINITY,
      isCaughtUp: () => this.isCaughtUp,
      clusterId: 1n,
      logLastIndex: 0n,
      failed: (error) => expect.fail(String(error)),
      flushed: () => {},
      metrics: noMetrics,
      limits,
    });
  }

  /** Applies the puts as fast as possible, like a member that catches up. */
  async put(count: number, valueBytes = 1): Promise<void> {
    const put = { ...anyPut(), value: Buffer.alloc(valueBytes) };
    for (let done = 0; done < count; done++) await this.#apply(put);
  }

  /** Creates keys, whose history has nothing to remove. */
  async create(count: number): Promise<void> {
    for (let at = 0; at < count; at++) await this.#apply({ ...anyPut(), key: Buffer.from(`new ${at}`) });
  }

  /** Removes all history, and returns the durations of the flushes. */
  async compact(putsPerTick = 0): Promise<readonly number[]> {
    const { store } = this.machine;
    const before = this.flushesMs.length;
    await this.#apply({ type: "compact", revision: store.revision });
    while (store.compactionPending) {
      await this.put(putsPerTick);
      await this.#tick();
    }
    await this.machine.flush();
    return this.flushesMs.slice(before);
  }

  async #apply(operation: WriteOperation): Promise<void> {
    while (!this.machine.canApply()) await this.#tick();
    const data = encodeCommandBatch({ originTimeMs: 0, operations: [operation] });
    this.machine.apply({ index: this.machine.appliedIndex + 1n, term: 1n, type: "normal", data });
  }

  async #tick(): Promise<void> {
    this.#nowMs += 50;
    this.machine.tick(this.#nowMs);
  }
}

/** A disk with 125 operations a second, and a store whose free pages are scattered. */
const slowDisk = { recordMs: 8 };

test.each([0, 2])("a compaction keeps flushes short on a slow disk, with %d puts a tick", async (puts) => {
  const bench = new Bench();
  await bench.put(20_000);
  await bench.compact();
  await bench.create(30_000);
  await bench.put(20_000);
  await bench.machine.flush();
  Object.assign(bench.disk, slowDisk);
  expect(Math.max(...(await bench.compact(puts)))).toBeLessThan(1500);
});

test.each([5, 2000])("a compaction speeds up if each flush takes %d ms", async (flushMs) => {
  const bench = new Bench();
  bench.disk.flushMs = flushMs;
  await bench.put(30_000);
  expect((await bench.compact()).length).toBeLessThan(30);
});

test.each([1000, 3000])(
  "catching up with values of %d bytes stays far from the disk deadline (B12)",
  async (valueBytes) => {
    const bench = new Bench();
    Object.assign(bench.disk, slowDisk);
    await bench.put(10_000, valueBytes);
    await bench.machine.flush();
    expect(Math.max(...bench.flushesMs)).toBeLessThan(11_000);
  },
);

test("a member that catches up on a fast disk needs few flushes", async () => {
  const bench = new Bench();
  await bench.put(10_000, 3000);
  expect(bench.flushesMs).toHaveLength(4);
});

test("a member that has caught up applies a burst without waiting for a flush", async () => {
  const bench = new Bench();
  bench.isCaughtUp = true;
  await bench.put(10_000, 3000);
  expect(bench.flushesMs).toEqual([]);
});

test("a compaction passes quickly over keys that were written once", async () => {
  const bench = new Bench();
  await bench.create(30_000);
  const ticks = vi.spyOn(bench.machine, "tick");
  await bench.compact();
  expect(ticks.mock.calls.length).toBeLessThan(40);
});
