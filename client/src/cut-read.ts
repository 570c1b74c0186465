import type { Operation, OperationResult } from "@rstore/proto/rstore/v1/kv";

/** Whether an operation can't write, and one of its ranges has ended before its last key and before its `limit`. */
export function isCutRead(operation: Operation, result: OperationResult["result"]): boolean {
  return hasCutRange(operation, result) && isReadOnly(operation);
}

function isReadOnly({ operation }: Operation): boolean {
  if (operation.case !== "txn") return operation.case === "get" || operation.case === "range";
  return operation.value.success.every(isReadOnly) && operation.value.failure.every(isReadOnly);
}

function hasCutRange({ operation }: Operation, result: OperationResult["result"] | undefined): boolean {
  if (operation.case === "range" && result?.case === "range") {
    const { limit } = operation.value;
    return result.value.more && (limit === 0 || result.value.keyValues.length < limit);
  }
  if (operation.case !== "txn" || result?.case !== "txn") return false;
  const { succeeded, results } = result.value;
  const branch = succeeded ? operation.value.success : operation.value.failure;
  return branch.some((step, at) => hasCutRange(step, results[at]?.result));
}
