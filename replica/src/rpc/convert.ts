import {
  type CompactRequest,
  Consistency,
  type DeleteRequest,
  type DeleteResponse,
  type GetRequest,
  type KeyValue as KeyValueMessage,
  type PutRequest,
  type PutResponse,
  type RangeRequest as RangeRequestMessage,
  type RequestId as RequestIdMessage,
  type ResponseHeader,
} from "@rstore/proto/rstore/v1/kv";
import type {
  CompactOperation,
  DeleteOperation,
  PutOperation,
  RequestId,
  WriteResult,
} from "../apply/operation.ts";
import type { KeyValue } from "../mvcc/types.ts";
import { prefixEnd } from "../prefix-end.ts";
import type { AnswerState, CallOptions, RangeRequest, ReadOptions } from "../runtime/replica-api.ts";

/**
 * Messages are object literals: `create` looks up every field in the descriptor, which is too slow for conversions that
 * run for every operation.
 */

/** `written` is the revision of a change that this member may not have applied yet. */
export function headerFromState(state: AnswerState, written = 0n): ResponseHeader {
  return {
    $typeName: "rstore.v1.ResponseHeader",
    clusterId: state.clusterId,
    memberId: state.memberId,
    leaderId: state.leaderId,
    term: state.term,
    revision: state.revision < written ? written : state.revision,
    leaderClientUrl: state.leaderClientUrl,
  };
}

export function messageFromKeyValue(keyValue: KeyValue): KeyValueMessage {
  return {
    $typeName: "rstore.v1.KeyValue",
    key: keyValue.key,
    value: keyValue.value,
    createRevision: keyValue.createRevision,
    modRevision: keyValue.modRevision,
    version: keyValue.version,
    lease: keyValue.lease,
  };
}

/** The size of a key-value in a response. 64 bytes are an upper limit for the fields other than key and value. */
export function keyValueBytes(keyValue: Pick<KeyValue, "key" | "value">): number {
  return keyValue.key.length + keyValue.value.length + 64;
}

export function putOperationFromRequest(request: PutRequest): PutOperation {
  return {
    type: "put",
    key: request.key,
    value: request.value,
    lease: request.lease,
    previous: request.previous,
    expectedModRevision: request.expectedModRevision,
    request: requestIdFromWire(request.requestId),
    keepValue: request.keepValue,
    keepLease: request.keepLease,
  };
}

/** Validation has already checked that the numbers are safe integers. */
export function requestIdFromWire(requestId: RequestIdMessage | undefined): RequestId | undefined {
  if (requestId === undefined) return undefined;
  const { session, sequence, floor } = requestId;
  return { session, sequence: Number(sequence), floor: Number(floor) };
}

export function deleteOperationFromRequest(request: DeleteRequest): DeleteOperation {
  return {
    type: "delete",
    start: request.key,
    end: endFromRequest(request),
    previous: request.previous,
    expectedModRevision: request.expectedModRevision,
    request: requestIdFromWire(request.requestId),
  };
}

/** The end of the range; undefined if the request has a single key. */
export function endFromRequest(
  request: Pick<DeleteRequest, "key" | "prefix" | "toEnd" | "rangeEnd">,
): Uint8Array | undefined {
  if (request.prefix) return prefixEnd(request.key);
  if (request.toEnd) return new Uint8Array(0);
  return request.rangeEnd.length === 0 ? undefined : request.rangeEnd;
}

export function compactOperationFromRequest(request: CompactRequest): CompactOperation {
  return { type: "compact", revision: request.revision };
}

export function rangeFromRequest(request: RangeRequestMessage): RangeRequest {
  return {
    start: request.key,
    end: request.prefix ? prefixEnd(request.key) : request.rangeEnd,
    revision: revisionFromWire(request.revision),
    limit: request.limit,
    reverse: request.reverse,
    keysOnly: request.keysOnly,
    countOnly: request.countOnly,
  };
}

/** On the wire, 0 is the newest revision. */
export function revisionFromWire(revision: bigint): bigint | undefined {
  return revision === 0n ? undefined : revision;
}

export function readOptionsFromRequest(
  request: Pick<GetRequest, "consistency" | "minRevision">,
  call: CallOptions,
): ReadOptions {
  return {
    consistency: request.consistency === Consistency.SERIALIZABLE ? "serializable" : "linearizable",
    minRevision: request.minRevision,
    ...call,
  };
}

export function putResponseFromResult(
  result: Extract<WriteResult, { type: "put" }>,
  header: ResponseHeader | undefined,
): PutResponse {
  const response: PutResponse = { $typeName: "rstore.v1.PutResponse", revision: result.revision };
  if (header) response.header = header;
  if (result.previous) response.previous = messageFromKeyValue(result.previous);
  return response;
}

export function deleteResponseFromResult(
  result: Extract<WriteResult, { type: "delete" }>,
  header: ResponseHeader | undefined,
): DeleteResponse {
  const response: DeleteResponse = {
    $typeName: "rstore.v1.DeleteResponse",
    revision: result.revision,
    deleted: BigInt(result.deleted),
    previous: result.previous.map(messageFromKeyValue),
  };
  if (header) response.header = header;
  return response;
}
