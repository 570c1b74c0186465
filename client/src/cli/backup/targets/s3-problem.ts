import { connectionFailure } from "../../../connection-failure.ts";

/** Some errors of the SDK have only a name. */
export function s3Problem(error: unknown): string {
  const { name, message } = error as Error;
  if (message === "Region is missing") return `${message}: set AWS_REGION`;
  if (name === "CredentialsProviderError") {
    return `${message}: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY`;
  }
  if (name === "TimeoutError" && message.startsWith("@smithy/")) {
    return "the server does not answer: check its address, and the firewalls on the way";
  }
  const reason = connectionFailure(error as Error);
  if (reason.includes("trusted authority"))
    return "the server's certificate is not from a trusted authority: name the authority's file in AWS_CA_BUNDLE";
  if (reason === "" || reason === "UnknownError") {
    // Answers to HEAD requests have no text.
    const status = (error as { $metadata?: { httpStatusCode?: number } }).$metadata?.httpStatusCode;
    if (status === 403) return "access denied (403): check the keys, and what they may do with the bucket";
    if (status !== undefined && status >= 500) return `the server failed or is overloaded (${status})`;
    return status === undefined ? name : `${name} (${status})`;
  }
  return name === "Error" || name === "AggregateError" ? reason : `${reason} (${name})`;
}
