import { decodeState } from "../mvcc/records.ts";
import { type Evidence, NO_REVISION } from "./record-index.ts";
import type { Survey } from "./survey-store.ts";

/**
 * `live`: the key exists with its newest state. `rebuilt`: the same, but only its events show it. `deleted`: the newest state
 * is a tombstone. `absent`: the key was deleted and compacted.
 */
export type Verdict = "live" | "rebuilt" | "deleted" | "absent" | "uncertain";

/**
 * Decides whether a key exists. The tables `cur` and `rev` each suffice for that, where they have no gap. Free pages
 * have records of keys that were deleted long ago, so these alone prove nothing.
 */
export function judgeKey(evidence: Evidence, { gaps, counters }: Survey): Verdict {
  const { key, newest, listed, linked } = evidence;
  const { deleted, main } = decodeState(evidence.state);
  if (deleted) return "deleted";
  const isLinked = Buffer.compare(linked, newest) === 0;
  // Compaction has removed neither this event nor a later tombstone.
  const isKept = counters !== undefined && main > counters.history.compacted;
  if (Buffer.compare(listed, newest) === 0) {
    // Otherwise the page of `cur` may be outdated, and the key deleted.
    return isLinked || isKept || gaps.rev.mayLack(newest) ? "live" : "uncertain";
  }
  const isListOutdated = isKept || Buffer.compare(listed, NO_REVISION) !== 0;
  if (isLinked) {
    const isExplained = isListOutdated || gaps.cur.mayLack(key);
    return isExplained && !gaps.rev.mayLackAny(newest) ? "rebuilt" : "uncertain";
  }
  return isListOutdated || (gaps.cur.mayLack(key) && gaps.rev.mayLack(newest)) ? "uncertain" : "absent";
}
