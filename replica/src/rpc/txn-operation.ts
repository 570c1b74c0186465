import {
  type Compare as CompareMessage,
  type Operation,
  type RangeRequest,
  Relation as RelationMessage,
  type TxnRequest,
} from "@rstore/proto/rstore/v1/kv";
import type { Compare, RangeOperation, Relation, TxnOperation, TxnStep } from "../apply/operation.ts";
import { assert } from "../assert.ts";
import { rangeDefaults } from "../runtime/range-defaults.ts";
import { rangesOf } from "../runtime/small-read.ts";
import {
  deleteOperationFromRequest,
  endFromRequest,
  putOperationFromRequest,
  rangeFromRequest,
  requestIdFromWire,
  revisionFromWire,
} from "./convert.ts";

const relations: Record<RelationMessage, Relation> = {
  [RelationMessage.UNSPECIFIED]: "equal",
  [RelationMessage.EQUAL]: "equal",
  [RelationMessage.NOT_EQUAL]: "not-equal",
  [RelationMessage.GREATER]: "greater",
  [RelationMessage.LESS]: "less",
};

const targets = {
  value: "value",
  version: "version",
  createRevision: "create",
  modRevision: "mod",
  lease: "lease",
} as const;

/** The request must have been checked (check-txn.ts). */
export function txnOperationFromRequest(request: TxnRequest): TxnOperation {
  const { compares, success, failure, requestId } = request;
  return {
    type: "txn",
    compares: compares.map(compareFromMessage),
    success: success.map(stepFromOperation),
    failure: failure.map(stepFromOperation),
    ...(requestId && { request: requestIdFromWire(requestId) }),
  };
}

function compareFromMessage(compare: CompareMessage): Compare {
  const { target, relation } = compare;
  assert(target.case !== undefined, "a validated compare has a target");
  return {
    start: compare.key,
    end: endFromRequest(compare),
    relation: relations[relation],
    target: targets[target.case],
    operand: target.value,
  };
}

/** The ranges that the operations may read. */
export function rangesFromOperations(operations: readonly Operation["operation"][]): RangeOperation[] {
  return rangesOf(operations.map((operation) => stepFromOperation({ operation })));
}

function stepFromOperation({ operation }: Pick<Operation, "operation">): TxnStep {
  switch (operation.case) {
    case "put":
      return putOperationFromRequest(operation.value);
    case "delete":
      return deleteOperationFromRequest(operation.value);
    case "get":
      return {
        ...rangeDefaults,
        start: operation.value.key,
        end: undefined,
        revision: revisionFromWire(operation.value.revision),
      };
    case "range":
      return rangeStepFromRequest(operation.value);
    default:
      assert(operation.case === "txn", "a validated operation is not empty");
      return txnOperationFromRequest(operation.value);
  }
}

function rangeStepFromRequest(request: RangeRequest): RangeOperation {
  const { start, end, revision, limit, reverse, keysOnly, countOnly } = rangeFromRequest(request);
  return {
    ...rangeDefaults,
    start,
    end,
    revision,
    limit,
    keysOnly,
    countOnly,
    sort: { by: "key", descending: reverse },
  };
}

/** Returns true if the transaction needs no entry in the log. */
export function isReadOnly({ success, failure }: TxnRequest): boolean {
  return success.every(onlyReads) && failure.every(onlyReads);
}

function onlyReads({ operation }: Operation): boolean {
  if (operation.case === "txn") return isReadOnly(operation.value);
  return operation.case === "get" || operation.case === "range";
}
