import { type StepBudget, StepMeter } from "../mvcc/step-budget.ts";
import { type TableScan, TableWalk } from "../mvcc/table-walk.ts";
import type { Table } from "./kv-backend.types.ts";
import type { ScrubProgress } from "./types.ts";

const order: readonly Table[] = ["meta", "cur", "idx", "rev"];

/**
 * Reads all records in steps, to detect damage before the records are needed. `scan` verifies each record and throws on
 * damage.
 */
export class Scrub {
  readonly #scan: TableScan;
  #table = 0;
  #walk: TableWalk | undefined;

  constructor(scan: TableScan) {
    this.#scan = scan;
  }

  restart(): void {
    this.#table = 0;
    this.#walk = undefined;
  }

  step(budget: StepBudget): ScrubProgress {
    const meter = new StepMeter(budget);
    let records = 0;
    let bytes = 0;
    this.#walk ??= new TableWalk(order[this.#table]!, this.#scan);
    for (const [key, value] of this.#walk.rest()) {
      if (meter.spent) return { records, bytes, passed: false };
      const recordBytes = key.byteLength + value.byteLength;
      meter.spend(recordBytes);
      records++;
      bytes += recordBytes;
    }
    this.#walk = undefined;
    this.#table = (this.#table + 1) % order.length;
    return { records, bytes, passed: this.#table === 0 };
  }
}
