import type { Span, TraceContext } from "../tracing/types.ts";

/** Most requests that are listed in a message to the leader or in a line of the log. */
export const REQUESTS_NAMED_MAX = 64;

/** How a caller has identified itself. Nothing is verified yet. */
export interface Credentials {
  /** A token from a login, or of a Kubernetes service account. */
  readonly token: string | undefined;
  /** From HTTP's Basic scheme, for curl. */
  readonly password: { readonly user: string; readonly password: string } | undefined;
  /** The common name of the caller's certificate, which the authority of the port has issued. */
  readonly certificateName: string | undefined;
  /** Why there is no `certificateName`, if the port has asked for a certificate. */
  readonly certificateProblem?: "not-sent" | "no-name" | undefined;
  /** Whether the caller's connection has TLS. */
  readonly isEncrypted: boolean;
  /** The IP address of the caller's connection, for the audit log. */
  readonly address?: string | undefined;
  /** The same object for all calls on one connection. */
  readonly connection?: object;
}

/** One request of a client, from its arrival until its writes are applied. Its log lines and spans belong together. */
export class RequestContext {
  /** The caller's `x-request-id`, or an id from the replica that received the request. */
  readonly id: string;
  /** Set if the request is traced on this member. */
  readonly span: Span | undefined;
  readonly credentials: Credentials | undefined;
  /** Whether the caller tries other members if this one has no leader. */
  canFailOver = false;
  /** Whether the response is closed. Work that is still in progress then has no caller. */
  isClosed = false;
  /** The caller's trace context, which other members may use. */
  readonly trace: TraceContext | undefined;
  /** The times at which this member proposed and applied the write; 0 if it has not. */
  proposedMs = 0;
  appliedMs = 0;
  /** The index of the entry with the write. */
  index = 0n;
  /** The code under which the request is counted if it is answered without an error. A batch has errors in its results. */
  codeOfSuccess = "ok";

  constructor(
    id: string,
    trace: TraceContext | undefined,
    span: Span | undefined,
    credentials?: Credentials,
  ) {
    this.id = id;
    this.span = span;
    this.credentials = credentials;
    this.trace = trace;
  }
}

/** Whether the caller of these requests tries other members if this one has no leader. */
export function canFailOver(requests: readonly RequestContext[] | undefined): boolean {
  return requests?.[0]?.canFailOver === true;
}

/** The ids of requests for a line of the log. */
export function namesOf(requests: readonly RequestContext[]): string {
  const names = requests.slice(0, REQUESTS_NAMED_MAX).map(({ id }) => id);
  const more = requests.length - names.length;
  return more > 0 ? `${names.join(" ")} and ${more} more` : names.join(" ");
}
