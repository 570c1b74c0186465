import { failoverHeader } from "@rstore/proto/words/failover";
import type { Logger } from "../log.ts";
import type { RequestContext } from "../runtime/request-context.ts";
import type { CallerHeaders, RequestIntake } from "../runtime/request-intake.ts";
import { CallerCredentials, type CallerSocket } from "./caller-credentials.ts";

export interface RequestLogOptions {
  readonly intake: RequestIntake;
  readonly slowRequestMs: number;
  readonly log?: Logger | undefined;
}

/** The header with the id of a request, in both directions. */
export const requestIdHeader = "x-request-id";

/** Logs and traces client calls, from their headers to their response. */
export class RequestLog {
  readonly #options: RequestLogOptions;

  constructor(options: RequestLogOptions) {
    this.#options = options;
  }

  begin(headers: Readonly<Record<string, unknown>>, method: string, socket: CallerSocket): RequestContext {
    const { intake, log } = this.#options;
    const request = intake.admit(callerHeaders(headers, socket), method);
    if (log?.isDebug) log.record("request.received", { request: request.id, method });
    return request;
  }

  /**
   * `code` is `ok` or a Connect code such as `unavailable`. Long calls are never reported as slow: the caller determines
   * the duration of a stream, and Lock and Campaign wait for other callers.
   */
  finished(
    request: RequestContext,
    method: string,
    code: string,
    arrivedMs: number,
    { isLong = false } = {},
  ): void {
    request.span?.end(code === "ok" ? undefined : code);
    const { log, slowRequestMs } = this.#options;
    if (log === undefined) return;
    const tookMs = performance.now() - arrivedMs;
    if (log.isDebug) log.record("request.answered", { request: request.id, method, code, tookMs });
    if (isLong || tookMs < slowRequestMs) return;
    const { proposedMs, appliedMs, index } = request;
    log.record("request.slow", {
      request: request.id,
      method,
      code,
      tookMs,
      queuedMs: proposedMs === 0 ? undefined : proposedMs - arrivedMs,
      replicatedMs: appliedMs === 0 ? undefined : appliedMs - proposedMs,
      index: index === 0n ? undefined : index,
    });
  }
}

function callerHeaders(headers: Readonly<Record<string, unknown>>, socket: CallerSocket): CallerHeaders {
  const credentials = new CallerCredentials(headers, socket);
  return {
    requestId: headers[requestIdHeader],
    traceParent: headers.traceparent,
    traceState: headers.tracestate,
    failover: headers[failoverHeader],
    credentials,
  };
}
