import { create } from "@bufbuild/protobuf";
import {
  DeleteRequestSchema,
  type DeleteResponse,
  GetRequestSchema,
  type GetResponse,
  type Operation,
  OperationSchema,
  PutRequestSchema,
  type PutResponse,
  type RangeRequest,
  RangeRequestSchema,
  type RangeResponse,
  type RequestId,
  type ResponseHeader,
  Consistency as WireConsistency,
  type KeyValue as WireKeyValue,
} from "@rstore/proto/rstore/v1/kv";
import { prefixEnd } from "./bytes.ts";
import { countField, flagField, invalidField, nameOf, revisionField } from "./call-fields.ts";
import { type KeyScope, ownBytes } from "./key-scope.ts";
import type {
  AnswerHeader,
  BytesLike,
  DeleteOptions,
  DeleteResult,
  GetResult,
  KeyValue,
  LeaseLike,
  PutOptions,
  PutResult,
  RangeOptions,
  RangeResult,
  ReadOptions,
} from "./types.ts";

const keyMaxBytes = 1_024;
const noBytes = new Uint8Array(0);
/** The maximum of the replicas' setting request_max_bytes. */
const putMaxBytes = 64 * 1024 * 1024;

/** The maximum size of an operation in a batch, without its keys and value. */
const operationOverheadBytes = 96;

/** The number makes it safe to send the write again. */
export function setRequestId({ operation }: Operation, requestId: RequestId | undefined): void {
  if (operation.case === "put" || operation.case === "delete" || operation.case === "txn") {
    operation.value.requestId = requestId;
  }
}

export function operationMaxBytes({ operation }: Operation): number {
  switch (operation.case) {
    case "put":
      return operation.value.key.length + operation.value.value.length + operationOverheadBytes;
    case "delete":
      return operation.value.key.length + operation.value.rangeEnd.length + operationOverheadBytes;
    case "txn": {
      const { compares, success, failure } = operation.value;
      const parts = [...success, ...failure].reduce((sum, part) => sum + operationMaxBytes(part), 0);
      return parts + (compares.length + 1) * (keyMaxBytes + operationOverheadBytes);
    }
    default:
      return keyMaxBytes + operationOverheadBytes;
  }
}

export function keyFrom(key: BytesLike): Uint8Array {
  const bytes = ownBytes(key, "key");
  if (bytes.length > 0 && bytes.length <= keyMaxBytes) return bytes;
  throw invalidField("key", `must have 1 to ${keyMaxBytes} bytes, and has ${bytes.length}`, keyMaxBytes);
}

export function putOperation(key: BytesLike, value: BytesLike, options: PutOptions): Operation {
  const put = create(PutRequestSchema);
  put.key = keyFrom(key);
  put.value = ownBytes(value, "value");
  if (put.key.length + put.value.length > putMaxBytes) {
    const problem = `has ${put.value.length} bytes; the limit, with the key, is ${putMaxBytes}`;
    throw invalidField("value", problem, putMaxBytes);
  }
  if (flagField(options.previous, "previous")) put.previous = true;
  const { expectedModRevision, lease } = options;
  if (lease !== undefined) put.lease = leaseFrom(lease);
  if (expectedModRevision !== undefined) {
    put.expectedModRevision = revisionField(expectedModRevision, "expectedModRevision");
  }
  const operation = create(OperationSchema);
  operation.operation = { case: "put", value: put };
  return operation;
}

export function getOperation(key: BytesLike, options: ReadOptions): Operation {
  const get = create(GetRequestSchema);
  get.key = keyFrom(key);
  get.consistency = consistencyFrom(options);
  if (options.revision !== undefined) get.revision = revisionField(options.revision, "revision");
  if (options.minRevision !== undefined) get.minRevision = revisionField(options.minRevision, "minRevision");
  const operation = create(OperationSchema);
  operation.operation = { case: "get", value: get };
  return operation;
}

export function leaseFrom(lease: LeaseLike): bigint {
  if (typeof lease !== "object") return revisionField(lease, "lease");
  if (lease?.id === undefined) throw invalidField("lease", `must be a lease or its id, not ${nameOf(lease)}`);
  return revisionField(lease.id, "lease");
}

export function deleteOperation(scope: KeyScope, key: BytesLike, options: DeleteOptions): Operation {
  const { expectedModRevision } = options;
  const end = options.rangeEnd ?? undefined;
  const toEnd = flagField(options.toEnd, "toEnd");
  const prefix = flagField(options.prefix, "prefix");
  // The scope adds its prefix to an empty key. Without this check, an empty variable would delete the whole scope.
  if (prefix || toEnd || end !== undefined) keyFrom(key);
  // An empty end means the end of the store, which is wrong if the scope ends before.
  const scopeEnd = toEnd ? prefixEnd(scope.prefix) : noBytes;
  // The replica refuses these combinations, but it gets no `toEnd` if the scope has an end.
  if (scopeEnd.length > 0 && (prefix || end !== undefined)) {
    throw invalidField("toEnd", "is not allowed together with prefix or rangeEnd");
  }
  const rangeEnd = end === undefined ? scopeEnd : ownBytes(scope.outer(end, "rangeEnd"), "rangeEnd");
  const value = create(DeleteRequestSchema, {
    key: keyFrom(scope.outer(key)),
    prefix,
    toEnd: toEnd && scopeEnd.length === 0,
    previous: flagField(options.previous, "previous"),
    ...(rangeEnd.length > 0 && { rangeEnd }),
    ...(expectedModRevision !== undefined && {
      expectedModRevision: revisionField(expectedModRevision, "expectedModRevision"),
    }),
  });
  return create(OperationSchema, { operation: { case: "delete", value } });
}

export function rangeRequest(scope: KeyScope, options: RangeOptions): RangeRequest {
  if (options.prefix !== undefined && (options.key !== undefined || options.rangeEnd !== undefined)) {
    throw invalidField("prefix", "is not allowed together with key or rangeEnd");
  }
  const { prefix, key, rangeEnd } = scope.range(options);
  const first = prefix === undefined ? ownBytes(key ?? "", "key") : ownBytes(prefix, "prefix");
  return create(RangeRequestSchema, {
    key: first,
    rangeEnd: ownBytes(rangeEnd ?? "", "rangeEnd"),
    prefix: prefix !== undefined && first.length > 0,
    limit: countField(options.limit ?? 0, "limit"),
    reverse: flagField(options.reverse, "reverse"),
    keysOnly: flagField(options.keysOnly, "keysOnly"),
    countOnly: flagField(options.countOnly, "countOnly"),
    revision: revisionField(options.revision ?? 0n, "revision"),
    consistency: consistencyFrom(options),
    minRevision: revisionField(options.minRevision ?? 0n, "minRevision"),
  });
}

export function consistencyFrom(options: ReadOptions): WireConsistency {
  return options.consistency === "serializable" ? WireConsistency.SERIALIZABLE : WireConsistency.LINEARIZABLE;
}

const noHeader: AnswerHeader = { clusterId: 0n, memberId: 0n, leaderId: 0n, term: 0n, revision: 0n };

export function headerFrom(header: ResponseHeader | undefined): AnswerHeader {
  if (header === undefined) return noHeader;
  const { clusterId, memberId, leaderId, term, revision } = header;
  return { clusterId, memberId, leaderId, term, revision };
}

/** In these functions, `cut` is the length of the prefix that is removed from each key. */
export function putResult(response: PutResponse, header: AnswerHeader, cut: number): PutResult {
  return { header, revision: response.revision, previous: maybeKeyValue(response.previous, cut) };
}

export function getResult(response: GetResponse, header: AnswerHeader, cut: number): GetResult {
  return { header, keyValue: maybeKeyValue(response.keyValue, cut) };
}

export function deleteResult(response: DeleteResponse, header: AnswerHeader, cut: number): DeleteResult {
  const { revision, deleted, previous } = response;
  return { header, revision, deleted, previous: previous.map((one) => keyValueFrom(one, cut)) };
}

export function rangeResult(response: RangeResponse, cut: number): RangeResult {
  const { keyValues, more, count, revision } = response;
  return {
    header: headerFrom(response.header),
    keyValues: keyValues.map((one) => keyValueFrom(one, cut)),
    more,
    count,
    revision,
  };
}

export function maybeKeyValue(wire: WireKeyValue | undefined, cut: number): KeyValue | undefined {
  return wire === undefined ? undefined : keyValueFrom(wire, cut);
}

/** Copies key and value, because the decoded ones are views that would keep the whole response in memory. */
export function keyValueFrom(wire: WireKeyValue, cut: number): KeyValue {
  return {
    key: new Uint8Array(cut === 0 ? wire.key : wire.key.subarray(cut)),
    value: new Uint8Array(wire.value),
    createRevision: wire.createRevision,
    modRevision: wire.modRevision,
    version: wire.version,
    ...(wire.lease !== 0n && { lease: wire.lease }),
  };
}
