import type {
  GetRequest,
  Operation,
  OperationResult,
  RangeRequest,
  TxnRequest,
  TxnResponse,
} from "@rstore/proto/rstore/v1/kv";
import type { TxnPlan } from "../apply/txn.ts";
import { assert } from "../assert.ts";
import { type CallOptions, ReplicaError, type StateReads } from "../runtime/replica-api.ts";
import { keyValueBytes } from "./convert.ts";
import { replicaErrorFromRefusal } from "./errors.ts";
import { type KvApi, readGet, readRange } from "./kv-results.ts";
import type { ResponseBudget } from "./response-budget.ts";
import type { TimeSlice } from "./time-slice.ts";
import { txnOperationFromRequest } from "./txn-operation.ts";

interface TxnReadContext {
  readonly api: KvApi;
  readonly state: StateReads;
  readonly budget: ResponseBudget;
  readonly slice: TimeSlice;
  readonly call: CallOptions;
}

/**
 * Runs a read-only transaction, without a header. All reads use one revision. Its ranges have the same limits as those
 * of other reads.
 */
export async function readTxn(context: TxnReadContext, request: TxnRequest): Promise<TxnResponse> {
  for (;;) {
    const { revision } = context.api.answerState();
    const attempt: PlanContext = { ...context, revision, takenBytes: 0 };
    try {
      const plan = context.state.planTxn(txnOperationFromRequest(request));
      if ("reason" in plan) throw replicaErrorFromRefusal(plan);
      return await readPlan(attempt, request, plan);
    } catch (thrown) {
      if (!isCompactedSince(revision, thrown)) throw thrown;
      context.budget.giveBack(attempt.takenBytes);
    }
  }
}

/** The revision was the newest one at the start, and is compacted now. The transaction starts again. */
function isCompactedSince(revision: bigint, thrown: unknown): boolean {
  if (!(thrown instanceof ReplicaError) || thrown.reason !== "compacted") return false;
  return (thrown.detail.revision ?? 0n) > revision;
}

interface PlanContext extends TxnReadContext {
  readonly revision: bigint;
  /** The part of the budget that the results so far have taken. */
  takenBytes: number;
}

async function readPlan(context: PlanContext, request: TxnRequest, plan: TxnPlan): Promise<TxnResponse> {
  const { succeeded, steps } = plan;
  const operations = succeeded ? request.success : request.failure;
  const results: OperationResult[] = [];
  for (let at = 0; at < operations.length; at++) {
    if (context.slice.isOver) await context.slice.renew(context.budget.takenBytes);
    const result = await readStep(context, operations[at]!, steps[at]!);
    results.push({ $typeName: "rstore.v1.OperationResult", result });
  }
  return { $typeName: "rstore.v1.TxnResponse", revision: context.revision, succeeded, results };
}

async function readStep(
  context: PlanContext,
  { operation }: Operation,
  step: TxnPlan["steps"][number],
): Promise<OperationResult["result"]> {
  const { state, budget, call } = context;
  switch (operation.case) {
    case "get": {
      const value = readGet(state, at(context, operation.value), undefined);
      const bytes = value.keyValue ? keyValueBytes(value.keyValue) : 0;
      if (!budget.take(bytes)) throw budget.exhausted();
      context.takenBytes += bytes;
      return { case: "get", value };
    }
    case "range": {
      const value = await readRange(state, at(context, operation.value), call, budget);
      for (const keyValue of value.keyValues) context.takenBytes += keyValueBytes(keyValue);
      return { case: "range", value };
    }
    default:
      assert(
        operation.case === "txn" && step.type === "txn",
        "only transactions without writes are read here",
      );
      return { case: "txn", value: await readPlan(context, operation.value, step) };
  }
}

function at<Request extends GetRequest | RangeRequest>({ revision }: PlanContext, request: Request): Request {
  return request.revision === 0n ? { ...request, revision } : request;
}
