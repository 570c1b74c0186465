import type {
  CompactionRequest,
  CompactionResponse,
  DeleteRangeRequest,
  DeleteRangeResponse,
  PutRequest,
  PutResponse,
  RangeRequest,
  RangeResponse,
  TxnRequest,
  TxnResponse,
} from "@rstore/proto/etcd/rpc";
import type { RangeOperation, TxnOperation, TxnResult, TxnStep, TxnStepResult } from "../apply/operation.ts";
import type { TxnPlan } from "../apply/txn.ts";
import type { KeyValue } from "../mvcc/types.ts";
import { replicaErrorFromRefusal } from "../rpc/errors.ts";
import { pacedRead, tracedRead } from "../rpc/traced-read.ts";
import { changedTwice, checkPutCount } from "../rpc/txn-changes.ts";
import { keyMaxBytes } from "../rpc/validate-request.ts";
import { WriteCalls } from "../rpc/write-calls.ts";
import { bytesOf } from "../runtime/read-memory.ts";
import { type CallOptions, ReplicaError } from "../runtime/replica-api.ts";
import { rangesOf } from "../runtime/small-read.ts";
import type { Answers } from "./answers.ts";
import { checkDeleteRange, checkPut, checkRange, checkTxn } from "./check-request.ts";
import { headerFrom, messageFromKeyValue } from "./convert.ts";
import { encodeTxn, type RangeEncoder } from "./encode-range.ts";
import { etcdError, failReadingTxn, failWrite } from "./errors.ts";
import type { EtcdParts } from "./etcd-parts.ts";
import { RangeCounts } from "./range-counts.ts";
import { isSortedAfterLimit, rangeOperationFrom } from "./range-operation.ts";
import { drainIfLong, type RangeReader, readRange } from "./read-range.ts";
import { deleteOperationFrom, onlyReads, putOperationFrom, txnOperationFrom } from "./txn-operation.ts";
import { deleteResponse, putResponse, rangeResponse, txnResponse } from "./txn-response.ts";

interface TxnParts {
  /** For each range, the encoded keys that precede those in `response`. */
  readonly earlier: readonly Uint8Array[][];
  readonly response: TxnResponse;
}

/** The calls of etcd's KV service. Throws ReplicaError and ConnectError. */
export class KvCalls {
  readonly #parts: EtcdParts;
  readonly #writes: WriteCalls;
  readonly #answers: Answers;
  readonly #counts = new RangeCounts();

  constructor(parts: EtcdParts, answers: Answers) {
    this.#parts = parts;
    this.#writes = new WriteCalls(parts.api, parts.metrics);
    this.#answers = answers;
  }

  range(request: RangeRequest, call: CallOptions): Promise<RangeResponse> {
    checkRange(request);
    const range = rangeOperationFrom(request);
    return this.#read(range, request.serializable, call, async (reader, revision) => {
      const header = headerFrom(this.#parts.api.answerState());
      const result = await readRange(reader, at(range, revision));
      return rangeResponse(request, result, header);
    });
  }

  /** Returns the response of `range` in encoded parts. */
  encodedRange(request: RangeRequest, call: CallOptions, encoder: RangeEncoder): Promise<Uint8Array[]> {
    checkRange(request);
    const range = rangeOperationFrom(request);
    return this.#read(range, request.serializable, call, async (reader, revision) => {
      const header = headerFrom(this.#parts.api.answerState());
      const earlier: Uint8Array[] = [];
      const result = await readRange(encoding(reader, request, encoder, earlier), at(range, revision));
      return encoder.range(earlier, rangeResponse(request, result, header));
    });
  }

  async put(request: PutRequest, call: CallOptions): Promise<PutResponse> {
    checkPut(request);
    checkKey(request.key);
    const result = await this.#writes.one(putOperationFrom(request), call).catch(failWrite);
    return putResponse(result, this.#header(result.revision));
  }

  async deleteRange(request: DeleteRangeRequest, call: CallOptions): Promise<DeleteRangeResponse> {
    checkDeleteRange(request);
    const result = await this.#writes.one(deleteOperationFrom(request), call).catch(failWrite);
    return deleteResponse(result, this.#header(result.revision));
  }

  async txn(request: TxnRequest, call: CallOptions): Promise<TxnResponse> {
    return (await this.#txn(request, call)).response;
  }

  /** Returns the response of `txn` in encoded parts. */
  async encodedTxn(request: TxnRequest, call: CallOptions, encoder: RangeEncoder): Promise<Uint8Array[]> {
    const { earlier, response } = await this.#txn(request, call, encoder);
    return encodeTxn(encoder, earlier, response);
  }

  async #txn(request: TxnRequest, call: CallOptions, encoder?: RangeEncoder): Promise<TxnParts> {
    checkTxn(request, this.#parts.limits.txnMaxOperations);
    const operation = txnOperationFrom(request);
    const tooMany = checkPutCount(operation);
    if (tooMany) throw tooMany;
    if (changedTwice(operation) !== undefined) throw etcdError("duplicateKey");
    if (onlyReads(operation))
      return this.#readingTxn(request, operation, call, encoder).catch(failReadingTxn);
    for (const step of [...operation.success, ...operation.failure]) checkPutKeys(step);
    const result = await this.#writes.one(operation, call).catch(failWrite);
    return { earlier: [], response: txnResponse(request, result, this.#header(result.revision)) };
  }

  async #readingTxn(
    request: TxnRequest,
    operation: TxnOperation,
    call: CallOptions,
    encoder: RangeEncoder | undefined,
  ): Promise<TxnParts> {
    return this.#read(operation, isSerializableTxn(request), call, async (reader, revision) => {
      const header = headerFrom(this.#parts.api.answerState());
      const plan = reader.state.planTxn(operation);
      if ("reason" in plan) throw replicaErrorFromRefusal(plan);
      const earlier: Uint8Array[][] = [];
      const result = await readPlan(request, plan, revision, (range) => {
        if (encoder === undefined) return reader;
        earlier.push([]);
        return encoding(reader, range, encoder, earlier.at(-1)!);
      });
      return { earlier, response: txnResponse(request, result, header) };
    });
  }

  async compact({ revision, physical }: CompactionRequest, call: CallOptions): Promise<CompactionResponse> {
    if (revision <= 0n) throw etcdError("compacted");
    await this.#writes.one({ type: "compact", revision }, call).catch(failWrite);
    const { api } = this.#parts;
    if (physical) {
      // A member that is far behind has not applied the compaction yet, and would find no history to remove.
      await tracedRead(api, { ...call, consistency: "linearizable", minRevision: 0n }, () => {});
      await api.historyRemoved(call);
    }
    const header = this.#header(revision > api.answerState().revision ? revision : 0n);
    return { $typeName: "etcdserverpb.CompactionResponse", header };
  }

  /** Passes the newest revision to `run`. If this revision is compacted during the read, `run` starts again. */
  #read<T>(
    operation: RangeOperation | TxnOperation,
    isSerializable: boolean,
    call: CallOptions,
    run: (reader: RangeReader, revision: bigint) => Promise<T>,
  ): Promise<T> {
    const { api } = this.#parts;
    const consistency = isSerializable ? "serializable" : "linearizable";
    const paced = { ranges: () => rangesOf([operation]), isComposite: operation.type === "txn" };
    return pacedRead(api, { ...call, consistency, minRevision: 0n }, paced, async (state) => {
      for (;;) {
        const { revision } = api.answerState();
        try {
          return await this.#answers.read(state, call, (answer) =>
            run({ state, counts: this.#counts, answer }, revision),
          );
        } catch (thrown) {
          const compacted = thrown instanceof ReplicaError && thrown.reason === "compacted";
          if (!compacted || (thrown.detail.revision ?? 0n) <= revision) throw thrown;
        }
      }
    });
  }

  /** `written` is the revision of a change that this member may not have applied yet. */
  #header(written = 0n) {
    const state = this.#parts.api.answerState();
    return headerFrom(state, written === 0n ? state.revision : written);
  }
}

/** Returns a reader that adds the first keys of a long range to `earlier`. */
function encoding(
  reader: RangeReader,
  request: RangeRequest,
  encoder: RangeEncoder,
  earlier: Uint8Array[],
): RangeReader {
  // `rangeResponse` needs all keys to sort them.
  if (isSortedAfterLimit(request)) return reader;
  const { answer } = reader;
  const drain = (keyValues: readonly KeyValue[]): void => {
    answer.untimed(() => earlier.push(encoder.keys(keyValues.map(messageFromKeyValue))));
    for (const keyValue of keyValues) answer.memory.remove("object", bytesOf(keyValue));
    answer.memory.add("encoded", earlier.at(-1)!.length);
  };
  return { ...reader, drain };
}

/** Runs a transaction that only reads. `readerOf` is called for each of its ranges, in their order. */
async function readPlan(
  request: TxnRequest,
  { succeeded, steps }: TxnPlan,
  revision: bigint,
  readerOf: (range: RangeRequest) => RangeReader,
): Promise<TxnResult> {
  const operations = succeeded ? request.success : request.failure;
  const results: TxnStepResult[] = [];
  for (const [position, step] of steps.entries()) {
    const { value } = operations[position]!.request;
    if (step.type === "txn") {
      results.push(await readPlan(value as TxnRequest, step, revision, readerOf));
      continue;
    }
    const reader = readerOf(value as RangeRequest);
    if (reader.answer.isTurnDue) await reader.answer.turn();
    results.push(drainIfLong(reader, await readRange(reader, at(step as RangeOperation, revision))));
  }
  return { type: "txn", revision, succeeded, steps: results };
}

function at(range: RangeOperation, revision: bigint): RangeOperation & { readonly revision: bigint } {
  return { ...range, revision: range.revision ?? revision };
}

/** Whether a member answers the transaction from its own data, without the leader. */
export function isSerializableTxn({ success, failure }: TxnRequest): boolean {
  return [...success, ...failure].every(
    ({ request }) => request.case === "requestRange" && request.value.serializable,
  );
}

function checkPutKeys(step: TxnStep): void {
  if (step.type === "put") checkKey(step.key);
  else if (step.type === "txn") for (const nested of [...step.success, ...step.failure]) checkPutKeys(nested);
}

/** etcd itself has no such limit. */
function checkKey(key: Uint8Array): void {
  if (key.length <= keyMaxBytes) return;
  const message = `key has ${key.length} bytes; the limit is ${keyMaxBytes}`;
  throw new ReplicaError("invalid-argument", message, {
    outcome: "not-applied",
    detail: { subject: "key", limit: keyMaxBytes },
  });
}
