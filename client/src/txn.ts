import { create } from "@bufbuild/protobuf";
import {
  CompareSchema,
  GetRequestSchema,
  type Operation,
  type OperationResult,
  OperationSchema,
  PutRequestSchema,
  Relation,
  type TxnRequest,
  TxnRequestSchema,
  type TxnResponse,
  type Compare as WireCompare,
} from "@rstore/proto/rstore/v1/kv";
import { bytesFrom } from "./bytes.ts";
import { flagField, invalidField, revisionField } from "./call-fields.ts";
import { RstoreError } from "./errors.ts";
import { type KeyScope, ownBytes } from "./key-scope.ts";
import { checkNames, checkOperationNames } from "./known-names.ts";
import {
  deleteOperation,
  keyFrom,
  keyValueFrom,
  leaseFrom,
  maybeKeyValue,
  rangeRequest,
} from "./operations.ts";
import type {
  AnswerHeader,
  Compare,
  Txn,
  TxnOperation,
  TxnOperationResult,
  TxnPut,
  TxnResult,
  TxnRun,
} from "./types.ts";

const relations: Readonly<Record<string, Relation>> = {
  "=": Relation.EQUAL,
  "!=": Relation.NOT_EQUAL,
  ">": Relation.GREATER,
  "<": Relation.LESS,
};

export function txnOperation(scope: KeyScope, txn: Txn): Operation {
  checkOperationNames(txn, "txn");
  return create(OperationSchema, { operation: { case: "txn", value: txnRequest(scope, txn) } });
}

function txnRequest(scope: KeyScope, { compares = [], success = [], failure = [] }: Txn): TxnRequest {
  const lists = [
    ["compares", compares],
    ["success", success],
    ["failure", failure],
  ] as const;
  for (const [field, list] of lists) if (!Array.isArray(list)) throw invalidField(field, "must be a list");
  return create(TxnRequestSchema, {
    compares: compares.map((compare) => wireCompare(scope, compare)),
    success: success.map((operation) => wireOperation(scope, operation)),
    failure: failure.map((operation) => wireOperation(scope, operation)),
  });
}

function wireCompare(scope: KeyScope, compare: Compare): WireCompare {
  checkNames(compare, "a comparison");
  const relation = relations[compare.is ?? "="];
  if (relation === undefined) throw invalidField("is", 'must be "=", "!=", ">" or "<"');
  const target = targetOf(compare);
  if (compare.exists === undefined) {
    return create(CompareSchema, { ...scope.target(compare), relation, target });
  }
  if (compare.is !== undefined) throw invalidField("is", "is not allowed together with exists");
  if (compare.exists === null) throw invalidField("exists", "must be true or false, not null");
  // An existing key has a version of at least 1.
  const isThere = flagField(compare.exists, "exists");
  return create(CompareSchema, {
    ...scope.target(compare),
    relation: isThere ? Relation.GREATER : Relation.EQUAL,
    target,
  });
}

function targetOf(compare: Compare): WireCompare["target"] {
  const { value, exists, version, createRevision, modRevision, lease } = compare;
  const given = [value, exists, version, createRevision, modRevision, lease];
  if (given.filter((one) => one !== undefined).length !== 1) {
    const names = "value, exists, version, createRevision, modRevision and lease";
    throw invalidField("compares", `must each have one of ${names}`);
  }
  if (value !== undefined) return { case: "value", value: ownBytes(value, "value") };
  if (exists !== undefined) return { case: "version", value: 0n };
  if (version !== undefined) return { case: "version", value: revisionField(version, "version") };
  if (createRevision !== undefined) {
    return { case: "createRevision", value: revisionField(createRevision, "createRevision") };
  }
  if (lease !== undefined) return { case: "lease", value: leaseFrom(lease) };
  return { case: "modRevision", value: revisionField(modRevision, "modRevision") };
}

function wireOperation(scope: KeyScope, operation: TxnOperation): Operation {
  switch (operation?.type) {
    case "put":
      checkOperationNames(operation, "put");
      return create(OperationSchema, { operation: { case: "put", value: wirePut(scope, operation) } });
    case "get": {
      checkOperationNames(operation, "get");
      const revision = revisionField(operation.revision ?? 0n, "revision");
      const value = create(GetRequestSchema, { key: keyFrom(scope.outer(operation.key)), revision });
      return create(OperationSchema, { operation: { case: "get", value } });
    }
    case "range": {
      checkOperationNames(operation, "range");
      const value = rangeRequest(scope, operation);
      // The transaction determines the consistency.
      value.consistency = 0;
      return create(OperationSchema, { operation: { case: "range", value } });
    }
    case "delete":
      checkOperationNames(operation, "delete");
      return deleteOperation(scope, operation.key, operation);
    case "txn":
      return txnOperation(scope, operation);
    default:
      throw invalidField("type", "of an operation must be put, get, range, delete or txn");
  }
}

function wirePut(scope: KeyScope, put: TxnPut) {
  const keepValue = flagField(put.keepValue, "keepValue");
  if (keepValue && put.value !== undefined) {
    throw invalidField("value", "is not allowed together with keepValue");
  }
  return create(PutRequestSchema, {
    key: keyFrom(scope.outer(put.key)),
    value: keepValue ? new Uint8Array(0) : ownBytes(bytesFrom(put.value as never, "value"), "value"),
    previous: flagField(put.previous, "previous"),
    lease: put.lease === undefined ? 0n : leaseFrom(put.lease),
    keepValue,
    keepLease: flagField(put.keepLease, "keepLease"),
  });
}

export function txnResult(response: TxnResponse, header: AnswerHeader, cut: number): TxnResult {
  return { header, revision: response.revision, ...runOf(response, cut) };
}

function runOf({ succeeded, results }: TxnResponse, cut: number): TxnRun {
  return { succeeded, results: results.map(({ result }) => operationResult(result, cut)) };
}

function operationResult(result: OperationResult["result"], cut: number): TxnOperationResult {
  switch (result.case) {
    case "put":
      return { type: "put", previous: maybeKeyValue(result.value.previous, cut) };
    case "get":
      return { type: "get", keyValue: maybeKeyValue(result.value.keyValue, cut) };
    case "range": {
      const { keyValues, more, count } = result.value;
      return { type: "range", keyValues: keyValues.map((one) => keyValueFrom(one, cut)), more, count };
    }
    case "delete": {
      const { deleted, previous } = result.value;
      return { type: "delete", deleted, previous: previous.map((one) => keyValueFrom(one, cut)) };
    }
    case "txn":
      return { type: "txn", ...runOf(result.value, cut) };
    default: {
      const message = `the replica answered an operation of a transaction with an unexpected result (${result.case})`;
      throw new RstoreError("internal", message, { outcome: "unknown" });
    }
  }
}
