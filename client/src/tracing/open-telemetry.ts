import {
  type Context,
  context,
  isSpanContextValid,
  ROOT_CONTEXT,
  type Span,
  SpanKind,
  SpanStatusCode,
  type Tracer,
  type TracerProvider,
  trace,
} from "@opentelemetry/api";
import { version } from "../version.ts";
import type { CallSpan, ClientTracing, RequestSpan } from "./types.ts";

/**
 * Creates spans for a client's calls and requests. Use it for the option `tracing` of `Client`. The span of a call is a
 * child of the active span. Requests send their trace context to the replica in the headers `traceparent` and
 * `tracestate`. By default, `provider` is the provider that is registered with the API.
 */
export function openTelemetryTracing(provider: TracerProvider = trace.getTracerProvider()): ClientTracing {
  return new OpenTelemetryTracing(provider.getTracer("@rstore/client", version));
}

class OpenTelemetryTracing implements ClientTracing {
  readonly #tracer: Tracer;

  constructor(tracer: Tracer) {
    this.#tracer = tracer;
  }

  call(name: string): CallSpan {
    return new SpanOfCall(this.#tracer.startSpan(`rstore ${name}`, {}, context.active()));
  }

  request(path: string, url: string, calls: readonly CallSpan[]): RequestSpan {
    const all = calls.filter((call) => call instanceof SpanOfCall);
    // The child of a call that is not sampled would be missing from the traces of all calls.
    const first = all.find(({ span }) => span.isRecording()) ?? all[0];
    const others = all.filter((call) => call !== first);
    const { protocol, hostname, port } = new URL(url);
    const options = {
      kind: SpanKind.CLIENT,
      attributes: {
        "server.address": hostname.replace(/^\[(.*)\]$/, "$1"),
        "server.port": Number(port || (protocol === "http:" ? 80 : 443)),
      },
      links: others.map(({ span }) => ({ context: span.spanContext() })),
    };
    const parent: Context = first === undefined ? ROOT_CONTEXT : trace.setSpan(ROOT_CONTEXT, first.span);
    return new SpanOfRequest(this.#tracer.startSpan(path.slice(1), options, parent));
  }
}

class SpanOfCall implements CallSpan {
  readonly span: Span;

  constructor(span: Span) {
    this.span = span;
  }

  end(problem?: string): void {
    endSpan(this.span, problem);
  }
}

class SpanOfRequest implements RequestSpan {
  readonly #span: Span;

  constructor(span: Span) {
    this.#span = span;
  }

  /** https://www.w3.org/TR/trace-context/#traceparent-header */
  get traceParent(): string | undefined {
    const spanContext = this.#span.spanContext();
    if (!isSpanContextValid(spanContext)) return undefined;
    const flags = (spanContext.traceFlags & 1).toString().padStart(2, "0");
    return `00-${spanContext.traceId}-${spanContext.spanId}-${flags}`;
  }

  get traceState(): string | undefined {
    return this.#span.spanContext().traceState?.serialize();
  }

  end(problem?: string): void {
    endSpan(this.#span, problem);
  }
}

function endSpan(span: Span, problem: string | undefined): void {
  if (problem !== undefined) span.setStatus({ code: SpanStatusCode.ERROR, message: problem });
  span.end();
}
