import {
  type ConnectionFault,
  certificateRefused,
  connectionFault,
} from "@rstore/proto/words/connection-failure";
import { MEMBER_BEHIND } from "@rstore/proto/words/subjects";
import { nameSystemErrors } from "@rstore/proto/words/system-errors";
import { idText } from "../bytes.ts";
import { isConnectionError, isSilence, peerPortSubject, RstoreError, replacedSubject } from "../errors.ts";

/** The exit codes of `rstore`, documented in docs/reference/cli.md. */
export const exitCodes = {
  ok: 0,
  error: 1,
  usage: 2,
  keyNotFound: 3,
  notApplied: 4,
  outcomeUnknown: 5,
  unavailable: 6,
  lost: 7,
  incomplete: 8,
} as const;

/** Ends a command with an exit code and a message on standard error. Without a message, nothing is printed. */
export class CliError extends Error {
  readonly exitCode: number;

  constructor(exitCode: number, message = "", options?: { cause?: unknown }) {
    super(message, options);
    this.name = "CliError";
    this.exitCode = exitCode;
  }
}

/** An error of the store with a message that names the failed key. It keeps the exit code and advice of that error. */
export class KeyError extends CliError {
  constructor(message: string, cause: RstoreError) {
    super(exitCodeFrom(cause), message, { cause });
  }
}

/**
 * The message of an error. Replicas and the client library write lease ids as decimal numbers. The command line uses
 * hexadecimal digits.
 */
export function messageFrom(error: unknown): string {
  const message = error instanceof Error ? nameSystemErrors(error.message, error) : String(error);
  if (!(error instanceof RstoreError)) return message;
  return message.replace(/(?<=\blease )\d+/g, (id) => idText(BigInt(id)));
}

export function exitCodeFrom(error: unknown): number {
  if (error instanceof CliError) return error.exitCode;
  if (!(error instanceof RstoreError)) return exitCodes.error;
  if (error.outcome === "unknown") return exitCodes.outcomeUnknown;
  switch (error.reason) {
    case "invalid-argument":
      return exitCodes.usage;
    case "unavailable":
    case "no-leader":
    case "not-leader":
    case "no-quorum":
    case "not-ready":
    case "not-initialized":
    case "shutting-down":
    case "member-removed":
    case "deadline-exceeded":
      return exitCodes.unavailable;
    case "key-not-found":
    case "lease-not-found":
      return exitCodes.keyNotFound;
    case "internal":
    case "unimplemented":
    case "canceled":
    case "closed":
      return exitCodes.error;
    default:
      return exitCodes.notApplied;
  }
}

const majorityAdvice = "a majority of the voters must be up: see `rstore health` and `rstore status`.";
const lateAdvice =
  "the store is too busy or the link to it too slow for this --timeout, or the store lacks a majority of its voters: see `rstore health` and `rstore status`.";

const authorityAdvice =
  "give the certificate of the authority that issued it: --ca-file ca.crt, or RSTORE_CA_FILE.";
const renewalAdvice = "have a new certificate issued. Replicas read new files by themselves.";

const adviceByFault: Readonly<Record<ConnectionFault, string>> = {
  "unknown-host":
    "the host name is unknown: give client URLs, such as --endpoints http://127.0.0.1:4001,http://127.0.0.1:4002.",
  untrusted: authorityAdvice,
  "no-issuer": `${authorityAdvice} If that is given, append the intermediate certificates to the certificate file of the replica.`,
  "no-root":
    "append the root certificate to the file in --ca-file: an intermediate one alone is not trusted.",
  expired: `check that --ca-file has the current authority. If it has, ${renewalAdvice}`,
  "not-valid-yet": `check the clock of this host. If it is right, ${renewalAdvice}`,
  "other-hosts": "name the replica in --endpoints as its certificate does, or have one issued for this name.",
  unsuitable: renewalAdvice,
};

function noReplicaAdvice(error: RstoreError): string {
  if (/can't connect.*(ECONNRESET|EPIPE|disconnected before secure TLS)/.test(error.message)) {
    return "the connection is closed at once: the replica may be at its --connections-max, which its log shows, or a proxy there reaches no replica.";
  }
  if (error.message.includes("EADDRNOTAVAIL")) {
    return "this host has no free local port (ss -s, net.ipv4.ip_local_port_range), or no IPv6 address to connect from.";
  }
  if (error.message.includes("does not use HTTP/2")) {
    return "use the client port of a replica, 4001 by default. If a proxy is at that address, let it accept HTTP/2.";
  }
  const ifFar = isSilence(error) ? " If it is far away, raise --timeout." : "";
  return `is a replica running there? Name another with --endpoints, or start a cluster with \`rstore local up\`.${ifFar}`;
}

function connectionAdvice(error: RstoreError): string | undefined {
  const fault = connectionFault(error);
  return fault === undefined ? refusalAdvice(error) : adviceByFault[fault];
}

/** The excluded statuses come from a proxy, whose address may be right. */
const otherService = /Protocol error|answered HTTP (?!429|431|500|50[2-4])/;

/** A server that refuses a connection sends its reason only as text. */
function refusalAdvice({ message }: RstoreError): string | undefined {
  if (message.includes(certificateRefused)) {
    return "give a certificate that the replica accepts by --cert-file and --key-file: see docs/guide/tls.md.";
  }
  if (message.includes("requires a certificate")) {
    return "give yours with --cert-file and --key-file: `rstore certificates --admin NAME` makes one.";
  }
  if (/use an https? URL/.test(message)) return "change the URL in --endpoints or RSTORE_ENDPOINTS.";
  if (message.includes("answered HTTP 429")) return "try again later, or raise the limit of that proxy.";
  if (message.includes("answered HTTP 431")) {
    return "use a shorter token, or raise the limit for headers if a proxy is at that address.";
  }
  if (otherService.test(message)) {
    return "another service answers at that address: use the client port of a replica, 4001 by default, and http if it has no TLS.";
  }
  return undefined;
}

const peerPortAdvice =
  "this command needs that peer port: run it where the members reach each other, such as on the host or in the pod of one.";

function peerRefusalAdvice(error: RstoreError): string | undefined {
  if (error.message.includes(certificateRefused)) {
    return "give a valid certificate of an administrator by --cert-file and --key-file.";
  }
  if (otherService.test(error.message)) {
    return "another service answers at that address: a replica's peer port is 4101 by default.";
  }
  const fault = connectionFault(error);
  if (fault === "other-hosts") return "the certificate of a member must name the host of its peer URL.";
  if (fault === "untrusted" || fault === "no-issuer") {
    return `${adviceByFault[fault]} If the ports for clients and members have different authorities, put both into the file of --ca-file.`;
  }
  return fault === undefined || fault === "unknown-host" ? undefined : adviceByFault[fault];
}

/** Whether the connection to a peer port has failed for another reason than a certificate or a wrong answer. */
export function isPeerPortUnreached(error: RstoreError): boolean {
  return error.facts.subject === peerPortSubject && peerRefusalAdvice(error) === undefined;
}

/** Advice for the user, where the message itself contains none. */
export function adviceFrom(error: unknown): string | undefined {
  if (error instanceof KeyError) return adviceFrom(error.cause);
  if (!(error instanceof RstoreError)) return undefined;
  if (error.facts.subject === peerPortSubject) return peerRefusalAdvice(error) ?? peerPortAdvice;
  if (isConnectionError(error)) return connectionAdvice(error) ?? noReplicaAdvice(error);
  switch (error.reason) {
    case "deadline-exceeded":
      if (error.facts.revision !== undefined) {
        return "the store has not reached that revision yet, or the member that answered lags behind: see REVISION in `rstore status`.";
      }
      return error.facts.subject === MEMBER_BEHIND ? undefined : (connectionAdvice(error) ?? lateAdvice);
    case "no-leader":
    case "no-quorum":
      return majorityAdvice;
    case "not-initialized":
      return "`rstore bootstrap` is only for a new cluster: never use it to repair one, which would begin without its data.";
    case "compare-failed":
      return "nothing was changed.";
    case "unimplemented":
      return "the replicas are older than this command: see `rstore version`, and the cluster version in `rstore status`.";
    case "unsupported-version":
      return "`rstore status` shows the cluster version and who holds it back, and `rstore version` the versions of the replicas.";
    case "internal":
    case "outcome-unknown":
      return error.facts.requestId === undefined
        ? undefined
        : `search the logs of the replicas for request ${error.facts.requestId}.`;
    case "configuration-mismatch":
      // A member that is replaced already can't be replaced by another attempt. The error says what to do instead.
      if (error.facts.subject === replacedSubject) return undefined;
      return "this step was not made: check `rstore member list` and try again.";
    default:
      return undefined;
  }
}
