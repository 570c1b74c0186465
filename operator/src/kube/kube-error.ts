import { ApiException } from "@kubernetes/client-node";

/** Errors of the API server, by the reaction that they need. */
export type KubeErrorCode =
  | "not-found"
  | "already-exists"
  /** The object changed since it was read, or a precondition does not hold. */
  | "conflict"
  /** The object is wrong, and a retry does not help. */
  | "invalid"
  /** The object has a field that its definition lacks. Only a strict request is refused for that. */
  | "unknown-field"
  /** The operator lacks a permission, a quota is exceeded, or an admission webhook has denied the request. */
  | "forbidden"
  /** The namespace is being deleted, and nothing can be created in it. */
  | "namespace-terminating"
  /** The disruption budget does not allow the eviction now, or the server is overloaded. */
  | "too-many-requests"
  /** No answer, or an error of the server. The call may have taken effect. */
  | "unavailable";

export class KubeError extends Error {
  readonly code: KubeErrorCode;
  /** HTTP status; undefined: no answer. */
  readonly status: number | undefined;

  constructor(code: KubeErrorCode, message: string, options: { status?: number; cause?: unknown } = {}) {
    super(message, { cause: options.cause });
    this.name = "KubeError";
    this.code = code;
    this.status = options.status;
  }
}

export function isKubeError(error: unknown, code: KubeErrorCode): boolean {
  return error instanceof KubeError && error.code === code;
}

/** @param what the call, for the message: "apply StatefulSet ns/name" */
export function kubeErrorFrom(error: unknown, what: string): KubeError {
  if (error instanceof KubeError) return error;
  if (!(error instanceof ApiException)) {
    return new KubeError("unavailable", `${what}: ${messageWithCauses(error)}`, { cause: error });
  }
  const status = statusOf(error.body);
  const message = `${what}: ${status.message ?? `HTTP ${error.code}`}`;
  return new KubeError(codeOf(error.code, status), message, { status: error.code, cause: error });
}

/** Errors of `fetch` only say "fetch failed" or "terminated". Their cause names the refused connection or certificate. */
export function messageWithCauses(error: unknown): string {
  if (error instanceof AggregateError) return error.errors.map(messageWithCauses).join(", ");
  if (!(error instanceof Error)) return String(error);
  const isComplete = error instanceof KubeError || error.cause === undefined;
  return isComplete ? error.message : `${error.message}: ${messageWithCauses(error.cause)}`;
}

function codeOf(status: number, { message, reason, details }: Status): KubeErrorCode {
  if (details?.causes?.some((cause) => cause.reason === "NamespaceTerminating") === true)
    return "namespace-terminating";
  if (status === 400 && message?.includes("strict decoding error: unknown field")) return "unknown-field";
  // A webhook chooses the status of its denial. With 429 or 409 it would look like a refusal that soon ends.
  const isDenied = /^admission webhook "[^"]*" denied the request/.test(message ?? "");
  if (isDenied && status !== 400 && status !== 422) return "forbidden";
  if (status === 404) return "not-found";
  if (status === 409) return reason === "AlreadyExists" ? "already-exists" : "conflict";
  // The API server takes the uid in a patch for a change of that field if another object has the name by now.
  if (status === 422 && details?.causes?.some(({ field }) => field === "metadata.uid") === true)
    return "conflict";
  if (status === 400 || status === 405 || status === 413 || status === 415 || status === 422)
    return "invalid";
  if (status === 401 || status === 403) return "forbidden";
  return status === 429 ? "too-many-requests" : "unavailable";
}

interface Status {
  readonly message?: string;
  readonly reason?: string;
  readonly details?: { readonly causes?: readonly { readonly reason?: string; readonly field?: string }[] };
}

function statusOf(body: unknown): Status {
  if (typeof body === "object" && body !== null) return body;
  if (typeof body !== "string") return {};
  try {
    const parsed: unknown = JSON.parse(body);
    return typeof parsed === "object" && parsed !== null ? parsed : { message: body };
  } catch {
    return { message: body };
  }
}
