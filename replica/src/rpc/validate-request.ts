import {
  type BatchRequest,
  type CompactRequest,
  Consistency,
  type DeleteRequest,
  type GetRequest,
  type PutRequest,
  type RangeRequest,
  type RequestId,
} from "@rstore/proto/rstore/v1/kv";
import type { WatchRequest, WatchTarget } from "@rstore/proto/rstore/v1/watch";
import { ReplicaError, type RpcLimits } from "../runtime/replica-api.ts";
import { limitExceeded, requestTooLarge } from "./errors.ts";

export const keyMaxBytes = 1024;

/** The bound of a range can be the successor of the longest key, which is one byte longer. */
const boundMaxBytes = keyMaxBytes + 1;

const SEQUENCE_MAX = BigInt(Number.MAX_SAFE_INTEGER);

/** `field` is the name in the .proto file. The outcome is `not-applied`, because nothing was tried. */
export function invalidField(field: string, problem: string, limit?: number): ReplicaError {
  return new ReplicaError("invalid-argument", `${field} ${problem}`, {
    outcome: "not-applied",
    detail: limit === undefined ? { subject: field } : { subject: field, limit },
  });
}

function checkKey(key: Uint8Array): ReplicaError | undefined {
  if (key.length === 0) return invalidField("key", "must not be empty");
  if (key.length > keyMaxBytes) {
    return invalidField("key", `has ${key.length} bytes; the limit is ${keyMaxBytes}`, keyMaxBytes);
  }
  return undefined;
}

function checkBound(bound: Uint8Array, field: string): ReplicaError | undefined {
  if (bound.length <= boundMaxBytes) return undefined;
  return invalidField(field, `has ${bound.length} bytes; the limit is ${boundMaxBytes}`, boundMaxBytes);
}

function checkRangeEnd(start: Uint8Array, end: Uint8Array): ReplicaError | undefined {
  if (end.length === 0 || Buffer.compare(start, end) < 0) return checkBound(end, "range_end");
  return invalidField("range_end", "must be greater than key");
}

export function checkConsistency(consistency: Consistency): ReplicaError | undefined {
  switch (consistency) {
    case Consistency.UNSPECIFIED:
    case Consistency.LINEARIZABLE:
    case Consistency.SERIALIZABLE:
      return undefined;
    default:
      return invalidField("consistency", `${consistency satisfies never} is unknown to this replica`);
  }
}

/**
 * Each check returns the error, or undefined. Checks don't throw, because a batch continues with its other operations.
 */

export function checkPut(request: PutRequest, limits: RpcLimits): ReplicaError | undefined {
  const keyProblem = checkKey(request.key);
  if (keyProblem) return keyProblem;
  if (request.key.length + request.value.length > limits.requestMaxBytes) {
    return requestTooLarge(limits.requestMaxBytes);
  }
  if (request.keepValue && request.value.length > 0) {
    return invalidField("value", "must be empty together with keep_value");
  }
  if (request.keepLease && request.lease !== 0n) {
    return invalidField("lease", "must be 0 together with keep_lease");
  }
  return checkRequestId(request.requestId);
}

export function checkRequestId(requestId: RequestId | undefined): ReplicaError | undefined {
  if (requestId === undefined) return undefined;
  const { session, sequence, floor } = requestId;
  if (session === 0n) return invalidField("request_id.session", "must be an id from OpenSession");
  if (sequence === 0n || sequence > SEQUENCE_MAX) {
    return invalidField("request_id.sequence", "must be from 1 to 2^53 - 1");
  }
  if (floor > sequence) return invalidField("request_id.floor", "must be at most sequence");
  return undefined;
}

export function checkGet(request: GetRequest): ReplicaError | undefined {
  return checkKey(request.key) ?? checkConsistency(request.consistency);
}

export function checkRange(request: RangeRequest): ReplicaError | undefined {
  if (request.prefix && request.rangeEnd.length > 0) {
    return invalidField("range_end", "is not allowed together with prefix");
  }
  return (
    checkBound(request.key, "key") ??
    checkRangeEnd(request.key, request.rangeEnd) ??
    checkConsistency(request.consistency)
  );
}

/** Checks a message that has a single key, or a range. */
export function checkKeyOrRange(
  request: Pick<DeleteRequest, "key" | "rangeEnd" | "prefix" | "toEnd">,
): ReplicaError | undefined {
  const problem = checkForm(request);
  if (problem) return problem;
  if (request.rangeEnd.length === 0 && !request.toEnd) return checkKey(request.key);
  return checkBound(request.key, "key") ?? checkRangeEnd(request.key, request.rangeEnd);
}

/** The fields describe a key, a range, a prefix or the rest of the store. Only one of these forms is allowed. */
function checkForm(request: Pick<DeleteRequest, "rangeEnd" | "prefix" | "toEnd">): ReplicaError | undefined {
  const hasEnd = request.rangeEnd.length > 0;
  if (hasEnd && request.prefix) return invalidField("range_end", "is not allowed together with prefix");
  if (hasEnd && request.toEnd) return invalidField("range_end", "is not allowed together with to_end");
  if (request.prefix && request.toEnd) return invalidField("to_end", "is not allowed together with prefix");
  return undefined;
}

export function checkDelete(request: DeleteRequest): ReplicaError | undefined {
  const isRange = request.rangeEnd.length > 0 || request.prefix || request.toEnd;
  const problem = checkKeyOrRange(request) ?? checkRequestId(request.requestId);
  if (problem || !isRange || request.expectedModRevision === undefined) return problem;
  return invalidField("expected_mod_revision", "is only for a single key");
}

export function checkCompact(request: CompactRequest): ReplicaError | undefined {
  if (request.revision === 0n) return invalidField("revision", "must be at least 1");
  return undefined;
}

/** Shorter intervals would cost more than the progress is worth. */
const progressIntervalMinMs = 100;

export function checkWatch({ watches, progressIntervalMs }: WatchRequest): ReplicaError | undefined {
  if (watches.length === 0) return invalidField("watches", "must not be empty");
  if (progressIntervalMs > 0n && progressIntervalMs < progressIntervalMinMs) {
    return invalidField(
      "progress_interval_ms",
      `must be at least ${progressIntervalMinMs}`,
      progressIntervalMinMs,
    );
  }
  const ids = new Set<number>();
  for (const watch of watches) {
    const { id } = watch;
    if (ids.has(id)) return invalidField("id", `must be unique: ${id} is used twice`);
    ids.add(id);
    const problem = checkWatchTarget(watch);
    if (problem) return problem;
  }
  return undefined;
}

function checkWatchTarget(watch: WatchTarget): ReplicaError | undefined {
  const { key, rangeEnd, prefix, toEnd, startRevision, noPuts, noDeletes } = watch;
  if (startRevision > BigInt(Number.MAX_SAFE_INTEGER)) {
    return invalidField("start_revision", `must be at most ${Number.MAX_SAFE_INTEGER}`);
  }
  if (noPuts && noDeletes) return invalidField("no_deletes", "is not allowed together with no_puts");
  const isRange = rangeEnd.length > 0 || prefix || toEnd;
  if (!isRange) return checkKey(key);
  return checkForm(watch) ?? checkBound(key, "key") ?? checkRangeEnd(key, rangeEnd);
}

export function checkBatch(request: BatchRequest, limits: RpcLimits): ReplicaError | undefined {
  if (request.operations.length <= limits.batchMaxOperations) return undefined;
  return limitExceeded("batch_max_operations", limits.batchMaxOperations, "send several batches");
}
