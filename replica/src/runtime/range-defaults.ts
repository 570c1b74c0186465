import type { RangeOperation } from "../apply/operation.ts";

/** Reads all keys of a range with their values, at the newest revision and in ascending order. */
export const rangeDefaults = {
  type: "range",
  revision: undefined,
  limit: 0,
  keysOnly: false,
  countOnly: false,
  sort: { by: "key", descending: false },
  minModRevision: 0n,
  maxModRevision: 0n,
  minCreateRevision: 0n,
  maxCreateRevision: 0n,
} as const satisfies Omit<RangeOperation, "start" | "end">;
