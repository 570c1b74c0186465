import { limitExceeded } from "./errors.ts";

/** A message is in memory as keys and values, encoded, and in its envelope. */
const MESSAGE_COPIES = 3;

/** Earlier messages wait in the buffers between a stream and its socket, up to about this size. */
const BUFFERED_MAX_BYTES = 256 * 1024;

/** A stream with less memory is never refused. The limit on the number of streams bounds these. */
const SMALL_STREAM_BYTES = 32 * 1024;

/** Streams that have sent nothing are refused above this share, so that the others have room to continue. */
const NEW_STREAMS_SHARE = 3 / 4;

/** The estimated memory of one stream. */
export interface StreamShare {
  /** Counts the message that is being collected. Throws ReplicaError limit-exceeded. */
  collect(messageBytes: number): void;
  sent(messageBytes: number): void;
  /** May be called more than once. */
  release(): void;
}

/**
 * Limits the memory of range streams. A caller may pause a stream for any time. So a stream that doesn't fit is refused
 * and does not wait, and streams take no room from other calls.
 */
export class StreamMemory {
  readonly #maxBytes: number;
  #bytes = 0;

  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes;
  }

  open(): StreamShare {
    let heldBytes = 0;
    let sentBytes = 0;
    const hold = (bytes: number): void => {
      this.#bytes += bytes - heldBytes;
      heldBytes = bytes;
    };
    return {
      collect: (messageBytes) => {
        const bytes = MESSAGE_COPIES * messageBytes + Math.min(sentBytes, BUFFERED_MAX_BYTES);
        if (bytes <= heldBytes) return;
        const othersBytes = this.#bytes - heldBytes;
        const maxBytes = this.#maxBytes * (sentBytes === 0 ? NEW_STREAMS_SHARE : 1);
        if (bytes > SMALL_STREAM_BYTES && othersBytes >= maxBytes) {
          const advice = "read in pages with Range, or raise --inflight-max-bytes";
          throw limitExceeded("range_streams_max_bytes", this.#maxBytes, advice);
        }
        hold(bytes);
      },
      sent: (messageBytes) => {
        sentBytes += messageBytes;
      },
      release: () => hold(0),
    };
  }
}
