import { connectionFault } from "@rstore/proto/words/connection-failure";
import { AttemptError, lateLogin } from "./attempt-error.ts";
import { connectionSubject } from "./errors.ts";
import type { Channel, ReplicaConnection } from "./transport.ts";

/** A connection gets this much time before the client also connects to the next endpoint. */
const headStartMs = 100;

export interface Contender {
  readonly url: string;
  readonly connection: ReplicaConnection;
  readonly failures: number;
  /** Why it did not connect last time. Undefined if it has connected since. */
  failure: unknown;
}

export interface Opened<C extends Contender> {
  readonly endpoint: C;
  readonly channel: Channel;
}

/**
 * Returns the first endpoint that connects. Connections start one after another with a short delay, as RFC 8305 does
 * for addresses. There is no delay after an endpoint that failed last time. Slower connections stay open for later
 * calls, but their endpoints count as failed until they connect.
 */
export function raceConnections<C extends Contender>(
  contenders: readonly C[],
  timeoutMs: number,
  onFailed: (endpoint: C) => void,
  onLateOpen: (endpoint: C) => void,
): Promise<Opened<C>> {
  const race = Promise.withResolvers<Opened<C>>();
  const waiting = new Set<C>();
  let started = 0;
  let failure: unknown;
  /** A refused login or a failed certificate explains more than an endpoint that is down. */
  let refusal: unknown;
  let over = false;
  let headStart: ReturnType<typeof setTimeout> | undefined;
  const end = (): void => {
    over = true;
    clearTimeout(headStart);
    clearTimeout(deadline);
    for (const endpoint of waiting) onFailed(endpoint);
  };
  const startNext = (): void => {
    clearTimeout(headStart);
    const endpoint = contenders[started++];
    if (endpoint === undefined) return;
    waiting.add(endpoint);
    endpoint.connection.open().then(
      (channel) => {
        waiting.delete(endpoint);
        endpoint.failure = undefined;
        if (over) {
          onLateOpen(endpoint);
          return;
        }
        end();
        race.resolve({ endpoint, channel });
      },
      (error: unknown) => {
        waiting.delete(endpoint);
        onFailed(endpoint);
        endpoint.failure = error;
        failure ??= error;
        if (error instanceof AttemptError && error.reason === "unauthenticated") refusal = error;
        else if (isOfCertificate(error)) refusal ??= error;
        if (over) return;
        if (started < contenders.length) startNext();
        else if (waiting.size === 0) {
          end();
          race.reject(refusal ?? failure);
        }
      },
    );
    if (started < contenders.length) {
      headStart = setTimeout(startNext, endpoint.failures > 0 ? 0 : headStartMs);
    }
  };
  const deadline = setTimeout(() => {
    const late = [...waiting];
    end();
    // A retry that began shortly before the deadline must not hide why the earlier attempts failed.
    const known = late.every((endpoint) => endpoint.failure !== undefined) ? late[0]?.failure : undefined;
    race.reject(refusal ?? known ?? lateError(late));
  }, timeoutMs);
  startNext();
  return race.promise;
}

function isOfCertificate(error: unknown): boolean {
  const fault = connectionFault(error);
  return fault !== undefined && fault !== "unknown-host";
}

/** A login may wait for a majority of the members, so it can be late at a replica that is connected. */
function lateError(late: readonly Contender[]): AttemptError {
  const connected = late.find(({ connection }) => connection.waitsForLogin);
  if (connected !== undefined)
    return lateLogin(connected.connection, `the login at ${connected.url} did not end in time`);
  const message = `no connection to ${late.map(({ url }) => url).join(", ")} in time`;
  const facts = { subject: connectionSubject };
  return new AttemptError("deadline-exceeded", message, { applied: "no", facts });
}
