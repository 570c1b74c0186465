import { create, fromBinary } from "@bufbuild/protobuf";
import { AttemptError, attemptErrorFrom } from "./attempt-error.ts";
import { invalidField, nameOf } from "./call-fields.ts";
import { encode } from "./encode.ts";
import { nextRequestId } from "./request-id.ts";
import type {
  Channel,
  Connect,
  LastRequest,
  ReplicaConnection,
  RequestOptions,
  StreamedAnswer,
  StreamOptions,
} from "./transport.ts";
import type { Auth } from "./types.ts";

/** A function that returns tokens is called again after this time, because Kubernetes replaces the mounted file. */
const tokenMaxAgeMs = 60_000;
const loginTimeoutMs = 5_000;
/** Includes the application's function for the secret, which may never return. */
const loginWaitMaxMs = 2 * loginTimeoutMs;

/** Connections whose requests identify the user. */
export function connectAs(auth: Auth, connect: Connect): Connect {
  const logins = new Logins(checkedAuth(auth));
  return (url, ...options) => new IdentifiedConnection(connect(url, ...options), logins);
}

/** A password from a missing environment variable is undefined. The errors never contain a secret. */
function checkedAuth(auth: unknown): Auth {
  if (typeof auth !== "object" || auth === null) {
    throw invalidField(
      "auth",
      `must be an object with user and password, or with token, not ${nameOf(auth)}`,
    );
  }
  const { user, password, token } = auth as Record<string, unknown>;
  if (token !== undefined || ("token" in auth && user === undefined)) {
    return { token: secretField(token, "auth.token") };
  }
  if (typeof user !== "string") throw invalidField("auth.user", `must be a string, not ${nameOf(user)}`);
  return { user, password: secretField(password, "auth.password") };
}

type Secret = string | (() => string | Promise<string>);

function secretField(value: unknown, field: string): Secret {
  if (typeof value === "string" || typeof value === "function") return value as Secret;
  throw invalidField(field, `must be a string or a function that returns one, not ${typeof value}`);
}

interface Login {
  /** The value of the header `authorization`. Undefined if the store has no access control. */
  readonly authorization: string | undefined;
  readonly renewAtMs: number;
}

type NextLogin = Pick<PromiseWithResolvers<Login>, "promise" | "resolve">;

/** The login of a client, which all its connections share. */
class Logins {
  readonly #auth: Auth;
  #current: Login | undefined;
  #next: NextLogin | undefined;
  /** The last login that a replica refused. */
  #refused: Login | undefined;

  constructor(auth: Auth) {
    this.#auth = auth;
  }

  /** The login, if it need not be renewed. */
  get current(): Login | undefined {
    return this.#current !== undefined && performance.now() < this.#current.renewAtMs
      ? this.#current
      : undefined;
  }

  /** Calls that need a login at the same time share it. */
  async get(channel: () => Promise<Channel>): Promise<Login> {
    const { current } = this;
    if (current !== undefined) return current;
    this.#next ??= this.#begin(channel);
    return this.#next.promise;
  }

  #begin(channel: () => Promise<Channel>): NextLogin {
    const next = Promise.withResolvers<Login>();
    const timer = setTimeout(() => {
      const message = `the login did not end within ${loginWaitMaxMs} ms`;
      next.reject(new AttemptError("deadline-exceeded", message, { applied: "no" }));
    }, loginWaitMaxMs);
    // The login may outlast its calls, and must not delay the end of the program. Browsers have no `unref`.
    timer.unref?.();
    this.#logIn(channel).then((login) => {
      this.#current = login;
      // After the deadline, calls may already wait for another login, which can be as slow.
      this.#next?.resolve(login);
    }, next.reject);
    const promise = next.promise.finally(() => {
      clearTimeout(timer);
      this.#next = undefined;
    });
    return { promise, resolve: next.resolve };
  }

  /** Returns false if this login can't be replaced by another one. */
  refused(login: Login | undefined): boolean {
    if (login !== undefined && login === this.#current) this.#current = undefined;
    const before = this.#refused;
    this.#refused = login;
    if (!("token" in this.#auth)) return true;
    // The function may return the same token again.
    const isSame = login !== before && login?.authorization === before?.authorization;
    return typeof this.#auth.token === "function" && !isSame;
  }

  async #logIn(channel: () => Promise<Channel>): Promise<Login> {
    const auth = this.#auth;
    if ("token" in auth) {
      const token = await given(auth.token, "auth.token");
      return { authorization: `Bearer ${token.trim()}`, renewAtMs: performance.now() + tokenMaxAgeMs };
    }
    const { AccessService, LoginRequestSchema, LoginResponseSchema } = await import(
      "@rstore/proto/rstore/v1/access"
    );
    const { user } = auth;
    const password = await given(auth.password, "auth.password");
    const body = encode(LoginRequestSchema, create(LoginRequestSchema, { user, password }));
    const path = `/${AccessService.typeName}/${AccessService.method.login.name}`;
    const options = {
      timeoutMs: loginTimeoutMs,
      serverTimeoutMs: loginTimeoutMs,
      requestId: nextRequestId(),
    };
    try {
      const bytes = await (await channel()).call(path, body, { ...options, traceParent: undefined });
      const { token, ttlMs } = fromBinary(LoginResponseSchema, bytes);
      return { authorization: `Bearer ${token}`, renewAtMs: performance.now() + Number(ttlMs) / 2 };
    } catch (thrown) {
      const error = attemptErrorFrom(thrown);
      // Without access control, and at replicas that are too old for it, everybody may call.
      const isOff = error.reason === "access-refused" || error.reason === "unimplemented";
      if (!isOff) throw error.notApplied();
      return { authorization: undefined, renewAtMs: performance.now() + tokenMaxAgeMs };
    }
  }
}

/** A token or password, which a function of the application may provide. Nothing was sent if that fails. */
async function given(secret: Secret, field: string): Promise<string> {
  try {
    const text: unknown = typeof secret === "string" ? secret : await secret();
    if (typeof text === "string") return text;
    throw new TypeError(`${field} must return a string, not ${typeof text}`);
  } catch (cause) {
    const message = cause instanceof Error ? cause.message : String(cause);
    throw new AttemptError("unauthenticated", message, { applied: "no", cause });
  }
}

class IdentifiedConnection implements ReplicaConnection {
  readonly #connection: ReplicaConnection;
  readonly #logins: Logins;
  /** The login of the last stream. */
  #streamLogin: Login | undefined;
  /** The calls of `open` that have a channel and wait for the login. */
  #waitingOpens = 0;

  constructor(connection: ReplicaConnection, logins: Logins) {
    this.#connection = connection;
    this.#logins = logins;
  }

  get inflight(): number {
    return this.#connection.inflight;
  }

  get ready(): Channel | undefined {
    const { ready } = this.#connection;
    return ready !== undefined && this.#logins.current !== undefined ? this.#identified(ready) : undefined;
  }

  get waitsForLogin(): boolean {
    return this.#waitingOpens > 0;
  }

  async open(): Promise<Channel> {
    const channel = await this.#connection.open();
    this.#waitingOpens++;
    await this.#logins.get(async () => channel).finally(() => this.#waitingOpens--);
    return this.#identified(channel);
  }

  #identified(channel: Channel): Channel {
    return { call: (path, body, options) => this.#call(channel, path, body, options) };
  }

  async #call(
    channel: Channel,
    path: string,
    body: Uint8Array,
    options: RequestOptions,
  ): Promise<Uint8Array> {
    const login = await this.#logins.get(async () => channel);
    try {
      return await channel.call(path, body, withLogin(options, login));
    } catch (thrown) {
      if (!isLoginProblem(thrown) || !this.#logins.refused(login)) throw thrown;
      // An idle socket does not keep the process running.
      const waiting = setInterval(() => {}, 60_000);
      const renewed = await this.#logins.get(async () => channel).finally(() => clearInterval(waiting));
      return channel.call(path, body, withLogin(options, renewed));
    }
  }

  async stream(path: string, body: Uint8Array, options: StreamOptions): Promise<StreamedAnswer> {
    const login = await this.#logins.get(() => this.#connection.open());
    this.#streamLogin = login;
    return this.#connection.stream(path, body, withLogin(options, login));
  }

  streamRefused(): boolean {
    return this.#logins.refused(this.#streamLogin);
  }

  endSilence(failure: string): void {
    this.#connection.endSilence(failure);
  }

  close(last: readonly LastRequest[] = []): void {
    const authorization = this.#logins.current?.authorization;
    this.#connection.close(
      authorization === undefined ? last : last.map((request) => ({ ...request, authorization })),
    );
  }
}

function withLogin<Options extends StreamOptions | RequestOptions>(
  options: Options,
  { authorization }: Login,
): Options {
  return authorization === undefined ? options : { ...options, authorization };
}

/** The login has ended, or access control was switched on. */
function isLoginProblem(thrown: unknown): boolean {
  return (
    thrown instanceof AttemptError &&
    thrown.reason === "unauthenticated" &&
    thrown.facts.subject !== "password"
  );
}
