import { once } from "node:events";
import type { ServerResponse } from "node:http";
import { ReplicaError } from "../runtime/replica-api.ts";
import { callOptions, type ReportTo } from "./call-context.ts";
import { callerOf } from "./caller-credentials.ts";
import { canceledCode } from "./deadline.ts";
import { failOver } from "./fail-over.ts";
import { abortRequest, type NodeRequest, type NodeResponse, refuseBody } from "./node-request.ts";
import { sendAnswer } from "./plain-answer.ts";
import type { CountedAnswer, PlainMethod, PlainOptions, PlainRequest } from "./plain-exchange.ts";
import { requestIdHeader } from "./request-log.ts";
import { streamHeaders } from "./stream-headers.ts";
import type { StreamPlaces } from "./stream-places.ts";

export interface PlainStreamMethod extends Pick<PlainMethod, "name" | "metrics" | "failOver"> {
  /**
   * Each part is sent at once, as an HTTP chunk of its own. The signal is aborted when the caller disconnects or the server closes.
   * A function creates the text, because a generator would keep its last text in memory for as long as the stream is idle.
   */
  readonly run: (plain: PlainRequest, signal: AbortSignal) => AsyncIterable<() => string>;
  /** If `isStarted` is true, the response is the last part of the stream. */
  readonly refuse: (thrown: unknown, to: ReportTo, isStarted: boolean) => CountedAnswer;
}

export interface PlainStreamOptions extends PlainOptions {
  readonly streams: StreamPlaces;
  /** Aborted when the server closes. */
  readonly shutdown: AbortSignal;
}

/** Sends a response of any number of parts, at the pace of the caller. */
export function streamPlain(
  method: PlainStreamMethod,
  request: NodeRequest,
  response: NodeResponse,
  options: PlainStreamOptions,
): void {
  new PlainStream(method, request, response as ServerResponse, options).serve().catch((reason: unknown) => {
    options.log?.record("request.unanswered", { method: method.name, err: reason });
    abortRequest(request);
  });
}

/** Node.js sends everything that is written in one turn as one HTTP chunk, but some callers parse chunk by chunk. */
const ownChunk = (): Promise<void> => new Promise((resolve) => process.nextTick(resolve));

class PlainStream {
  readonly #method: PlainStreamMethod;
  readonly #request: NodeRequest;
  readonly #response: ServerResponse;
  readonly #options: PlainStreamOptions;
  readonly #arrivedMs = performance.now();
  readonly #closed = new AbortController();

  constructor(
    method: PlainStreamMethod,
    request: NodeRequest,
    response: ServerResponse,
    options: PlainStreamOptions,
  ) {
    this.#method = method;
    this.#request = request;
    this.#response = response;
    this.#options = options;
    response.once("close", () => this.#closed.abort());
  }

  async serve(): Promise<void> {
    const { admission, streams, requests, log } = this.#options;
    const context = requests.begin(this.#request.headers, this.#method.name, callerOf(this.#request));
    const to = { log, request: context };
    const admitted = streams.isFull
      ? streams.refusal()
      : admission.enter(this.#arrivedMs, () => abortRequest(this.#request), "stream");
    if (admitted instanceof ReplicaError) {
      this.#refuse(admitted, to);
      return;
    }
    streams.open++;
    try {
      const options = callOptions(Number.POSITIVE_INFINITY, context);
      await this.#send({ request: this.#request, admitted, options }, to);
    } finally {
      streams.open--;
      admitted.leave();
    }
  }

  async #send(plain: PlainRequest, to: ReportTo): Promise<void> {
    const response = this.#response;
    const signal = AbortSignal.any([this.#closed.signal, this.#options.shutdown]);
    try {
      for await (const part of this.#method.run(plain, signal)) {
        // From now on, it counts only as a stream.
        plain.admitted.leave();
        if (!response.headersSent) response.writeHead(200, this.#headers(to));
        if (!this.#write(part)) await once(response, "drain", { signal: this.#closed.signal });
        await ownChunk();
      }
    } catch (thrown) {
      if (this.#closed.signal.aborted) this.#count(canceledCode, to);
      else this.#refuse(thrown, to);
      return;
    }
    this.#count(this.#closed.signal.aborted ? canceledCode : "ok", to);
    response.end();
  }

  #write(part: () => string): boolean {
    // Node.js would keep a string and its encoded copy until the caller has taken it.
    return this.#response.write(Buffer.from(part()));
  }

  #refuse(thrown: unknown, to: ReportTo): void {
    const { answer, code } = this.#method.refuse(thrown, to, this.#response.headersSent);
    this.#count(code, to);
    if (this.#response.headersSent) {
      this.#response.end(`${answer.body}\n`);
      return;
    }
    refuseBody(this.#request, this.#response);
    const headers = { ...answer.headers, [requestIdHeader]: to.request?.id ?? "" };
    sendAnswer(
      this.#response,
      (this.#method.failOver ?? failOver)(thrown, { ...answer, headers }, this.#request, this.#response),
      false,
    );
  }

  #headers({ request }: ReportTo): Record<string, string> {
    return {
      "content-type": "application/json",
      ...streamHeaders,
      "x-content-type-options": "nosniff",
      [requestIdHeader]: request?.id ?? "",
    };
  }

  #count(code: string, { request }: ReportTo): void {
    const { name, metrics } = this.#method;
    metrics.finished(code, performance.now() - this.#arrivedMs);
    if (request !== undefined) {
      this.#options.requests.finished(request, name, code, this.#arrivedMs, { isLong: true });
    }
  }
}
