import type { RequestSpan } from "./tracing/types.ts";

/** Reports an error in the response to a request. Returns true if another login may help. The next request then logs in. */
export type RenewLogin = (error: Error) => boolean;

/** The metadata of a request. */
export interface RequestOptions {
  readonly timeoutMs: number;
  /** A response that is arriving may exceed `timeoutMs` until this time on the clock of performance.now(). */
  readonly deadlineMs?: number;
  /** The timeout that is sent to the server. */
  readonly serverTimeoutMs: number;
  /** The id of the request in the logs of the replicas. */
  readonly requestId: string;
  /** Provides the headers of W3C Trace Context, if the request is traced. */
  readonly trace?: RequestSpan | undefined;
  /** Identifies the user. */
  readonly authorization?: string;
  /** Whether the call goes on at another replica if this one has no leader. */
  readonly canFailOver?: boolean;
  /** The request must not wait behind large requests or responses. It may be sent twice for that. */
  readonly isUrgent?: boolean | undefined;
  /** Called for each chunk of the response. */
  readonly onChunk?: (() => void) | undefined;
  /** Called before the response is returned, if the client has a password and did not log in because access control was off. */
  readonly onWithoutLogin?: (renewLogin: RenewLogin) => void;
}

/** Sends a prepared request, and returns its response. */
export type Send = (onChunk?: RequestOptions["onChunk"]) => Promise<Uint8Array>;

export interface StreamOptions extends Pick<RequestOptions, "canFailOver"> {
  readonly requestId: string;
  readonly authorization?: string;
  readonly signal: AbortSignal;
  /** Called from time to time while the response may be waiting behind other data that is arriving. */
  readonly onBacklog?: (() => void) | undefined;
}

/** An open connection to a replica. */
export interface Channel {
  /** A unary call of the Connect protocol. Rejects with an AttemptError. */
  call(path: string, body: Uint8Array, options: RequestOptions): Promise<Uint8Array>;
}

/** A streamed response. */
export interface StreamedAnswer {
  readonly status: number;
  readonly contentType: string;
  /** The server sends more data only as the chunks are consumed. Throws an AttemptError. */
  readonly chunks: AsyncIterable<Uint8Array>;
  /** Present if the client has a password or a token. */
  readonly renewLogin?: RenewLogin;
}

/** A request that is sent while the client closes. Its response is ignored. */
export interface LastRequest {
  readonly path: string;
  readonly body: Uint8Array;
  readonly authorization?: string;
}

/** Why a connection is closed for good. */
export interface CloseCause {
  readonly reason: "closed" | "unavailable";
  readonly text: string;
}

/** The connection to one replica. It opens when a call needs it, and again after it was closed or did not answer. */
export interface ReplicaConnection {
  /** The number of calls in progress. */
  readonly inflight: number;
  /** The channel, if it can take a call immediately. */
  readonly ready: Channel | undefined;
  /** Whether the replica is connected, and calls still wait for the login. */
  readonly waitsForLogin?: boolean;
  /** True while calls need the function in `auth.password` or `auth.token`, and it has not returned. */
  readonly waitsForSecret?: boolean;
  /** Returns a channel that answers. Rejects with an AttemptError. */
  open(): Promise<Channel>;
  /** Sends a request with a streamed response. Rejects with an AttemptError. */
  stream(path: string, body: Uint8Array, options: StreamOptions): Promise<StreamedAnswer>;
  /** Fails the calls in progress if the replica does not answer. */
  endSilence(failure: string): void;
  /**
   * Closes the connection. Calls in progress fail. The `last` requests are sent if that is possible immediately.
   * The promise resolves when they have ended, and never rejects. By default the cause is that the client is closed.
   */
  close(last?: readonly LastRequest[], cause?: CloseCause): Promise<void>;
}

export interface TransportTraits {
  /**
   * The transport sends a request again, unnoticed, if its connection breaks before the response. Browsers do that. A
   * refusal may then belong to the second copy of a write whose first copy was applied.
   */
  readonly mayResend?: boolean;
  /** The transport does not notice a replica that it can't reach, because it sees no connections and sends no pings. */
  readonly lacksPings?: boolean;
}

/**
 * Creates a connection to a replica. `onSilent` is called when calls are in progress and the replica does not answer a
 * ping. `clusterOf` is set for an address that was learned, and returns the cluster whose members advertise it.
 */
export type Connect = (
  url: string,
  onSilent: () => void,
  clusterOf?: () => bigint | undefined,
) => ReplicaConnection;
