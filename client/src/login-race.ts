import { AttemptError, lateLogin } from "./attempt-error.ts";
import type { Channel, ReplicaConnection } from "./transport.ts";

/** A replica gets this much time before the login is also sent to the next one. */
const headStartMs = 500;
/** Includes the application's function for the secret, which may never return. */
const raceMaxMs = 10_000;

export interface Login {
  /** The value of the header `authorization`. Undefined if the store has no access control. */
  readonly authorization: string | undefined;
  readonly renewAtMs: number;
}

export type OpenChannel = () => Promise<Channel>;

/** Logs in at one replica, with a secret that is already known. */
export type LogIn = (channel: OpenChannel) => Promise<Login>;

interface Waiter extends PromiseWithResolvers<Login> {
  readonly channel: OpenChannel;
}

/**
 * One login for all connections that wait for it. It is sent to their replicas one after another until one answers: a
 * member that is cut off from the majority can't judge a new password.
 */
export class LoginRace {
  readonly #onLogin: (login: Login) => void;
  readonly #waiters = new Map<ReplicaConnection, Waiter>();
  readonly #unasked: ReplicaConnection[] = [];
  readonly #deadline: ReturnType<typeof setTimeout>;
  #headStart: ReturnType<typeof setTimeout> | undefined;
  #logIn: LogIn | undefined;
  #isOver = false;
  #hasLogin = false;

  /** `onLogin` also gets a login that arrives after the deadline. */
  constructor(logIn: Promise<LogIn>, onLogin: (login: Login) => void) {
    this.#onLogin = onLogin;
    this.#deadline = backgroundTimer(raceMaxMs, () => {
      this.#reject(lateLogin(this, `the login did not end within ${raceMaxMs} ms`));
    });
    logIn.then(
      (known) => {
        this.#logIn = known;
        this.#askNext();
      },
      (error: unknown) => this.#reject(error),
    );
  }

  get isOver(): boolean {
    return this.#isOver;
  }

  get waitsForSecret(): boolean {
    return !this.#isOver && this.#logIn === undefined;
  }

  join(connection: ReplicaConnection, channel: OpenChannel): Promise<Login> {
    let waiter = this.#waiters.get(connection);
    if (waiter === undefined) {
      waiter = { ...Promise.withResolvers<Login>(), channel };
      this.#waiters.set(connection, waiter);
      this.#unasked.push(connection);
      if (this.#headStart === undefined) this.#askNext();
    }
    return waiter.promise;
  }

  resolve(login: Login): void {
    this.#end();
    for (const waiter of this.#waiters.values()) waiter.resolve(login);
  }

  #reject(error: unknown): void {
    this.#end();
    for (const waiter of this.#waiters.values()) waiter.reject(error);
  }

  #end(): void {
    this.#isOver = true;
    clearTimeout(this.#deadline);
    clearTimeout(this.#headStart);
  }

  #askNext(): void {
    clearTimeout(this.#headStart);
    this.#headStart = undefined;
    if (this.#logIn === undefined) return;
    const connection = this.#unasked.shift();
    if (connection === undefined) return;
    const waiter = this.#waiters.get(connection)!;
    if (!this.#isOver) this.#headStart = backgroundTimer(headStartMs, () => this.#askNext());
    this.#logIn(waiter.channel).then(
      (login) => {
        if (this.#hasLogin) return;
        this.#hasLogin = true;
        // Calls take the connection that opens first, which should be the one that has answered.
        waiter.resolve(login);
        this.resolve(login);
        this.#onLogin(login);
      },
      (error: unknown) => {
        if (this.#isOver) return;
        const isRefused = error instanceof AttemptError && error.reason === "unauthenticated";
        if (isRefused || this.#waiters.size === 1) return this.#reject(error);
        this.#waiters.delete(connection);
        waiter.reject(error);
        this.#askNext();
      },
    );
  }
}

/** A login may outlast its calls, and must not delay the end of the program. Browsers have no `unref`. */
function backgroundTimer(afterMs: number, run: () => void): ReturnType<typeof setTimeout> {
  const timer = setTimeout(run, afterMs);
  timer.unref?.();
  return timer;
}
