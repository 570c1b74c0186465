import { create, fromBinary } from "@bufbuild/protobuf";
import { messageOf } from "@rstore/proto/words/is-error";
import { REQUEST_HEADERS_MAX_BYTES } from "@rstore/proto/words/limits";
import { WRONG_PASSWORD } from "@rstore/proto/words/subjects";
import { AttemptError, attemptErrorFrom, lateLogin } from "./attempt-error.ts";
import { invalidField, nameOf } from "./call-fields.ts";
import { encode } from "./encode.ts";
import { type LogIn, type Login, LoginRace, type OpenChannel } from "./login-race.ts";
import { nextRequestId } from "./request-id.ts";
import { serverTimeoutMs } from "./server-timeout.ts";
import type {
  Channel,
  CloseCause,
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
/** How long a login is used past its renewal if the function for the secret fails. Bounded, because a logout may throw, too. */
const graceMs = 300_000;
/** How long calls wait for that function if they can use the previous login. The shortest lease has 1.3 s for a renewal. */
const secretWaitMs = 500;
/** The delay before a function that has failed is called again, while the previous login is used. */
const secretRetryMs = 10_000;
const loginTimeoutMs = 5_000;
/** Common proxies limit a header to about this size by default. */
const tokenUsualMaxBytes = 8_000;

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

/** The login of a client, which all its connections share. */
class Logins {
  readonly #auth: Auth;
  #current: Login | undefined;
  /** The end of the time in which `#current` can be used without a renewal. */
  #graceEndsMs = 0;
  #race: LoginRace | undefined;
  /** The last refused login. Cleared when a new login is obtained. */
  #refused: Login | undefined;
  /** Logins that should have replaced a refused one, but have the same token. */
  readonly #unchanged = new WeakSet<Login>();

  constructor(auth: Auth) {
    this.#auth = auth;
  }

  /** The login, if it need not be renewed. */
  get current(): Login | undefined {
    return this.#current !== undefined && performance.now() < this.#current.renewAtMs
      ? this.#current
      : undefined;
  }

  /** The last login, even if its renewal is overdue. Undefined after it was refused. */
  get last(): Login | undefined {
    return this.#current;
  }

  /** The current login, or else the last one during its grace period. A newer secret ends that period. */
  get usable(): Login | undefined {
    return this.current ?? (performance.now() < this.#graceEndsMs ? this.#current : undefined);
  }

  /** False while calls use the previous login: the function does not delay them. */
  get waitsForSecret(): boolean {
    if (this.current !== undefined) return false;
    const secret = "token" in this.#auth ? this.#auth.token : this.#auth.password;
    return typeof secret === "function" && this.#race?.waitsForSecret === true;
  }

  /** Calls that need a login at the same time share it. */
  async get(connection: ReplicaConnection, channel: OpenChannel): Promise<Login> {
    const { current } = this;
    if (current !== undefined) return current;
    if (this.#race === undefined || this.#race.isOver) {
      const logIn = logInWith(this.#auth, () => {
        this.#graceEndsMs = 0;
      });
      this.#race = new LoginRace(logIn, (login) => {
        this.#current = login;
        // Access control may have been switched on. Calls without a login would then act as the user of the certificate.
        this.#graceEndsMs = login.authorization === undefined ? 0 : login.renewAtMs + graceMs;
        if (login.authorization === this.#refused?.authorization) this.#unchanged.add(login);
        this.#refused = undefined;
        // After the deadline, calls may already wait for another login, which can be as slow.
        this.#race?.resolve(login);
      });
    }
    const renewed = this.#race.join(connection, channel);
    return this.usable === undefined ? renewed : this.#renewedOrPrevious(renewed);
  }

  /** Locks and watches outlast a short outage of the service that the function for the secret calls. */
  #renewedOrPrevious(renewed: Promise<Login>): Promise<Login> {
    const { promise, resolve, reject } = Promise.withResolvers<Login>();
    const usePrevious = (): void => {
      const previous = this.current ?? this.#postponeRenewal();
      if (previous !== undefined) resolve(previous);
    };
    const timer = setTimeout(usePrevious, secretWaitMs);
    renewed.then(resolve, (error: unknown) => {
      usePrevious();
      reject(error);
    });
    return promise.finally(() => clearTimeout(timer));
  }

  #postponeRenewal(): Login | undefined {
    const { usable } = this;
    if (usable === undefined) return undefined;
    this.#current = { ...usable, renewAtMs: Math.min(performance.now() + secretRetryMs, this.#graceEndsMs) };
    return this.#current;
  }

  /** Discards a login if it caused this error. Returns whether another login may help. */
  renewAfter(login: Login, thrown: unknown): boolean {
    if (!isFaultOf(login, thrown)) return false;
    // A stream may have an older copy of the current token.
    if (login.authorization === this.#current?.authorization) this.#current = undefined;
    this.#refused = login;
    if (!("token" in this.#auth)) return true;
    const hasNoOtherToken = this.#unchanged.has(login) && performance.now() < login.renewAtMs;
    return typeof this.#auth.token === "function" && !hasNoOtherToken;
  }
}

/** Calls `onSecret` when the function for the secret has returned, whatever its result is. */
async function logInWith(auth: Auth, onSecret: () => void): Promise<LogIn> {
  if ("token" in auth) {
    const token = checkedToken(await given(auth.token, "auth.token", onSecret));
    return async () => ({
      authorization: `Bearer ${token}`,
      renewAtMs: performance.now() + tokenMaxAgeMs,
    });
  }
  const { AccessService, LoginRequestSchema, LoginResponseSchema } = await import(
    "@rstore/proto/rstore/v1/access"
  );
  const { user } = auth;
  const password = await given(auth.password, "auth.password", onSecret);
  const body = encode(LoginRequestSchema, create(LoginRequestSchema, { user, password }));
  const path = `/${AccessService.typeName}/${AccessService.method.login.name}`;
  return async (channel) => {
    const options = {
      timeoutMs: loginTimeoutMs,
      serverTimeoutMs: loginTimeoutMs,
      requestId: nextRequestId(),
    };
    try {
      const bytes = await (await channel()).call(path, body, { ...options, trace: undefined });
      const { token, ttlMs } = fromBinary(LoginResponseSchema, bytes);
      return { authorization: `Bearer ${token}`, renewAtMs: performance.now() + Number(ttlMs) / 2 };
    } catch (thrown) {
      const error = attemptErrorFrom(thrown);
      // Without access control, and at replicas that are too old for it, everybody may call.
      const isOff = error.reason === "access-refused" || error.reason === "unimplemented";
      if (!isOff) throw withPasswordHint(error.notApplied(), password);
      return { authorization: undefined, renewAtMs: performance.now() + tokenMaxAgeMs };
    }
  };
}

/** A password from a file often has these characters. They are not removed, because a password may contain them. */
function withPasswordHint(error: AttemptError, password: string): AttemptError {
  const { reason, applied, facts, endpointFailed, cause } = error;
  if (reason !== "unauthenticated" || facts.subject !== WRONG_PASSWORD) return error;
  const hasLineEnd = /[\r\n]$/.test(password);
  if (!hasLineEnd && !password.startsWith("\uFEFF")) return error;
  const extra = hasLineEnd ? "ends with a line break" : "begins with a byte-order mark";
  const message = `${error.message}; the password ${extra}, which counts as part of it`;
  return new AttemptError(reason, message, { applied, facts, endpointFailed, cause });
}

/** Both transports throw for a character that a header can't have, and the error of `fetch` shows the token. */
function checkedToken(text: string): string {
  const token = text.trim();
  if (token.length > REQUEST_HEADERS_MAX_BYTES) {
    const message = `the token has ${token.length} bytes, and a replica accepts ${REQUEST_HEADERS_MAX_BYTES} for all headers: use a token with fewer claims`;
    throw new AttemptError("unauthenticated", message, { applied: "no" });
  }
  if (/^[\t\x20-\x7e\x80-\xff]*$/.test(token)) return token;
  const message =
    "auth.token contains a line break or another character that HTTP does not allow: give one token and nothing else";
  throw new AttemptError("unauthenticated", message, { applied: "no" });
}

/** A token or password, which a function of the application may provide. Nothing was sent if that fails. */
async function given(secret: Secret, field: string, onSecret: () => void): Promise<string> {
  try {
    const text: unknown = typeof secret === "string" ? secret : await secret();
    onSecret();
    if (typeof text === "string") return text;
    throw new TypeError(`${field} must return a string, not ${typeof text}`);
  } catch (cause) {
    const message = messageOf(cause);
    throw new AttemptError("unauthenticated", message, { applied: "no", cause });
  }
}

class IdentifiedConnection implements ReplicaConnection {
  readonly #connection: ReplicaConnection;
  readonly #logins: Logins;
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

  get waitsForSecret(): boolean {
    return this.#logins.waitsForSecret;
  }

  async open(): Promise<Channel> {
    const channel = await this.#connection.open();
    this.#waitingOpens++;
    await this.#logins.get(this.#connection, async () => channel).finally(() => this.#waitingOpens--);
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
    const beganMs = performance.now();
    // The renewal may have become due since the channel was opened. The next call begins it.
    const login = this.#logins.usable;
    if (login !== undefined) {
      try {
        return await this.#callWith(login, channel, path, body, options);
      } catch (thrown) {
        if (!this.#logins.renewAfter(login, thrown)) throw withTokenSize(thrown, login);
      }
    }
    const renewed = await this.#logIn(channel, remainderOf(options, beganMs).timeoutMs);
    return this.#callWith(renewed, channel, path, body, remainderOf(options, beganMs)).catch((thrown) => {
      throw withTokenSize(thrown, renewed);
    });
  }

  #callWith(
    login: Login,
    channel: Channel,
    path: string,
    body: Uint8Array,
    options: RequestOptions,
  ): Promise<Uint8Array> {
    const response = channel.call(path, body, withLogin(options, login));
    if (login.authorization !== undefined) return response;
    return response.then((bytes) => {
      options.onWithoutLogin?.((error) => this.#logins.renewAfter(login, error));
      return bytes;
    });
  }

  /** Waits for a login during a call. The timer keeps the process running while the socket is idle. */
  #logIn(channel: Channel, timeoutMs: number): Promise<Login> {
    const { promise, resolve, reject } = Promise.withResolvers<Login>();
    const timer = setTimeout(() => {
      reject(lateLogin(this));
    }, timeoutMs);
    this.#logins.get(this.#connection, async () => channel).then(resolve, reject);
    return promise.finally(() => clearTimeout(timer));
  }

  async stream(path: string, body: Uint8Array, options: StreamOptions): Promise<StreamedAnswer> {
    const { canFailOver = false } = options;
    // A stream uses one connection at a time. A member that is cut off must fail the login, so that the stream moves on.
    const login = await this.#logins.get(this.#connection, async () => {
      const channel = await this.#connection.open();
      return { call: (path, body, given) => channel.call(path, body, { ...given, canFailOver }) };
    });
    const answer = await this.#connection.stream(path, body, withLogin(options, login)).catch((thrown) => {
      throw withTokenSize(thrown, login);
    });
    return { ...answer, renewLogin: (error) => this.#logins.renewAfter(login, error) };
  }

  endSilence(failure: string): void {
    this.#connection.endSilence(failure);
  }

  close(last: readonly LastRequest[] = [], cause?: CloseCause): Promise<void> {
    const authorization = this.#logins.last?.authorization;
    return this.#connection.close(
      authorization === undefined ? last : last.map((request) => ({ ...request, authorization })),
      cause,
    );
  }
}

function withLogin<Options extends StreamOptions | RequestOptions>(
  options: Options,
  { authorization }: Login,
): Options {
  return authorization === undefined ? options : { ...options, authorization };
}

/** Replicas and proxies may drop a request with too large headers without a response, which looks like an outage. */
function withTokenSize(thrown: unknown, login: Login): unknown {
  if (!(thrown instanceof AttemptError) || thrown.reason !== "unavailable") return thrown;
  const bytes = login.authorization?.slice("Bearer ".length).length ?? 0;
  if (bytes <= tokenUsualMaxBytes) return thrown;
  const { reason, applied, facts, endpointFailed, cause } = thrown;
  const message = `${thrown.message}; the token has ${bytes} bytes, which may be too long for the replica or a proxy`;
  return new AttemptError(reason, message, { applied, facts, endpointFailed, cause });
}

/** The options for another request of a call that began at `beganMs`. */
function remainderOf(options: RequestOptions, beganMs: number): RequestOptions {
  const timeoutMs = Math.max(1, options.timeoutMs - (performance.now() - beganMs));
  return { ...options, timeoutMs, serverTimeoutMs: serverTimeoutMs(timeoutMs) };
}

/** Whether the login has ended, or is missing because access control was switched on after the client found it off. */
function isFaultOf(login: Login, thrown: unknown): boolean {
  if (!(thrown instanceof AttemptError)) return false;
  // A replica judges a request without a login by the client's certificate.
  if (thrown.reason === "permission-denied") return login.authorization === undefined;
  return thrown.reason === "unauthenticated" && thrown.facts.subject !== WRONG_PASSWORD;
}
