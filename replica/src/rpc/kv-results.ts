import type {
  GetRequest,
  GetResponse,
  RangeRequest,
  RangeResponse,
  ResponseHeader,
} from "@rstore/proto/rstore/v1/kv";
import type { WriteOperation, WriteResult } from "../apply/operation.ts";
import { assert } from "../assert.ts";
import type { KeyValue } from "../mvcc/types.ts";
import {
  type CallOptions,
  type ReplicaApi,
  ReplicaError,
  type StateReads,
  type WriteOutcome,
} from "../runtime/replica-api.ts";
import { keyValueBytes, messageFromKeyValue, rangeFromRequest, revisionFromWire } from "./convert.ts";
import { replicaErrorFromRefusal } from "./errors.ts";
import type { ResponseBudget } from "./response-budget.ts";

/** The methods of a replica that KvService uses. */
export type KvApi = Pick<ReplicaApi, "answerState" | "write" | "read" | "permit">;

/** Throws compacted and future-revision. */
export function readGet(
  state: StateReads,
  request: GetRequest,
  header: ResponseHeader | undefined,
): GetResponse {
  const keyValue = state.get(request.key, revisionFromWire(request.revision));
  const response: GetResponse = { $typeName: "rstore.v1.GetResponse" };
  if (header) response.header = header;
  if (keyValue) response.keyValue = messageFromKeyValue(keyValue);
  return response;
}

/**
 * Reads a range, without a header. If the budget is used up, the response is shorter and has `more` set.
 */
export async function readRange(
  state: StateReads,
  request: RangeRequest,
  call: CallOptions,
  budget: ResponseBudget,
): Promise<RangeResponse> {
  const answer = await state.range(rangeFromRequest(request), call);
  const { keyValues } = answer;
  let fitting = 0;
  while (fitting < keyValues.length && budget.take(keyValueBytes(keyValues[fitting]!))) fitting++;
  for (const keyValue of keyValues.slice(fitting + 1)) budget.discard(keyValueBytes(keyValue));
  if (fitting === 0 && keyValues.length > 0) throw budget.exhausted();
  const cut = fitting < keyValues.length;
  return {
    $typeName: "rstore.v1.RangeResponse",
    keyValues: (cut ? keyValues.slice(0, fitting) : keyValues).map(messageFromKeyValue),
    more: answer.more || cut,
    count: BigInt(cut ? fitting : answer.count),
    revision: answer.revision,
  };
}

/** The result of a write that was applied, or the error of one that was not. */
export function appliedResult(
  operation: WriteOperation,
  outcome: WriteOutcome | undefined,
): WriteResult | ReplicaError {
  assert(outcome !== undefined, "every write has an outcome");
  if (outcome.type === "failed") return outcome.error;
  if (outcome.type === "refused") return replicaErrorFromRefusal(outcome.refusal, operation);
  return outcome;
}

/** Subtracts the size of the previous values from the budget. Returns false if they don't fit. */
export function takePrevious(previous: readonly KeyValue[], budget: ResponseBudget): boolean {
  let bytes = 0;
  for (const keyValue of previous) bytes += keyValueBytes(keyValue);
  return budget.take(bytes);
}

/** The write is applied, but the requested previous values don't fit into the response. */
export function previousTooLarge(budget: ResponseBudget): ReplicaError {
  const { message, detail } = budget.exhausted();
  const text = `the write was applied, but its response is missing: ${message}`;
  return new ReplicaError("limit-exceeded", text, { outcome: "unknown", detail });
}
