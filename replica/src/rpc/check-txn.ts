import {
  type Compare,
  Consistency,
  type Operation,
  Relation,
  type TxnRequest,
} from "@rstore/proto/rstore/v1/kv";
import { keyText } from "../access/key-text.ts";
import { ReplicaError, type RpcLimits } from "../runtime/replica-api.ts";
import { limitExceeded } from "./errors.ts";
import { changedTwice, checkPutCount } from "./txn-changes.ts";
import { txnOperationFromRequest } from "./txn-operation.ts";
import {
  checkConsistency,
  checkDelete,
  checkGet,
  checkKeyOrRange,
  checkPut,
  checkRange,
  checkRequestId,
  invalidField,
} from "./validate-request.ts";

/** The limit for all operations of a transaction, including nested ones, is this multiple of the limit for one list. */
const TOTAL_FACTOR = 16;

/**
 * Checks a whole transaction before it is proposed. Errors contain the path of the invalid field, such as
 * `success[2].put.key`.
 */
export function checkTxn(request: TxnRequest, limits: RpcLimits): ReplicaError | undefined {
  const most = limits.txnMaxOperations;
  return (
    checkRequestId(request.requestId) ??
    checkConsistency(request.consistency) ??
    checkCount(request, most, { left: most * TOTAL_FACTOR }) ??
    checkParts(request, "", limits) ??
    checkChanges(request)
  );
}

/** A list can have `most` operations, minus those of the lists that contain it. */
function checkCount(request: TxnRequest, most: number, total: { left: number }): ReplicaError | undefined {
  const { compares, success, failure } = request;
  const longest = Math.max(compares.length, success.length, failure.length);
  total.left -= compares.length + success.length + failure.length;
  if (longest > most || total.left < 0) return tooManyOperations();
  for (const { operation } of [...success, ...failure]) {
    if (operation.case !== "txn") continue;
    if (checkCount(operation.value, most - longest, total)) return tooManyOperations();
  }
  return undefined;

  function tooManyOperations(): ReplicaError {
    return limitExceeded("txn_max_operations", most, "use fewer compares and operations in one transaction");
  }
}

function checkParts({ compares, success, failure }: TxnRequest, path: string, limits: RpcLimits) {
  return (
    firstProblem(compares, `${path}compares`, checkCompare) ??
    firstProblem(success, `${path}success`, (operation, at) => checkStep(operation, at, limits)) ??
    firstProblem(failure, `${path}failure`, (operation, at) => checkStep(operation, at, limits))
  );
}

function firstProblem<Part>(
  parts: readonly Part[],
  field: string,
  check: (part: Part, path: string) => ReplicaError | undefined,
): ReplicaError | undefined {
  for (let at = 0; at < parts.length; at++) {
    const problem = check(parts[at]!, `${field}[${at}].`);
    if (problem) return problem;
  }
  return undefined;
}

function checkCompare(compare: Compare, path: string): ReplicaError | undefined {
  if (compare.target.case === undefined) return invalidField(`${path}target`, "is missing");
  if (Relation[compare.relation] === undefined) {
    return invalidField(`${path}relation`, `${compare.relation} is not known to this replica`);
  }
  return placed(checkKeyOrRange(compare), path);
}

function checkStep({ operation }: Operation, path: string, limits: RpcLimits): ReplicaError | undefined {
  switch (operation.case) {
    case "put": {
      const { value: put } = operation;
      return placed(checkPut(put, limits) ?? checkWithin(put), `${path}put.`);
    }
    case "delete":
      return placed(checkDelete(operation.value) ?? checkWithin(operation.value), `${path}delete.`);
    case "get":
      return placed(checkGet(operation.value) ?? checkWithin(operation.value), `${path}get.`);
    case "range":
      return placed(checkRange(operation.value) ?? checkWithin(operation.value), `${path}range.`);
    case "txn":
      return (
        placed(checkWithin(operation.value), `${path}txn.`) ??
        checkParts(operation.value, `${path}txn.`, limits)
      );
    case undefined:
      return invalidField(`${path}operation`, "must be put, get, range, delete or txn");
  }
}

/** Fields that only the outermost transaction can have. */
interface OutermostFields {
  readonly requestId?: unknown;
  readonly expectedModRevision?: unknown;
  readonly consistency?: Consistency;
  readonly minRevision?: bigint;
}

function checkWithin({ requestId, expectedModRevision, consistency, minRevision }: OutermostFields) {
  const notWithin = "is not allowed within a transaction";
  if (requestId !== undefined) return invalidField("request_id", notWithin);
  if (expectedModRevision !== undefined) {
    return invalidField("expected_mod_revision", `${notWithin}: use compares`);
  }
  if ((consistency ?? Consistency.UNSPECIFIED) !== Consistency.UNSPECIFIED) {
    return invalidField("consistency", notWithin);
  }
  return (minRevision ?? 0n) === 0n ? undefined : invalidField("min_revision", notWithin);
}

/** Adds the path of a part to its error. */
function placed(problem: ReplicaError | undefined, path: string): ReplicaError | undefined {
  if (problem?.reason !== "invalid-argument") return problem;
  const { outcome, detail, message } = problem;
  return new ReplicaError(problem.reason, `${path}${message}`, {
    outcome,
    detail: { ...detail, subject: `${path}${detail.subject}` },
  });
}

function checkChanges(request: TxnRequest): ReplicaError | undefined {
  const txn = txnOperationFromRequest(request);
  const tooMany = checkPutCount(txn);
  if (tooMany) return tooMany;
  const key = changedTwice(txn);
  if (key === undefined) return undefined;
  const shown = JSON.stringify(keyText(Buffer.from(key, "latin1")));
  return invalidField(
    "key",
    `${shown} is a duplicate key: a transaction can put a key only once, and can't also delete it`,
  );
}
