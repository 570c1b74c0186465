import { traceStateFrom } from "@rstore/proto/words/trace-state";
import { formatTraceParent, parseTraceParent, type TraceParent } from "../tracing/trace-parent.ts";
import type { Span, TraceContext, Tracing } from "../tracing/types.ts";
import type { RequestOrigin } from "../transport/types.ts";
import { type Credentials, RequestContext } from "./request-context.ts";
import { createRequestIds, requestIdFrom } from "./request-id.ts";

/** What the caller says about a request. Not validated yet. */
export interface CallerHeaders {
  readonly credentials?: Credentials;
  readonly requestId: unknown;
  readonly traceParent: unknown;
  readonly traceState?: unknown;
  readonly failover?: unknown;
}

interface RequestIntakeOptions {
  readonly random: () => number;
  readonly tracing?: Tracing | undefined;
}

/** Creates the context of each request and, if tracing is enabled, its first span. */
export class RequestIntake {
  readonly #makeId: () => string;
  readonly #tracing: Tracing | undefined;

  constructor({ random, tracing }: RequestIntakeOptions) {
    this.#makeId = createRequestIds(random);
    this.#tracing = tracing;
  }

  /** Admits a request of a client. */
  admit(
    { requestId, traceParent, traceState, credentials, failover }: CallerHeaders,
    name: string,
  ): RequestContext {
    const parent = traceParent === undefined ? undefined : parseTraceParent(traceParent);
    const id = requestIdFrom(requestId) ?? parent?.traceId ?? this.#makeId();
    const trace = parent && traceContext(parent, traceState);
    const request = new RequestContext(id, trace, this.#serve(name, trace, id), credentials);
    request.canFailOver = failover === "true";
    return request;
  }

  /** Admits a write that another member forwards. If it is not traced there, no trace is started here. */
  admitForwarded({ id, traceParent, traceState }: RequestOrigin, name: string): RequestContext {
    const parent = parseTraceParent(traceParent);
    const trace = parent && traceContext(parent, traceState);
    const known = requestIdFrom(id) ?? "unnamed";
    return new RequestContext(known, trace, trace && this.#serve(name, trace, known));
  }

  #serve(name: string, trace: TraceContext | undefined, id: string): Span | undefined {
    return this.#tracing?.serve({ name, trace, attributes: { "rstore.request_id": id } });
  }
}

function traceContext(parent: TraceParent, traceState: unknown): TraceContext {
  return { traceParent: formatTraceParent(parent), traceState: traceStateFrom(traceState) ?? "" };
}
