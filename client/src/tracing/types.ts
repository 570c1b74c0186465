/** The span of a call, including its retries. */
export interface CallSpan {
  /** Called once. `problem` is the reason of the failure. */
  end(problem?: string): void;
}

/** The span of one request to a replica. */
export interface RequestSpan {
  /** The value of the header `traceparent`. Without it, the header is not sent. */
  readonly traceParent: string | undefined;
  /** The value of the header `tracestate`, if the trace has one. It is not sent unless it is ASCII text of at most 512 characters. */
  readonly traceState?: string | undefined;
  end(problem?: string): void;
}

/** Receives the client's calls and requests. `@rstore/client/tracing` provides an implementation for OpenTelemetry. */
export interface ClientTracing {
  /** Starts the span of a call. It is called synchronously, so the caller's span is still active. */
  call(name: string): CallSpan;
  /** Starts the span of a request, which may contain several calls. */
  request(path: string, url: string, calls: readonly CallSpan[]): RequestSpan;
}
