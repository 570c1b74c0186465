import { KvService, type RangeRequest, type RangeResponse } from "@rstore/proto/rstore/v1/kv";
import { AttemptError, lateLogin } from "./attempt-error.ts";
import { keyAfter, mapKeyFrom, prefixEnd } from "./bytes.ts";
import type { Calls } from "./calls.ts";
import { checkRange } from "./check-range.ts";
import type { KeyScope } from "./key-scope.ts";
import { checkNames } from "./known-names.ts";
import { streamMessages } from "./message-stream.ts";
import { keyValueFrom, rangeRequest } from "./operations.ts";
import { canceled } from "./pause.ts";
import { resume, type StreamAttempt, type StreamOptions } from "./resume.ts";
import { SameCluster } from "./same-cluster.ts";
import type { KeyValue, ScanOptions } from "./types.ts";
import { withinSilence } from "./within-silence.ts";

/** The read moves to another replica after this time without data. It is longer than a replica waits for a leader. */
const silenceFirstMs = 6_000;

/** Reads all keys of a range at one revision. */
export function scan(
  calls: Calls,
  scope: KeyScope,
  options: ScanOptions,
): AsyncGenerator<KeyValue, void, undefined> {
  checkNames(options, "the options of scan");
  const { signal, ...range } = options;
  const cluster = new SameCluster("read");
  return scanRange(calls, rangeRequest(scope, range), { cut: scope.prefix.length, signal, cluster });
}

interface RangeScan extends StreamOptions {
  /** The length of the prefix that is removed from each key. */
  readonly cut: number;
  readonly cluster: SameCluster;
  /** Receives the revision of the read before the first key. */
  readonly onRead?: (revision: bigint) => void;
}

/** After a failure the read continues after the last key, at the same revision. */
export function scanRange(
  calls: Calls,
  range: RangeRequest,
  { cut, cluster, onRead, ...stream }: RangeScan,
): AsyncGenerator<KeyValue, void, undefined> {
  if (range.prefix) {
    // A range with an end can continue after any key.
    range.rangeEnd = prefixEnd(range.key);
    range.prefix = false;
  }
  let hasRead = false;
  let silenceMaxMs = silenceFirstMs;
  return resume(calls, stream, async function* (attempt) {
    // The stream broke after the last key of the range.
    if (hasRead && mapKeyFrom(range.key) === mapKeyFrom(range.rangeEnd)) return;
    const silent = (): AttemptError => {
      if (attempt.endpoint.connection.waitsForSecret) return lateLogin(attempt.endpoint.connection);
      // On a slow network, no message might ever arrive in time.
      silenceMaxMs *= 2;
      const message = `${attempt.endpoint.url} sends nothing`;
      return new AttemptError("deadline-exceeded", message, { applied: "no" });
    };
    const responses = (onProgress: () => void) => answers(calls, attempt, range, onProgress);
    for await (const response of withinSilence(responses, silenceMaxMs, silent)) {
      attempt.heard();
      calls.endpoints.onHeader?.(response.header);
      cluster.expect(response.header?.clusterId ?? 0n);
      checkRange(range, response.keyValues);
      onRead?.(response.revision);
      range.revision = response.revision;
      for (const wire of response.keyValues) {
        if (stream.signal?.aborted === true) throw canceled(stream.signal);
        yield keyValueFrom(wire, cut);
        if (range.reverse) range.rangeEnd = wire.key;
        else range.key = keyAfter(wire.key);
        hasRead = true;
      }
    }
  });
}

type Answer = Pick<RangeResponse, "header" | "keyValues" | "revision">;

async function* answers(
  calls: Calls,
  { endpoint, signal, canFailOver }: StreamAttempt,
  range: RangeRequest,
  onProgress: () => void,
): AsyncGenerator<Answer, void, undefined> {
  try {
    yield* streamMessages(endpoint, KvService.method.rangeStream, { range }, signal, canFailOver, onProgress);
  } catch (error) {
    if (!(error instanceof AttemptError)) throw error;
    const isFull = error.facts.subject === "range_streams_max_bytes";
    if (!isFull && error.reason !== "unimplemented") throw error;
    try {
      yield* pages(calls, range, signal);
    } catch (failure) {
      // A page has a deadline, and a scan has none. The next stream reports an error that is not temporary.
      throw isFull ? error : failure;
    }
  }
}

/** Reads pages from replicas without streams, or without memory for another. The consumer moves the start of the range forward. */
async function* pages(
  calls: Calls,
  range: RangeRequest,
  signal: AbortSignal,
): AsyncGenerator<Answer, void, undefined> {
  for (;;) {
    const page = await calls.unary(KvService.method.range, range, {
      write: false,
      mayBeLarge: true,
      signal,
      pick: (nowMs) => calls.endpoints.any(nowMs),
      header: ({ header }) => header,
    });
    yield page;
    if (!page.more) return;
  }
}
