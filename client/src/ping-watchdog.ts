import { Backlog } from "./backlog.ts";
import type { Congestion } from "./congestion.ts";

export interface PingOptions {
  /** A ping is sent when calls are in progress and nothing has arrived for this time. */
  readonly pingIntervalMs: number;
  /** The connection is closed after this many intervals without an answer to the ping. */
  readonly pingMaxMissed: number;
  /** A connection that was silent for this time is checked with a ping before it takes a call. */
  readonly silenceMaxMs: number;
  /** Shared by the connections of a client. */
  readonly congestion?: Congestion;
}

interface WatchedConnection {
  readonly sendPing: (answered: () => void) => void;
  /** Calls are in progress, and the replica has not answered a ping for a short time. */
  readonly onSilent: () => void;
  /** The replica has been silent for too many intervals. The connection must be closed. */
  readonly onDead: () => void;
  /** Called after each interval in which small messages have waited behind large ones. */
  readonly onBacklog: () => void;
}

/** A connection is suspect if a ping takes longer than this. */
const pongUsualMs = 100;

/** Uses pings to detect that a connection is silent, is dead or has a backlog. */
export class PingWatchdog {
  readonly #options: PingOptions;
  readonly #connection: WatchedConnection;
  readonly #backlog = new Backlog((answered) => this.#sendPing(answered));
  #hasCalls = false;
  /** Pings get this much more time. It stays 0 for a connection that has opened quickly. */
  #roundTripMs = 0;
  #heard = false;
  #heardMs = 0;
  /** Reads of the socket in this interval, less the answers to pings. */
  #dataReads = 0;
  /** A call or ping got no answer in time, and nothing has arrived since it was sent. */
  #doubted = false;
  #pingsMissed = 0;
  /** Resolves to whether the present ping is answered in time. */
  #pong: Promise<boolean> | undefined;
  #timer: NodeJS.Timeout | undefined;

  constructor(options: PingOptions, connection: WatchedConnection) {
    this.#options = options;
    this.#connection = connection;
  }

  get isDoubted(): boolean {
    return this.#doubted;
  }

  /** Data has arrived recently, and no call or ping has gone unanswered since. */
  get isResponsive(): boolean {
    return !this.#doubted && performance.now() - this.#heardMs < this.#options.silenceMaxMs;
  }

  get hasBacklog(): boolean {
    return this.#backlog.exists;
  }

  /** The opening may have been slow for another reason than distance, so its time counts only until a ping is answered. */
  opened(openingMs: number): void {
    if (openingMs <= this.#options.pingIntervalMs) return;
    this.#roundTripMs = openingMs;
    this.#sendPing(() => {});
  }

  /** To be called when a call begins on an idle connection. */
  becomeBusy(): void {
    this.#hasCalls = true;
    this.#heard = false;
    this.#pingsMissed = 0;
    if (this.#timer !== undefined) this.#timer.refresh();
    else this.#timer = setInterval(() => this.#checkAlive(), this.#options.pingIntervalMs).unref();
  }

  /** The timer runs until its next check, so that consecutive calls reuse it. */
  becomeIdle(): void {
    this.#hasCalls = false;
    this.#backlog.clear();
  }

  /** To be called for each read of the socket. */
  hear(): void {
    this.#heard = true;
    this.#dataReads++;
    this.#heardMs = performance.now();
    this.#doubted = false;
  }

  callTimedOut(beganMs: number): void {
    if (this.#heardMs < beganMs) this.#doubted = true;
  }

  /** Resolves to whether the replica answers in time. Callers share a ping until it is answered. */
  ping(): Promise<boolean> {
    this.#pong ??= new Promise((resolve) => {
      const timer = setTimeout(
        () => resolve(false),
        this.#options.pingIntervalMs + this.#roundTripMs,
      ).unref();
      const doubt = setTimeout(() => this.#doubt(), pongUsualMs + this.#roundTripMs).unref();
      this.#sendPing(() => {
        clearTimeout(timer);
        clearTimeout(doubt);
        this.#pong = undefined;
        resolve(true);
      });
    });
    return this.#pong;
  }

  stop(): void {
    clearInterval(this.#timer);
  }

  #sendPing(answered: () => void): void {
    const sentMs = performance.now();
    this.#connection.sendPing(() => {
      this.#dataReads--;
      this.#roundTripMs = Math.min(this.#roundTripMs, performance.now() - sentMs);
      answered();
    });
  }

  #doubt(): void {
    this.#doubted = true;
    if (this.#hasCalls) this.#connection.onSilent();
  }

  /**
   * A suspended or isolated replica neither answers nor closes the connection. This counts intervals instead of time,
   * so that a pause of this process is not taken for a pause of the replica.
   */
  #checkAlive(): void {
    if (!this.#hasCalls) {
      clearInterval(this.#timer);
      this.#timer = undefined;
      return;
    }
    const { pingMaxMissed, pingIntervalMs, congestion } = this.#options;
    const roundTripIntervals = Math.floor(this.#roundTripMs / pingIntervalMs);
    if (this.#heard) {
      if (this.#dataReads > 0) this.#checkBacklog(roundTripIntervals);
      this.#dataReads = 0;
      this.#heard = false;
      this.#pingsMissed = 0;
      return;
    }
    const graceIntervals = (congestion?.graceMs ?? 0) / pingIntervalMs;
    if (this.#pingsMissed >= pingMaxMissed + roundTripIntervals + graceIntervals) {
      this.#connection.onDead();
      return;
    }
    if (this.#pingsMissed === 0) {
      // An earlier ping may still be unanswered, although data arrived after it. No second one is sent then.
      if (this.#pong === undefined) void this.ping();
      else this.#doubt();
    }
    this.#pingsMissed++;
  }

  #checkBacklog(roundTripIntervals: number): void {
    this.#backlog.check(roundTripIntervals);
    if (!this.#backlog.exists) return;
    if (this.#backlog.isLasting(roundTripIntervals)) this.#options.congestion?.observe();
    this.#connection.onBacklog();
  }
}
