import type { DescMessage, DescMethodUnary, MessageInitShape, MessageShape } from "@bufbuild/protobuf";
import type { Operation, OperationResult } from "@rstore/proto/rstore/v1/kv";
import { checkedTimeoutMs } from "./call-options.ts";
import {
  type ClientLimits,
  type ClientOptions,
  checkedLimits,
  endpointUrls,
  tracingField,
} from "./client-options.ts";
import { type Endpoint, Endpoints, onlyGiven } from "./endpoints.ts";
import { RstoreError, withCallerStack } from "./errors.ts";
import { followSuccessor } from "./follow-successor.ts";
import { Lane } from "./lane.ts";
import { Leases } from "./leases.ts";
import { Outages } from "./outage.ts";
import { type OperationAnswer, PendingOperation } from "./pending-operation.ts";
import { type ClusterOptions, inCluster } from "./same-cluster.ts";
import { SlowRequests } from "./slow-requests.ts";
import type { ClientTracing } from "./tracing/types.ts";
import type { Connect, Send, TransportTraits } from "./transport.ts";
import type { AnswerHeader, CallOptions, ReadOptions } from "./types.ts";
import { callUnary, isRepeatable, type UnaryOptions } from "./unary.ts";
import { WriteSessions } from "./write-sessions.ts";

const discoverIntervalMs = 30_000;
/** After a replica was lost: another may have taken its place. */
const discoverSoonMs = 1_000;

type Discover = (options?: Pick<CallOptions, "signal">) => Promise<unknown>;
type ReadLaneName = "reads" | "serializable";
/** Reads with `minRevision` have their own lanes, because they may hold a request until their deadline. */
type LaneName = "writes" | ReadLaneName | `${ReadLaneName}Waiting`;
type Result = OperationResult["result"];
type ResultOf<Case extends Result["case"]> =
  Extract<Result, { case: Case }> extends { value: infer Value } ? Value : never;

export interface BackgroundOptions {
  /**
   * The client makes this call by itself, and it is not traced. A timer inherits the active span of the call that
   * started it, so the trace of that call would never end.
   */
  readonly isBackground?: boolean;
}

interface SizeOptions {
  /** The response may be large enough to be slow on a slow link. */
  readonly mayBeLarge?: boolean;
}

/** Sends the calls of a client to the cluster. */
export class Calls {
  readonly endpoints: Endpoints;
  readonly limits: ClientLimits;
  readonly leases: Leases;
  /** Undefined if nobody listens for outages. */
  outages: Outages | undefined;
  /** Requests the list of members. */
  readonly #discover: Discover;
  readonly #transportTraits: TransportTraits;
  readonly #lanes: Readonly<Record<LaneName, Lane>>;
  readonly #tracing: ClientTracing | undefined;
  readonly #sessions: WriteSessions | undefined;
  readonly #slowRequests: SlowRequests;
  readonly #closing = new AbortController();
  #discoveredMs = Number.NEGATIVE_INFINITY;
  #lossesSeen = 0;

  constructor(options: ClientOptions, connect: Connect, discover: Discover, traits: TransportTraits = {}) {
    const urls = endpointUrls(options.endpoints);
    this.limits = checkedLimits(options);
    if (options.onOutage) this.outages = new Outages(options.onOutage);
    this.#discover = discover;
    this.#transportTraits = traits;
    this.#tracing = tracingField(options.tracing);
    // Calls that are in progress wait for the replica until its connection is closed.
    this.endpoints = new Endpoints(
      urls,
      connect,
      (silent) => void followSuccessor(this.endpoints, silent).catch(() => {}),
    );
    this.endpoints.learnsLeader = !(onlyGiven in options);
    this.#slowRequests = new SlowRequests(
      this.endpoints,
      async () => this.limits.discover && discover(),
      traits,
    );
    if (this.limits.exactlyOnce) {
      this.#sessions = new WriteSessions(this.endpoints, this.#slowRequests, this.limits.timeoutMs);
    }
    this.leases = new Leases(this);
    const leader = (nowMs: number) => this.endpoints.forLeader(nowMs);
    const any = (nowMs: number) => this.endpoints.any(nowMs);
    this.#lanes = {
      writes: this.#lane(leader, true),
      reads: this.#lane(leader, false),
      readsWaiting: this.#lane(leader, false),
      serializable: this.#lane(any, false),
      serializableWaiting: this.#lane(any, false),
    };
  }

  /** Aborted when the client is closed. */
  get closed(): AbortSignal {
    return this.#closing.signal;
  }

  /** Sends one operation and checks the type of its result. */
  async operate<Case extends "put" | "get" | "delete" | "txn">(
    lane: LaneName,
    kind: Case,
    operation: Operation,
    options: CallOptions & BackgroundOptions & ClusterOptions,
  ): Promise<{ readonly value: ResultOf<Case>; readonly header: AnswerHeader }> {
    const timeoutMs = checkedTimeoutMs(options, this.limits.timeoutMs);
    const { signal, requestId, [inCluster]: cluster } = options;
    const span = this.#tracingOf(options)?.call(kind);
    const pending = new PendingOperation(operation, { timeoutMs, requestId, span, cluster });
    let answer: OperationAnswer;
    try {
      answer = await this.#add(this.#lanes[lane], pending, signal);
    } catch (error) {
      throw withCallerStack(error);
    }
    const { result, header } = answer;
    if (result.case === kind) return { value: result.value as ResultOf<Case>, header };
    throw new RstoreError("internal", `the replica answered with a result of another type (${result.case})`, {
      outcome: "unknown",
    });
  }

  async unary<I extends DescMessage, O extends DescMessage>(
    method: DescMethodUnary<I, O>,
    request: MessageInitShape<I>,
    options: Omit<UnaryOptions<O>, "timeoutMs"> & CallOptions & BackgroundOptions & SizeOptions,
  ): Promise<MessageShape<O>> {
    const timeoutMs = options.timeoutMs ?? this.limits.timeoutMs;
    const traits = { isRepeatable: isRepeatable(options), isSmall: options.mayBeLarge !== true };
    const wait = (endpoint: Endpoint, send: Send): Promise<Uint8Array> =>
      options.only === true ? send() : this.#slowRequests.wait(endpoint, send, traits);
    const unary = { ...options, timeoutMs, wait, tracing: this.#tracingOf(options) };
    const response = await callUnary(this.endpoints, method, request, unary);
    this.heard();
    return response;
  }

  /** Takes the cluster of a response with keys, so that the next write does not use a session of an earlier cluster. */
  observeCluster(clusterId: bigint): void {
    if (clusterId !== 0n) this.#sessions?.observe(clusterId);
  }

  pickRead(options: ReadOptions): (nowMs: number) => Endpoint {
    if (options.consistency === "serializable") return (nowMs) => this.endpoints.any(nowMs);
    return (nowMs) => this.endpoints.forLeader(nowMs);
  }

  /** Requests the list of members if the client knows only one endpoint. It ignores failures. */
  async discoverIfAlone(signal: AbortSignal): Promise<void> {
    if (this.limits.discover && !this.endpoints.areSeveral) await this.#discover({ signal }).catch(() => {});
  }

  /** Closes the client at once. The promise resolves when the requests that close its sessions have ended. */
  close(): Promise<void> {
    this.#closing.abort(new RstoreError("closed", "the client is closed"));
    return this.endpoints.close(this.#sessions?.closing());
  }

  #tracingOf({ isBackground }: BackgroundOptions): ClientTracing | undefined {
    return isBackground === true ? undefined : this.#tracing;
  }

  #add(lane: Lane, pending: PendingOperation, signal: AbortSignal | undefined): PendingOperation["answer"] {
    if (signal === undefined) return lane.add(pending);
    const cancel = () => lane.cancel(pending, signal.reason);
    if (signal.aborted) {
      cancel();
      return pending.answer;
    }
    signal.addEventListener("abort", cancel, { once: true });
    return lane.add(pending).finally(() => signal.removeEventListener("abort", cancel));
  }

  #lane(pick: (nowMs: number) => Endpoint, write: boolean): Lane {
    return new Lane({
      ...this.limits,
      ...this.#transportTraits,
      write,
      endpoints: this.endpoints,
      slowRequests: this.#slowRequests,
      pick,
      onAnswer: ({ clusterId }) => {
        this.observeCluster(clusterId);
        this.heard();
      },
      tracing: this.#tracing,
      sessions: write ? this.#sessions : undefined,
    });
  }

  /**
   * Called after each response and each progress of a stream. From time to time it requests the list of members. A client
   * whose known replicas have all left would be lost.
   */
  heard(): void {
    const nowMs = performance.now();
    const { losses } = this.endpoints;
    const intervalMs = losses === this.#lossesSeen ? discoverIntervalMs : discoverSoonMs;
    if (!this.limits.discover || nowMs - this.#discoveredMs < intervalMs) return;
    this.#discoveredMs = nowMs;
    this.#lossesSeen = losses;
    // If this fails, it is tried again after a later response. Calls report failures themselves.
    this.#discover().catch(() => {});
  }
}
