import { StepMeter, type StepTime } from "../mvcc/step-budget.ts";
import type { Environment } from "./environment.ts";
import type { TableEngine } from "./machine.types.ts";

/** Limits of one transaction of the copy. */
const COPIED_AT_ONCE = { maxRecords: 2000, maxBytes: 2 * 1024 * 1024 };

interface CopySteps {
  readonly time: StepTime | undefined;
  /** Called between two steps. May throw to stop the copy. */
  readonly proceed: () => void;
}

/** Copies all records of an environment into empty tables. Used for a data file that LMDB cannot copy compactly. */
export async function copyRecords(
  from: Environment,
  to: TableEngine,
  tables: readonly string[],
  { time, proceed }: CopySteps,
): Promise<void> {
  const release = from.use();
  const view = from.view();
  try {
    // Read in the same turn as the view, so that both belong to one commit.
    const counts = tables.map((name) => from.table(name).entryCount);
    for (const [i, name] of tables.entries()) {
      let copied = 0;
      let start: Uint8Array | undefined = new Uint8Array();
      while (start !== undefined) {
        const records: (readonly [Buffer, Buffer])[] = [];
        const meter = new StepMeter({ ...COPIED_AT_ONCE, time });
        let next: Uint8Array | undefined;
        for (const record of from.table(name).range({ start }, view)) {
          if (meter.spent) {
            next = record[0];
            break;
          }
          records.push(record);
          meter.spend(record[0].byteLength + record[1].byteLength);
        }
        const table = to.table(name);
        if (records.length > 0) {
          await to.batch(() => {
            for (const [key, value] of records) table.put(key, value);
          });
        }
        proceed();
        start = next;
        copied += records.length;
      }
      // The copy would look intact without the records of pages that damage has cut off from their tree.
      if (copied !== counts[i]) throw from.damaged(`${name} has ${copied} records instead of ${counts[i]}`);
    }
  } finally {
    view.close();
    release();
  }
}
