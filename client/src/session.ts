import type { Socket } from "node:net";
import { ClientConnection } from "@rstore/proto/http2/client-connection";
import { connectionFailure } from "@rstore/proto/words/connection-failure";
import { failoverHeader } from "@rstore/proto/words/failover";
import { traceStateFrom } from "@rstore/proto/words/trace-state";
import { Answer, settle } from "./answer.ts";
import { AttemptError } from "./attempt-error.ts";
import { AttemptTimer } from "./attempt-timer.ts";
import { clientClosed } from "./close-cause.ts";
import { connectSocket } from "./connect-socket.ts";
import { noAnswerText } from "./error-texts.ts";
import { connectionSubject } from "./errors.ts";
import { farewellMaxMs } from "./farewell-max.ts";
import { PacedChunks } from "./paced-chunks.ts";
import { type PingOptions, PingWatchdog } from "./ping-watchdog.ts";
import { nextRequestId } from "./request-id.ts";
import type { Channel, LastRequest, RequestOptions, StreamedAnswer, StreamOptions } from "./transport.ts";
import type { TlsOptions } from "./types.ts";

export interface ConnectionOptions extends PingOptions {
  readonly connectTimeoutMs: number;
  readonly responseMaxBytes: number;
  /** The content type of requests. */
  readonly contentType: string;
  readonly tls?: TlsOptions;
}

export const defaultConnectionOptions: ConnectionOptions = {
  connectTimeoutMs: 2_000,
  pingIntervalMs: 500,
  pingMaxMissed: 3,
  silenceMaxMs: 5_000,
  responseMaxBytes: 64 * 1024 * 1024,
  contentType: "application/proto",
};

export interface SessionEvents {
  /** Calls are in progress, and the replica has not answered a ping for a short time. */
  readonly onSilent: () => void;
  /** The connection has not opened in time, and its callers have failed. Returns whether it may go on connecting. */
  readonly onLate: () => boolean;
  /** The connection has opened after `onLate`. */
  readonly onLateOpen: () => void;
  /** Returns another connection to the same address, which carries no large messages. */
  readonly openBypass: () => Promise<Session>;
  readonly onClose: () => void;
}

/** A connection that has not opened in time goes on connecting in the background for this time. */
const lateOpenMaxMs = 15_000;
const streamWindowBytes = 4 * 1024 * 1024;
const connectionWindowBytes = 16 * 1024 * 1024;
const headersMaxBytes = 64 * 1024;

/** An HTTP/2 connection for calls in the Connect protocol. */
export class Session implements Channel {
  inflight = 0;
  readonly #url: string;
  readonly #options: ConnectionOptions;
  readonly #socket: Socket;
  readonly #connection: ClientConnection;
  readonly #events: SessionEvents;
  readonly #watchdog: PingWatchdog;
  readonly #streams = new Set<StreamOptions>();
  /** Urgent calls in progress send a copy when a backlog is noticed, which is two intervals after its start. */
  readonly #unsentCopies = new Set<() => void>();
  /** Accepts no more calls. */
  #isRetired = false;
  #failure = "the connection was closed";
  #open = false;
  /** The connection has not opened in time, and is still connecting. */
  #isLate = false;
  readonly #opening = Promise.withResolvers<void>();

  constructor(url: string, options: ConnectionOptions, events: SessionEvents) {
    const beganMs = performance.now();
    this.#url = url;
    this.#events = events;
    this.#options = options;
    this.#watchdog = new PingWatchdog(options, {
      sendPing: (answered) => this.#connection.ping(answered),
      onSilent: () => events.onSilent(),
      onDead: () => this.destroy("the replica does not answer pings"),
      onBacklog: () => this.#onBacklog(),
    });
    const { protocol, host } = new URL(url);
    this.#socket = connectSocket(url, options.tls);
    // Callers that wait for the connection keep the process running. A slower connection in the background does not.
    this.#socket.unref();
    let timer = setTimeout(() => {
      if (!events.onLate()) return this.stopConnecting();
      this.#isLate = true;
      this.#opening.reject(lateConnection(url, options.connectTimeoutMs));
      timer = setTimeout(() => this.stopConnecting(), lateOpenMaxMs).unref();
    }, options.connectTimeoutMs).unref();
    this.#connection = new ClientConnection(this.#socket, {
      fields: {
        ":method": "POST",
        ":scheme": protocol.slice(0, -1),
        ":authority": host,
        "content-type": options.contentType,
        "connect-protocol-version": "1",
      },
      streamWindowBytes,
      connectionWindowBytes,
      headersMaxBytes,
      opened: () => {
        clearTimeout(timer);
        this.#open = true;
        this.#idle();
        this.#opening.resolve();
        this.#watchdog.opened(performance.now() - beganMs);
        if (!this.#isLate) return;
        this.#isLate = false;
        events.onLateOpen();
      },
      heard: () => this.#watchdog.hear(),
      closed: (why) => {
        clearTimeout(timer);
        this.#watchdog.stop();
        if (why !== undefined) this.#failure = connectionFailure(why);
        this.#opening.reject(notConnected(url, this.#failure, why));
        events.onClose();
      },
    });
    this.#opening.promise.catch(() => {});
  }

  get isOpen(): boolean {
    return this.#open;
  }

  /** Rejects if the connection does not open in time. */
  get opened(): Promise<void> {
    return this.#open ? Promise.resolve() : this.#opening.promise;
  }

  get usable(): boolean {
    return !this.#isRetired && !this.#isLate && this.#connection.isUsable;
  }

  /** Whether another call would have to wait for the end of one. */
  get isFull(): boolean {
    return this.#connection.isFull;
  }

  /** The connection is open and the replica was heard from recently, so a call can be sent immediately. */
  get ready(): boolean {
    return this.#open && this.usable && this.#watchdog.isResponsive;
  }

  call(path: string, body: Uint8Array, options: RequestOptions): Promise<Uint8Array> {
    const usual = this.#call(path, body, options);
    if (options.isUrgent !== true) return usual;
    const { promise, resolve, reject } = Promise.withResolvers<Uint8Array>();
    // The call is sent on both connections, because a new one may be even slower, or may be refused.
    const sendCopy = (): void => {
      const copy = this.#events.openBypass().then((bypass) => bypass.#call(path, body, options));
      copy.then(resolve, () => {});
    };
    if (this.#watchdog.hasBacklog) sendCopy();
    else this.#unsentCopies.add(sendCopy);
    usual.finally(() => this.#unsentCopies.delete(sendCopy)).then(resolve, reject);
    return promise;
  }

  #call(path: string, body: Uint8Array, options: RequestOptions): Promise<Uint8Array> {
    const { serverTimeoutMs, requestId, trace, authorization, canFailOver } = options;
    return new Promise((resolve, reject) => {
      this.#begin();
      const beganMs = performance.now();
      const answer = new Answer(this.#options.responseMaxBytes);
      let timedOut = false;
      const timer = new AttemptTimer(options, () => {
        timedOut = true;
        this.#watchdog.callTimedOut(beganMs);
        this.#connection.giveUp(stream);
      });
      const stream = this.#connection.send({
        path,
        fields: {
          // Apache httpd repeats a request without its body. Without a length that is a valid request, for example for
          // the range of all keys.
          "content-length": String(body.byteLength),
          "connect-timeout-ms": Math.ceil(serverTimeoutMs).toString(),
          // A program in JavaScript may give a number, and the header encoder takes only strings.
          "x-request-id": String(requestId),
          traceparent: trace?.traceParent,
          tracestate: traceStateFrom(trace?.traceState),
          authorization,
          [failoverHeader]: canFailOver ? "true" : undefined,
        },
        body: Buffer.from(body.buffer, body.byteOffset, body.byteLength),
        handler: {
          headers: (fields) => {
            answer.status = Number(fields[":status"]);
            answer.contentType = fields["content-type"] ?? "";
          },
          data: (chunk) => {
            timer.chunkArrived();
            options.onChunk?.();
            if (!answer.add(chunk)) this.#connection.giveUp(stream);
          },
          closed: ({ isWhole, mayBeSeen }) => {
            timer.stop();
            this.#end();
            if (answer.tooLarge) reject(responseTooLarge(this.#url, this.#options.responseMaxBytes));
            else if (isWhole) settle(answer, this.#url, resolve, reject);
            else if (timedOut) reject(timeout(this.#url, timer.hasPart));
            else reject(this.#failed(mayBeSeen ? "maybe" : "no"));
          },
        },
      });
    });
  }

  /** Starts a call with a streamed response. The caller determines how fast it arrives. */
  stream(path: string, body: Uint8Array, options: StreamOptions): Promise<StreamedAnswer> {
    const { requestId, authorization, signal, canFailOver } = options;
    return new Promise((resolve, reject) => {
      this.#begin();
      this.#streams.add(options);
      const giveUp = () => this.#connection.giveUp(stream);
      const chunks = new PacedChunks((bytes) => this.#connection.consumed(stream, bytes), giveUp);
      const stream = this.#connection.send({
        path,
        fields: {
          "content-length": String(body.byteLength),
          "x-request-id": requestId,
          authorization,
          [failoverHeader]: canFailOver ? "true" : undefined,
        },
        body: Buffer.from(body.buffer, body.byteOffset, body.byteLength),
        isPaced: true,
        handler: {
          headers: (fields) => {
            const contentType = fields["content-type"] ?? "";
            resolve({ status: Number(fields[":status"]), contentType, chunks });
          },
          data: (chunk) => chunks.add(chunk),
          closed: ({ isWhole, mayBeSeen }) => {
            signal.removeEventListener("abort", giveUp);
            this.#streams.delete(options);
            this.#end();
            const error = isWhole ? undefined : this.#failed(mayBeSeen ? "maybe" : "no");
            if (error !== undefined) reject(error);
            chunks.end(error);
          },
        },
      });
      if (signal.aborted) giveUp();
      else signal.addEventListener("abort", giveUp, { once: true });
    });
  }

  /** Fails the calls in progress, sends the last requests, and closes the connection when they are answered. */
  async farewell(last: readonly LastRequest[]): Promise<void> {
    this.#failure = clientClosed.text;
    this.#connection.giveUpAll();
    this.#isRetired = true;
    const timeoutMs = farewellMaxMs;
    const calls = last.map(({ path, body, authorization }) => {
      const requestId = nextRequestId();
      return this.call(path, body, {
        timeoutMs,
        serverTimeoutMs: timeoutMs,
        requestId,
        ...(authorization !== undefined && { authorization }),
      });
    });
    await Promise.allSettled(calls);
    this.destroy(this.#failure);
  }

  /**
   * Whether the replica answers a ping on this connection. A load balancer may have dropped an idle connection without
   * notice.
   */
  async answersPing(): Promise<boolean> {
    return this.usable && this.#watchdog.ping();
  }

  /** Accepts no more calls, and closes when the last call in progress has ended. */
  retire(): void {
    this.#isRetired = true;
    this.#failure = "the replica does not answer pings";
    if (this.inflight === 0) this.#connection.close();
  }

  /** Fails the calls in progress, unless data has arrived since. */
  endSilence(failure: string): void {
    if (this.#watchdog.isDoubted) this.destroy(failure);
  }

  /** Closes a connection that has not opened in time. */
  stopConnecting(): void {
    this.#opening.reject(lateConnection(this.#url, this.#options.connectTimeoutMs));
    this.#connection.close();
  }

  destroy(failure: string): void {
    this.#failure = failure;
    this.#connection.close();
  }

  #failed(applied: "no" | "maybe"): AttemptError {
    const { failure } = this.#connection;
    const why = failure === undefined ? this.#failure : connectionFailure(failure);
    const message = `the connection to ${this.#url} failed: ${why}`;
    return new AttemptError("unavailable", message, { applied, endpointFailed: true, cause: failure });
  }

  #begin(): void {
    this.inflight++;
    if (this.inflight > 1) return;
    this.#socket.ref();
    this.#watchdog.becomeBusy();
  }

  #end(): void {
    this.inflight--;
    if (this.inflight === 0) this.#idle();
  }

  #idle(): void {
    if (this.inflight > 0) return;
    this.#watchdog.becomeIdle();
    if (this.#isRetired) this.#connection.close();
    else this.#socket.unref();
  }

  #onBacklog(): void {
    for (const sendCopy of this.#unsentCopies) sendCopy();
    this.#unsentCopies.clear();
    for (const { onBacklog } of this.#streams) onBacklog?.();
  }
}

function notConnected(url: string, failure: string, cause?: unknown): AttemptError {
  const message = `can't connect to ${url}: ${failure}`;
  return new AttemptError("unavailable", message, { applied: "no", endpointFailed: true, cause });
}

function lateConnection(url: string, timeoutMs: number): AttemptError {
  const message = `can't connect to ${url}: no connection within ${timeoutMs} ms`;
  const facts = { subject: connectionSubject };
  return new AttemptError("unavailable", message, { applied: "no", endpointFailed: true, facts });
}

function timeout(url: string, hasPart: boolean): AttemptError {
  return new AttemptError("deadline-exceeded", noAnswerText(url, hasPart), { applied: "maybe" });
}

function responseTooLarge(url: string, maxBytes: number): AttemptError {
  return new AttemptError("too-large", `the answer of ${url} is larger than ${maxBytes} bytes`, {
    applied: "maybe",
    facts: { subject: "responseMaxBytes", limit: BigInt(maxBytes) },
  });
}
