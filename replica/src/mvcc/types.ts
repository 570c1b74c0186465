import type { StepTime } from "./step-budget.ts";

export interface KeyValue {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
  readonly createRevision: bigint;
  readonly modRevision: bigint;
  readonly version: bigint;
  readonly lease: bigint;
}

/** Keys in [start, end). If `end` is undefined, only the key `start`. If `end` is empty, all keys from `start` on. */
export interface KeyRange {
  readonly start: Uint8Array;
  readonly end: Uint8Array | undefined;
}

/** One bounded, synchronous step of a range read. */
export interface RangeQuery extends KeyRange {
  /** Undefined for the newest revision. */
  readonly revision: bigint | undefined;
  readonly reverse: boolean;
  readonly keysOnly: boolean;
  readonly countOnly: boolean;
  /** Most keys to return or count in this step; at least 1. */
  readonly maxKeys: number;
  /** The step ends when the returned keys and values reach this many bytes. */
  readonly maxBytes: number;
  readonly time?: StepTime;
}

export interface RangeStep {
  readonly keyValues: readonly KeyValue[];
  /** Keys returned or counted in this step. */
  readonly count: number;
  /** Keys that don't exist at the revision, without those whose deletion is compacted: all members skip equally many. */
  readonly skipped: number;
  /** The remaining range, if the step ended before its end. */
  readonly next: KeyRange | undefined;
}

export type RevisionRefusal =
  | { readonly reason: "compacted"; readonly compactedRevision: bigint }
  | { readonly reason: "future"; readonly revision: bigint };
