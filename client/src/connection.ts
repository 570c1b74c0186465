import { clientClosed, closedError } from "./close-cause.ts";
import { Congestion } from "./congestion.ts";
import { type ConnectionOptions, defaultConnectionOptions, Session } from "./session.ts";
import type {
  CloseCause,
  Connect,
  LastRequest,
  ReplicaConnection,
  StreamedAnswer,
  StreamOptions,
} from "./transport.ts";

/** Streams stay open for a long time, so their connections are checked less often. */
const streamPingIntervalMs = 1_000;

/** Creates HTTP/2 connections to replicas. */
export function connectWith(options: Partial<ConnectionOptions> = {}): Connect {
  const congestion = new Congestion();
  return (url, onSilent) => new Connection(url, { congestion, ...options }, onSilent);
}

/**
 * Connects to the client port of a replica over HTTP/2. It opens a connection when a call needs one, and replaces it if
 * it is closed or does not answer, because a replica may stop while a connection is idle.
 */
export class Connection implements ReplicaConnection {
  readonly url: string;
  readonly #options: ConnectionOptions;
  readonly #onSilent: () => void;
  /** The connection for new calls. */
  #session: Session | undefined;
  /**
   * A connection that has not opened in time, and goes on connecting in case the replica is far away. A longer timeout
   * would instead delay callers at a replica that is down, and the next attempt when the replica is back.
   */
  #late: Session | undefined;
  /** Includes replaced connections that still have calls in progress. */
  readonly #sessions = new Set<Session>();
  /** Streams use a separate connection, so that their data does not delay calls. */
  #streams: Connection | undefined;
  /** Takes urgent calls while their usual connection has a backlog. */
  #bypass: Connection | undefined;
  #closeCause: CloseCause | undefined;

  /** For `onSilent` see {@link SessionEvents}. */
  constructor(url: string, options: Partial<ConnectionOptions> = {}, onSilent: () => void = () => {}) {
    this.url = url;
    this.#onSilent = onSilent;
    this.#options = { ...defaultConnectionOptions, ...options };
  }

  /** The number of calls in progress. */
  get inflight(): number {
    let inflight = this.#bypass?.inflight ?? 0;
    for (const session of this.#sessions) inflight += session.inflight;
    return inflight;
  }

  /** The session, if it can take a call immediately. */
  get ready(): Session | undefined {
    return this.#session?.ready === true ? this.#session : undefined;
  }

  /**
   * Returns a session that answers. A session that was idle for long is checked first, and replaced if it does not
   * answer.
   */
  async open(): Promise<Session> {
    const present = this.#session;
    if (present?.usable === true) {
      await present.opened;
      if (present.ready || (await present.answersPing())) return present;
      present.retire();
    }
    const session = this.#session?.usable === true ? this.#session : this.#connect();
    await session.opened;
    return session;
  }

  /** Returns a session with room for a call, instead of the present one, which is full. */
  openAnother(): Promise<Session> {
    this.#session = [...this.#sessions].find(({ usable, isFull }) => usable && !isFull);
    return this.open();
  }

  /** Fails all calls in progress if the replica does not answer. */
  endSilence(failure: string): void {
    for (const session of this.#sessions) session.endSilence(failure);
    this.#bypass?.endSilence(failure);
  }

  async stream(path: string, body: Uint8Array, options: StreamOptions): Promise<StreamedAnswer> {
    if (this.#closeCause !== undefined) throw closedError(this.#closeCause);
    this.#streams ??= new Connection(this.url, {
      ...this.#options,
      contentType: "application/connect+proto",
      pingIntervalMs: streamPingIntervalMs,
    });
    let session = await this.#streams.open();
    // Streams may stay open for ever. A new session helps unless the server accepts no streams at all.
    while (session.isFull && session.inflight > 0) session = await this.#streams.openAnother();
    return session.stream(path, body, options);
  }

  async close(last: readonly LastRequest[] = [], cause: CloseCause = clientClosed): Promise<void> {
    this.#closeCause = cause;
    const taker = last.length === 0 ? undefined : this.ready;
    let farewell: Promise<void> | undefined;
    for (const session of this.#sessions) {
      if (session === taker) farewell = session.farewell(last);
      else session.destroy(cause.text);
    }
    await Promise.all([farewell, this.#streams?.close([], cause), this.#bypass?.close([], cause)]);
  }

  #connect(): Session {
    if (this.#closeCause !== undefined) throw closedError(this.#closeCause);
    const session: Session = new Session(this.url, this.#options, {
      onSilent: this.#onSilent,
      onLate: () => {
        this.#late ??= session;
        return this.#late === session;
      },
      onLateOpen: () => this.#adopt(session),
      openBypass: () => this.#openBypass(),
      onClose: () => {
        if (this.#late === session) this.#late = undefined;
        this.#sessions.delete(session);
      },
    });
    this.#sessions.add(session);
    this.#session = session;
    return session;
  }

  async #openBypass(): Promise<Session> {
    if (this.#closeCause !== undefined) throw closedError(this.#closeCause);
    this.#bypass ??= new Connection(this.url, this.#options, this.#onSilent);
    return this.#bypass.open();
  }

  /** Takes a connection that has opened late, unless a newer one is open. Callers that wait for a newer one retry. */
  #adopt(late: Session): void {
    this.#late = undefined;
    const newer = this.#session?.usable === true && this.#session !== late ? this.#session : undefined;
    if (newer?.isOpen === true) {
      late.retire();
      return;
    }
    this.#session = late;
    newer?.stopConnecting();
  }
}
