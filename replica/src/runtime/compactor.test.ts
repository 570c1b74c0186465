import { describe, expect, test } from "vitest";
import { Compactor } from "./compactor.ts";
import { limits } from "./limits.ts";

const EVERY_MS = limits.compactionEveryMs;
const STEP_MS = limits.housekeepingMs;

/** The store of a leader on a manual clock. Compactions are applied at once. */
class Harness {
  nowMs = 5_000;
  revision = 1n;
  compacted = 0n;
  isLeader = true;
  readonly proposed: { readonly atMs: number; readonly revision: bigint }[] = [];
  /** The revision at each step. */
  readonly history: { readonly atMs: number; readonly revision: bigint }[] = [];
  #compactor: Compactor;
  readonly #config: ConstructorParameters<typeof Compactor>[0]["config"];

  constructor(keep: { readonly revisions?: number; readonly seconds?: number }) {
    this.#config = {
      compactionKeepRevisions: keep.revisions ?? 0,
      compactionKeepSeconds: keep.seconds ?? 0,
      requestTimeoutMs: 5000,
    };
    this.#compactor = this.restart();
  }

  /** Creates a compactor without samples, like a restart or another member. */
  restart(): Compactor {
    this.#compactor = new Compactor({
      config: this.#config,
      limits,
      isLeader: () => this.isLeader,
      store: () => ({ revision: this.revision, compactedRevision: this.compacted }),
      propose: (revision) => {
        this.proposed.push({ atMs: this.nowMs, revision });
        expect(revision, "compactions only move forward").toBeGreaterThan(this.compacted);
        this.compacted = revision;
      },
    });
    return this.#compactor;
  }

  get samples(): number {
    return this.#compactor.samples;
  }

  run(forMs: number, write: () => bigint = () => 0n): void {
    for (const endMs = this.nowMs + forMs; this.nowMs < endMs;) {
      this.nowMs += STEP_MS;
      this.revision += write();
      this.history.push({ atMs: this.nowMs, revision: this.revision });
      this.#compactor.tick(this.nowMs);
    }
  }

  /** The revision of the store at an earlier time. */
  at(timeMs: number): bigint {
    return this.history.findLast(({ atMs }) => atMs <= timeMs)?.revision ?? 1n;
  }
}

describe("automatic compaction", () => {
  test("is disabled without a setting", () => {
    const harness = new Harness({});
    harness.run(100 * EVERY_MS, () => 100n);
    expect(harness.proposed).toEqual([]);
  });

  test("keeps the configured number of revisions, and not many more", () => {
    const harness = new Harness({ revisions: 100 });
    harness.run(EVERY_MS, () => 1n);
    expect(harness.proposed, "nothing is old enough").toEqual([]);
    for (let i = 0; i < 2_000; i += 1) {
      harness.run(STEP_MS, () => 3n);
      expect(harness.compacted).toBeLessThanOrEqual(
        harness.revision - 100n < 0n ? 0n : harness.revision - 100n,
      );
    }
    const written = 3n * BigInt(EVERY_MS / STEP_MS);
    expect(harness.compacted).toBeGreaterThanOrEqual(harness.revision - 100n - written);
  });

  test("keeps the configured seconds of history, and not much more", () => {
    const seconds = 300;
    const harness = new Harness({ seconds });
    const slackMs = EVERY_MS + (seconds * 1000) / limits.compactionSamplesMax + 2 * STEP_MS;
    for (let i = 0; i < 4_000; i += 1) {
      harness.run(STEP_MS, () => BigInt((i * 7919) % 5));
      expect(harness.compacted).toBeLessThanOrEqual(harness.at(harness.nowMs - seconds * 1000));
      if (i > 1_000) {
        const late = harness.at(harness.nowMs - seconds * 1000 - slackMs);
        expect(harness.compacted).toBeGreaterThanOrEqual(late);
      }
    }
    expect(harness.samples).toBeLessThanOrEqual(limits.compactionSamplesMax + 2);
  });

  test("keeps the longer history if both settings are used", () => {
    const busy = new Harness({ revisions: 10, seconds: 60 });
    busy.run(300_000, () => 10n);
    expect(busy.compacted).toBeGreaterThan(0n);
    expect(busy.compacted).toBeLessThanOrEqual(busy.at(busy.nowMs - 60_000));
    const slow = new Harness({ revisions: 1_000, seconds: 1 });
    slow.run(300_000, () => 5n);
    expect(slow.compacted).toBeGreaterThan(0n);
    expect(slow.compacted).toBeLessThanOrEqual(slow.revision - 1_000n);
  });

  test("keeps more history after a restart, never less", () => {
    const harness = new Harness({ seconds: 60 });
    harness.run(100_000, () => 1n);
    const { compacted } = harness;
    harness.restart();
    harness.run(59_000, () => 1n);
    expect(harness.compacted).toBe(compacted);
    harness.run(20_000, () => 1n);
    expect(harness.compacted).toBeGreaterThan(compacted);
    expect(harness.compacted).toBeLessThanOrEqual(harness.at(harness.nowMs - 60_000));
  });

  test("a follower takes samples, and proposes compactions only when it leads", () => {
    const harness = new Harness({ seconds: 60 });
    harness.isLeader = false;
    harness.run(200_000, () => 1n);
    expect(harness.proposed).toEqual([]);
    harness.isLeader = true;
    harness.run(STEP_MS);
    expect(harness.compacted).toBeLessThanOrEqual(harness.at(harness.nowMs - 60_000));
    expect(harness.proposed).toHaveLength(1);
  });

  test("proposes at intervals, and only if there were writes", () => {
    const harness = new Harness({ revisions: 1 });
    harness.run(20 * EVERY_MS, () => 1n);
    const times = harness.proposed.map(({ atMs }) => atMs);
    for (let i = 1; i < times.length; i += 1)
      expect(times[i]! - times[i - 1]!).toBeGreaterThanOrEqual(EVERY_MS);
    harness.run(2 * EVERY_MS);
    const { length } = harness.proposed;
    harness.run(20 * EVERY_MS);
    expect(harness.proposed).toHaveLength(length);
  });
});
