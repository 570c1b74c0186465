import { ACCESS_ENDED } from "@rstore/proto/words/subjects";
import { anySignal } from "./any-signal.ts";
import { type AttemptError, attemptErrorFrom } from "./attempt-error.ts";
import type { Calls } from "./calls.ts";
import type { Endpoint } from "./endpoints.ts";
import { type Reason, RstoreError } from "./errors.ts";
import { canceled, pause } from "./pause.ts";
import { backoffMs, passes } from "./retry.ts";

/** Limits the backoff. The number of attempts is not limited. */
const attemptsUsualMax = 16;
/** A replica limits its streams and watches. The limit may be reached for as long as other clients watch. */
const placeLimits: ReadonlySet<string | undefined> = new Set(["streams_max", "watches_max"]);
/** A member that already lacks a leader refuses a stream within this time. */
const refusalMaxMs = 1_000;
/** Refusals of a member that is cut off or catching up. It can still name the other members. */
export const lagging: ReadonlySet<Reason> = new Set<Reason>(["no-leader", "deadline-exceeded", "not-ready"]);

/** One request of a stream. */
export interface StreamAttempt {
  readonly endpoint: Endpoint;
  readonly signal: AbortSignal;
  /** Whether the member is to end the stream when it has no leader. */
  readonly canFailOver: boolean;
  /** To be called after each progress. */
  readonly heard: () => void;
  /** To be called when the member accepts the stream. This ends no outage: a member without a leader accepts it, too. */
  readonly accepted: () => void;
}

export interface StreamOptions {
  readonly signal?: AbortSignal | undefined;
  /** Whether the stream waits for a free place even before it has begun. */
  readonly waitsForPlace?: boolean;
}

/**
 * Runs a stream. If its replica fails, the stream continues at another replica, or at the same one if there is no
 * other. `run` returns when the stream is complete. The stream ends with the signal, or with an error that is not
 * temporary.
 */
export async function* resume<T>(
  calls: Calls,
  { signal, waitsForPlace = false }: StreamOptions,
  run: (attempt: StreamAttempt) => AsyncGenerator<T, void, undefined>,
): AsyncGenerator<T, void, undefined> {
  const { endpoints, closed } = calls;
  const ended = new AbortController();
  const given = signal === undefined ? closed : anySignal([signal, closed, ended.signal]);
  let failures = 0;
  let failed: Endpoint | undefined;
  // Identifies this stream among those of the client.
  const stream = {};
  let refusals = 0;
  let hasBegun = false;
  try {
    for (;;) {
      if (given.aborted) throw canceled(given);
      const beganMs = performance.now();
      const endpoint =
        failed === undefined ? endpoints.forStream(beganMs) : endpoints.forStreamAfter(failed, beganMs);
      // If no member has a leader, the stream waits at one of them instead of asking them all the time.
      const canFailOver = endpoints.areSeveral && refusals < endpoints.urls.length;
      // Ends the request when the stream is left, whatever it is waiting for.
      const left = new AbortController();
      let isLagging: boolean;
      let wasAccepted = false;
      try {
        const accepted = (): void => {
          failures = 0;
          hasBegun = true;
          wasAccepted = true;
          endpoints.succeeded(endpoint);
          calls.heard();
        };
        const heard = (): void => {
          accepted();
          calls.outages?.served(stream);
        };
        yield* run({ endpoint, signal: anySignal([given, left.signal]), canFailOver, heard, accepted });
        return;
      } catch (thrown) {
        if (given.aborted) throw canceled(given);
        if (thrown instanceof RstoreError) throw thrown;
        failures++;
        failed = endpoint;
        const error = attemptErrorFrom(thrown);
        const hasWaited = performance.now() - beganMs > refusalMaxMs;
        if (hasWaited) refusals = 0;
        else if (error.reason === "no-leader" || error.reason === "deadline-exceeded") refusals++;
        // Another replica may be newer.
        const isOld = error.reason === "unimplemented" && failures <= endpoints.urls.length;
        // A stream that has already started waits for a free place. A new stream fails with the limit.
        const isFull = !hasBegun && !waitsForPlace && failures > endpoints.urls.length && lacksPlace(error);
        if (isFull || !(passes(error) || isOld)) throw finalError(error);
        // With short-lived tokens, an idle watch may get this error instead of every progress message.
        if (wasAccepted && error.facts.subject === ACCESS_ENDED) calls.outages?.served(stream);
        else calls.outages?.attemptFailed(stream, finalError(error));
        endpoints.failed(endpoint, performance.now());
        if (hasWaited) endpoints.delayedStream(endpoint, performance.now());
        isLagging = lagging.has(error.reason);
      } finally {
        left.abort();
      }
      if (isLagging) await calls.discoverIfAlone(given);
      await pause(backoffMs(Math.min(failures, attemptsUsualMax), Math.random()), given);
    }
  } finally {
    ended.abort();
    calls.outages?.forget(stream);
  }
}

/** Whether a replica has refused a stream because it serves too many streams or watches. */
export function lacksPlace({ facts }: Pick<AttemptError, "facts">): boolean {
  return placeLimits.has(facts.subject);
}

export function finalError(error: AttemptError): RstoreError {
  return new RstoreError(error.reason, error.message, { facts: error.facts, cause: error });
}
