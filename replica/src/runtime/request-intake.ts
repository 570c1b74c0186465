import { formatTraceParent, parseTraceParent } from "../tracing/trace-parent.ts";
import type { Span, SpanAttributes, Tracing } from "../tracing/types.ts";
import type { RequestOrigin } from "../transport/types.ts";
import { type Credentials, RequestContext } from "./request-context.ts";
import { createRequestIds, requestIdFrom } from "./request-id.ts";

/** What the caller says about a request. Not validated yet. */
export interface CallerHeaders {
  readonly credentials?: Credentials;
  readonly requestId: unknown;
  readonly traceParent: unknown;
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
  admit({ requestId, traceParent, credentials, failover }: CallerHeaders, name: string): RequestContext {
    const parent = traceParent === undefined ? undefined : parseTraceParent(traceParent);
    const id = requestIdFrom(requestId) ?? parent?.traceId ?? this.#makeId();
    const sent = parent === undefined ? "" : formatTraceParent(parent);
    const span = this.#tracing && this.#serve(name, sent, { "rstore.request_id": id });
    const request = new RequestContext(id, sent, span, credentials);
    request.canFailOver = failover === "true";
    return request;
  }

  /** Admits a write that another member forwards. If it is not traced there, no trace is started here. */
  admitForwarded({ id, traceParent }: RequestOrigin, name: string): RequestContext {
    const parent = parseTraceParent(traceParent);
    const sent = parent === undefined ? "" : formatTraceParent(parent);
    const known = requestIdFrom(id) ?? "unnamed";
    const span = sent === "" ? undefined : this.#serve(name, sent, { "rstore.request_id": known });
    return new RequestContext(known, sent, span);
  }

  #serve(name: string, traceParent: string, attributes: SpanAttributes): Span | undefined {
    return this.#tracing?.serve({ name, traceParent: traceParent || undefined, attributes });
  }
}
