import type { Http2Stream, ServerHttp2Stream } from "node:http2";
import { dialFailure } from "../../tls/dial-failure.ts";
import type { TransportClock } from "../clock.ts";
import { endStreamEnvelope } from "../envelope.ts";
import { MessageReader } from "../message-reader.ts";
import type { AcceptedChannel, Channel, ChannelReader, Connection, MessageCodec } from "../network.types.ts";
import { PeerError } from "../peer-error.ts";
import { STREAMING_CONTENT_TYPE } from "./session.ts";

/** One end of a streaming call of the Connect protocol, on its own HTTP/2 stream. */
export class StreamChannel<Out, In> implements Channel<Out> {
  readonly #stream: Http2Stream;
  readonly #codec: MessageCodec<Out>;
  #reader: ChannelReader<In> | undefined;
  #closed = false;
  readonly #taken = (): void => {
    if (!this.#closed) this.#reader?.drained?.();
  };

  constructor(stream: Http2Stream, codec: MessageCodec<Out>) {
    this.#stream = stream;
    this.#codec = codec;
  }

  /** Passes arriving messages to the reader. Must be called in the turn in which the stream was created. */
  read(codec: MessageCodec<In>, reader: ChannelReader<In>, clock: TransportClock): void {
    this.#reader = reader;
    const messages = new MessageReader(codec, reader, clock);
    this.#stream.on("data", (chunk: Buffer) => {
      if (!this.#closed) messages.read(chunk);
    });
    this.#stream.on("error", (error: Error) => this.closed(unreachable(error)));
    this.#stream.on("close", () => this.closed(undefined));
  }

  get pendingBytes(): number {
    return this.#stream.writableLength;
  }

  write(message: Out): number {
    const { pieces, sizeBytes } = this.#codec.encode(message);
    const stream = this.#stream;
    if (stream.destroyed) return sizeBytes;
    const last = pieces.length - 1;
    // The cork combines the pieces into one write to the socket.
    stream.cork();
    for (let at = 0; at < last; at++) stream.write(pieces[at]);
    stream.write(pieces[last], this.#taken);
    stream.uncork();
    return sizeBytes;
  }

  end(): void {
    this.#stream.end();
  }

  destroy(): void {
    this.#stream.destroy();
  }

  pause(): void {
    this.#stream.pause();
  }

  resume(): void {
    this.#stream.resume();
  }

  /** Reports the end of the call once. */
  protected closed(error: PeerError | undefined): void {
    if (this.#closed) return;
    this.#closed = true;
    const inGoodOrder = error === undefined && this.#stream.readableEnded && this.#stream.rstCode === 0;
    this.#reader?.closed(inGoodOrder ? undefined : (error ?? unreachable(undefined)));
  }
}

/** The server's end of a call. */
export class AcceptedStreamChannel<Out, In> extends StreamChannel<Out, In> implements AcceptedChannel<Out> {
  readonly connection: Connection;
  readonly #stream: ServerHttp2Stream;

  constructor(stream: ServerHttp2Stream, connection: Connection, codec: MessageCodec<Out>) {
    super(stream, codec);
    this.connection = connection;
    this.#stream = stream;
    stream.respond({ ":status": 200, "content-type": STREAMING_CONTENT_TYPE });
  }

  override read(codec: MessageCodec<In>, reader: ChannelReader<In>, clock: TransportClock): void {
    super.read(codec, reader, clock);
    this.#stream.on("end", () => reader.ended(undefined));
    // The session closes before http2 has ended its streams, so a reset is noticed earlier.
    this.#stream.session?.once("close", () => this.closed(undefined));
  }

  override end(): void {
    if (!this.#stream.destroyed) this.#stream.end(endStreamEnvelope());
  }

  close(reason?: PeerError): void {
    if (this.#stream.destroyed) return;
    this.#stream.end(endStreamEnvelope(reason));
    // Takes effect after the pending writes. Otherwise a caller could keep the stream open by never ending its own
    // side.
    this.#stream.close();
  }
}

export function unreachable(error: unknown): PeerError {
  if (error instanceof PeerError) return error;
  const message = error instanceof Error ? dialFailure(error) : "the connection was closed";
  return new PeerError("unreachable", message, { cause: error });
}
