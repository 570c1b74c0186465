import type { WriteOperation, WriteResult } from "../apply/operation.ts";
import { assert } from "../assert.ts";
import type { Metrics } from "../metrics.ts";
import {
  type CallOptions,
  type ReplicaApi,
  ReplicaError,
  type WriteOptions,
  type WriteOutcome,
} from "../runtime/replica-api.ts";
import { replicaErrorFromUnknown } from "./errors.ts";
import { appliedResult } from "./kv-results.ts";

type ResultOf<Type extends WriteOperation["type"]> = Extract<WriteResult, { readonly type: Type }>;

/** The writes of all services, counted by their outcome. */
export class WriteCalls {
  readonly #api: Pick<ReplicaApi, "write">;
  readonly #metrics: Metrics | undefined;

  /** Counts nothing without `metrics`. */
  constructor(api: Pick<ReplicaApi, "write">, metrics: Metrics | undefined) {
    this.#api = api;
    this.#metrics = metrics;
  }

  /** Throws the error if the write was refused or failed. */
  async one<Operation extends WriteOperation>(
    operation: Operation,
    call: CallOptions,
    forward = true,
  ): Promise<ResultOf<Operation["type"]>> {
    const outcomes = await this.all([operation], { ...call, forward });
    const result = resultFor(operation, outcomes[0]);
    if (result instanceof ReplicaError) throw result;
    return result;
  }

  async all(operations: readonly WriteOperation[], options: WriteOptions): Promise<readonly WriteOutcome[]> {
    const metrics = this.#metrics;
    let outcomes: readonly WriteOutcome[];
    try {
      outcomes = await this.#api.write(operations, options);
    } catch (thrown) {
      metrics?.proposalFailed(replicaErrorFromUnknown(thrown).reason, operations.length);
      throw thrown;
    }
    let committed = 0;
    for (const outcome of outcomes) {
      if (outcome.type === "failed") metrics?.proposalFailed(outcome.error.reason);
      else committed += 1;
    }
    metrics?.api.proposalsCommitted.increment(committed);
    return outcomes;
  }
}

export function resultFor<Operation extends WriteOperation>(
  operation: Operation,
  outcome: WriteOutcome | undefined,
): ResultOf<Operation["type"]> | ReplicaError {
  const result = appliedResult(operation, outcome);
  if (result instanceof ReplicaError) return result;
  assert(result.type === operation.type, `a ${operation.type} has a result of type ${result.type}`);
  return result as ResultOf<Operation["type"]>;
}
