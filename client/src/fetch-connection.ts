import { bodyLengthHeader } from "@rstore/proto/words/body-length";
import { failoverHeader } from "@rstore/proto/words/failover";
import { messageOf } from "@rstore/proto/words/is-error";
import { traceStateFrom } from "@rstore/proto/words/trace-state";
import { Answer, settle } from "./answer.ts";
import { anySignal } from "./any-signal.ts";
import { AttemptError } from "./attempt-error.ts";
import { AttemptTimer } from "./attempt-timer.ts";
import { clientClosed, closedError } from "./close-cause.ts";
import { noAnswerText } from "./error-texts.ts";
import { farewellMaxMs } from "./farewell-max.ts";
import { pause } from "./pause.ts";
import type {
  Channel,
  CloseCause,
  Connect,
  LastRequest,
  ReplicaConnection,
  RequestOptions,
  StreamedAnswer,
  StreamOptions,
} from "./transport.ts";

const responseMaxBytes = 64 * 1024 * 1024;
const unaryType = "application/proto";
const streamType = "application/connect+proto";

/** Calls a replica with the browser's fetch, which manages the connections. */
export const connectByFetch: Connect = (url) => new FetchConnection(url);

class FetchConnection implements ReplicaConnection, Channel {
  inflight = 0;
  readonly #url: string;
  readonly #closing = new AbortController();
  readonly #cacheOption = cacheOption();
  #closeCause: CloseCause | undefined;

  constructor(url: string) {
    this.#url = url;
  }

  get ready(): Channel | undefined {
    return this.#closing.signal.aborted ? undefined : this;
  }

  async open(): Promise<Channel> {
    if (this.#closeCause !== undefined) throw closedError(this.#closeCause);
    return this;
  }

  async call(path: string, body: Uint8Array, options: RequestOptions): Promise<Uint8Array> {
    const { serverTimeoutMs, requestId, trace, authorization, canFailOver } = options;
    const timeout = new AbortController();
    const timer = new AttemptTimer(options, () => timeout.abort());
    const traceState = traceStateFrom(trace?.traceState);
    const headers = {
      "connect-timeout-ms": Math.ceil(serverTimeoutMs).toString(),
      "x-request-id": requestId,
      ...(trace?.traceParent !== undefined && { traceparent: trace.traceParent }),
      ...(traceState !== undefined && { tracestate: traceState }),
      ...(authorization !== undefined && { authorization }),
      ...(canFailOver && { [failoverHeader]: "true" }),
    };
    this.inflight++;
    try {
      const signal = anySignal([timeout.signal, this.#closing.signal]);
      const response = await this.#fetch(path, { body, headers, type: unaryType, signal });
      const answer = new Answer(responseMaxBytes);
      answer.status = response.status;
      answer.contentType = response.headers.get("content-type") ?? "";
      let bodyBytes = 0;
      for await (const chunk of chunksOf(response)) {
        bodyBytes += chunk.length;
        timer.chunkArrived();
        options.onChunk?.();
        if (!answer.add(chunk)) throw tooLarge(this.#url);
      }
      if (response.ok && isCutShort(response, bodyBytes)) throw cutOff(this.#url);
      return await new Promise((resolve, reject) => settle(answer, this.#url, resolve, reject));
    } catch (cause) {
      throw this.#errorFrom(cause, timeout.signal, timer.hasPart);
    } finally {
      timer.stop();
      // Without a native `AbortSignal.any`, the signal of the connection keeps that of the call until an abort.
      timeout.abort();
      this.inflight--;
    }
  }

  async stream(path: string, body: Uint8Array, options: StreamOptions): Promise<StreamedAnswer> {
    const signal = anySignal([options.signal, this.#closing.signal, pageHidden(options.signal)]);
    const { requestId, authorization, canFailOver } = options;
    const headers = {
      "x-request-id": requestId,
      ...(authorization !== undefined && { authorization }),
      ...(canFailOver && { [failoverHeader]: "true" }),
    };
    try {
      const response = await this.#fetch(path, { body, headers, type: streamType, signal });
      const contentType = response.headers.get("content-type") ?? "";
      return { status: response.status, contentType, chunks: this.#chunks(response) };
    } catch (cause) {
      throw this.#errorFrom(cause);
    }
  }

  async *#chunks(response: Response): AsyncGenerator<Uint8Array, void, undefined> {
    try {
      yield* chunksOf(response);
    } catch (cause) {
      throw this.#errorFrom(cause);
    }
  }

  /** The browser detects lost connections itself. There is no way to send a ping. */
  endSilence(): void {}

  async close(last: readonly LastRequest[] = [], cause: CloseCause = clientClosed): Promise<void> {
    this.#closeCause = cause;
    this.#closing.abort();
    const calls = last.map(({ path, body, authorization }) => {
      const headers: Record<string, string> = authorization === undefined ? {} : { authorization };
      // `keepalive` lets the request finish when the user leaves the page.
      return this.#fetch(path, { body, headers, type: unaryType, keepalive: true });
    });
    const ended = new AbortController();
    void Promise.allSettled(calls).then(() => ended.abort());
    await pause(farewellMaxMs, ended.signal).catch(() => {});
  }

  async #fetch(
    path: string,
    {
      body,
      headers,
      type,
      ...rest
    }: { body: Uint8Array; headers: Record<string, string>; type: string } & Pick<
      RequestInit,
      "signal" | "keepalive"
    >,
  ): Promise<Response> {
    const response = await fetch(`${this.#url}${path}`, {
      method: "POST",
      headers: { ...headers, "content-type": type, "connect-protocol-version": "1" },
      body: body as Uint8Array<ArrayBuffer>,
      credentials: "omit",
      ...this.#cacheOption,
      ...rest,
    });
    if (response.redirected && response.ok && response.headers.get("content-type")?.startsWith("text/html")) {
      await response.body?.cancel();
      throw redirectedToPage(this.#url, response.url);
    }
    return response;
  }

  #errorFrom(cause: unknown, timeout?: AbortSignal, hasPart = false): AttemptError {
    if (cause instanceof AttemptError) return cause;
    if (timeout?.aborted === true && !this.#closing.signal.aborted) {
      return new AttemptError("deadline-exceeded", noAnswerText(this.#url, hasPart), {
        applied: "maybe",
        cause,
      });
    }
    const trust = this.#url.startsWith("https:") ? ", and that the browser trusts its certificate" : "";
    const why =
      this.#closeCause?.text ??
      `${messageOf(cause)}; check that the replica runs and allows this page's origin${trust}` +
        " (the browser's console shows the cause)";
    // A browser does not report whether the request was sent.
    return new AttemptError("unavailable", `the request to ${this.#url} failed: ${why}`, {
      applied: "maybe",
      endpointFailed: true,
      cause,
    });
  }
}

/**
 * A framework may wrap `fetch` in a cache that also keeps responses to POST. Cloudflare Workers with a compatibility
 * date before 2024-11-11 refuse the option.
 */
function cacheOption(): Pick<RequestInit, "cache"> {
  const option = { cache: "no-store" } as const;
  try {
    new Request("http://localhost", option);
    return option;
  } catch {
    return {};
  }
}

/**
 * Aborted when the user leaves the page, unless `ended` was aborted before. The browser may keep the page for its back
 * button, and a stream of that page would keep one of the six connections that all pages share.
 */
function pageHidden(ended: AbortSignal): AbortSignal {
  const hidden = new AbortController();
  const page: Partial<EventTarget> = globalThis as object;
  page.addEventListener?.("pagehide", () => hidden.abort(), { signal: ended });
  return hidden.signal;
}

async function* chunksOf({ body }: Response): AsyncGenerator<Uint8Array, void, undefined> {
  if (body === null) return;
  if (body?.getReader === undefined) throw withoutStreams();
  const reader = body.getReader();
  try {
    for (;;) {
      const { done, value } = await reader.read();
      if (done) return;
      yield value;
    }
  } finally {
    await reader.cancel().catch(() => {});
  }
}

/** Chromium accepts some cut responses, and what arrived may be a valid message, such as a range with fewer keys. */
function isCutShort({ headers }: Response, bodyBytes: number): boolean {
  const original = headers.get(bodyLengthHeader);
  if (original !== null) return bodyBytes < Number(original);
  // Older replicas don't send that header.
  const declared = headers.get("content-length");
  // Without TLS, a connection that ends within the header fields gives a response with an empty body.
  if (bodyBytes === 0) return declared !== "0";
  // Over HTTP/2 the length is not checked. A page gets a compressed body unpacked, so its length can't be compared.
  return !headers.has("content-encoding") && bodyBytes < Number(declared);
}

function withoutStreams(): AttemptError {
  const message =
    "this fetch can't stream responses: the client needs a standard fetch, not a polyfill such as whatwg-fetch";
  // After a final error in opening its session, a write would be sent without one, and have an unknown outcome.
  return new AttemptError("unavailable", message, { applied: "maybe", endpointFailed: true });
}

function cutOff(url: string): AttemptError {
  const message = `the connection to ${url} ended before the response was complete`;
  return new AttemptError("unavailable", message, { applied: "maybe", endpointFailed: true });
}

/** The query of the page is left out, because that of a login may contain secrets. */
function redirectedToPage(url: string, pageUrl: string): AttemptError {
  const [page] = pageUrl.split("?");
  const message = `${url} redirects to the page ${page}; this client sends no cookies for the login of a proxy`;
  return new AttemptError("unavailable", message, { applied: "maybe", endpointFailed: true });
}

function tooLarge(url: string): AttemptError {
  return new AttemptError("too-large", `the answer of ${url} is larger than ${responseMaxBytes} bytes`, {
    applied: "maybe",
    facts: { subject: "responseMaxBytes", limit: BigInt(responseMaxBytes) },
  });
}
