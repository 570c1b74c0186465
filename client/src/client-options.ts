import { textFrom } from "./bytes.ts";
import { countField, flagField, invalidField, nameOf, taskField } from "./call-fields.ts";
import { timeoutField } from "./call-options.ts";
import { maskedAddress } from "./masked-address.ts";
import { normalUrl } from "./normal-url.ts";
import type { ClientTracing } from "./tracing/types.ts";
import type { Auth, TlsOptions } from "./types.ts";

export interface ClientOptions {
  /** Client URLs of one or more replicas. The client learns the other members from them. */
  readonly endpoints: readonly string[];
  /** The timeout of a call, including its retries. 5 s by default. */
  readonly timeoutMs?: number;
  /** If no part of its answer arrives within this time, a read is tried on another replica, which gets twice the time. */
  readonly readAttemptTimeoutMs?: number;
  /** After this time without a connection, a call is tried again. 2 s by default. A connection that opens later is still used. */
  readonly connectTimeoutMs?: number;
  /**
   * Learn the members of the cluster, so that the client keeps working when the given endpoints are replaced. On by
   * default.
   */
  readonly discover?: boolean;
  /**
   * Send a write again if its response was lost. The cluster applies it only once. This needs a session, which the
   * first write opens with an additional request. On by default. Without it, or if the replicas are too old for
   * sessions, such a write fails with outcome "unknown".
   */
  readonly exactlyOnce?: boolean;
  readonly tls?: TlsOptions;
  /** The user and password, or a token. */
  readonly auth?: Auth;
  readonly batchMaxOperations?: number;
  readonly batchMaxBytes?: number;
  /** Requests in progress at once, separately for writes and for each kind of read. */
  readonly inflightMaxRequests?: number;
  /** Calls that may wait in this client, separately for writes and for each kind of read. */
  readonly queueMaxOperations?: number;
  /** Receives the calls and requests as spans; see `@rstore/client/tracing`. */
  readonly tracing?: ClientTracing;
  /**
   * Watches, scans, caches, `lead`, `take` and waits for a lock outlast an outage without an error. This function gets
   * the cause after some seconds, and again every 30 s. It gets undefined when they are served again. An error that the
   * function throws is an uncaught exception.
   */
  readonly onOutage?: (error: Error | undefined) => void;
}

export type ClientLimits = Required<
  Omit<ClientOptions, "connectTimeoutMs" | "tls" | "auth" | "endpoints" | "tracing" | "onOutage">
>;

const defaults: ClientLimits = {
  timeoutMs: 5_000,
  readAttemptTimeoutMs: 1_500,
  discover: true,
  exactlyOnce: true,
  batchMaxOperations: 256,
  batchMaxBytes: 1_000_000,
  inflightMaxRequests: 4,
  queueMaxOperations: 100_000,
};

const counts = ["batchMaxOperations", "batchMaxBytes", "inflightMaxRequests", "queueMaxOperations"] as const;

export function checkIsObject(options: unknown): void {
  if (typeof options === "object" && options !== null) return;
  throw invalidField("the options of Client", "must be an object with endpoints");
}

export function checkedLimits(options: ClientOptions): ClientLimits {
  const given = Object.fromEntries(Object.entries(options).filter(([, value]) => value !== undefined));
  const limits: ClientLimits = { ...defaults, ...given };
  for (const name of counts) {
    if (limits[name] !== Number.POSITIVE_INFINITY) countField(limits[name], name, 1);
  }
  if (options.connectTimeoutMs !== undefined) durationField(options.connectTimeoutMs, "connectTimeoutMs");
  if (options.onOutage !== undefined && options.onOutage !== null) taskField(options.onOutage, "onOutage");
  return {
    ...limits,
    discover: flagField(limits.discover, "discover"),
    exactlyOnce: flagField(limits.exactlyOnce, "exactlyOnce"),
    timeoutMs: durationField(limits.timeoutMs, "timeoutMs"),
    readAttemptTimeoutMs: durationField(limits.readAttemptTimeoutMs, "readAttemptTimeoutMs"),
  };
}

function durationField(value: unknown, field: string): number {
  const durationMs = timeoutField(value, field);
  if (durationMs > 0) return durationMs;
  throw invalidField(field, `must be above 0, not ${durationMs}`);
}

export function endpointUrls(endpoints: unknown): string[] {
  if (!Array.isArray(endpoints)) throw invalidField("endpoints", `must be a list, not ${nameOf(endpoints)}`);
  if (endpoints.length === 0) throw invalidField("endpoints", "must name at least one replica");
  return endpoints.map((endpoint: unknown) => urlField(endpoint, "endpoints"));
}

export function urlField(value: unknown, field: string): string {
  const url = typeof value === "string" ? normalUrl(value) : "";
  if (url !== "") return url;
  throw invalidField(field, `has "${maskedAddress(String(value))}", which is not an http or https URL`);
}

const pemBegin = /^\uFEFF?-----BEGIN [A-Z0-9 ]+-----\s*$/m;

/** Node.js ignores an authority that is not PEM. Each connection would then fail as if the replica had a wrong certificate. */
export function checkTls({ endpoints, tls }: ClientOptions): void {
  // A client with a plain endpoint can work without these options.
  if (!tls || endpointUrls(endpoints).some((url) => url.startsWith("http:"))) return;
  for (const name of ["ca", "cert", "key"] as const) {
    if (name === "ca" && (tls as { rejectUnauthorized?: boolean }).rejectUnauthorized === false) continue;
    const value = tls[name];
    const text = ArrayBuffer.isView(value) ? textFrom(value) : value;
    if (typeof text !== "string" || text === "" || pemBegin.test(text)) continue;
    const problem =
      'must be the contents of a PEM file, but has no line "-----BEGIN …-----": don\'t give a path, base64, UTF-16, indented lines or escaped line feeds';
    throw invalidField(`tls.${name}`, problem);
  }
}

export function tracingField(value: ClientTracing | undefined): ClientTracing | undefined {
  if (value === undefined || value === null) return undefined;
  if (typeof value.call === "function" && typeof value.request === "function") return value;
  throw invalidField("tracing", `must be the result of openTelemetryTracing(), not ${nameOf(value)}`);
}
