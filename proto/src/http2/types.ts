import type { ServerStream } from "./server-stream.ts";

/**
 * Header fields by lower-case name. Several values of a name are joined as in node:http. Requests may share the object.
 */
export type HeaderFields = Readonly<Record<string, string | undefined>>;

/** Error codes (RFC 9113 §7). */
export const errorCodes = {
  none: 0x0,
  protocol: 0x1,
  internal: 0x2,
  flowControl: 0x3,
  streamClosed: 0x5,
  frameSize: 0x6,
  refusedStream: 0x7,
  cancel: 0x8,
  compression: 0x9,
  enhanceYourCalm: 0xb,
  inadequateSecurity: 0xc,
} as const;

export type ErrorName = keyof typeof errorCodes;

/** An error that ends the connection (RFC 9113 §5.4.1). */
export class Http2Error extends Error {
  readonly code: ErrorName;
  override name = "Http2Error";

  constructor(code: ErrorName, message: string) {
    super(message);
    this.code = code;
  }
}

export interface ConnectionLimits {
  /** Limits the header fields of a request, counted as in RFC 9113 §6.5.2. */
  readonly headersMaxBytes: number;
  readonly streamsMax: number;
  readonly streamWindowBytes: number;
  readonly connectionWindowBytes: number;
  /** The number of streams that the caller may reset per sweep interval. */
  readonly resetsMax: number;
}

/** Receives the data of a stream. */
export interface StreamHandler {
  /**
   * The chunk is a view of the socket's buffer, which stays in memory as long as the chunk does. `consumed` allows the
   * caller to send as many bytes again.
   */
  data(chunk: Buffer): void;
  end(): void;
  /** More data can be written. */
  drain?(): void;
  /** The stream has ended, and the system has accepted all data. The code is 0, or that of a reset. */
  closed(code: number): void;
}

export interface ServerConnectionOptions {
  readonly limits: ConnectionLimits;
  /** Passes the data of the socket to `receive`. By default, each chunk is passed when it arrives. */
  readonly read?: (receive: (chunk: Buffer) => void) => void;
  /** Accepts a request whose header fields have arrived. */
  readonly accept: (stream: ServerStream, fields: HeaderFields) => StreamHandler;
  /** Receives errors of the caller that end the connection, and errors of a handler that end its stream. */
  readonly failed: (error: unknown) => void;
}
