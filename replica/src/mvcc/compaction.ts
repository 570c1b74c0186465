import type { Revision } from "./history.ts";
import type { HistoryRecords } from "./history-records.ts";
import { decodeEvent, decodeState } from "./records.ts";
import { type StepBudget, StepMeter } from "./step-budget.ts";

export interface CompactionBudget extends StepBudget {
  /** Most events that cause a removal. The creation of a key causes none. */
  readonly maxRemovals?: number;
}

export interface CompactionTask {
  /** Reads below this revision are refused. */
  readonly through: number;
  /** Tombstones from this revision on are kept. */
  readonly tombstonesFrom: number;
}

/**
 * Compaction at revision R keeps, for each key, the newest event at or before R unless it is a tombstone, and all
 * events after R. So each event at or before R makes the previous event of its key removable, and a tombstone also
 * itself. It is enough to read the events since the last compaction once, so the cost depends on the number of writes
 * and not on the size of the store. Tombstones of R itself may be kept until the next compaction, which starts again at
 * R: a watch that starts at R must receive them (D1).
 *
 * Reads the events from `next` up to and including main revision `through`, and removes others meanwhile. Returns the
 * position at which to continue: main `through + 1` at the end.
 */
export function removeCompacted(
  records: HistoryRecords,
  next: Revision,
  { through, tombstonesFrom }: CompactionTask,
  budget: CompactionBudget,
): Revision {
  const meter = new StepMeter(budget);
  let removalsLeft = budget.maxRemovals ?? Number.POSITIVE_INFINITY;
  // Removals are collected first, because a scan is invalid after a write to the overlay.
  const removals: Removals = { events: [], deletedKeys: [] };
  let reached: Revision = { main: through + 1, sub: 0 };
  for (const [revision, record] of records.events(next, reached)) {
    if (meter.spent || removalsLeft === 0) {
      reached = revision;
      break;
    }
    meter.spend(record.length);
    const before = removals.events.length;
    collectRemovals(records, { revision, record, tombstonesFrom }, removals);
    if (removals.events.length > before) removalsLeft--;
  }
  for (const { main, sub } of removals.events) records.overlay.deleteEvent(main, sub);
  for (const key of removals.deletedKeys) records.overlay.delete("idx", key);
  return reached;
}

interface Removals {
  readonly events: Revision[];
  /** Keys of the table `idx`. */
  readonly deletedKeys: Uint8Array[];
}

function collectRemovals(
  records: HistoryRecords,
  event: { readonly revision: Revision; readonly record: Uint8Array; readonly tombstonesFrom: number },
  removals: Removals,
): void {
  const { revision, record, tombstonesFrom } = event;
  const { main, sub } = revision;
  const { state, key } = decodeEvent(main, sub, record);
  // The event before a creation can only be a tombstone, which was already removed.
  if (state.version !== 1) removals.events.push({ main: state.previousMain, sub: state.previousSub });
  if (!state.deleted || main >= tombstonesFrom) return;
  removals.events.push(revision);
  const gone = records.overlay.get("idx", key);
  if (gone === undefined) return;
  const newest = decodeState(gone);
  if (newest.main === main && newest.sub === sub) removals.deletedKeys.push(key);
}
