import { setTimeout as pause } from "node:timers/promises";
import type { MessageInitShape } from "@bufbuild/protobuf";
import { type Client, Code, ConnectError, createClient, type Transport } from "@connectrpc/connect";
import { createGrpcTransport } from "@connectrpc/connect-node";
import {
  Auth,
  KV,
  Lease,
  Maintenance,
  Watch,
  type WatchRequestSchema,
  type WatchResponse,
} from "@rstore/proto/etcd/rpc";
import { connectionFailure } from "@rstore/proto/words/connection-failure";
import { maskedAddress } from "../../masked-address.ts";
import { printable } from "../encoding.ts";
import { CliError, exitCodes } from "../exit-codes.ts";
import { EtcdSession } from "./etcd-session.ts";
import { type EtcdTlsFiles, etcdTls } from "./etcd-tls.ts";

export interface EtcdOptions extends EtcdTlsFiles {
  /** Separated by commas, with or without a scheme. */
  readonly endpoints: string;
  /** `name:password`. */
  readonly user: string | undefined;
  /** Only keys with this prefix are imported. */
  readonly prefix: Uint8Array;
  /**
   * The value of `--timeout`. It has two uses:
   * - Until etcd has answered once, a failed call is retried for this long. Later calls are retried for `patienceMs`.
   * - Even the last attempt of a call waits this long for its response, or `attemptMaxMs` if that is shorter.
   */
  readonly timeoutMs: number;
}

/** Calls are retried for this long after the first successful one. */
const patienceMs = 60_000;
/** An attempt times out after this time, unless large responses are arriving. */
const attemptMaxMs = 30_000;
/** An attempt times out after this time in any case. */
const transferMaxMs = 30 * 60_000;
const retryMs = 250;
/** Bounds the memory for one response. */
const answerMaxBytes = 64 * 1024 * 1024;

/** etcd has compacted the requested revision. */
export class CompactedError extends Error {}

/** The response exceeds `answerMaxBytes`. */
export class AnswerTooLargeError extends Error {}

interface Answer {
  readonly header?: { readonly clusterId: bigint } | undefined;
}

export interface CallOptions {
  readonly timeoutMs: number;
  readonly signal: AbortSignal;
}

interface Member {
  readonly url: string;
  readonly session: EtcdSession;
  readonly transport: Transport;
}

/** Calls an etcd cluster. A failed call is retried at the next endpoint. */
export class EtcdClient {
  readonly #members: readonly Member[];
  readonly #user: { readonly name: string; readonly password: string } | undefined;
  readonly #options: EtcdOptions;
  #at = 0;
  /** The endpoint of the last watch. */
  #watched: Member | undefined;
  /** Ends the last watch. */
  #watchEnding: AbortController | undefined;
  /** Undefined: a login is needed. Empty: etcd has no access control. */
  #token: string | undefined;
  #login: Promise<void> | undefined;
  #hasAnswered = false;
  #isClosed = false;
  #clusterId: bigint | undefined;

  constructor(options: EtcdOptions) {
    const { user } = options;
    this.#options = options;
    this.#members = this.#connect(options);
    if (user === undefined) return;
    const colon = user.indexOf(":");
    if (colon < 1) throw new CliError(exitCodes.usage, "--etcd-user: give name:password");
    this.#user = { name: user.slice(0, colon), password: user.slice(colon + 1) };
  }

  #connect(options: EtcdOptions): readonly Member[] {
    const tls = etcdTls(options);
    const urls = urlsFrom(options.endpoints, Object.keys(tls).length > 0 ? "https" : "http");
    return urls.map((url) => {
      const session = new EtcdSession(url, tls);
      const transport = createGrpcTransport({
        baseUrl: url,
        sessionManager: session,
        readMaxBytes: answerMaxBytes,
        acceptCompression: [],
        interceptors: [
          (next) => (request) => {
            if (this.#token) request.header.set("token", this.#token);
            return next(request);
          },
        ],
      });
      return { url, session, transport };
    });
  }

  get kv(): Client<typeof KV> {
    return createClient(KV, this.#member.transport);
  }

  get lease(): Client<typeof Lease> {
    return createClient(Lease, this.#member.transport);
  }

  /** The id of the etcd cluster that answered first. */
  get clusterId(): bigint | undefined {
    return this.#clusterId;
  }

  get #member(): Member {
    return this.#members[this.#at]!;
  }

  /** Retries a read until an endpoint answers it, or the deadline has passed and each endpoint was tried. */
  async call<T extends Answer>(read: (options: CallOptions) => Promise<T>): Promise<T> {
    let endMs = performance.now() + (this.#hasAnswered ? patienceMs : this.#options.timeoutMs);
    for (let attempt = 1; ; attempt++) {
      const member = this.#member;
      try {
        await this.#maybeAuthenticate();
        // The timeout of a shorter last attempt would hide why the others have failed.
        const leftMs = Math.max(this.#options.timeoutMs, endMs - performance.now());
        const answer = await attemptAt(member, Math.min(leftMs, attemptMaxMs), read, () => {
          // A long transfer leaves time for retries. Only the first one does, so that they end.
          if (attempt === 1) endMs = performance.now() + patienceMs;
        });
        this.#hasAnswered = true;
        this.#checkCluster(member, answer);
        return answer;
      } catch (error) {
        await this.#recover(error, member, endMs, attempt < this.#members.length);
      }
    }
  }

  /**
   * Whether etcd has found that its members have different data. Returns false if the status can't be read, because some
   * versions of etcd show it only to root.
   */
  async hasCorruptAlarm(): Promise<boolean> {
    const maintenance = createClient(Maintenance, this.#member.transport);
    const timeoutMs = Math.min(this.#options.timeoutMs, attemptMaxMs);
    return attemptAt(this.#member, timeoutMs, (options) => maintenance.status({}, options)).then(
      ({ errors }) => errors.some((error) => /alarm:\s*CORRUPT/.test(error)),
      () => false,
    );
  }

  /** Returns a function that tells whether large responses have been arriving at any endpoint since its last call. */
  trafficMeter(): () => boolean {
    const meters = this.#members.map(({ session }) => session.trafficMeter());
    return () => meters.map((isBusy) => isBusy()).includes(true);
  }

  /** Resolves when a failed watch may be retried. Rejects if a retry is useless. */
  recover(thrown: unknown, endMs: number): Promise<void> {
    return this.#recover(thrown, this.#watched ?? this.#member, endMs);
  }

  async #recover(thrown: unknown, failed: Member, endMs: number, hasUntried = false): Promise<void> {
    if (!(thrown instanceof ConnectError) || this.#isClosed) throw thrown;
    const { code, rawMessage } = thrown;
    if (code === Code.OutOfRange && rawMessage.includes("compacted")) throw new CompactedError(rawMessage);
    if (code === Code.ResourceExhausted && rawMessage.includes("readMaxBytes"))
      throw new AnswerTooLargeError(rawMessage);
    // After a failed connection, try the endpoints that are left. Only an error of the connection has a `cause`.
    const isSkipped = hasUntried && thrown.cause instanceof Error;
    if (!isSkipped && !this.#needsLogin(thrown) && !this.#isPassing(thrown))
      throw this.#refused(failed, thrown);
    if (!hasUntried && performance.now() + retryMs > endMs) throw this.#refused(failed, thrown);
    this.#token = undefined;
    // Calls that fail together advance once. Otherwise they could arrive at the failed endpoint again.
    if (failed === this.#member) this.#at = (this.#at + 1) % this.#members.length;
    // A member with a stalled disk fails reads, but keeps its watches open and sends them no changes.
    if (this.#watched !== this.#member) {
      this.#watchEnding?.abort(new ConnectError(problemOf(thrown), Code.Unavailable));
    }
    await pause(retryMs);
    if (this.#isClosed) throw thrown;
  }

  /** Whether a new login may solve the error. */
  #needsLogin({ code, rawMessage }: ConnectError): boolean {
    if (this.#user === undefined) return false;
    // etcd checks a call without a token against the user that the client certificate names.
    if (denied.test(rawMessage)) return !this.#token;
    return code === Code.Unauthenticated || staleLogin.test(rawMessage);
  }

  /** Whether a retry may solve the error. */
  #isPassing(error: ConnectError): boolean {
    if (passing.has(error.code) || ofOneMember.test(problemOf(error))) return true;
    // A proxy reports a lost etcd by these codes. Before the first answer they mean a wrong port or certificate.
    return this.#hasAnswered && (error.code === Code.Internal || error.code === Code.Unknown);
  }

  #refused({ url }: Member, error: ConnectError): CliError {
    const reason = problemOf(error);
    const hints: Advice = [
      [denied, deniedAdvice(this.#user?.name, this.#options)],
      ...(this.#user?.password.includes(":") ? colonAdvice : []),
      ...advice,
      ...(this.#hasAnswered ? [] : addressAdvice(url)),
    ];
    const hint = hints.find(([pattern]) => pattern.test(reason))?.[1] ?? "";
    const code = this.#isPassing(error) ? exitCodes.unavailable : exitCodes.error;
    return new CliError(code, `etcd at ${url}: ${reason}${hint}`);
  }

  /** One watch stream at the current endpoint. It fails when calls move to another endpoint, and does not reconnect. */
  async *watch(
    requests: AsyncIterable<MessageInitShape<typeof WatchRequestSchema>>,
    signal: AbortSignal,
  ): AsyncGenerator<WatchResponse, void, undefined> {
    const member = this.#member;
    this.#watched = member;
    this.#watchEnding = new AbortController();
    const ending = AbortSignal.any([signal, this.#watchEnding.signal]);
    await this.#maybeAuthenticate();
    // Without this, a watch at a member without a leader stays open and silent.
    const headers = { hasleader: "true" };
    const responses = createClient(Watch, member.transport).watch(requests, { signal: ending, headers });
    for await (const response of responses) {
      this.#checkCluster(member, response);
      yield response;
    }
  }

  /** Revisions of different clusters are unrelated. Some answers of etcd's gRPC proxy name no cluster. */
  #checkCluster({ url }: Member, { header }: Answer): void {
    if (header === undefined || header.clusterId === 0n) return;
    this.#clusterId ??= header.clusterId;
    if (header.clusterId === this.#clusterId) return;
    const message = `etcd at ${url} belongs to cluster ${header.clusterId.toString(16)}, but the import began with cluster ${this.#clusterId.toString(16)}: give only addresses of one etcd, and don't redirect them during the import`;
    throw new CliError(exitCodes.error, message);
  }

  /** Pending calls fail without a retry, which would open a new connection. */
  close(): void {
    this.#isClosed = true;
    for (const { session } of this.#members) session.close();
  }

  /** Concurrent calls share one login, which costs etcd a password hash. */
  async #maybeAuthenticate(): Promise<void> {
    if (this.#user === undefined || this.#token !== undefined) return;
    this.#login ??= this.#authenticate().finally(() => {
      this.#login = undefined;
    });
    await this.#login;
  }

  async #authenticate(): Promise<void> {
    const auth = createClient(Auth, this.#member.transport);
    const logIn = (options: CallOptions) => auth.authenticate(this.#user!, options);
    const timeoutMs = Math.min(this.#options.timeoutMs, transferMaxMs);
    try {
      this.#token = (await attemptAt(this.#member, timeoutMs, logIn)).token;
    } catch (error) {
      if (!ConnectError.from(error).rawMessage.includes("authentication is not enabled")) throw error;
      // As etcdctl does, continue without a token.
      this.#token = "";
    }
  }
}

/**
 * Makes one call. On a slow link its response may be large, or wait behind large ones, so the timeout begins again while
 * such responses arrive.
 */
async function attemptAt<T>(
  { session }: Member,
  timeoutMs: number,
  call: (options: CallOptions) => Promise<T>,
  onProlonged?: () => void,
): Promise<T> {
  const ending = new AbortController();
  const isBusy = session.trafficMeter();
  const timer = setInterval(() => {
    if (isBusy()) onProlonged?.();
    else ending.abort(new ConnectError("the operation timed out", Code.DeadlineExceeded));
  }, timeoutMs);
  try {
    return await call({ timeoutMs: transferMaxMs, signal: ending.signal });
  } finally {
    clearInterval(timer);
  }
}

/** Says why a call failed, in the words of etcd or for a failed connection in those of the command line. */
export function problemOf(thrown: unknown): string {
  const { cause, rawMessage } = ConnectError.from(thrown);
  if (!(cause instanceof Error)) return rawMessage;
  // Node.js wraps the error of a failed connection for each call that waited for it.
  if ("code" in cause && cause.code === "ERR_HTTP2_STREAM_CANCEL" && cause.cause)
    return problemOf(cause.cause);
  // TLS 1.2 has one alert for a missing client certificate and for no common cipher suite.
  if (/alert handshake failure/.test(cause.message)) return "it refuses the TLS handshake";
  // Go sends this alert for both ends of the validity period.
  if (/alert certificate expired/.test(cause.message))
    return "it refuses the client certificate, which has expired or is not valid yet by the clock of the etcd";
  return connectionFailure(cause);
}

/** What to do, by the reason. */
type Advice = readonly (readonly [RegExp, string])[];

const advice: Advice = [
  [/user name is empty/, ": give a user of the etcd by --etcd-user"],
  [/trusted authority/, ": name the file of its authority by --etcd-cacert"],
  [
    /refuses the TLS handshake/,
    ": if it requires a certificate from its clients, give one by --etcd-cert and --etcd-key. The log of the etcd has the reason",
  ],
  [
    /from its clients/,
    ": give one by --etcd-cert and --etcd-key. It must permit client authentication, and its file must include any intermediate certificates",
  ],
];

/** etcdctl allows a colon in a user name if it gets `--password`. `--etcd-user` always splits at the first colon. */
const colonAdvice: Advice = [
  [
    /authentication failed/,
    ": in --etcd-user, the name ends at the first colon. If the user's name has a colon, give another user, or the user's certificate by --etcd-cert",
  ],
];

const denied = /permission denied$/;

/** etcd prefers the user of a login to that of a certificate. It also denies a common name that is no user. */
function deniedAdvice(name: string | undefined, { cert, prefix }: EtcdOptions): string {
  const keys = prefix.length === 0 ? "" : ` that begin with "${printable(prefix, "utf8")}"`;
  const part = prefix.length === 0 ? ". To import only a part of the keys, give a --prefix" : "";
  if (name !== undefined) {
    return `: the user "${name}" may not read all keys${keys}. Grant that right in the etcd, or give another --etcd-user${part}`;
  }
  if (cert !== undefined) {
    return `: the etcd takes the user from the common name of --etcd-cert. The certificate has none, or that user does not exist or may not read all keys${keys}. Give a user with that right by --etcd-user or another certificate${part}`;
  }
  return `: give a user that may read all keys${keys} by --etcd-user${part}`;
}

/** Only for an etcd that has never answered. An etcd that stops causes the same errors. */
const addressAdvice = (url: string): Advice => [
  [
    /stream closed|connection was closed|ECONNRESET|EPIPE/,
    url.startsWith("https:")
      ? ": it may refuse the client certificate, such as a revoked one: see the log of the etcd. Otherwise check that the port serves gRPC"
      : ": if it expects TLS, give its address with https://. Otherwise check that the port serves gRPC",
  ],
  [/ENOTFOUND/, ": give the host of a member, as in `etcdctl member list`. SRV records are not read"],
  [/before secure TLS connection/, ": if it does not use TLS, give its address with http://"],
  [/^(Protocol error|HTTP 404)$/, ": give the port for its clients that serves gRPC, usually 2379"],
];

/** A JWT becomes invalid at each change of users or roles, and access control can be enabled at any time. */
const staleLogin = /revision (of auth store|in header) is old|user name is empty/;

/** Errors that another member may not have, although their codes are not `passing`. */
const ofOneMember = /not supported for learner|E(HOST|NET)UNREACH/;

/** Codes of errors that a retry may solve. */
const passing: ReadonlySet<Code> = new Set([
  Code.Unavailable,
  Code.DeadlineExceeded,
  Code.Aborted,
  Code.Canceled,
]);

const etcdPort = 2379;

function urlsFrom(endpoints: string, scheme: string): string[] {
  const texts = endpoints.split(",").map((text) => text.trim());
  const urls = texts
    .filter((text) => text !== "")
    .map((text) => {
      if (/^(unixs?:(?!\d+$)|\.{0,2}\/(?!\/))/.test(text)) {
        const message = `--from-etcd: "${maskedAddress(text)}" is a Unix socket or a path: give a TCP address of the etcd, such as 127.0.0.1:2379`;
        throw new CliError(exitCodes.usage, message);
      }
      const url = (text.includes("://") ? text : `${scheme}://${text}`).replace(/\/$/, "");
      const whole = /:\d+$/.test(url) ? url : `${url}:${etcdPort}`;
      if (!/^https?:/i.test(whole) || !URL.canParse(whole)) {
        const message = `--from-etcd: "${maskedAddress(text)}" is not an address of an etcd, such as 127.0.0.1:2379 or https://etcd.example:2379`;
        throw new CliError(exitCodes.usage, message);
      }
      // Connect compares the address of a session with the origin of each request.
      return new URL(whole).origin;
    });
  if (urls.length === 0) throw new CliError(exitCodes.usage, "--from-etcd is empty");
  return urls;
}
