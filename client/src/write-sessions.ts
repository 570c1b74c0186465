import { create, fromBinary, toBinary } from "@bufbuild/protobuf";
import {
  CloseSessionRequestSchema,
  OpenSessionRequestSchema,
  type OpenSessionResponse,
  OpenSessionResponseSchema,
  type RequestId,
} from "@rstore/proto/rstore/v1/kv";
import { LOW_CLUSTER_VERSION } from "@rstore/proto/words/subjects";
import { type AttemptError, attemptErrorFrom } from "./attempt-error.ts";
import type { Endpoints } from "./endpoints.ts";
import { nextRequestId } from "./request-id.ts";
import { passes } from "./retry.ts";
import { serverTimeoutMs } from "./server-timeout.ts";
import type { SlowRequests } from "./slow-requests.ts";

const openPath = "/rstore.v1.KvService/OpenSession";
const closePath = "/rstore.v1.KvService/CloseSession";

/**
 * After a refusal, the client asks for a session again after this time, because a new or updated cluster soon supports
 * them.
 */
const askAgainMs = 5_000;
/**
 * Each session allows thousands of writes after one that has no answer. If all are full, writes are sent without a
 * session.
 */
const sessionsMax = 16;

/** A session for writes. Each write has a sequence number, and the cluster applies each number only once. */
class WriteSession {
  readonly id: bigint;
  readonly clusterId: bigint;
  readonly #ttlMs: number;
  readonly #unansweredMax: number;
  readonly #unanswered = new Set<number>();
  #next = 1;
  #floor = 1;
  #usedMs = performance.now();
  hasEnded = false;

  constructor({ session, ttlMs, answersMax, header }: OpenSessionResponse) {
    this.id = session;
    this.clusterId = header?.clusterId ?? 0n;
    this.#ttlMs = Number(ttlMs);
    // Beyond `answersMax`, the cluster forgets the oldest answers.
    this.#unansweredMax = Math.max(1, Math.floor(answersMax / 2));
  }

  get isIdle(): boolean {
    return this.#unanswered.size === 0;
  }

  /**
   * Whether the session can take a new write: it has not ended, and the cluster still remembers all answers that a
   * retry may need.
   */
  hasRoom(nowMs: number): boolean {
    if (this.hasEnded || this.#next - this.#floor >= this.#unansweredMax) return false;
    return nowMs - this.#usedMs < this.#ttlMs / 2;
  }

  begin(): SessionWrite {
    const sequence = this.#next++;
    this.#unanswered.add(sequence);
    return new SessionWrite(this, sequence);
  }

  /** The write needs no more retries. If an earlier attempt still arrives, the cluster refuses it. */
  end(sequence: number): void {
    this.#unanswered.delete(sequence);
    while (this.#floor < this.#next && !this.#unanswered.has(this.#floor)) this.#floor++;
  }

  /** The floor for a request that is sent now. */
  floorAt(nowMs: number): bigint {
    this.#usedMs = nowMs;
    return BigInt(this.#floor);
  }
}

/** A write of a session, with all its attempts. */
export class SessionWrite {
  readonly session: WriteSession;
  readonly #sequence: number;
  readonly #requestId: RequestId;

  constructor(session: WriteSession, sequence: number) {
    this.session = session;
    this.#sequence = sequence;
    this.#requestId = {
      $typeName: "rstore.v1.RequestId",
      session: session.id,
      sequence: BigInt(sequence),
      floor: 0n,
    };
  }

  /** The id for the next attempt. */
  requestId(nowMs: number): RequestId {
    this.#requestId.floor = this.session.floorAt(nowMs);
    return this.#requestId;
  }

  end(): void {
    this.session.end(this.#sequence);
  }
}

/**
 * Manages the sessions of a client, which make it safe to send a write again. A session is opened with the first write,
 * and again after one has ended. A cluster without sessions refuses to open one. Until a session is open, no write
 * relies on it, because old replicas ignore sequence numbers.
 */
export class WriteSessions {
  readonly #endpoints: Endpoints;
  readonly #slowRequests: SlowRequests;
  readonly #timeoutMs: number;
  readonly #sessions = new Set<WriteSession>();
  #opening: Promise<void> | undefined;
  /** The cluster refused to open a session. The client does not ask again before this time. */
  #askAtMs = 0;
  /** The number of attempts to open a session that have timed out since the last success. */
  #timeouts = 0;

  constructor(endpoints: Endpoints, slowRequests: SlowRequests, timeoutMs: number) {
    this.#endpoints = endpoints;
    this.#slowRequests = slowRequests;
    this.#timeoutMs = timeoutMs;
  }

  /** The session for writes that are sent now. Undefined if they are sent without one. */
  current(nowMs: number): WriteSession | undefined {
    for (const session of this.#sessions) {
      if (session.hasRoom(nowMs)) return session;
    }
    return undefined;
  }

  /**
   * A write waits for this promise before it calls `current`. Undefined if it need not wait. Rejects with the
   * AttemptError of the attempt to open a session. `deadlineMs` is that of the write.
   */
  opening(nowMs: number, deadlineMs: number): Promise<void> | undefined {
    if (this.current(nowMs) !== undefined) return undefined;
    // An idle session without room is too old for writes, and must not keep a new one from opening.
    if (this.#sessions.size >= sessionsMax) this.#forgetIdle();
    const isKnownToLack = this.#askAtMs > 0;
    if (nowMs < this.#askAtMs || this.#sessions.size >= sessionsMax) return undefined;
    this.#opening ??= this.#open(this.#attemptTimeoutMs(deadlineMs - nowMs)).finally(() => {
      this.#opening = undefined;
    });
    if (!isKnownToLack) return this.#opening;
    // If the cluster had no sessions before, writes do not wait for the new attempt.
    this.#opening.catch(() => {});
    return undefined;
  }

  /** Ends the sessions of another cluster. A new cluster at the same addresses does not know them. */
  observe(clusterId: bigint): void {
    for (const session of this.#sessions) {
      if (session.clusterId !== clusterId) this.ended(session);
    }
  }

  ended(session: WriteSession): void {
    session.hasEnded = true;
    this.#sessions.delete(session);
  }

  /** The requests that close the open sessions. */
  closing(): { readonly path: string; readonly body: Uint8Array }[] {
    const bodies = [...this.#sessions].map(({ id }) =>
      toBinary(CloseSessionRequestSchema, create(CloseSessionRequestSchema, { session: id })),
    );
    this.#sessions.clear();
    return bodies.map((body) => ({ path: closePath, body }));
  }

  /**
   * Opening a session is a write, and can take longer than the client's timeout on slow disks. The timeout of an attempt
   * therefore doubles after each attempt that timed out, up to the time that the caller has left. The first attempt is
   * short, because all writes of the client wait for it, also if it went to a member that hangs.
   */
  #attemptTimeoutMs(remainingMs: number): number {
    return Math.max(this.#timeoutMs, Math.min(remainingMs, this.#timeoutMs * 2 ** this.#timeouts));
  }

  async #open(timeoutMs: number): Promise<void> {
    try {
      const session = new WriteSession(await this.#ask(timeoutMs));
      this.#timeouts = 0;
      this.#askAtMs = 0;
      this.#forgetIdle();
      this.#sessions.add(session);
    } catch (thrown) {
      const error = attemptErrorFrom(thrown);
      if (error.reason === "deadline-exceeded") this.#timeouts++;
      // Writes do not wait for a new cluster version.
      const lacksVersion = error.facts.subject === LOW_CLUSTER_VERSION;
      if (passes(error) && !lacksVersion) throw error;
      // These errors do not show that the cluster refuses sessions.
      if (error.reason === "closed" || error.reason === "unauthenticated") throw error;
      this.#askAtMs = performance.now() + askAgainMs;
    }
  }

  #forgetIdle(): void {
    for (const session of this.#sessions) {
      if (session.isIdle) this.#sessions.delete(session);
    }
  }

  async #ask(timeoutMs: number): Promise<OpenSessionResponse> {
    const endpoints = this.#endpoints;
    const { endpoint, channel } = await endpoints.open(endpoints.forLeader(performance.now()), timeoutMs);
    const body = toBinary(OpenSessionRequestSchema, create(OpenSessionRequestSchema));
    try {
      const send = (): Promise<Uint8Array> =>
        channel.call(openPath, body, {
          timeoutMs,
          serverTimeoutMs: serverTimeoutMs(timeoutMs),
          requestId: nextRequestId(),
          canFailOver: endpoints.areSeveral,
        });
      const bytes = await this.#slowRequests.wait(endpoint, send, { isRepeatable: true, isSmall: true });
      const response = fromBinary(OpenSessionResponseSchema, bytes);
      endpoints.succeeded(endpoint);
      endpoints.observe(response.header);
      return response;
    } catch (thrown) {
      throw this.#failed(attemptErrorFrom(thrown), () => endpoints.failed(endpoint, performance.now()));
    }
  }

  /** A session whose response was lost is harmless, because no write uses it. */
  #failed(error: AttemptError, fail: () => void): AttemptError {
    if (error.endpointFailed && passes(error)) fail();
    this.#endpoints.observeError(error.facts);
    return error.notApplied();
  }
}
