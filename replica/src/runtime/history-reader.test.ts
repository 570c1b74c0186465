import { SeededRandom } from "@rstore/proto/testing/seeded-random";
import { describe, expect, it, vi } from "vitest";
import type { Logger } from "../log.ts";
import { bytesFromText, textFromBytes } from "../mvcc/bytes.ts";
import { decodeEvent, encodeRevKey } from "../mvcc/records.ts";
import { type AdoptedChange, Store } from "../mvcc/store.ts";
import { MemoryBackend } from "../mvcc/testing/memory-backend.ts";
import { HistoryReader } from "./history-reader.ts";

const BUDGET = { maxRecords: 1_000_000, maxBytes: 1_000_000_000 };
const EVERYTHING = { start: new Uint8Array(0), end: new Uint8Array(0) };
const limits = { backupStepMaxKeys: 3, backupStepMaxBytes: 200 };

function putOf(key: string, value = "") {
  return {
    key: bytesFromText(key),
    value: bytesFromText(value),
    lease: 0n,
    previous: false,
    expectedModRevision: undefined,
  };
}

/** A store that changes at random. History is removed only while nobody holds it. */
class Source {
  readonly backend = new MemoryBackend();
  readonly store = new Store(this.backend);
  readonly random: SeededRandom;
  holds = 0;

  constructor(seed: number) {
    this.random = new SeededRandom(seed);
  }

  readonly history = this;

  hold(): () => void {
    this.holds++;
    return () => {
      this.holds--;
    };
  }

  below(limit: number): number {
    return Math.floor(this.random.next() * limit);
  }

  #put(): void {
    this.store.put(putOf(`k${this.below(9)}`, `${this.store.revision}`.repeat(this.below(20))));
  }

  #delete(): void {
    const [start, end] = [`k${this.below(9)}`, `k${this.below(9)}`].map(bytesFromText);
    const range = this.random.chance(0.5) ? { start: start!, end } : { start: start!, end: undefined };
    this.store.delete({ ...range, previous: false, expectedModRevision: undefined });
  }

  change(): void {
    const kind = this.below(12);
    if (kind < 6) this.#put();
    else if (kind < 8) this.#delete();
    else if (kind === 8) {
      this.store.openRevision();
      for (let left = this.below(4); left > 0; left--) this.random.chance(0.7) ? this.#put() : this.#delete();
      this.store.closeRevision();
    } else if (kind === 9) this.store.compact(this.store.revision - BigInt(this.below(5)), true);
    else if (kind === 10 && this.holds === 0)
      this.store.compactStep({ maxRecords: this.below(100), maxBytes: 1000 });
    else {
      this.backend.write(this.store.freeze().writes);
      this.store.release();
    }
  }
}

function stateOf(store: Store): string[] {
  const step = store.rangeStep({
    ...EVERYTHING,
    revision: undefined,
    reverse: false,
    keysOnly: false,
    countOnly: false,
    maxKeys: 100,
    maxBytes: 1_000_000,
  });
  if ("reason" in step) throw new Error(step.reason);
  return step.keyValues.map(
    ({ key, value, createRevision, modRevision, version }) =>
      `${textFromBytes(key)}=${textFromBytes(value)} ${createRevision} ${modRevision} ${version}`,
  );
}

/** Reads everything after a revision, while the store changes. */
function read(source: Source, after: bigint): AdoptedChange[] {
  const reader = new HistoryReader({ machine: source, isFull: () => false, limits }, after);
  const changes: AdoptedChange[] = [];
  const visit = (main: number, sub: number, record: Uint8Array): void => {
    const { state, key, value } = decodeEvent(main, sub, record);
    const { create, version, lease } = state;
    changes.push({ main, sub, create, version, lease, key: key.slice(), value: value.slice() });
  };
  while (reader.step(visit)) for (let left = source.below(6); left > 0; left--) source.change();
  reader.close();
  return changes;
}

describe("the history that a backup reads while the store changes", () => {
  it("moves keys between leases as it did before", () => {
    const store = new Store(new MemoryBackend());
    const key = Buffer.from("a");
    let main = 1;
    const keysAfter = (lease: bigint, version: number): number[] => {
      main++;
      store.adopt({ main, sub: 0, create: 2, version, lease, key, value: key });
      return [5n, 6n].map((one) => store.leaseKeys.first(one, 9).length);
    };
    expect(keysAfter(5n, 1)).toEqual([1, 0]);
    expect(keysAfter(0n, 2)).toEqual([0, 0]);
    expect(keysAfter(6n, 3)).toEqual([0, 1]);
    expect(keysAfter(5n, 4)).toEqual([1, 0]);
    expect(keysAfter(0n, 0)).toEqual([0, 0]);
  });

  it("leads to the state at its revision, as a copy and with the changes since", () => {
    for (let seed = 1; seed <= 400; seed++) {
      const source = new Source(seed);
      const backend = new MemoryBackend();
      const restored = new Store(backend);
      const adopt = (after: bigint): string[] => {
        const expected = stateOf(source.store);
        for (const change of read(source, after)) restored.adopt(change);
        return expected;
      };
      for (let left = source.below(60); left > 0; left--) source.change();
      let reached = source.store.revision;
      expect(adopt(0n), `seed ${seed}`).toEqual(stateOf(restored));
      for (let left = source.below(3); left > 0; left--) {
        if (source.store.changesKeptFrom > Number(reached)) break;
        const next = source.store.revision;
        expect(adopt(reached), `seed ${seed}`).toEqual(stateOf(restored));
        reached = next;
      }
      const state = stateOf(restored);
      restored.raiseRevision(reached + 1000n);
      restored.compact(reached + 1000n, true);
      for (const { crossCheck } of [source.store, restored])
        expect(
          crossCheck.step(() => false),
          `seed ${seed}`,
        ).toEqual({ kind: "passed" });
      while (restored.compactStep(BUDGET));
      expect(stateOf(restored)).toEqual(state);
      expect(restored.totalKeys).toBe(state.length);
      backend.write(restored.freeze().writes);
      expect([...backend.scan("rev", { start: new Uint8Array(0), end: undefined })]).toHaveLength(
        state.length,
      );
      expect([...backend.scan("idx", { start: new Uint8Array(0), end: undefined })]).toHaveLength(0);
    }
  });

  it.each([
    ["a key is missing", "cur", false, /is damaged \(it lacks 1 of its \d+ keys\): use another member/],
    ["a value is missing", "rev", false, /lacks 1 of/],
    ["a key is outdated", "cur", true, /older than one of its changes/],
  ] as const)("is refused if %s on the disk (B7)", (_, table, isOutdated, message) => {
    for (let seed = 1; seed <= 50; seed++) {
      const source = new Source(seed);
      const { store, backend } = source;
      while (store.revision < 40n) source.change();
      const put = putOf("other");
      store.put(put);
      const value = isOutdated ? store.overlay.get("cur", put.key)!.slice() : undefined;
      store.put(put);
      const key = table === "cur" ? put.key : encodeRevKey(Number(store.revision), 0);
      backend.write([...store.freeze().writes, { table, key, value }]);
      store.release();
      expect(() => read(source, 0n), `seed ${seed}`).toThrow(message);
      expect(() => new HistoryReader({ machine: source, isFull: () => false, limits }, 0n)).toThrow(message);
    }
  });

  it.each([
    ["before", 0],
    ["after", 1],
  ])("leaves out the old values of keys that change %s its first step", (_, steps) => {
    const source = new Source(1);
    const { store } = source;
    const write = (value: string, times: number): void => {
      for (let left = times; left > 0; left--) for (const key of "ab") store.put(putOf(key, value));
    };
    write("old", 40);
    store.put(putOf("a", "current"));
    store.delete({ ...putOf("b"), start: bytesFromText("b"), end: undefined });
    const reader = new HistoryReader({ machine: source, isFull: () => false, limits }, 0n);
    const values: string[] = [];
    const step = (): boolean =>
      reader.step((...change) => values.push(textFromBytes(decodeEvent(...change).value)));
    if (steps > 0) step();
    write("later", 300);
    while (step());
    expect(values).toEqual(["current", ""]);
  });

  it("does not look a key up for each of its old values", () => {
    const source = new Source(1);
    while (source.store.revision < 100n) source.store.put(putOf("a"));
    const get = vi.spyOn(source.store.overlay, "get");
    const reader = new HistoryReader({ machine: source, isFull: () => false, limits }, 0n);
    while (reader.step(() => {}));
    expect(get).toHaveBeenCalledTimes(2);
  });

  it("is refused if the value of a key that changes meanwhile is missing, and an older one is left (B7)", () => {
    const source = new Source(1);
    const { store, backend } = source;
    for (const value of ["old", "lost"]) store.put(putOf("a", value));
    const key = encodeRevKey(Number(store.revision), 0);
    backend.write([...store.freeze().writes, { table: "rev", key, value: undefined }]);
    store.release();
    const reader = new HistoryReader({ machine: source, isFull: () => false, limits }, 0n);
    store.put(putOf("a", "later"));
    expect(() => reader.step(() => {})).toThrow("lacks 1 of");
  });

  it("logs the damage that it finds, and marks the refusal as lasting", () => {
    const source = new Source(1);
    source.store.put(putOf("a"));
    source.store.overlay.delete("cur", bytesFromText("a"));
    const log = { record: vi.fn() } as unknown as Logger;
    const reader = new HistoryReader({ machine: source, isFull: () => false, limits, log }, 0n);
    expect(() => reader.step(() => {})).toThrow(
      expect.objectContaining({ detail: { subject: "damaged_store" } }),
    );
    expect(log.record).toHaveBeenCalledWith("store.incomplete", { damage: "it lacks 1 of its 1 keys" });
  });

  it("is not read after `close`, because removed history would look like damage", () => {
    const reader = new HistoryReader({ machine: new Source(1), isFull: () => false, limits }, 0n);
    reader.close();
    expect(() => reader.step(() => {})).toThrow("use another member");
  });

  it("does not expect the keys of a revision that is still open", () => {
    const source = new Source(1);
    source.store.put(putOf("a"));
    source.store.openRevision();
    source.store.put(putOf("b"));
    source.store.hideOpenRevision();
    expect(read(source, 0n)).toHaveLength(1);
  });

  it("is refused when changes after the revision were removed", () => {
    const source = new Source(1);
    while (source.store.revision < 50n) source.change();
    source.store.compact(source.store.revision, true);
    while (source.store.compactStep(BUDGET));
    expect(() => read(source, 10n)).toThrow(/history before revision \d+ was compacted/);
    expect(source.holds).toBe(0);
    expect(() => read(source, source.store.revision + 1n)).toThrow("does not exist yet");
  });

  it("is refused if compaction has removed a part of the first revision that it needs", () => {
    const source = new Source(1);
    const { store } = source;
    for (const key of ["a", "b"]) store.put(putOf(key));
    store.delete({ ...EVERYTHING, previous: false, expectedModRevision: undefined });
    store.put(putOf("c"));
    store.compact(5n, true);
    store.compactStep({ ...BUDGET, maxRemovals: 1 });
    expect(store.changesLeftFrom).toEqual({ main: 4, sub: 1 });
    for (const after of [2n, 3n]) expect(() => read(source, after)).toThrow("was compacted");
    expect(read(source, 4n)).toMatchObject([{ main: 5 }]);
  });

  it("ends when the member receives a snapshot, or when its full disk needs the space of old history", () => {
    const source = new Source(1);
    while (source.store.revision < 50n) source.change();
    while (source.store.compactStep(BUDGET));
    const machine = { store: source.store, history: source };
    let isFull = false;
    const reader = new HistoryReader({ machine, isFull: () => isFull, limits }, 0n);
    reader.step(() => {});
    isFull = true;
    expect(reader.step(() => {})).toBe(true);
    source.store.compact(source.store.revision, true);
    expect(() => reader.step(() => {})).toThrow("too little space");
    isFull = false;
    machine.store = new Store(source.backend);
    expect(() => reader.step(() => {})).toThrow("has received a snapshot meanwhile");
  });
});
