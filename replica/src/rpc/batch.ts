import type {
  BatchRequest,
  GetRequest,
  Operation,
  OperationResult,
  TxnRequest,
  TxnResponse,
} from "@rstore/proto/rstore/v1/kv";
import type { WriteOperation, WriteResult } from "../apply/operation.ts";
import { assert } from "../assert.ts";
import { resetDuringRead } from "../runtime/lifecycle-errors.ts";
import { countForOneEntry } from "../runtime/previous-values.ts";
import {
  type CallOptions,
  type ReadOptions,
  ReplicaError,
  type RpcLimits,
  type StateReads,
  type WriteOutcome,
} from "../runtime/replica-api.ts";
import { checkTxn } from "./check-txn.ts";
import {
  deleteOperationFromRequest,
  deleteResponseFromResult,
  keyValueBytes,
  putOperationFromRequest,
  putResponseFromResult,
  readOptionsFromRequest,
} from "./convert.ts";
import { operationErrorFromReplicaError, replicaErrorFromUnknown } from "./errors.ts";
import { type KvApi, previousTooLarge, readGet, readRange, takePrevious } from "./kv-results.ts";
import { readTxn } from "./read-txn.ts";
import { ResponseBudget } from "./response-budget.ts";
import { TimeSlice } from "./time-slice.ts";
import { pacedRead } from "./traced-read.ts";
import { isReadOnly, rangesFromOperations, txnOperationFromRequest } from "./txn-operation.ts";
import { txnResponseFromResult } from "./txn-results.ts";
import { checkDelete, checkGet, checkPut, checkRange, invalidField } from "./validate-request.ts";
import { resultFor, type WriteCalls } from "./write-calls.ts";

type Read = Extract<Operation["operation"], { case: "get" | "range" | "txn" }>;
type Result = OperationResult["result"];

interface Placed<T> {
  /** The position in the batch. */
  readonly index: number;
  readonly operation: T;
}

interface PlacedWrite extends Placed<WriteOperation> {
  /** The request of a transaction, which is needed to convert its result. */
  readonly txn?: TxnRequest;
}

interface ReadGroup {
  readonly options: ReadOptions;
  readonly reads: Placed<Read>[];
}

export interface BatchParts {
  readonly api: KvApi;
  readonly limits: RpcLimits;
  readonly writes: Pick<WriteCalls, "all">;
}

export interface BatchResults {
  readonly results: OperationResult[];
  /** The store's revision at the first read; undefined if the batch has no reads. */
  readonly revision: bigint | undefined;
}

/** State that the reads of a batch share. */
interface ReadContext {
  readonly api: KvApi;
  readonly budget: ResponseBudget;
  readonly setResult: SetResult;
  revision: bigint | undefined;
}

type SetResult = (index: number, result: Result) => void;

/**
 * Most writes of a batch in one entry, whatever the setting `batchMaxOperations`. Before cluster version 3 an entry is
 * stored in one commit. An entry that is too large for a commit would crash every member, and again at each restart.
 */
const PART_MAX_WRITES = 10_000;

/**
 * Sends all writes in one call, unless they are very many or many of them return previous values, and waits once for each
 * kind of read. Writes and reads run concurrently. An error of one operation is the result of that operation.
 */
export async function runBatch(
  { api, limits, writes: calls }: BatchParts,
  request: BatchRequest,
  call: CallOptions,
): Promise<BatchResults> {
  const { operations } = request;
  const results: OperationResult[] = new Array(operations.length);
  const setResult = (index: number, result: Result): void => {
    results[index] = { $typeName: "rstore.v1.OperationResult", result };
  };
  const { writes, groups } = sortOperations(operations, limits, call, setResult);
  const budget = new ResponseBudget(limits.responseMaxBytes);
  const work: Promise<void>[] = [];
  if (writes.length > 0) work.push(writeAll(calls, writes, call, budget, setResult));
  const context: ReadContext = { api, budget, setResult, revision: undefined };
  for (const group of groups) work.push(readGroup(context, group));
  await Promise.all(work);
  return { results, revision: context.revision };
}

function sortOperations(
  operations: readonly Operation[],
  limits: RpcLimits,
  call: CallOptions,
  setResult: SetResult,
): { writes: PlacedWrite[]; groups: Iterable<ReadGroup> } {
  const writes: PlacedWrite[] = [];
  const groups = new Map<string, ReadGroup>();
  for (let index = 0; index < operations.length; index++) {
    const { operation } = operations[index]!;
    const problem = checkOperation(operation, limits);
    if (problem) setResult(index, errorResult(problem));
    else if (operation.case === "put") {
      writes.push({ index, operation: putOperationFromRequest(operation.value) });
    } else if (operation.case === "delete") {
      writes.push({ index, operation: deleteOperationFromRequest(operation.value) });
    } else if (operation.case === "txn" && !isReadOnly(operation.value)) {
      writes.push({ index, operation: txnOperationFromRequest(operation.value), txn: operation.value });
    } else if (operation.case !== undefined) {
      const options = readOptionsFromRequest(operation.value, call);
      const groupKey = `${options.consistency} ${options.minRevision}`;
      const group = groups.get(groupKey);
      if (group) group.reads.push({ index, operation });
      else groups.set(groupKey, { options, reads: [{ index, operation }] });
    }
  }
  return { writes, groups: groups.values() };
}

function checkOperation(operation: Operation["operation"], limits: RpcLimits): ReplicaError | undefined {
  switch (operation.case) {
    case "put":
      return checkPut(operation.value, limits);
    case "delete":
      return checkDelete(operation.value);
    case "get":
      return checkGet(operation.value);
    case "range":
      return checkRange(operation.value);
    case "txn":
      return checkTxn(operation.value, limits);
    case undefined:
      return invalidField("operation", "must be put, get, range, delete or txn");
  }
}

/** After a part has failed, the rest is not tried. */
async function writeAll(
  calls: BatchParts["writes"],
  writes: readonly PlacedWrite[],
  call: CallOptions,
  budget: ResponseBudget,
  setResult: SetResult,
): Promise<void> {
  let left = writes;
  try {
    while (left.length > 0) {
      const operations = left.slice(0, PART_MAX_WRITES).map(({ operation }) => operation);
      const count = countForOneEntry(operations);
      const outcomes = await calls.all(operations.slice(0, count), { ...call, forward: true });
      setWriteResults(left.slice(0, count), outcomes, budget, setResult);
      left = left.slice(count);
    }
  } catch (thrown) {
    const result = errorResult(replicaErrorFromUnknown(thrown));
    for (const { index } of left) setResult(index, result);
  }
}

function setWriteResults(
  writes: readonly PlacedWrite[],
  outcomes: readonly WriteOutcome[],
  budget: ResponseBudget,
  setResult: SetResult,
): void {
  for (let i = 0; i < writes.length; i++) {
    const { index, operation, txn } = writes[i]!;
    const result = resultFor(operation, outcomes[i]);
    setResult(index, result instanceof ReplicaError ? errorResult(result) : writeResult(result, txn, budget));
  }
}

function writeResult(result: WriteResult, txn: TxnRequest | undefined, budget: ResponseBudget): Result {
  switch (result.type) {
    case "put": {
      const fits = !result.previous || budget.take(keyValueBytes(result.previous));
      if (!fits) return errorResult(previousTooLarge(budget));
      return { case: "put", value: putResponseFromResult(result, undefined) };
    }
    case "delete": {
      if (!takePrevious(result.previous, budget)) return errorResult(previousTooLarge(budget));
      return { case: "delete", value: deleteResponseFromResult(result, undefined) };
    }
    case "txn": {
      assert(txn !== undefined, "the result of a transaction is converted with its request");
      // The size of the response isn't checked here: the transaction is already applied, and its session may not store
      // a result of this size. The state machine limits the total size of the results of one entry.
      return txnResult(() => txnResponseFromResult(txn, result));
    }
    default:
      return errorResult(replicaErrorFromUnknown(new Error(`a write has a result of type ${result.type}`)));
  }
}

function txnResult(answer: () => TxnResponse): Result {
  try {
    return { case: "txn", value: answer() };
  } catch (thrown) {
    return errorResult(replicaErrorFromUnknown(thrown));
  }
}

/**
 * Runs all gets at the moment at which the state can be read. Ranges and transactions take longer and follow one by
 * one, which limits the memory.
 */
async function readGroup(context: ReadContext, { options, reads }: ReadGroup): Promise<void> {
  const { api, budget, setResult } = context;
  const isComposite = reads.some(({ operation }) => operation.case !== "get");
  const ranges = () => rangesFromOperations(reads.map(({ operation }) => operation));
  try {
    await pacedRead(api, options, { ranges, isComposite }, (state) => {
      context.revision ??= api.answerState().revision;
      for (const { index, operation } of reads) {
        if (operation.case === "get") setResult(index, getResult(state, operation.value, budget));
      }
      return readLong(context, state, reads, options);
    });
  } catch (thrown) {
    const error = replicaErrorFromUnknown(thrown);
    for (const { index } of reads) setResult(index, errorResult(error));
  }
}

async function readLong(
  { api, budget, setResult }: ReadContext,
  state: StateReads,
  reads: readonly Placed<Read>[],
  call: CallOptions,
): Promise<void> {
  const { memberId } = api.answerState();
  const slice = new TimeSlice(state, call);
  for (const { index, operation } of reads) {
    if (operation.case === "get") continue;
    try {
      if (budget.isSpent) throw budget.exhausted();
      if (slice.isOver) await slice.renew(budget.takenBytes);
      if (api.answerState().memberId !== memberId) throw resetDuringRead();
      if (operation.case === "range") {
        const value = await readRange(state, operation.value, call, budget);
        setResult(index, { case: "range", value });
      } else {
        const value = await readTxn({ api, state, budget, slice, call }, operation.value);
        setResult(index, { case: "txn", value });
      }
    } catch (thrown) {
      setResult(index, errorResult(replicaErrorFromUnknown(thrown)));
    }
  }
}

function getResult(state: StateReads, request: GetRequest, budget: ResponseBudget): Result {
  if (budget.isSpent) return errorResult(budget.exhausted());
  try {
    const value = readGet(state, request, undefined);
    if (value.keyValue && !budget.take(keyValueBytes(value.keyValue))) return errorResult(budget.exhausted());
    return { case: "get", value };
  } catch (thrown) {
    return errorResult(replicaErrorFromUnknown(thrown));
  }
}

function errorResult(error: ReplicaError): Result {
  return { case: "error", value: operationErrorFromReplicaError(error) };
}
