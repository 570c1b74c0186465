import type { Duplex } from "node:stream";
import { problemOf, requestRules } from "./checked-field.ts";
import { ConnectionLife, type SweepTimeouts } from "./connection-life.ts";
import { ConnectionOutput } from "./connection-output.ts";
import { FloodGuard } from "./flood-guard.ts";
import { expectPlace, expectSize, FrameReader } from "./frame-reader.ts";
import { defaultWindowBytes, frameFlags, frameTypes, windowMaxBytes } from "./frames.ts";
import { type HeaderBlock, HeaderBlocks, withoutPadding } from "./header-blocks.ts";
import { ReceiveWindows } from "./receive-windows.ts";
import { continueHeaders, ServerStream } from "./server-stream.ts";
import { readSettings, writeSettings } from "./settings.ts";
import { StreamIds } from "./stream-ids.ts";
import { StreamSender } from "./stream-sender.ts";
import { errorCodes, type HeaderFields, Http2Error, type ServerConnectionOptions } from "./types.ts";

/** If the response ended before the request, the caller may continue to send for this time. */
const lingerMs = 500;

/**
 * The server's side of an HTTP/2 connection (RFC 9113), for many small calls. A call costs a fraction of its cost with
 * node:http2, which creates a Node.js stream for each. All frames of a turn are sent in one write.
 */
export class ServerConnection {
  readonly #options: ServerConnectionOptions;
  readonly #reader = new FrameReader({ expectsPreface: true });
  readonly #blocks: HeaderBlocks;
  readonly #output: ConnectionOutput;
  readonly #sender: StreamSender<ServerStream>;
  readonly #life: ConnectionLife;
  readonly #guard: FloodGuard;
  readonly #windows: ReceiveWindows;
  readonly #streams = new Map<number, ServerStream>();
  readonly #ids = new StreamIds();
  #isFailed = false;
  /** The initial send window of a new stream. */
  #sendWindowBytes = defaultWindowBytes;

  constructor(socket: Duplex, options: ServerConnectionOptions) {
    this.#options = options;
    this.#blocks = new HeaderBlocks(options.limits.headersMaxBytes, requestRules);
    this.#guard = new FloodGuard(options.limits.resetsMax);
    this.#output = new ConnectionOutput(
      socket,
      (stream, code) => this.#over(stream, code),
      () => this.#sender.sendAll(),
    );
    this.#life = new ConnectionLife(socket, this.#output, this.#ids);
    this.#sender = new StreamSender("server", socket, this.#output, {
      sent: (stream) => this.#answered(stream),
      drained: (stream) => this.#drained(stream),
    });
    writeSettings(this.#output, options.limits);
    this.#windows = new ReceiveWindows(this.#output, options.limits);
    this.#output.flush();
    const { read = (receive) => socket.on("data", receive) } = options;
    read((chunk) => this.#receive(chunk));
    socket.once("end", () => this.#callerEnded());
    // The "close" event follows.
    socket.on("error", () => {});
    socket.once("close", () => this.#closed());
  }

  /**
   * Refuses new streams, and closes the connection when the open ones have ended. Resolves when the caller no longer opens
   * streams.
   */
  leave(): Promise<void> {
    this.#hasLeft ??= new Promise((resolve) => {
      this.#resolveLeft = resolve;
    });
    if (this.#reader.isOpened) this.#life.leave(() => this.#left());
    else this.#left();
    return this.#hasLeft;
  }
  #hasLeft: Promise<void> | undefined;
  #resolveLeft: () => void = () => {};

  /** Bytes of responses that are not written to the socket yet. */
  get waitingBytes(): number {
    let bytes = 0;
    for (const { unsent } of this.#streams.values()) for (const data of unsent) bytes += data.length;
    return bytes;
  }

  /** Sends a frame without effect, for a caller whose pings are not being read. */
  showAlive(): void {
    this.#output.frame(frameTypes.settings, 0, 0);
    this.#output.flush();
  }

  /** Pings a silent caller, closes the connection if it does not answer, and closes an idle connection. */
  sweep(nowMs: number, timeouts: SweepTimeouts): void {
    this.#guard.renew();
    this.#life.sweep(nowMs, timeouts);
    if (nowMs - this.#life.streamMs > timeouts.sessionIdleTimeoutMs) void this.leave();
  }

  #receive(chunk: Buffer): void {
    if (this.#isFailed) return;
    this.#life.heardMs = performance.now();
    this.#output.isInTurn = true;
    try {
      this.#reader.read(chunk, this.#handle);
    } catch (error) {
      this.#fail(error);
    }
    this.#output.isInTurn = false;
    this.#output.flush();
  }

  readonly #handle = (type: number, flags: number, streamId: number, payload: Buffer): void => {
    const openId = this.#blocks.openStreamId;
    if (openId !== undefined && (type !== frameTypes.continuation || streamId !== openId)) {
      throw new Http2Error("protocol", "a header block was interrupted by another frame");
    }
    switch (type) {
      case frameTypes.data:
        this.#data(streamId, flags, payload);
        return;
      case frameTypes.headers: {
        if (streamId % 2 === 0)
          throw new Http2Error("protocol", `stream ${streamId} is not a valid client stream`);
        const block = this.#blocks.begin(streamId, flags, payload);
        if (block !== undefined) this.#headers(block);
        return;
      }
      case frameTypes.continuation: {
        const block = this.#blocks.continue(flags, payload);
        if (block !== undefined) this.#headers(block);
        return;
      }
      case frameTypes.windowUpdate:
        this.#windowUpdate(streamId, payload);
        return;
      default:
        this.#control(type, flags, streamId, payload);
    }
  };

  #control(type: number, flags: number, streamId: number, payload: Buffer): void {
    if (type === frameTypes.ping) this.#guard.ping();
    else this.#guard.controlFrame();
    expectPlace(type, streamId);
    switch (type) {
      case frameTypes.settings:
        this.#settings(flags, payload);
        break;
      case frameTypes.ping:
        expectSize(payload, 8);
        if ((flags & frameFlags.ack) === 0) {
          this.#output.frame(frameTypes.ping, frameFlags.ack, 0, payload);
        } else if (this.#life.isLeaveAnswered(payload)) this.#left();
        break;
      case frameTypes.resetStream:
        expectSize(payload, 4);
        this.#resetByCaller(streamId, payload.readUInt32BE(0));
        break;
      case frameTypes.priority:
        expectSize(payload, 5);
        break;
      case frameTypes.pushPromise:
        throw new Http2Error("protocol", "PUSH_PROMISE from a client");
      default:
        // A GOAWAY needs no action, because the caller closes the connection when it has finished. Unknown frame types
        // are ignored (§5.5).
        break;
    }
  }

  #data(streamId: number, flags: number, payload: Buffer): void {
    const sizeBytes = payload.length;
    this.#windows.received(sizeBytes);
    const data = withoutPadding(flags, payload);
    const isEnd = (flags & frameFlags.endStream) !== 0;
    if (data.length === 0 && !isEnd) this.#guard.controlFrame();
    const stream = this.#streams.get(streamId);
    if (stream === undefined || stream.isReceived) {
      this.#windows.consumed(sizeBytes);
      this.#ids.expectReset(streamId);
      return;
    }
    stream.receivedBytes += data.length;
    if (!this.#windows.receivedOn(stream, sizeBytes)) this.#refuse(stream, errorCodes.flowControl);
    else if (!stream.isStarted && stream.receivedBytes > (stream.expectedBytes ?? Number.POSITIVE_INFINITY)) {
      this.#refuse(stream, errorCodes.protocol);
    }
    if (sizeBytes > data.length) this.consumed(stream, sizeBytes - data.length);
    if (stream.isClosed) return;
    if (data.length > 0) {
      try {
        stream.handler?.data(data);
      } catch (error) {
        this.#handlerFailed(stream, error);
      }
    }
    if (isEnd) this.#received(stream);
    else if (stream.receivedBytes < (stream.expectedBytes ?? 0))
      this.#windows.confirmProgress(this.#life.heardMs);
  }

  #received(stream: ServerStream): void {
    if (stream.isClosed) return;
    const { expectedBytes, receivedBytes, isStarted } = stream;
    const isWhole = expectedBytes === undefined || expectedBytes === receivedBytes;
    if (!isWhole && !isStarted) {
      this.#refuse(stream, errorCodes.protocol);
      return;
    }
    stream.isReceived = true;
    try {
      if (isWhole) stream.handler?.end();
    } catch (error) {
      this.#handlerFailed(stream, error);
    }
    this.#maybeFinish(stream);
  }

  #headers({ streamId, isEnd, fields }: HeaderBlock): void {
    const known = this.#streams.get(streamId);
    if (known !== undefined && !known.isReceived) {
      // Trailers are ignored.
      if (isEnd && typeof fields === "object" && fields[":method"] === undefined) this.#received(known);
      else this.#refuse(known, errorCodes.protocol);
      return;
    }
    if (streamId <= this.#ids.last || this.#ids.ignoresNew) {
      this.#ids.expectReset(streamId);
      this.#guard.controlFrame();
      return;
    }
    this.#ids.last = streamId;
    const isFull = this.#streams.size >= this.#options.limits.streamsMax;
    const problem = isFull ? errorCodes.refusedStream : problemOf(fields);
    if (problem === undefined) this.#accept(streamId, fields as HeaderFields, isEnd);
    else {
      this.#sendReset(streamId, problem);
      this.#guard.controlFrame();
    }
  }

  #accept(streamId: number, fields: HeaderFields, isEnd: boolean): void {
    const stream = new ServerStream(this, streamId, this.#windows.streamWindowBytes, this.#sendWindowBytes);
    const declared = fields["content-length"];
    if (declared !== undefined) stream.expectedBytes = Number(declared);
    this.#life.streamMs = this.#life.heardMs;
    this.#streams.set(streamId, stream);
    try {
      stream.handler = this.#options.accept(stream, fields);
    } catch (error) {
      this.#handlerFailed(stream, error);
      return;
    }
    if (stream.resetCode !== undefined) this.#over(stream, stream.resetCode);
    else if (isEnd) this.#received(stream);
    else if (stream.awaitsContinue(fields)) this.#sender.headers(0, streamId, continueHeaders);
  }

  #resetByCaller(streamId: number, code: number): void {
    this.#ids.expectOpened(streamId);
    const stream = this.#streams.get(streamId);
    if (stream === undefined) return;
    this.#guard.reset();
    this.#remove(stream, code);
  }

  #settings(flags: number, payload: Buffer): void {
    if ((flags & frameFlags.ack) !== 0) {
      expectSize(payload, 0);
      return;
    }
    const { headerTableBytes, streamWindowBytes = this.#sendWindowBytes } = readSettings(payload);
    if (headerTableBytes !== undefined) this.#sender.limitTable(headerTableBytes);
    this.#output.frame(frameTypes.settings, frameFlags.ack, 0);
    const grownBytes = streamWindowBytes - this.#sendWindowBytes;
    if (grownBytes === 0) return;
    this.#sendWindowBytes = streamWindowBytes;
    for (const stream of this.#streams.values()) this.#growStream(stream, grownBytes);
  }

  #windowUpdate(streamId: number, payload: Buffer): void {
    expectSize(payload, 4);
    const bytes = payload.readUInt32BE(0) & 0x7fffffff;
    if (streamId === 0) {
      if (bytes === 0) throw new Http2Error("protocol", "WINDOW_UPDATE with an increment of 0");
      this.#sender.grow(bytes);
      return;
    }
    this.#ids.expectOpened(streamId);
    const stream = this.#streams.get(streamId);
    if (stream === undefined) return;
    if (bytes === 0) this.#refuse(stream, errorCodes.protocol);
    else this.#growStream(stream, bytes);
  }

  #growStream(stream: ServerStream, bytes: number): void {
    stream.sendWindowBytes += bytes;
    if (stream.sendWindowBytes > windowMaxBytes) this.#refuse(stream, errorCodes.flowControl);
    else if (stream.unsent.length > 0) this.#sender.send(stream);
  }

  consumed(stream: ServerStream, bytes: number): void {
    this.#windows.consumedOn(stream, bytes);
    if (this.#output.sizeBytes > 0) this.#output.flushSoon();
  }

  sendHeaders(stream: ServerStream, headers: Buffer, isAll: boolean): void {
    if (stream.isClosed || stream.isEnding) return;
    this.#sender.headers(isAll ? frameFlags.endStream : 0, stream.id, headers);
    stream.isStarted = true;
    stream.isEnding = isAll;
    if (isAll) this.#answered(stream);
    this.#output.flushSoon();
  }

  /** Sends the waiting data of a stream, as far as the caller and the socket accept it. */
  send(stream: ServerStream): void {
    this.#guard.sent();
    this.#sender.send(stream);
    this.#output.flushSoon();
  }

  #answered(stream: ServerStream): void {
    stream.isSent = true;
    if (stream.isReceived) this.#maybeFinish(stream);
    // The reset tells the caller to stop sending. It is delayed so that the caller can first read the response (§8.1).
    else stream.linger = setTimeout(() => stream.reset("none"), lingerMs).unref();
  }

  #maybeFinish(stream: ServerStream): void {
    if (!stream.isSent || !stream.isReceived || stream.isClosed) return;
    this.#release(stream);
    this.#output.finish(stream);
  }

  resetStream(stream: ServerStream, code: number): void {
    if (stream.isClosed) return;
    this.#sendReset(stream.id, code);
    this.#remove(stream, code);
    this.#output.flushSoon();
  }

  #sendReset(streamId: number, code: number): void {
    this.#output.resetStream(streamId, code);
    this.#ids.reset(streamId);
  }

  /**
   * Resets a stream after a protocol error of the caller. It is as expensive as a reset by the caller, so it is counted
   * as one.
   */
  #refuse(stream: ServerStream, code: number): void {
    this.resetStream(stream, code);
    this.#guard.reset();
  }

  #release(stream: ServerStream): void {
    stream.isClosed = true;
    stream.unsent.length = 0;
    clearTimeout(stream.linger);
    this.#streams.delete(stream.id);
    this.#sender.remove(stream);
    this.#windows.consumed(stream.heldBytes);
    stream.heldBytes = 0;
  }

  #remove(stream: ServerStream, code: number): void {
    this.#release(stream);
    stream.resetCode = code;
    this.#over(stream, code);
  }

  /** Calls the handler for the last time. If `accept` has not returned yet, this happens afterwards. */
  #over(stream: ServerStream, code: number): void {
    try {
      stream.handler?.closed(code);
    } catch (error) {
      this.#options.failed(error);
    }
    this.#maybeEnd();
  }

  #drained(stream: ServerStream): void {
    try {
      stream.handler?.drain?.();
    } catch (error) {
      this.#handlerFailed(stream, error);
    }
  }

  #handlerFailed(stream: ServerStream, error: unknown): void {
    this.#options.failed(error);
    this.resetStream(stream, errorCodes.internal);
  }

  #left(): void {
    this.#life.refuseStreams(errorCodes.none);
    this.#resolveLeft();
    this.#output.flush();
    this.#maybeEnd();
  }

  #maybeEnd(): void {
    if (this.#ids.ignoresNew && this.#streams.size === 0) this.#life.end();
  }

  /** An error of the caller ends the connection and all its calls. */
  #fail(error: unknown): void {
    this.#isFailed = true;
    this.#options.failed(error);
    this.#removeAll();
    this.#life.refuseStreams(errorCodes[error instanceof Http2Error ? error.code : "internal"]);
    this.#life.end();
  }

  /** Complete requests can still be answered. */
  #callerEnded(): void {
    this.#life.refuseStreams(errorCodes.none);
    for (const stream of this.#streams.values()) {
      if (!stream.isReceived) this.#remove(stream, errorCodes.cancel);
    }
    this.#maybeEnd();
  }

  #closed(): void {
    this.#life.closed();
    this.#resolveLeft();
    this.#removeAll();
    this.#output.close();
  }

  #removeAll(): void {
    for (const stream of this.#streams.values()) this.#remove(stream, errorCodes.cancel);
  }
}
