import type { TransportClock } from "@rstore/replica/internal/transport/clock";
import { MessageReader } from "@rstore/replica/internal/transport/message-reader";
import type {
  AcceptedChannel,
  ChannelReader,
  MessageCodec,
} from "@rstore/replica/internal/transport/network.types";
import { PeerError } from "@rstore/replica/internal/transport/peer-error";
import { isSameMessage, type PeerMessage, packMessage } from "./carry-message.ts";
import { ChannelWeather } from "./channel-weather.ts";
import { closedError } from "./closed-error.ts";
import type { NetworkParts } from "./network-parts.ts";
import type { AnyMethod, Body, Carried, Parcel } from "./parcel.ts";
import type { SimConnection } from "./sim-connection.ts";

const CONTROL_BYTES = 40;

interface ChannelOptions {
  readonly call: number;
  readonly method: AnyMethod;
  readonly isCaller: boolean;
  readonly clock: TransportClock;
}

/** One side of a call over a simulated connection. */
export class SimChannel implements AcceptedChannel<unknown> {
  readonly connection: SimConnection;
  readonly call: number;
  readonly method: AnyMethod;
  readonly isCaller: boolean;
  readonly #parts: NetworkParts;
  readonly #clock: TransportClock;
  readonly #weather: ChannelWeather;
  #reader: ChannelReader<unknown> | undefined;
  #bytes: MessageReader<unknown> | undefined;
  /** The message whose bytes are being decoded. */
  #arriving: PeerMessage | undefined;
  /** A bit was flipped in earlier data, so later data may be split at the wrong positions. */
  #isTainted = false;
  /** The other side knows of the call, or will know of it. */
  #isBegun = false;
  #hasEnded: boolean;
  #otherHasEnded: boolean;
  #isOver = false;

  constructor(parts: NetworkParts, connection: SimConnection, options: ChannelOptions) {
    const { call, method, isCaller, clock } = options;
    this.#parts = parts;
    this.connection = connection;
    this.call = call;
    this.method = method;
    this.isCaller = isCaller;
    this.#clock = clock;
    this.#weather = new ChannelWeather(parts, this);
    // A unary caller sends only one message.
    this.#hasEnded = method.isUnary && isCaller;
    this.#otherHasEnded = method.isUnary && !isCaller;
  }

  get timeoutMs(): number {
    return this.#reader?.timeoutMs ?? 0;
  }

  get pendingBytes(): number {
    return this.#weather.isBreaking ? 1 : this.connection.pendingBytes;
  }

  read(reader: ChannelReader<unknown>): void {
    this.#reader = reader;
  }

  write(message: unknown): number {
    return this.#isOver || !this.connection.isOpen ? 0 : this.#weather.send(message as PeerMessage);
  }

  /** Sends a message without loss or delay. */
  send(message: PeerMessage): number {
    const { body, sizeBytes } = this.pack(message);
    if (this.isCaller && !this.#isBegun) {
      const { call, method } = this;
      const timeoutMs = this.#reader?.timeoutMs;
      this.connection.write({ type: "call", call, method, timeoutMs, first: body }, sizeBytes);
    } else this.connection.write(body, sizeBytes);
    this.#isBegun = true;
    return sizeBytes;
  }

  pack(message: PeerMessage): ReturnType<typeof packMessage> {
    const { call, method, isCaller, connection } = this;
    const codec = isCaller ? method.request : method.response;
    return packMessage(this.#parts, connection.out.link, { call, codec, message });
  }

  /** The caller gets no answer and stops waiting at its deadline. */
  loseAnswer(): void {
    this.#hasEnded = true;
    this.#tell({ type: "answer-lost", call: this.call });
    this.#overSoon(closedError());
  }

  end(): void {
    if (this.#isOver || this.#hasEnded) return;
    this.#hasEnded = true;
    this.#tell({ type: "ended", call: this.call });
    if (this.#otherHasEnded) this.#overSoon(undefined);
  }

  close(reason?: PeerError): void {
    if (this.#isOver) return;
    this.#tell({ type: "closed", call: this.call, reason });
    this.#overSoon(this.#otherHasEnded ? undefined : closedError());
  }

  destroy(): void {
    if (this.#isOver) return;
    this.#tell({ type: "broken", call: this.call });
    this.#overSoon(closedError());
  }

  pause(): void {
    this.connection.pause();
  }

  resume(): void {
    this.connection.resume();
  }

  drained(): void {
    if (!this.#isOver) this.#reader?.drained?.();
  }

  /** Receives messages that arrived together. */
  received(parcels: readonly Parcel[]): void {
    const reader = this.#reader;
    if (reader === undefined) return;
    const messages: unknown[] = [];
    let sizeBytes = 0;
    for (const parcel of parcels) {
      if (this.#isOver) return;
      const body = parcel.body as Carried;
      if (body.bytes !== undefined) this.#readBytes(reader, body, body.bytes);
      else {
        messages.push(body.message);
        sizeBytes += parcel.sizeBytes;
      }
    }
    if (messages.length > 0) reader.received(messages, sizeBytes);
  }

  told(body: Body): void {
    const reader = this.#reader;
    if (this.#isOver || reader === undefined) return;
    switch (body.type) {
      case "ended":
        this.#otherHasEnded = true;
        reader.ended(undefined);
        if (this.#hasEnded) this.over(undefined);
        return;
      case "closed":
        reader.ended(body.reason);
        this.over(this.#hasEnded ? undefined : closedError());
        return;
      case "broken":
        this.over(closedError());
        return;
      case "answer-lost":
        this.#weather.answerLost();
    }
  }

  /** Ends the call once. */
  over(reason: PeerError | undefined): void {
    if (this.#isOver) return;
    this.#isOver = true;
    this.connection.left(this);
    this.#reader?.closed(reason);
  }

  #tell(body: Body): void {
    this.connection.write(body, CONTROL_BYTES);
  }

  /** Called asynchronously, because the reader may be calling this object. */
  #overSoon(reason: PeerError | undefined): void {
    queueMicrotask(() => this.over(reason));
  }

  #readBytes(reader: ChannelReader<unknown>, { message, isDamaged }: Carried, bytes: Buffer): void {
    if (isDamaged) {
      this.#isTainted = true;
      this.#parts.world.coverage.count("network.corrupted");
    }
    this.#arriving = message as PeerMessage;
    if (this.method.isUnary) this.#readUnary(reader, bytes);
    else {
      this.#bytes ??= new MessageReader(this.#comparing(), reader, this.#clock);
      this.#bytes.read(bytes);
    }
  }

  #readUnary(reader: ChannelReader<unknown>, bytes: Buffer): void {
    let message: unknown;
    try {
      // As in production this is not a Buffer, whose `slice` behaves differently.
      message = this.#comparing().decode(Uint8Array.from(bytes));
    } catch (error) {
      if (!(error instanceof PeerError)) throw error;
      reader.unreadable(error);
      return;
    }
    reader.received([message], bytes.length);
  }

  /** Reports a violation if a damaged message is decoded as a different one. */
  #comparing(): MessageCodec<unknown> {
    const codec = this.isCaller ? this.method.response : this.method.request;
    return {
      encode: codec.encode,
      decode: (data) => {
        const message = codec.decode(data);
        if (this.#isTainted && !isSameMessage(codec, message as PeerMessage, this.#arriving!)) {
          this.#parts.world.fail("frame-integrity", "a message was read as another one than was sent");
        }
        return message;
      },
    };
  }
}
