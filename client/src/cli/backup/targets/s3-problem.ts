import { connectionFailure, connectionFault } from "@rstore/proto/words/connection-failure";
import { silentServer } from "./s3-attempts.ts";

/** Describes an answer that did not come from an S3 server, or that a proxy has cut short. */
export function foreignAnswer(status: number | undefined): string {
  return `the answer (${status}) is not one of S3: check the server's address, and the proxies on the way`;
}

/** The message for an upload or deletion that was reported as successful but did not happen. */
export function falseSuccess(state: "lacks" | "still has"): string {
  return `the answer reports success, but the bucket ${state} the backup: check the proxies on the way`;
}

/** Whether S3 refuses an object because it is in an archive class, such as Glacier. */
export function isArchived(error: unknown): boolean {
  return error instanceof Error && error.name === "InvalidObjectState";
}

/** The HTTP status of the answer that caused an error of the SDK. */
export function statusOf(error: unknown): number | undefined {
  return (error as { $metadata?: { httpStatusCode?: number } }).$metadata?.httpStatusCode;
}

/**
 * Marks a refusal with the variables whose keys are in quotes. `kubectl create secret --from-env-file` and `docker run --env-file`
 * keep the quotes of a file. They are not removed here, because the password of a server such as MinIO may have them.
 */
export function withQuotedKeys(error: Error, quotedKeys: readonly string[]): Error {
  return quotedKeys.length === 0 ? error : Object.assign(error, { quotedKeys });
}

export function s3Problem(error: unknown): string {
  const { quotedKeys } = error as { quotedKeys?: readonly string[] };
  if (quotedKeys === undefined) return reasonOf(error);
  return `${reasonOf(error)}. Remove the quotes from the value of ${quotedKeys.join(" and ")}`;
}

/** Some errors of the SDK have only a name. */
function reasonOf(error: unknown): string {
  const { name, message } = error as Error;
  if (message === "Region is missing") return `${message}: set AWS_REGION`;
  if (isArchived(error)) {
    return `the backup is in an archive class (${name}): request it with "aws s3api restore-object", and wait until S3 has made it readable`;
  }
  if (name === "CredentialsProviderError") {
    return `${message}: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY. If the keys should come from an AWS profile, check its name and its credential_process`;
  }
  if ((error as NodeJS.ErrnoException).code === "ERR_INVALID_CHAR") {
    const variable = message.includes("x-amz-security-token") ? "AWS_SESSION_TOKEN" : "AWS_ACCESS_KEY_ID";
    return `${variable} has an invalid character: copy it again. In the manifest of a Secret, plain text belongs in stringData, not in data`;
  }
  if (name === "TimeoutError" && message.startsWith("@smithy/")) return silentServer;
  const fault = connectionFault(error);
  if (fault === "untrusted" || fault === "no-issuer")
    return "the server's certificate is not from a trusted authority: name the authority's file in AWS_CA_BUNDLE";
  const status = statusOf(error);
  // The SDK adds this field to an answer that it can't parse, such as the error page of a proxy.
  const isForeign = "$responseBodyText" in (error as Error);
  const reason = connectionFailure(error as Error);
  const hasNoReason = reason === "" || reason === "UnknownError";
  if ((isForeign || hasNoReason) && status !== undefined && status >= 300 && status < 400)
    return `the server redirects the request (${status}): check the region, and whether the server's address needs https://`;
  if (isForeign) return foreignAnswer(status);
  if (hasNoReason) {
    // Answers to HEAD requests have no text.
    if (status === 403) return "access denied (403): check the keys, and what they may do with the bucket";
    if (status !== undefined && status >= 500) return `the server failed or is overloaded (${status})`;
    return status === undefined ? name : `${name} (${status})`;
  }
  // The SDK also names a reset connection and a broken pipe "TimeoutError".
  return ["Error", "AggregateError", "TimeoutError"].includes(name) ? reason : `${reason} (${name})`;
}
