import { Readable } from "node:stream";
import type { S3Client } from "@aws-sdk/client-s3";
import { StallTimer } from "../stall-timer.ts";

/** Node.js sees the progress of a TLS socket only between writes. A whole part would time out on a slow link. */
const CHUNK_BYTES = 64 * 1024;

const WARN_AFTER_MS = 30_000;

/** A server that has never answered gets only this many attempts that end in silence. */
const FIRST_SILENCES_MAX = 2;

/** After an interruption a request gets this time, so that a working server still removes the parts of an upload. */
const GRACE_MS = 5_000;

export const silentServer = "the server does not answer: check its address, and the firewalls on the way";

export interface AttemptOptions {
  /** Called for each attempt that neither sends data nor gets an answer for `warnAfterMs`. */
  readonly say?: (line: string) => void;
  readonly warnAfterMs?: number;
  /** Called for each piece of a body that is written to the socket. */
  readonly onSent?: () => void;
  /** Interrupts the requests after `graceMs`. */
  readonly signal?: AbortSignal | undefined;
  readonly graceMs?: number;
}

/** Supervises each attempt of a request until its answer begins. The SDK retries the errors that are passed on. */
export function superviseAttempts(client: S3Client, options: AttemptOptions): void {
  const { say, onSent, warnAfterMs = WARN_AFTER_MS, signal, graceMs = GRACE_MS } = options;
  const handler = client.config.requestHandler;
  const handle = handler.handle.bind(handler);
  let hasAnswered = false;
  let silences = 0;
  handler.handle = async (request, handlerOptions) => {
    let isSilent = false;
    const stall = new StallTimer(warnAfterMs, (isStalled) => {
      if (!isStalled) return;
      isSilent = true;
      say?.(`S3 at ${request.hostname} has not answered for ${warnAfterMs / 1000} s: still trying`);
    });
    const interruption = new AbortController();
    let grace: NodeJS.Timeout | undefined;
    const interrupt = (): void => {
      grace = setTimeout(() => interruption.abort(), graceMs);
    };
    if (signal?.aborted) interrupt();
    else signal?.addEventListener("abort", interrupt);
    const sent = (): void => {
      stall.progressed();
      onSent?.();
    };
    // A retry needs the bytes again, so the request itself keeps them.
    const attempt = { ...request };
    if (request.body instanceof Uint8Array)
      attempt.body = Readable.from(chunksOf(request.body, sent), { objectMode: false });
    try {
      const answer = await stall.during(() =>
        handle(attempt, { ...handlerOptions, abortSignal: interruption.signal }),
      );
      hasAnswered = true;
      return answer;
    } catch (error) {
      // These errors have no cause, because the SDK would retry a timeout in it.
      if (interruption.signal.aborted) throw new Error("the backup was interrupted");
      if (isSilent && !hasAnswered && ++silences >= FIRST_SILENCES_MAX) throw new Error(silentServer);
      throw error;
    } finally {
      clearTimeout(grace);
      signal?.removeEventListener("abort", interrupt);
    }
  };
}

function* chunksOf(body: Uint8Array, sent: () => void): Generator<Uint8Array> {
  for (let at = 0; at < body.length; at += CHUNK_BYTES) {
    sent();
    yield body.subarray(at, at + CHUNK_BYTES);
  }
}
