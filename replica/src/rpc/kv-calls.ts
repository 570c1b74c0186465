import type {
  BatchRequest,
  BatchResponse,
  CloseSessionRequest,
  CloseSessionResponse,
  CompactRequest,
  CompactResponse,
  DeleteRequest,
  DeleteResponse,
  GetRequest,
  GetResponse,
  OpenSessionRequest,
  OpenSessionResponse,
  PutRequest,
  PutResponse,
  RangeRequest,
  RangeResponse,
  RangeStreamRequest,
  RangeStreamResponse,
  ResponseHeader,
  TxnRequest,
  TxnResponse,
} from "@rstore/proto/rstore/v1/kv";
import type { Metrics } from "../metrics.ts";
import type { CallOptions, ReplicaError, RpcLimits } from "../runtime/replica-api.ts";
import { runBatch } from "./batch.ts";
import { checkTxn } from "./check-txn.ts";
import {
  compactOperationFromRequest,
  deleteOperationFromRequest,
  deleteResponseFromResult,
  headerFromState,
  putOperationFromRequest,
  putResponseFromResult,
  readOptionsFromRequest,
} from "./convert.ts";
import { countedCodeOfBatch } from "./counted-code.ts";
import { drawId } from "./draw-id.ts";
import { type KvApi, previousTooLarge, readGet, readRange, takePrevious } from "./kv-results.ts";
import { streamRange } from "./range-stream.ts";
import { readTxn } from "./read-txn.ts";
import { ResponseBudget } from "./response-budget.ts";
import { StreamMemory } from "./stream-memory.ts";
import { TimeSlice } from "./time-slice.ts";
import { pacedRead } from "./traced-read.ts";
import { isReadOnly, rangesFromOperations, txnOperationFromRequest } from "./txn-operation.ts";
import { txnResponseFromResult } from "./txn-results.ts";
import {
  checkBatch,
  checkCompact,
  checkDelete,
  checkGet,
  checkPut,
  checkRange,
  invalidField,
} from "./validate-request.ts";
import { WriteCalls } from "./write-calls.ts";

/** The longest TTL of a session. An abandoned session keeps its results for this time. */
const SESSION_MAX_TTL_MS = 24 * 60 * 60 * 1000;

/**
 * The calls of KvService, for the general path, the fast path and the plain routes. Deadlines are on the clock of
 * `performance.now()`. Throws only {@link ReplicaError}.
 */
export class KvCalls {
  readonly #api: KvApi;
  readonly #limits: RpcLimits;
  readonly #metrics: Metrics | undefined;
  readonly #writes: WriteCalls;
  readonly #streamMemory: StreamMemory;

  /** Counts nothing without `metrics`. */
  constructor(api: KvApi, limits: RpcLimits, metrics?: Metrics) {
    this.#metrics = metrics;
    this.#api = api;
    this.#limits = limits;
    this.#streamMemory = new StreamMemory(Math.ceil(limits.inflightMaxBytes / 2));
    this.#writes = new WriteCalls(api, metrics);
  }

  async put(request: PutRequest, call: CallOptions, forward = true): Promise<PutResponse> {
    refuse(checkPut(request, this.#limits));
    const result = await this.#writes.one(putOperationFromRequest(request), call, forward);
    return putResponseFromResult(result, this.#header(result.revision));
  }

  async delete(request: DeleteRequest, call: CallOptions, forward = true): Promise<DeleteResponse> {
    refuse(checkDelete(request));
    const deleted = await this.#writes.one(deleteOperationFromRequest(request), call, forward);
    const budget = new ResponseBudget(this.#limits.responseMaxBytes);
    if (!takePrevious(deleted.previous, budget)) throw previousTooLarge(budget);
    return deleteResponseFromResult(deleted, this.#header(deleted.revision));
  }

  async compact(request: CompactRequest, call: CallOptions): Promise<CompactResponse> {
    refuse(checkCompact(request));
    const { revision } = await this.#writes.one(compactOperationFromRequest(request), call);
    return { $typeName: "rstore.v1.CompactResponse", header: this.#header(revision) };
  }

  async get(request: GetRequest, call: CallOptions): Promise<GetResponse> {
    refuse(checkGet(request));
    const options = readOptionsFromRequest(request, call);
    const ranges = () => rangesFromOperations([{ case: "get", value: request }]);
    return pacedRead(this.#api, options, { ranges }, (state) => readGet(state, request, this.#header()));
  }

  async range(request: RangeRequest, call: CallOptions): Promise<RangeResponse> {
    refuse(checkRange(request));
    const budget = new ResponseBudget(this.#limits.responseMaxBytes);
    const ranges = () => rangesFromOperations([{ case: "range", value: request }]);
    return pacedRead(this.#api, readOptionsFromRequest(request, call), { ranges }, async (state) => {
      const header = this.#header();
      const response = await readRange(state, request, call, budget);
      // Other calls may have written during the read.
      response.header = request.revision === 0n ? { ...header, revision: response.revision } : header;
      return response;
    });
  }

  rangeStream(
    request: RangeStreamRequest,
    call: CallOptions,
    signal: AbortSignal,
  ): AsyncIterable<RangeStreamResponse> {
    return streamRange({ api: this.#api, memory: this.#streamMemory }, request, call, signal);
  }

  async txn(request: TxnRequest, call: CallOptions): Promise<TxnResponse> {
    refuse(checkTxn(request, this.#limits));
    if (isReadOnly(request)) return this.#readTxn(request, call);
    const result = await this.#writes.one(txnOperationFromRequest(request), call);
    return { ...txnResponseFromResult(request, result), header: this.#header(result.revision) };
  }

  #readTxn(request: TxnRequest, call: CallOptions): Promise<TxnResponse> {
    const api = this.#api;
    const budget = new ResponseBudget(this.#limits.responseMaxBytes);
    const ranges = () => rangesFromOperations([{ case: "txn", value: request }]);
    return pacedRead(
      api,
      readOptionsFromRequest(request, call),
      { ranges, isComposite: true },
      async (state) => {
        const header = this.#header();
        const slice = new TimeSlice(state, call);
        const response = await readTxn({ api, state, budget, slice, call }, request);
        return { ...response, header: { ...header, revision: response.revision } };
      },
    );
  }

  async openSession({ ttlMs }: OpenSessionRequest, call: CallOptions): Promise<OpenSessionResponse> {
    const { leaseMinTtlMs, sessionTtlMs, sessionMaxAnswers } = this.#limits;
    const requested = ttlMs === 0n ? sessionTtlMs : Number(ttlMs);
    const ttl = Math.min(Math.max(requested, leaseMinTtlMs), SESSION_MAX_TTL_MS);
    const opened = await this.#writes.one({ type: "session-open", session: drawId(), ttlMs: ttl }, call);
    return {
      $typeName: "rstore.v1.OpenSessionResponse",
      header: this.#header(),
      session: opened.session,
      ttlMs: BigInt(opened.ttlMs),
      answersMax: sessionMaxAnswers,
    };
  }

  async closeSession({ session }: CloseSessionRequest, call: CallOptions): Promise<CloseSessionResponse> {
    if (session === 0n) throw invalidField("session", "must be an id from OpenSession");
    await this.#writes.one({ type: "session-close", session }, call);
    return { $typeName: "rstore.v1.CloseSessionResponse", header: this.#header() };
  }

  async batch(request: BatchRequest, call: CallOptions): Promise<BatchResponse> {
    refuse(checkBatch(request, this.#limits));
    // A missing login is an error of the whole call, so that clients log in again. Rights are checked for each operation.
    await this.#api.permit({ type: "inspect" }, call);
    this.#metrics?.api.batchOperations.observe(request.operations.length);
    const parts = { api: this.#api, limits: this.#limits, writes: this.#writes };
    const { results, revision } = await runBatch(parts, request, call);
    const context = call.requests?.[0];
    if (context !== undefined) context.codeOfSuccess = countedCodeOfBatch(results);
    const header = this.#header();
    if (revision !== undefined) header.revision = revision;
    return { $typeName: "rstore.v1.BatchResponse", header, results };
  }

  #header(written?: bigint): ResponseHeader {
    return headerFromState(this.#api.answerState(), written);
  }
}

function refuse(problem: ReplicaError | undefined): void {
  if (problem) throw problem;
}
