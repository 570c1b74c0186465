import {
  type RangeRequest,
  RangeRequest_SortOrder as SortOrder,
  RangeRequest_SortTarget as SortTarget,
} from "@rstore/proto/etcd/rpc";
import { firstRowsOf } from "../apply/first-rows.ts";
import type { RangeOperation, RangeResult, SortTarget as SortBy } from "../apply/operation.ts";
import { revisionFromWire } from "./convert.ts";
import { keyRangeFrom } from "./key-range.ts";

const NO_BYTES = new Uint8Array(0);
const HIGHEST_REVISION = 2n ** 63n - 1n;

const sortTargets: Readonly<Record<SortTarget, SortBy>> = {
  [SortTarget.KEY]: "key",
  [SortTarget.VERSION]: "version",
  [SortTarget.CREATE]: "create",
  [SortTarget.MOD]: "mod",
  [SortTarget.VALUE]: "value",
};

/** The request must have been checked. */
export function rangeOperationFrom(request: RangeRequest): RangeOperation {
  const { sortOrder, sortTarget } = request;
  return {
    type: "range",
    ...keyRangeFrom(request.key, request.rangeEnd),
    revision: revisionFromWire(request.revision),
    limit: limitFrom(request),
    keysOnly: request.keysOnly && !(isSortedAfterLimit(request) && sortTarget === SortTarget.VALUE),
    countOnly: request.countOnly,
    sort: isSortedAfterLimit(request)
      ? { by: "key", descending: false }
      : { by: sortTargets[sortTarget], descending: sortOrder === SortOrder.DESCEND },
    ...filtersFrom(request),
  };
}

/**
 * If etcd sorts after it applies the limit, the sorted keys include the one that it reads to find out whether there are
 * more.
 */
function limitFrom(request: RangeRequest): number {
  if (request.limit <= 0n) return 0;
  return Number(request.limit) + (isSortedAfterLimit(request) ? 1 : 0);
}

type Filters = Pick<
  RangeOperation,
  "minModRevision" | "maxModRevision" | "minCreateRevision" | "maxCreateRevision"
>;

/**
 * With a negative lower limit, all keys pass, and with a negative upper limit, none. The store itself has no negative
 * revisions.
 */
function filtersFrom({
  minModRevision,
  maxModRevision,
  minCreateRevision,
  maxCreateRevision,
}: RangeRequest): Filters {
  const nothingPasses = maxModRevision < 0n || maxCreateRevision < 0n;
  const notNegative = (revision: bigint): bigint => (revision < 0n ? 0n : revision);
  return {
    minModRevision: nothingPasses ? HIGHEST_REVISION : notNegative(minModRevision),
    maxModRevision: notNegative(maxModRevision),
    minCreateRevision: notNegative(minCreateRevision),
    maxCreateRevision: notNegative(maxCreateRevision),
  };
}

/**
 * A sort target without an order sorts in ascending order. But unless a filter makes etcd read the whole range, it
 * applies the limit before it sorts.
 */
export function isSortedAfterLimit(request: RangeRequest): boolean {
  if (request.limit <= 0n || request.sortTarget === SortTarget.KEY) return false;
  const { minModRevision, maxModRevision, minCreateRevision, maxCreateRevision } = request;
  const isFiltered = (minModRevision | maxModRevision | minCreateRevision | maxCreateRevision) !== 0n;
  return request.sortOrder === SortOrder.NONE && !isFiltered;
}

export function sortAfterLimit(request: RangeRequest, result: RangeResult): RangeResult {
  if (!isSortedAfterLimit(request)) return result;
  const sort = { by: sortTargets[request.sortTarget], descending: false };
  const { chosen, more } = firstRowsOf(result.keyValues, { sort, limit: Number(request.limit) });
  const keyValues = request.keysOnly ? chosen.map((row) => ({ ...row, value: NO_BYTES })) : chosen;
  return { ...result, keyValues, more: more || result.more };
}
