/**
 * The code under which a call is counted and logged. It is the code that the caller reads, except for some mistakes of
 * callers: the protocols report those as `internal` or `unknown`, which alerts take for failures of the store. A batch
 * is the other exception, because it succeeds even if all of its operations fail.
 */
import { Code, type ConnectError } from "@connectrpc/connect";
import type { UniversalServerResponse } from "@connectrpc/connect/protocol";
import { codeToString } from "@connectrpc/connect/protocol-connect";
import { type OperationError, type OperationResult, Reason } from "@rstore/proto/rstore/v1/kv";
import { envelopeBytes } from "./admission.ts";

const mistake = codeToString(Code.InvalidArgument);
/** How connect-es describes a malformed request, also with the percent-encoding of gRPC. */
const malformedPattern = /parse( |%20)binary|(incomplete|compressed)( |%20)envelope/;
/** The HTTP statuses for a wrong method and a wrong content type. */
const mistakeStatuses = new Set([405, 415]);

function counted(code: string, message: string): string {
  return code === codeToString(Code.Internal) && malformedPattern.test(message) ? mistake : code;
}

export function countedCode({ code, rawMessage }: ConnectError): string {
  return counted(codeToString(code), rawMessage);
}

/** The error codes that the alerts RstoreRequestsFailing and RstoreRequestsRefused count. */
const troubleCodes: ReadonlySet<number> = new Set([
  Code.DataLoss,
  Code.DeadlineExceeded,
  Code.Internal,
  Code.ResourceExhausted,
  Code.Unavailable,
  Code.Unknown,
]);

/** Whether the operation exceeded a size limit that the whole batch shares. The client library retries such an operation. */
function lacksSharedRoom({ detail }: OperationError): boolean {
  const subject = detail?.subject;
  return (
    detail?.reason === Reason.TOO_LARGE ||
    subject === "response_max_bytes" ||
    subject === "txn_result_max_bytes"
  );
}

/** The code of the first operation that the store failed or refused, or `ok`. */
export function countedCodeOfBatch(results: readonly OperationResult[]): string {
  for (const { result } of results) {
    if (result.case !== "error" || !troubleCodes.has(result.value.code)) continue;
    if (results.length === 1 || !lacksSharedRoom(result.value)) return codeToString(result.value.code);
  }
  return "ok";
}

/** A stream of Connect has the status 200 even if it fails. Its last envelope contains the error. */
function countedCodeOfEnd(envelope: Uint8Array): string {
  const text = Buffer.from(envelope).toString("utf8", envelopeBytes);
  const { error } = JSON.parse(text) as { error?: { code: string } };
  return error === undefined ? "ok" : counted(error.code, text);
}

/** For a response in any of the three protocols. `last` is the last chunk of its body. */
export function countedCodeOfAnswer(answer: UniversalServerResponse, last: Uint8Array | undefined): string {
  const lastText = (): string => Buffer.from(last ?? []).toString();
  const type = answer.header?.get("content-type") ?? "";
  if (type.startsWith("application/connect+") && last !== undefined) return countedCodeOfEnd(last);
  if (type.startsWith("application/grpc")) {
    const status = answer.trailer?.get("grpc-status") ?? /grpc-status: ?(\d+)/i.exec(lastText())?.[1];
    if (status === undefined || status === "0") return "ok";
    return counted(codeToString(Number(status)), answer.trailer?.get("grpc-message") ?? lastText());
  }
  if (answer.status === 200) return "ok";
  if (mistakeStatuses.has(answer.status)) return mistake;
  try {
    const { code } = JSON.parse(lastText()) as { code?: unknown };
    return typeof code === "string" ? counted(code, lastText()) : codeToString(Code.Unknown);
  } catch {
    return codeToString(Code.Unknown);
  }
}
