import type { Duplex } from "node:stream";
import {
  defaultWindowBytes,
  type FrameWriter,
  frameFlags,
  frameMaxBytes,
  frameTypes,
  windowMaxBytes,
} from "./frames.ts";
import { Http2Error } from "./types.ts";

/** The sending side of a stream. */
export interface SendingStream {
  readonly id: number;
  /** The number of bytes that the other side accepts. */
  sendWindowBytes: number;
  /** Data that waits because of flow control. */
  readonly unsent: Buffer[];
  readonly trailers: Buffer | undefined;
  /** All data is written. */
  readonly isEnding: boolean;
  readonly isSent: boolean;
  /** The writer waits for `drain`. */
  wantsDrain: boolean;
}

export interface SenderEvents<Stream extends SendingStream> {
  /** Called when the last frame was added to the output. */
  sent(stream: Stream): void;
  /** Called when a part of a body, but not the last one, was added to the output. */
  sentPart?(bytes: number): void;
  drained(stream: Stream): void;
}

/**
 * Bodies wait while more than this is buffered for the socket. A TLS socket keeps a buffer as large as its largest write, and a
 * server has thousands of sockets.
 */
const writeAheadMaxBytes = { client: 1024 * 1024, server: 64 * 1024 } as const;
const tableSizeOfZero = Buffer.from([0x20]);

/** Sends bodies as fast as the other side's windows and the socket allow (RFC 9113 §5.2). */
export class StreamSender<Stream extends SendingStream> {
  readonly #writeAheadMaxBytes: number;
  readonly #socket: Duplex;
  readonly #output: FrameWriter;
  readonly #events: SenderEvents<Stream>;
  /** Streams with data to send, in turn. It excludes those whose own window is exhausted. */
  readonly #ready = new Set<Stream>();
  #isSending = false;
  #windowBytes = defaultWindowBytes;
  #isTableShrunk = false;
  #isTableSizeDue = false;

  constructor(side: "client" | "server", socket: Duplex, output: FrameWriter, events: SenderEvents<Stream>) {
    this.#writeAheadMaxBytes = writeAheadMaxBytes[side];
    this.#socket = socket;
    this.#output = output;
    this.#events = events;
  }

  grow(bytes: number): void {
    this.#windowBytes += bytes;
    if (this.#windowBytes > windowMaxBytes)
      throw new Http2Error("flowControl", "the window of the connection is too large");
    this.sendAll();
  }

  /**
   * If a caller requests a smaller dynamic table, the next header block must confirm it (RFC 7541 §4.2). This encoder
   * does not use the table, so it once announces a size of 0.
   */
  limitTable(sizeBytes: number): void {
    if (sizeBytes >= 4096 || this.#isTableShrunk) return;
    this.#isTableShrunk = true;
    this.#isTableSizeDue = true;
  }

  headers(flags: number, streamId: number, block: Buffer): void {
    this.#output.headers(
      flags,
      streamId,
      this.#isTableSizeDue ? Buffer.concat([tableSizeOfZero, block]) : block,
    );
    this.#isTableSizeDue = false;
  }

  send(stream: Stream): void {
    this.#ready.add(stream);
    this.sendAll();
  }

  remove(stream: Stream): void {
    this.#ready.delete(stream);
  }

  /** Each stream sends one frame in its turn, so that a large body does not delay small ones. */
  sendAll(): void {
    // A handler may write while it is called from the loop below. The loop then continues with its stream.
    if (this.#isSending) return;
    this.#isSending = true;
    for (const stream of this.#ready) {
      if (this.#socket.writableLength + this.#output.sizeBytes >= this.#writeAheadMaxBytes) break;
      if (stream.unsent.length > 0 && this.#windowBytes <= 0) continue;
      this.#ready.delete(stream);
      this.#sendFrame(stream);
    }
    this.#isSending = false;
  }

  #sendFrame(stream: Stream): void {
    if (stream.isSent) return;
    if (stream.unsent.length > 0) {
      const isLast = this.#sendData(stream);
      if (isLast) this.#events.sent(stream);
      else if (stream.unsent.length > 0 && stream.sendWindowBytes > 0) this.#ready.add(stream);
      if (isLast || stream.unsent.length > 0) return;
    }
    if (stream.isEnding) {
      if (stream.trailers !== undefined) this.headers(frameFlags.endStream, stream.id, stream.trailers);
      else this.#output.frame(frameTypes.data, frameFlags.endStream, stream.id);
      this.#events.sent(stream);
    } else if (stream.wantsDrain) {
      stream.wantsDrain = false;
      this.#events.drained(stream);
    }
  }

  /** Returns true if this was the end of the stream. */
  #sendData(stream: Stream): boolean {
    const { unsent } = stream;
    const piece = unsent[0]!;
    const room = Math.min(this.#windowBytes, stream.sendWindowBytes, frameMaxBytes);
    if (room <= 0) return false;
    const data = piece.length <= room ? piece : piece.subarray(0, room);
    if (data === piece) unsent.shift();
    else unsent[0] = piece.subarray(room);
    const isLast = stream.isEnding && unsent.length === 0 && stream.trailers === undefined;
    this.#output.frame(frameTypes.data, isLast ? frameFlags.endStream : 0, stream.id, data);
    this.#windowBytes -= data.length;
    stream.sendWindowBytes -= data.length;
    if (!isLast) this.#events.sentPart?.(data.length);
    return isLast;
  }
}
