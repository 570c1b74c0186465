import { defaultWindowBytes, type FrameWriter } from "./frames.ts";
import { type ConnectionLimits, Http2Error } from "./types.ts";

/** The receiving side of a stream. */
export interface ReceivingStream {
  readonly id: number;
  /** The number of bytes that the other side may send. */
  receiveWindowBytes: number;
  /** Bytes that were passed to the handler and are not consumed yet. */
  heldBytes: number;
  /** Consumed bytes that the other side may not send again yet. */
  consumedBytes: number;
  readonly wantsMore: boolean;
}

/** Less than the silence after which the client library sends a ping. */
const confirmIntervalMs = 200;

/** Flow control for received data (RFC 9113 §5.2). The windows grow as handlers consume the data. */
export class ReceiveWindows {
  readonly #output: FrameWriter;
  readonly #streamBytes: number;
  readonly #connectionBytes: number;
  #windowBytes: number;
  #consumedBytes = 0;
  #confirmedMs = Number.NEGATIVE_INFINITY;

  constructor(
    output: FrameWriter,
    {
      streamWindowBytes,
      connectionWindowBytes,
    }: Pick<ConnectionLimits, "streamWindowBytes" | "connectionWindowBytes">,
  ) {
    this.#output = output;
    this.#streamBytes = streamWindowBytes;
    // The window of a connection starts with the default and can only grow (§6.9.2).
    this.#connectionBytes = Math.max(connectionWindowBytes, defaultWindowBytes);
    this.#windowBytes = this.#connectionBytes;
    const grownBytes = this.#connectionBytes - defaultWindowBytes;
    if (grownBytes > 0) output.windowUpdate(0, grownBytes);
  }

  /**
   * The window of a new stream. The default is the minimum, because the other side may not have read the settings yet.
   */
  get streamWindowBytes(): number {
    return Math.max(this.#streamBytes, defaultWindowBytes);
  }

  received(bytes: number): void {
    this.#windowBytes -= bytes;
    if (this.#windowBytes < 0)
      throw new Http2Error("flowControl", "more data than the connection's window allows");
  }

  consumed(bytes: number): void {
    this.#consumedBytes += bytes;
    if (this.#consumedBytes >= this.#connectionBytes / 2) this.#grow();
  }

  /**
   * Shows the sender of a large body that it is arriving. On a slow link the sender's pings wait behind the body, so it
   * would take the connection for dead.
   */
  confirmProgress(nowMs: number): void {
    if (this.#consumedBytes === 0 || nowMs - this.#confirmedMs < confirmIntervalMs) return;
    this.#confirmedMs = nowMs;
    this.#grow();
  }

  #grow(): void {
    this.#output.windowUpdate(0, this.#consumedBytes);
    this.#windowBytes += this.#consumedBytes;
    this.#consumedBytes = 0;
  }

  /** Returns false if the data exceeds the stream's window. */
  receivedOn(stream: ReceivingStream, bytes: number): boolean {
    stream.receiveWindowBytes -= bytes;
    stream.heldBytes += bytes;
    return stream.receiveWindowBytes >= 0;
  }

  consumedOn(stream: ReceivingStream, bytes: number): void {
    // When a stream ends, its unconsumed bytes are returned to the connection's window. They must not be counted twice.
    const heldBytes = Math.min(bytes, stream.heldBytes);
    stream.heldBytes -= heldBytes;
    this.consumed(heldBytes);
    this.allowOn(stream, heldBytes);
  }

  /** Grows only the stream's window, because the connection's window has already grown. */
  allowOn(stream: ReceivingStream, bytes: number): void {
    if (!stream.wantsMore) return;
    stream.consumedBytes += bytes;
    if (stream.consumedBytes < this.#streamBytes / 2) return;
    this.#output.windowUpdate(stream.id, stream.consumedBytes);
    stream.receiveWindowBytes += stream.consumedBytes;
    stream.consumedBytes = 0;
  }
}
