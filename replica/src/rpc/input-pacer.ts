import type { Readable } from "node:stream";
import type { NodeRequest } from "./node-request.ts";

export const inputLimits = {
  /** Bytes of all callers that pass at once in a turn of the event loop. As many bytes follow from the queue. */
  turnMaxBytes: 2 * 1024 * 1024,
  /** Chunks that have waited get this much time in a turn. The last chunk of a request takes longest, because it is decoded then. */
  turnMaxMs: 50,
  /** Chunks up to this size never wait. Pings, renewals and most reads are that small. */
  smallMaxBytes: 4096,
  /** After this many bytes, a connection goes to the end of the queue with its next request. */
  placeBytes: 256 * 1024,
  /** After this many bytes, it does so in the middle of a request. */
  placeMaxBytes: 4 * 1024 * 1024,
  /** The port is overloaded while this many chunks are left waiting at the end of each turn. */
  overloadChunks: 32,
} as const;

/** The place of a connection in the queue. A connection that sends little keeps its early place, and passes the others. */
interface Place {
  readonly number: number;
  usedBytes: number;
}

interface WaitingChunk {
  readonly place: Place;
  readonly bytes: number;
  readonly resume: () => void;
}

/**
 * Limits how much is read from callers in one turn of the event loop. Node.js reads up to 2 MiB of each connection before it
 * runs a timer, so hundreds of large writes would stop Raft for seconds.
 *
 * Connections are read a few at a time, and the others wait by the flow control of TCP. If all took equal turns, the replica
 * would hold a part of every request, and complete none.
 */
export class InputPacer {
  readonly #places = new WeakMap<object, Place>();
  /** In the order of their places. A connection has at most one chunk here. */
  readonly #waiting: WaitingChunk[] = [];
  readonly #withWaitingBody = new WeakSet<object>();
  #nextNumber = 0;
  #turnBytes = 0;
  #isTurnDue = false;
  #overloadedSinceMs: number | undefined;
  #chunkArrivedMs: number | undefined;

  /** The arrival of the chunk that `read` is passing on. Its wait counts for the requests that begin in it. */
  get arrivedMs(): number {
    return this.#chunkArrivedMs ?? performance.now();
  }

  get overloadedSinceMs(): number | undefined {
    return this.#overloadedSinceMs;
  }

  requestBegins(connection: object): void {
    this.#placeOf(connection, inputLimits.placeBytes);
  }

  /** Passes the chunks of a socket to `receive`, each in its turn. */
  read(socket: Readable, receive: (chunk: Buffer) => void): void {
    let waitingSinceMs: number | undefined;
    socket.on("data", (chunk: Buffer) => {
      const turn = waitingSinceMs === undefined ? this.#take(socket, chunk.length) : undefined;
      if (turn === undefined) {
        this.#chunkArrivedMs = waitingSinceMs;
        waitingSinceMs = undefined;
        receive(chunk);
        this.#chunkArrivedMs = undefined;
        return;
      }
      waitingSinceMs = performance.now();
      // The socket keeps the chunk. Otherwise it could report its end first.
      socket.pause().unshift(chunk);
      void turn.then(() => socket.resume());
    });
  }

  /** The chunks of a body, each in its turn. Those of HTTP/2 have had their turn in `read`. */
  async *body(request: NodeRequest): AsyncGenerator<Uint8Array> {
    const socket = request.httpVersionMajor === 1 ? request.socket : undefined;
    if (socket) this.requestBegins(socket);
    // By default, the iterator would destroy the request, and with it the connection and the response.
    const chunks: AsyncIterable<Uint8Array> = request.iterator({ destroyOnReturn: false });
    for await (const chunk of chunks) {
      if (socket) await this.#takeInOrder(socket, chunk.length);
      yield chunk;
    }
  }

  /** A small body must not pass a large one that was pipelined before it. */
  async #takeInOrder(connection: object, bytes: number): Promise<void> {
    while (this.#withWaitingBody.has(connection)) await new Promise((resolve) => setImmediate(resolve));
    const turn = this.#take(connection, bytes);
    if (turn === undefined) return;
    this.#withWaitingBody.add(connection);
    await turn;
    this.#withWaitingBody.delete(connection);
  }

  /** Returns undefined if a chunk may be handled at once. Otherwise the promise resolves when it may. */
  #take(connection: object, bytes: number): Promise<void> | undefined {
    if (bytes <= inputLimits.smallMaxBytes) return undefined;
    const place = this.#placeOf(connection, inputLimits.placeMaxBytes);
    place.usedBytes += bytes;
    this.#setNextTurn();
    const isFirst = place.number < (this.#waiting[0]?.place.number ?? Number.POSITIVE_INFINITY);
    if (isFirst && this.#turnBytes < inputLimits.turnMaxBytes) {
      this.#turnBytes += bytes;
      return undefined;
    }
    const later = this.#waiting.findIndex((chunk) => chunk.place.number > place.number);
    return new Promise((resume) => {
      this.#waiting.splice(later < 0 ? this.#waiting.length : later, 0, { place, bytes, resume });
    });
  }

  #placeOf(connection: object, maxBytes: number): Place {
    const present = this.#places.get(connection);
    if (present !== undefined && present.usedBytes < maxBytes) return present;
    const place = { number: this.#nextNumber++, usedBytes: 0 };
    this.#places.set(connection, place);
    return place;
  }

  #setNextTurn(): void {
    if (this.#isTurnDue) return;
    this.#isTurnDue = true;
    setImmediate(() => void this.#nextTurn());
  }

  async #nextTurn(): Promise<void> {
    const endMs = performance.now() + inputLimits.turnMaxMs;
    this.#turnBytes = 0;
    while (this.#waiting.length > 0 && this.#turnBytes < inputLimits.turnMaxBytes) {
      const { bytes, resume } = this.#waiting.shift()!;
      this.#turnBytes += bytes;
      resume();
      // The reader handles the chunk now, so that its time counts for this turn.
      await new Promise((resolve) => process.nextTick(resolve));
      if (performance.now() >= endMs) break;
    }
    if (this.#waiting.length < inputLimits.overloadChunks) this.#overloadedSinceMs = undefined;
    else this.#overloadedSinceMs ??= performance.now();
    this.#isTurnDue = false;
    this.#turnBytes = 0;
    if (this.#waiting.length > 0) this.#setNextTurn();
  }
}
