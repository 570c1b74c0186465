export type SpanAttributes = Readonly<Record<string, string | number | boolean>>;

export interface ChildSpan {
  readonly attributes?: SpanAttributes;
  /** Time on the clock of `performance.now()`. Default: now. */
  readonly startMs?: number;
  /** Whether the span is a call to another process. */
  readonly isCall?: boolean;
}

/** A traced stage of a request. */
export interface Span {
  /** The `traceparent` header for calls of this stage. */
  readonly traceParent: string;
  child(name: string, options?: ChildSpan): Span;
  set(attributes: SpanAttributes): void;
  /** Ends the span. Later calls have no effect. `problem` is the reason for a failure, without keys or values. */
  end(problem?: string): void;
}

/** The caller's headers of W3C Trace Context, after validation. */
export interface TraceContext {
  readonly traceParent: string;
  /** Empty if there is none. */
  readonly traceState: string;
}

export interface ServedCall {
  /** Service and method. */
  readonly name: string;
  readonly trace: TraceContext | undefined;
  readonly attributes: SpanAttributes;
}

/** Creates the spans of a replica. Undefined if tracing is disabled; then no library is loaded. */
export interface Tracing {
  /** Starts the span of an incoming call; undefined if the call is not sampled. */
  serve(call: ServedCall): Span | undefined;
  /** Sends waiting spans for a limited time. */
  stop(): Promise<void>;
}
