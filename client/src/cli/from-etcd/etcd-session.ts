import {
  type ClientHttp2Session,
  type ClientHttp2Stream,
  type ClientSessionRequestOptions,
  connect,
  type OutgoingHttpHeaders,
  type SecureClientSessionOptions,
} from "node:http2";
import { Code, ConnectError } from "@connectrpc/connect";
import { connectSocket } from "../../connect-socket.ts";
import type { TlsOptions } from "../../types.ts";

/** etcd closes connections that are pinged more than once in 5 s. */
const pingEveryMs = 10_000;
const windowBytes = 4 * 1024 * 1024;
/** More than the answers to pings and progress requests add up to in a minute. */
const busyBytes = 32 * 1024;

/** Session manager for Connect's transport: one HTTP/2 connection, which is replaced after it closes. */
export class EtcdSession {
  readonly authority: string;
  readonly #tls: SecureClientSessionOptions;
  #session: ClientHttp2Session | undefined;
  /** Ends the newest connection. */
  #destroy: ((error: ConnectError) => void) | undefined;
  /** Whether etcd has sent anything since the last ping. */
  #isHeard = true;

  constructor(authority: string, tls: SecureClientSessionOptions) {
    this.authority = authority;
    this.#tls = tls;
  }

  async request(
    method: string,
    path: string,
    headers: OutgoingHttpHeaders,
    options: ClientSessionRequestOptions,
  ): Promise<ClientHttp2Stream> {
    const session = this.#usable() ?? (await this.#open());
    return session.request({ ...headers, ":method": method, ":path": path }, options);
  }

  /** On a slow link, the answer to a ping waits behind large responses. */
  notifyResponseByteRead(): void {
    this.#isHeard = true;
  }

  /** Returns a function that tells whether large responses have been arriving since its last call. */
  trafficMeter(): () => boolean {
    const bytesRead = (): number => this.#usable()?.socket.bytesRead ?? 0;
    let last = bytesRead();
    return () => {
      const before = last;
      last = bytesRead();
      return last - before >= busyBytes;
    };
  }

  close(): void {
    // Without an error, a pending call would wait for its timeout.
    this.#destroy?.(new ConnectError("the connection was closed", Code.Canceled));
  }

  #usable(): ClientHttp2Session | undefined {
    const session = this.#session;
    return session === undefined || session.closed || session.destroyed ? undefined : session;
  }

  #open(): Promise<ClientHttp2Session> {
    const settings = { initialWindowSize: windowBytes };
    const socket = connectSocket(this.authority, this.#tls as TlsOptions);
    const session = connect(this.authority, { settings, createConnection: () => socket });
    const destroy = (error: ConnectError): void => {
      session.destroy(error);
      // Node.js would first wait for the connect, which takes two minutes to fail if packets are dropped.
      if (socket.connecting) socket.destroy();
    };
    this.#destroy = destroy;
    this.#session = session;
    this.#isHeard = true;
    const pings = setInterval(() => {
      if (!this.#isHeard) destroy(new ConnectError("the connection is silent", Code.Unavailable));
      this.#isHeard = false;
      // Node.js cancels a ping while it connects, so a connect or a TLS handshake that hangs is ended, too.
      if (!session.destroyed) session.ping((error) => (this.#isHeard ||= error === null));
    }, pingEveryMs).unref();
    return new Promise((resolve, reject) => {
      session.once("connect", () => {
        // The session may have ended since its socket connected. Its event "close" follows.
        if (session.destroyed) return;
        this.#isHeard = true;
        session.setLocalWindowSize(2 * windowBytes);
        resolve(session);
      });
      // The listener stays: an error event without one would end the process. Requests report later errors.
      session.on("error", reject);
      session.once("close", () => {
        clearInterval(pings);
        reject(new Error("the connection was closed"));
      });
    });
  }
}
