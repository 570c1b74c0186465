import { NO_BYTES } from "../mvcc/bytes.ts";
import { STEP_MAX_VISITS } from "../mvcc/limits.ts";
import type { KeyRange, KeyValue } from "../mvcc/types.ts";
import { firstRowsOf } from "./first-rows.ts";
import type { RangeOperation, RangeResult } from "./operation.ts";
import type { TxnDraft } from "./txn-draft.ts";
import type { TxnMeter } from "./txn-meter.ts";

/** Reads a range within a transaction. Stops early with a partial result if the meter refuses the transaction. */
export function readTxnRange(draft: TxnDraft, range: RangeOperation, meter: TxnMeter): RangeResult {
  const rows = range.revision === undefined ? liveRows(draft, range, meter) : oldRows(draft, range, meter);
  const count = rows.length;
  if (range.countOnly) return { type: "range", keyValues: [], count, more: false };
  const load = (row: KeyValue): KeyValue => withValue(draft, row, range.revision, meter);
  const needsValues = range.sort.by === "value";
  const matching = rows.filter((row) => isWithin(range, row));
  const { chosen, more } = firstRowsOf(needsValues ? matching.map(load) : matching, range);
  if (range.keysOnly) {
    for (const { key } of chosen) meter.return(key.length);
    const keyValues = needsValues ? chosen.map((row) => ({ ...row, value: NO_BYTES })) : chosen;
    return { type: "range", keyValues, count, more };
  }
  return { type: "range", keyValues: needsValues ? chosen : chosen.map(load), count, more };
}

/** Rows without values, because most of them are not returned. */
function liveRows(draft: TxnDraft, range: RangeOperation, meter: TxnMeter): KeyValue[] {
  const rows: KeyValue[] = [];
  for (const row of draft.rows(range)) {
    if (!meter.scan()) break;
    rows.push(row);
  }
  return rows;
}

function oldRows({ store }: TxnDraft, range: RangeOperation, meter: TxnMeter): KeyValue[] {
  const rows: KeyValue[] = [];
  let left: KeyRange | undefined = range;
  while (left !== undefined) {
    const step = store.rangeStep({
      start: left.start,
      end: left.end,
      revision: range.revision,
      reverse: false,
      keysOnly: true,
      countOnly: false,
      maxKeys: STEP_MAX_VISITS,
      maxBytes: Number.POSITIVE_INFINITY,
    });
    if ("reason" in step) {
      meter.refuse(step);
      break;
    }
    rows.push(...step.keyValues);
    left = step.next;
    if (!meter.scan(step.count + step.skipped)) break;
  }
  return rows;
}

function withValue(draft: TxnDraft, row: KeyValue, revision: bigint | undefined, meter: TxnMeter): KeyValue {
  if (meter.refusal !== undefined) return row;
  const found = revision === undefined ? draft.load(row) : draft.store.get(row.key, revision);
  if (found === undefined || "reason" in found) return row;
  meter.return(found.key.length + found.value.length);
  return found;
}

export function isWithin(range: RangeOperation, { modRevision, createRevision }: KeyValue): boolean {
  const { minModRevision, maxModRevision, minCreateRevision, maxCreateRevision } = range;
  return (
    modRevision >= minModRevision &&
    (maxModRevision === 0n || modRevision <= maxModRevision) &&
    createRevision >= minCreateRevision &&
    (maxCreateRevision === 0n || createRevision <= maxCreateRevision)
  );
}

export function isFiltered(range: RangeOperation): boolean {
  const { minModRevision, maxModRevision, minCreateRevision, maxCreateRevision } = range;
  return (minModRevision | maxModRevision | minCreateRevision | maxCreateRevision) !== 0n;
}
