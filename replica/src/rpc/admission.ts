import type { ReplicaError, RpcLimits } from "../runtime/replica-api.ts";
import { limitExceeded, requestTooLarge } from "./errors.ts";
import { InputPacer, inputLimits } from "./input-pacer.ts";

/** Time limits for the stages of a request that the caller's deadline doesn't cover. */
export interface AdmissionTimeouts {
  /** From the headers to the last byte of the body. */
  readonly bodyTimeoutMs: number;
  /** From the response to the moment at which the caller has received its last byte. */
  readonly sendTimeoutMs: number;
}

/**
 * - `urgent` requests have some additional places, so that an overloaded replica can still report its health.
 * - `waiting` requests may wait for another call without a time limit, as Lock waits for Unlock. They have their own places,
 *   because otherwise they could take the place that this call needs.
 * - `stream` requests may wait, too. They need a free place to begin, and then keep only their place in `StreamPlaces`.
 */
export type RequestKind = "ordinary" | "urgent" | "waiting" | "stream";

/** A request in progress. It leaves when its work is done and its response is sent or abandoned. */
export class AdmittedRequest {
  readonly #admission: Admission;
  /** Ends the connection or stream that the request came by. */
  readonly abort: () => void;
  /** Received bytes of the body. */
  receivedBytes = 0;
  /** All bytes held for the request: body, reserved bytes and response. */
  heldBytes = 0;
  /** The part of `heldBytes` that is the response. */
  responseBytes = 0;
  /** The bytes of a large body that is complete and was not refused. */
  acceptedBytes = 0;
  /** The sweep ends the request at this time, on the clock of `performance.now()`. */
  expiresMs: number;
  readonly arrivedMs: number;
  #left = false;

  constructor(admission: Admission, abort: () => void, arrivedMs: number, bodyTimeoutMs: number) {
    this.#admission = admission;
    this.abort = abort;
    this.arrivedMs = arrivedMs;
    this.expiresMs = arrivedMs + bodyTimeoutMs;
  }

  get input(): InputPacer {
    return this.#admission.input;
  }

  /** Counts received bytes of the body. After an error, the rest of the body must not be read. */
  receive(bytes: number): ReplicaError | undefined {
    return this.#admission.receive(this, bytes);
  }

  /** Reserves the size that the request has after decompression. */
  reserve(bytes: number): ReplicaError | undefined {
    return this.#admission.reserve(this, bytes);
  }

  /** The body is complete. From now on, the deadline limits the time. Under overload, a large request may be refused. */
  received(deadlineMs: number): ReplicaError | undefined {
    this.expiresMs = Number.POSITIVE_INFINITY;
    return this.#admission.accept(this, deadlineMs);
  }

  /** Counts the response. Its bytes are in memory until the caller receives them. */
  answered(bytes: number): void {
    this.#admission.answered(this, bytes);
  }

  leave(): void {
    if (this.#left) return;
    this.#left = true;
    this.#admission.leave(this);
  }
}

/**
 * Limits the number and the bytes of requests in progress over all connections. It counts the memory that callers can
 * make the replica hold: bodies that are being received, and responses until they are received.
 */
export class Admission {
  readonly input = new InputPacer();
  /** The server keeps this current while the input is overloaded. */
  isMemoryShort = false;
  readonly #limits: RpcLimits;
  readonly #timeouts: AdmissionTimeouts;
  readonly #requests = new Set<AdmittedRequest>();
  /** The requests of these two kinds. They are also in `#requests`. */
  readonly #waiting = new Set<AdmittedRequest>();
  readonly #streams = new Set<AdmittedRequest>();
  #bytes = 0;
  #acceptedBytes = 0;
  #responseBytes = 0;
  #idle: () => void = () => {};

  constructor(limits: RpcLimits, timeouts: AdmissionTimeouts) {
    this.#limits = limits;
    this.#timeouts = timeouts;
  }

  get requests(): number {
    return this.#requests.size;
  }

  get bytes(): number {
    return this.#bytes;
  }

  get responseBytes(): number {
    return this.#responseBytes;
  }

  /** Admits a request, or returns the limit that is reached. `abort` is called if the request makes no progress. */
  enter(nowMs: number, abort: () => void, kind: RequestKind = "ordinary"): AdmittedRequest | ReplicaError {
    const { inflightMaxRequests, inflightMaxBytes } = this.#limits;
    const urgent = kind === "urgent";
    const takenPlaces = this.#requests.size - this.#waiting.size - this.#streams.size;
    const isFull = takenPlaces >= inflightMaxRequests + (urgent ? urgentPlaces : 0);
    if (isFull || (kind === "waiting" && this.#waiting.size >= inflightMaxRequests)) {
      return limitExceeded("inflight_max_requests", inflightMaxRequests, advice);
    }
    if (this.#bytes >= inflightMaxBytes && !urgent) {
      return limitExceeded("inflight_max_bytes", inflightMaxBytes, advice);
    }
    const request = new AdmittedRequest(this, abort, nowMs, this.#timeouts.bodyTimeoutMs);
    this.#requests.add(request);
    if (kind === "waiting") this.#waiting.add(request);
    if (kind === "stream") this.#streams.add(request);
    return request;
  }

  receive(request: AdmittedRequest, bytes: number): ReplicaError | undefined {
    const { requestMaxBytes } = this.#limits;
    request.receivedBytes += bytes;
    if (request.receivedBytes > requestMaxBytes + envelopeBytes) return requestTooLarge(requestMaxBytes);
    return this.reserve(request, bytes);
  }

  reserve(request: AdmittedRequest, bytes: number): ReplicaError | undefined {
    const problem = this.checkRoom(bytes);
    if (problem === undefined) this.#count(request, bytes);
    return problem;
  }

  checkRoom(bytes: number): ReplicaError | undefined {
    const { inflightMaxBytes } = this.#limits;
    if (this.#bytes + bytes <= inflightMaxBytes) return undefined;
    return limitExceeded("inflight_max_bytes", inflightMaxBytes, advice);
  }

  accept(request: AdmittedRequest, deadlineMs: number): ReplicaError | undefined {
    if (request.receivedBytes <= inputLimits.smallMaxBytes) return undefined;
    const refusal = this.#overloadRefusal(request, deadlineMs);
    if (refusal !== undefined || !this.#requests.has(request)) return refusal;
    request.acceptedBytes = request.receivedBytes;
    this.#acceptedBytes += request.acceptedBytes;
    return undefined;
  }

  #overloadRefusal({ arrivedMs }: AdmittedRequest, deadlineMs: number): ReplicaError | undefined {
    const { overloadedSinceMs } = this.input;
    if (overloadedSinceMs === undefined) return undefined;
    if (this.isMemoryShort && this.#acceptedBytes >= lowMemoryMaxBytes) {
      return limitExceeded("inflight_low_memory_bytes", lowMemoryMaxBytes, overloadAdvice);
    }
    // Without this limit, all large requests would wait until their deadlines, and none would succeed.
    const sinceMs = Math.max(arrivedMs, overloadedSinceMs);
    const waitMaxMs = Math.max(0, Math.round((deadlineMs - sinceMs) / 2));
    if (performance.now() - sinceMs <= waitMaxMs) return undefined;
    return limitExceeded("inflight_wait_max_ms", waitMaxMs, overloadAdvice);
  }

  answered(request: AdmittedRequest, bytes: number): void {
    request.expiresMs = performance.now() + this.#timeouts.sendTimeoutMs;
    this.#count(request, bytes, bytes);
  }

  leave(request: AdmittedRequest): void {
    this.#requests.delete(request);
    this.#waiting.delete(request);
    this.#streams.delete(request);
    this.#bytes -= request.heldBytes;
    this.#acceptedBytes -= request.acceptedBytes;
    this.#responseBytes -= request.responseBytes;
    if (this.#requests.size === 0) this.#idle();
  }

  /** Resolves when no request is in progress. */
  idle(): Promise<void> {
    if (this.#requests.size === 0) return Promise.resolve();
    return new Promise((resolve) => {
      this.#idle = resolve;
    });
  }

  /** Ends requests whose body or response makes no progress. */
  sweep(nowMs: number): number {
    let ended = 0;
    for (const request of this.#requests) {
      if (request.expiresMs > nowMs) continue;
      request.expiresMs = Number.POSITIVE_INFINITY;
      request.abort();
      ended++;
    }
    return ended;
  }

  #count(request: AdmittedRequest, bytes: number, responseBytes = 0): void {
    // Bytes that are added after a request has left, such as a response to a disconnected caller, would never be
    // subtracted.
    if (!this.#requests.has(request)) return;
    request.heldBytes += bytes;
    this.#bytes += bytes;
    request.responseBytes += responseBytes;
    this.#responseBytes += responseBytes;
  }
}

const urgentPlaces = 64;
/** Enough to keep the log busy. A write needs several times its size until it is applied. */
const lowMemoryMaxBytes = 16 * 1024 * 1024;
const overloadAdvice = "too many large requests arrive at once; slow down and try again";
const advice = "try again when other requests have finished";

/** gRPC puts five bytes before a message. They don't count against its size limit. */
export const envelopeBytes = 5;
