import * as fc from "fast-check";
import { expect, test } from "vitest";
import { bytesFromText, textFromBytes } from "../mvcc/bytes.ts";
import { Store } from "../mvcc/store.ts";
import { MemoryBackend } from "../mvcc/testing/memory-backend.ts";
import type { KeyValue } from "../mvcc/types.ts";
import type { Compare, RangeOperation, TxnOperation, TxnStep, TxnStepResult } from "./operation.ts";
import { applyTxn } from "./txn.ts";

const LEASE = 5n;
const key = fc.constantFrom("a", "b", "c", "d").map(bytesFromText);
const end = fc.option(fc.constantFrom("", "b", "c", "e").map(bytesFromText), { nil: undefined });
const lease = fc.constantFrom(0n, 0n, LEASE);
const value = fc.constantFrom("", "1", "2").map(bytesFromText);
const bound = fc.constantFrom(0n, 0n, 3n, 6n);

const compare: fc.Arbitrary<Compare> = fc
  .record({
    start: key,
    end,
    relation: fc.constantFrom("equal", "not-equal", "greater", "less"),
    target: fc.constantFrom("value", "version", "create", "mod", "lease"),
    number: fc.bigInt(0n, 6n),
    value,
  })
  .map(({ number, value, ...rest }) => ({ ...rest, operand: rest.target === "value" ? value : number }));

const { txn } = fc.letrec<{ txn: TxnOperation; step: TxnStep }>((tie) => ({
  txn: fc.record({
    type: fc.constant("txn" as const),
    compares: fc.array(compare, { maxLength: 2 }),
    success: fc.array(tie("step"), { maxLength: 4 }),
    failure: fc.array(tie("step"), { maxLength: 4 }),
  }),
  step: fc.oneof(
    { maxDepth: 2 },
    fc.record({
      type: fc.constant("put" as const),
      key,
      value,
      lease,
      previous: fc.boolean(),
      expectedModRevision: fc.constant(undefined),
    }),
    fc.record({
      type: fc.constant("delete" as const),
      start: key,
      end,
      previous: fc.boolean(),
      expectedModRevision: fc.constant(undefined),
    }),
    fc.record({
      type: fc.constant("range" as const),
      start: key,
      end,
      revision: fc.constant(undefined),
      limit: fc.nat(3),
      keysOnly: fc.boolean(),
      countOnly: fc.boolean(),
      sort: fc.record({
        by: fc.constantFrom("key", "version", "create", "mod", "value"),
        descending: fc.boolean(),
      }),
      minModRevision: bound,
      maxModRevision: bound,
      minCreateRevision: bound,
      maxCreateRevision: bound,
    }),
    tie("txn"),
  ),
}));

/** A naive implementation of transactions. */
class Model {
  rows: KeyValue[] = [];
  revision = 1n;
  #changed = false;

  apply(operation: TxnOperation): TxnStepResult {
    this.#changed = false;
    const before = this.rows;
    const result = this.#run(operation, before);
    if (this.#changed) this.revision += 1n;
    return withRevision(result, this.revision);
  }

  #run({ compares, success, failure }: TxnOperation, before: readonly KeyValue[]): TxnStepResult {
    const succeeded = compares.every((one) => holds(one, before));
    const steps = (succeeded ? success : failure).map((step) => this.#step(step, before));
    return { type: "txn", revision: 0n, succeeded, steps };
  }

  #step(step: TxnStep, before: readonly KeyValue[]): TxnStepResult {
    const next = this.revision + 1n;
    switch (step.type) {
      case "put": {
        const previous = this.rows.find((row) => isSame(row.key, step.key));
        const life = {
          createRevision: previous?.createRevision ?? next,
          version: (previous?.version ?? 0n) + 1n,
        };
        const row = { key: step.key, value: step.value, modRevision: next, lease: step.lease, ...life };
        this.rows = [...this.rows.filter((other) => other !== previous), row].sort((a, b) =>
          Buffer.compare(a.key, b.key),
        );
        this.#changed = true;
        return { type: "put", revision: next, previous: step.previous ? previous : undefined };
      }
      case "delete": {
        const victims = this.rows.filter((row) => isWithin(row, step));
        this.rows = this.rows.filter((row) => !victims.includes(row));
        if (victims.length > 0) this.#changed = true;
        const revision = this.#changed ? next : this.revision;
        return { type: "delete", revision, deleted: victims.length, previous: step.previous ? victims : [] };
      }
      case "range":
        return readRange(step, this.rows);
      case "txn":
        return this.#run(step, before);
    }
  }
}

function withRevision(result: TxnStepResult, revision: bigint): TxnStepResult {
  if (result.type !== "txn") return result;
  return { ...result, revision, steps: result.steps.map((step) => withRevision(step, revision)) };
}

function isSame(a: Uint8Array, b: Uint8Array): boolean {
  return Buffer.compare(a, b) === 0;
}

function isWithin(
  { key }: KeyValue,
  { start, end }: { start: Uint8Array; end: Uint8Array | undefined },
): boolean {
  if (end === undefined) return isSame(key, start);
  return Buffer.compare(key, start) >= 0 && (end.length === 0 || Buffer.compare(key, end) < 0);
}

function holds(compare: Compare, rows: readonly KeyValue[]): boolean {
  const { operand, relation, target } = compare;
  const chosen = rows.filter((row) => isWithin(row, compare));
  const absent = { version: 0n, createRevision: 0n, modRevision: 0n, lease: 0n };
  const compared = chosen.length === 0 ? [absent] : chosen;
  return compared.every((row) => {
    const numbers = {
      version: row.version,
      create: row.createRevision,
      mod: row.modRevision,
      lease: row.lease,
    };
    if (typeof operand !== "bigint") {
      if (!("value" in row)) return false;
      return related(relation, Buffer.compare((row as KeyValue).value, operand));
    }
    return related(relation, Number(numbers[target as keyof typeof numbers] - operand));
  });
}

function related(relation: Compare["relation"], order: number): boolean {
  return { equal: order === 0, "not-equal": order !== 0, greater: order > 0, less: order < 0 }[relation];
}

function readRange(range: RangeOperation, rows: readonly KeyValue[]): TxnStepResult {
  const all = rows.filter((row) => isWithin(row, range));
  const count = all.length;
  if (range.countOnly) return { type: "range", keyValues: [], count, more: false };
  const within = (number: bigint, min: bigint, max: bigint) => number >= min && (max === 0n || number <= max);
  const matching = all.filter(
    (row) =>
      within(row.modRevision, range.minModRevision, range.maxModRevision) &&
      within(row.createRevision, range.minCreateRevision, range.maxCreateRevision),
  );
  const { by, descending } = range.sort;
  const field = (row: KeyValue) =>
    ({
      key: textFromBytes(row.key),
      value: textFromBytes(row.value),
      version: row.version,
      create: row.createRevision,
      mod: row.modRevision,
    })[by];
  const order = (a: KeyValue, b: KeyValue) => (field(a) < field(b) ? -1 : field(a) > field(b) ? 1 : 0);
  const sorted = matching.sort((a, b) => (descending ? order(b, a) : order(a, b)));
  const shown = range.limit === 0 ? sorted : sorted.slice(0, range.limit);
  const keyValues = range.keysOnly ? shown.map((row) => ({ ...row, value: new Uint8Array(0) })) : shown;
  return { type: "range", keyValues, count, more: shown.length < sorted.length };
}

test("transactions behave like a naive model, step by step", async () => {
  await fc.assert(
    fc.property(fc.array(txn, { minLength: 1, maxLength: 12 }), (txns) => {
      const model = new Model();
      const store = new Store(new MemoryBackend());
      const leases = {
        get: (id: bigint) => (id === LEASE ? { ttlMs: 1, deadlineMs: 1, filedMs: 1 } : undefined),
      };
      for (const operation of txns) {
        expect(applyTxn({ store, leases }, operation)).toEqual(model.apply(operation));
        expect(
          [...store.live({ start: new Uint8Array(0), end: new Uint8Array(0) })].map((live) =>
            store.keyValue(live),
          ),
        ).toEqual(model.rows);
        expect(store.revision).toBe(model.revision);
        const attached = model.rows
          .filter(({ lease }) => lease === LEASE)
          .map(({ key }) => textFromBytes(key));
        expect(store.leaseKeys.first(LEASE, 99).map(textFromBytes)).toEqual(attached);
      }
    }),
    { numRuns: 500 },
  );
});
