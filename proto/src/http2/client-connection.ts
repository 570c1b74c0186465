import type { Duplex } from "node:stream";
import { BodyPings } from "./body-pings.ts";
import { answerRules } from "./checked-field.ts";
import { type AnswerEnd, ClientStream, type Request } from "./client-stream.ts";
import { ConnectionOutput } from "./connection-output.ts";
import { expectPlace, expectSize, FrameReader } from "./frame-reader.ts";
import {
  defaultWindowBytes,
  frameFlags,
  frameTypes,
  preface,
  settingIds,
  streamIdMax,
  windowMaxBytes,
} from "./frames.ts";
import { type HeaderBlock, HeaderBlocks, withoutPadding } from "./header-blocks.ts";
import { ReceiveWindows } from "./receive-windows.ts";
import { RequestBlocks } from "./request-blocks.ts";
import { readSettings } from "./settings.ts";
import { StreamSender } from "./stream-sender.ts";
import { errorCodes, Http2Error } from "./types.ts";

export interface ClientConnectionOptions {
  /** Header fields of every request. Pseudo-header fields come first. */
  readonly fields: Readonly<Record<string, string>>;
  readonly streamWindowBytes: number;
  readonly connectionWindowBytes: number;
  /** Limits the header fields of a response. */
  readonly headersMaxBytes: number;
  /**
   * Called when the server accepts requests. An open socket does not show that, because the kernel accepts connections
   * even for a suspended process.
   */
  readonly opened: () => void;
  /** Called when data arrives. */
  readonly heard: () => void;
  /** `why` is undefined if the server or `close` closed the connection. */
  readonly closed: (why: Error | undefined) => void;
}

/**
 * The client's side of an HTTP/2 connection (RFC 9113), for many small calls: see {@link ServerConnection}. Requests
 * wait until the server's settings arrive, and while the maximum number of streams is open.
 */
export class ClientConnection {
  readonly #socket: Duplex;
  readonly #options: ClientConnectionOptions;
  readonly #reader = new FrameReader({ expectsPreface: false });
  readonly #answers: HeaderBlocks;
  readonly #requests: RequestBlocks;
  readonly #output: ConnectionOutput;
  readonly #sender: StreamSender<ClientStream>;
  readonly #windows: ReceiveWindows;
  readonly #streams = new Map<number, ClientStream>();
  readonly #waiting = new Set<ClientStream>();
  readonly #pings: (() => void)[] = [];
  readonly #bodyPings = new BodyPings();
  #isOpen = false;
  #isLeaving = false;
  #isClosed = false;
  #failure: Error | undefined;
  #nextId = 1;
  #streamsMax = Number.POSITIVE_INFINITY;
  /** The initial send window of a new stream. */
  #sendWindowBytes = defaultWindowBytes;

  constructor(socket: Duplex, options: ClientConnectionOptions) {
    this.#socket = socket;
    this.#options = options;
    this.#answers = new HeaderBlocks(options.headersMaxBytes, answerRules);
    this.#requests = new RequestBlocks(options.fields);
    this.#output = new ConnectionOutput(
      socket,
      () => {},
      () => this.#sender.sendAll(),
    );
    this.#sender = new StreamSender("client", socket, this.#output, {
      sent: (stream) => {
        stream.isSent = true;
      },
      sentPart: (bytes) => {
        if (this.#bodyPings.isDueAfter(bytes)) this.ping(() => {});
      },
      drained: () => {},
    });
    socket.write(preface);
    this.#output.settings([
      [settingIds.enablePush, 0],
      [settingIds.initialWindowSize, options.streamWindowBytes],
      [settingIds.maxHeaderListSize, options.headersMaxBytes],
    ]);
    this.#windows = new ReceiveWindows(this.#output, options);
    this.#output.flush();
    socket.on("data", (chunk: Buffer) => this.#receive(chunk));
    // This also happens if the server closes only its side, because it can't answer any more.
    socket.once("end", () => this.close());
    socket.on("error", (error) => {
      this.#failure ??= error;
    });
    socket.once("close", () => this.#closed());
  }

  /** Whether new requests are accepted. */
  get isUsable(): boolean {
    return !this.#isLeaving && !this.#isClosed;
  }

  /** Whether another request would have to wait for the end of one. */
  get isFull(): boolean {
    return this.#isOpen && this.#streams.size + this.#waiting.size >= this.#streamsMax;
  }

  /** Why the connection accepts no requests, which is known before it is closed. */
  get failure(): Error | undefined {
    return this.#failure;
  }

  send(request: Request): ClientStream {
    const stream = new ClientStream(request);
    if (!this.isUsable) {
      stream.isClosed = true;
      request.handler.closed({ isWhole: false, mayBeSeen: false });
      return stream;
    }
    this.#waiting.add(stream);
    this.#openWaiting();
    return stream;
  }

  /** Cancels a request. Its handler is closed immediately. */
  giveUp(stream: ClientStream): void {
    if (stream.isClosed) return;
    if (stream.id !== 0) this.#output.resetStream(stream.id, errorCodes.cancel);
    this.#output.flushSoon();
    this.#remove(stream, { isWhole: false, mayBeSeen: stream.id !== 0 });
  }

  /** The handler of a paced request has consumed this many bytes. */
  consumed(stream: ClientStream, bytes: number): void {
    this.#windows.allowOn(stream, bytes);
    this.#output.flushSoon();
  }

  /** Cancels all requests in progress. */
  giveUpAll(): void {
    for (const stream of [...this.#waiting, ...this.#streams.values()]) this.giveUp(stream);
  }

  ping(answered: () => void): void {
    this.#pings.push(answered);
    this.#output.frame(frameTypes.ping, 0, 0, Buffer.alloc(8));
    this.#output.flushSoon();
  }

  /** Closes the connection immediately. Requests without a response fail. */
  close(): void {
    this.#isClosed = true;
    this.#socket.destroy();
  }

  #openWaiting(): void {
    if (!this.#isOpen) return;
    for (const stream of this.#waiting) {
      if (this.#streams.size >= this.#streamsMax) return;
      this.#waiting.delete(stream);
      this.#open(stream);
    }
  }

  #open(stream: ClientStream): void {
    const { path, fields } = stream.request;
    stream.id = this.#nextId;
    this.#nextId += 2;
    stream.sendWindowBytes = this.#sendWindowBytes;
    stream.receiveWindowBytes = this.#windows.streamWindowBytes;
    this.#streams.set(stream.id, stream);
    this.#output.headers(0, stream.id, this.#requests.encode(path, fields));
    this.#sender.send(stream);
    this.#output.flushSoon();
    // A stream id can't be used twice (§5.1.1).
    if (this.#nextId > streamIdMax) this.#leave();
  }

  #receive(chunk: Buffer): void {
    if (this.#isClosed) return;
    this.#options.heard();
    this.#output.isInTurn = true;
    try {
      this.#reader.read(chunk, this.#handle);
    } catch (error) {
      this.#fail(error as Error);
    }
    this.#output.isInTurn = false;
    this.#output.flush();
  }

  /** Closes the connection after a protocol error of the server. */
  #fail(error: Error): void {
    this.#failure = this.#isOpen ? error : new Error("the server does not use HTTP/2", { cause: error });
    this.#output.goAway(0, errorCodes[error instanceof Http2Error ? error.code : "internal"]);
    this.#output.end();
    this.close();
  }

  readonly #handle = (type: number, flags: number, streamId: number, payload: Buffer): void => {
    if (this.#isClosed) return;
    const openId = this.#answers.openStreamId;
    if (openId !== undefined && (type !== frameTypes.continuation || streamId !== openId)) {
      throw new Http2Error("protocol", "a header block was interrupted by another frame");
    }
    if (!this.#isOpen && type !== frameTypes.settings) {
      throw new Http2Error("protocol", "the first frame of the server is not SETTINGS");
    }
    switch (type) {
      case frameTypes.data:
        this.#data(streamId, flags, payload);
        break;
      case frameTypes.headers:
        this.#headers(this.#answers.begin(streamId, flags, payload));
        break;
      case frameTypes.continuation:
        this.#headers(this.#answers.continue(flags, payload));
        break;
      case frameTypes.windowUpdate:
        this.#windowUpdate(streamId, payload);
        break;
      default:
        this.#control(type, flags, streamId, payload);
    }
  };

  #control(type: number, flags: number, streamId: number, payload: Buffer): void {
    expectPlace(type, streamId);
    switch (type) {
      case frameTypes.settings:
        if ((flags & frameFlags.ack) === 0) this.#settings(payload);
        break;
      case frameTypes.ping:
        expectSize(payload, 8);
        if ((flags & frameFlags.ack) !== 0) this.#pings.shift()?.();
        else this.#output.frame(frameTypes.ping, frameFlags.ack, 0, payload);
        break;
      case frameTypes.resetStream: {
        expectSize(payload, 4);
        const stream = this.#find(streamId);
        // By §8.7, REFUSED_STREAM means that the request was not processed. But HAProxy also sends that code when its
        // server fails before the response.
        if (stream !== undefined) this.#remove(stream, { isWhole: false, mayBeSeen: true });
        break;
      }
      case frameTypes.goAway:
        this.#goAway(payload);
        break;
      case frameTypes.pushPromise:
        throw new Http2Error("protocol", "unrequested PUSH_PROMISE");
      default:
        // PRIORITY and unknown frame types are ignored (§5.5).
        break;
    }
  }

  /** Returns undefined if the request has already ended. */
  #find(streamId: number): ClientStream | undefined {
    if (streamId === 0 || streamId % 2 === 0 || streamId >= this.#nextId) {
      throw new Http2Error("protocol", `a frame for stream ${streamId}, which was never opened`);
    }
    return this.#streams.get(streamId);
  }

  #data(streamId: number, flags: number, payload: Buffer): void {
    this.#windows.received(payload.length);
    const data = withoutPadding(flags, payload);
    const stream = this.#find(streamId);
    if (stream === undefined) {
      this.#windows.consumed(payload.length);
      return;
    }
    if (!stream.isStarted) throw new Http2Error("protocol", "DATA before the header fields");
    if (!this.#windows.receivedOn(stream, payload.length)) {
      throw new Http2Error("flowControl", "more data than the stream's window allows");
    }
    stream.bodyBytes += data.length;
    if (data.length > 0) stream.request.handler.data(data);
    if (stream.isClosed) return;
    if ((flags & frameFlags.endStream) !== 0) this.#answered(stream);
    else if (stream.request.isPaced !== true) this.#windows.consumedOn(stream, payload.length);
    else {
      // A slow reader delays only its own stream, so the connection's window grows immediately.
      stream.heldBytes -= payload.length;
      this.#windows.consumed(payload.length);
      this.#windows.allowOn(stream, payload.length - data.length);
    }
  }

  #headers(block: HeaderBlock | undefined): void {
    if (block === undefined) return;
    const { streamId, isEnd, fields } = block;
    const stream = this.#find(streamId);
    if (stream === undefined) return;
    if (typeof fields !== "object") {
      throw new Http2Error("protocol", `the header fields of a response are ${fields}`);
    }
    // Ignores an interim response (1xx, §8.1) and the trailers.
    const isAnswer = !stream.isStarted && !(fields[":status"] ?? "").startsWith("1");
    if (isAnswer) {
      stream.isStarted = true;
      if (fields["content-length"] !== undefined) stream.declaredBytes = Number(fields["content-length"]);
      stream.request.handler.headers(fields);
    }
    if (isEnd && !stream.isClosed) this.#answered(stream);
  }

  #answered(stream: ClientStream): void {
    // The server has answered before the end of the request.
    if (!stream.isSent) this.#output.resetStream(stream.id, errorCodes.none);
    // A proxy may end a response normally after it has lost its own server (§8.1.1).
    const { isStarted, bodyBytes, declaredBytes = bodyBytes } = stream;
    this.#remove(stream, { isWhole: isStarted && bodyBytes === declaredBytes, mayBeSeen: true });
  }

  #remove(stream: ClientStream, end: AnswerEnd): void {
    stream.isClosed = true;
    stream.unsent.length = 0;
    this.#waiting.delete(stream);
    this.#streams.delete(stream.id);
    this.#sender.remove(stream);
    this.#windows.consumed(stream.heldBytes);
    stream.heldBytes = 0;
    stream.request.handler.closed(end);
    this.#openWaiting();
    if (this.#isLeaving && this.#streams.size === 0) this.close();
  }

  #settings(payload: Buffer): void {
    const settings = readSettings(payload);
    const { headerTableBytes, streamWindowBytes = this.#sendWindowBytes, streamsMax } = settings;
    if (headerTableBytes !== undefined) this.#requests.limitTable(headerTableBytes);
    if (streamsMax !== undefined) this.#streamsMax = streamsMax;
    this.#output.frame(frameTypes.settings, frameFlags.ack, 0);
    const grownBytes = streamWindowBytes - this.#sendWindowBytes;
    this.#sendWindowBytes = streamWindowBytes;
    for (const stream of this.#streams.values()) this.#growStream(stream, grownBytes);
    const isFirst = !this.#isOpen;
    this.#isOpen = true;
    if (isFirst) this.#options.opened();
    this.#openWaiting();
  }

  #windowUpdate(streamId: number, payload: Buffer): void {
    expectSize(payload, 4);
    const bytes = payload.readUInt32BE(0) & 0x7fffffff;
    if (bytes === 0) throw new Http2Error("protocol", "WINDOW_UPDATE with an increment of 0");
    if (streamId === 0) this.#sender.grow(bytes);
    else {
      const stream = this.#find(streamId);
      if (stream !== undefined) this.#growStream(stream, bytes);
    }
  }

  #growStream(stream: ClientStream, bytes: number): void {
    stream.sendWindowBytes += bytes;
    if (stream.sendWindowBytes > windowMaxBytes) {
      throw new Http2Error("flowControl", "the window of a stream is too large");
    }
    if (stream.unsent.length > 0) this.#sender.send(stream);
  }

  #goAway(payload: Buffer): void {
    if (payload.length < 8) throw new Http2Error("frameSize", "an incomplete GOAWAY frame");
    const lastId = payload.readUInt32BE(0) & 0x7fffffff;
    const code = payload.readUInt32BE(4);
    if (code === errorCodes.inadequateSecurity && payload.length > 8) {
      this.#failure ??= new Error(`the server refused the connection: ${shownText(payload.subarray(8))}`);
    } else if (code !== errorCodes.none) {
      this.#failure ??= new Error(`the server closed the connection with code ${code}`);
    }
    this.#leave();
    // The server has not processed streams with higher ids (§6.8).
    for (const stream of this.#streams.values()) {
      if (stream.id > lastId) this.#remove(stream, { isWhole: false, mayBeSeen: false });
    }
    if (this.#streams.size === 0) this.close();
  }

  #leave(): void {
    if (this.#isLeaving) return;
    this.#isLeaving = true;
    this.#removeWaiting();
  }

  #removeWaiting(): void {
    for (const stream of this.#waiting) this.#remove(stream, { isWhole: false, mayBeSeen: false });
  }

  #closed(): void {
    this.#isClosed = true;
    this.#output.close();
    this.#removeWaiting();
    for (const stream of this.#streams.values()) this.#remove(stream, { isWhole: false, mayBeSeen: true });
    this.#options.closed(this.#failure);
  }
}

const shownMaxBytes = 200;

/** Text of a server for a message to people. */
function shownText(bytes: Buffer): string {
  return bytes.toString("latin1", 0, shownMaxBytes).replace(/[^ -~]/g, "?");
}
