import type { KeyState } from "./history.ts";
import type { HistoryRecords } from "./history-records.ts";
import { DELETE_PREVIOUS_MAX_BYTES } from "./limits.ts";
import type { StepTimer } from "./step-budget.ts";
import type { KeyValue } from "./types.ts";

/** An existing key and its newest state. */
export interface LiveKey {
  readonly key: Uint8Array;
  readonly state: KeyState;
}

/** The first keys of a range that is to be deleted. They are collected, because a write ends the iteration. */
export function firstKeys(live: Iterable<LiveKey>, limit: number, isLate?: StepTimer): LiveKey[] {
  const keys: LiveKey[] = [];
  for (const key of live) {
    keys.push(key);
    if (keys.length >= limit || isLate?.()) break;
  }
  return keys;
}

/** The previous values that fit into one response; at least one. */
export function previousValues(records: HistoryRecords, victims: readonly LiveKey[]): KeyValue[] {
  const previous: KeyValue[] = [];
  let bytes = 0;
  for (const { key, state } of victims) {
    const keyValue = records.keyValue(state, key);
    bytes += key.length + keyValue.value.length;
    if (bytes > DELETE_PREVIOUS_MAX_BYTES && previous.length > 0) break;
    previous.push(keyValue);
  }
  return previous;
}
