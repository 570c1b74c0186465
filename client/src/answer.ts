import { fromBinary } from "@bufbuild/protobuf";
import { base64Decode } from "@bufbuild/protobuf/wire";
import { ErrorDetailSchema } from "@rstore/proto/rstore/v1/kv";
import { type CodeName, codes } from "@rstore/proto/words/codes";
import { AttemptError, attemptErrorFromAnswer } from "./attempt-error.ts";
import { concatBytes, textFrom } from "./bytes.ts";

/** The response to a call, which arrives in chunks. */
export class Answer {
  status = 0;
  contentType = "";
  tooLarge = false;
  readonly #chunks: Uint8Array[] = [];
  readonly #maxBytes: number;
  #bytes = 0;

  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes;
  }

  get body(): Uint8Array {
    return concatBytes(this.#chunks);
  }

  /** Returns false when the response exceeds its size limit. */
  add(chunk: Uint8Array): boolean {
    this.#bytes += chunk.length;
    if (this.#bytes > this.#maxBytes) this.tooLarge = true;
    else this.#chunks.push(chunk);
    return !this.tooLarge;
  }
}

/** Resolves or rejects a call with its complete response. */
export function settle(
  answer: Answer,
  url: string,
  resolve: (body: Uint8Array) => void,
  reject: (error: AttemptError) => void,
): void {
  if (answer.status === 200 && answer.contentType.startsWith("application/proto")) resolve(answer.body);
  else reject(attemptErrorFromBody(answer, url));
}

export function attemptErrorFromBody(answer: Answer, url: string): AttemptError {
  const error = parseError(answer);
  return error === undefined ? foreignError(answer, url) : attemptErrorFromJson(error);
}

/** The error for a response that does not come from a replica. */
function foreignError({ status, contentType }: Answer, url: string): AttemptError {
  const problem = `${url} answered HTTP ${status} (${contentType || "no content type"})`;
  if (status === 413) {
    const message = `${problem}; the request is too large for a proxy there`;
    return new AttemptError("too-large", message, { applied: "no" });
  }
  let hint = "is it an rstore client port?";
  if (status === 429) hint = "a proxy there limits the number of requests";
  else if (status === 431) hint = "the headers of the request are too large";
  else if (status >= 300 && status < 400) hint = "a proxy or another server there redirects the request";
  else if (status === 401 || status === 403) hint = "a proxy or another server there refuses access";
  // Over HTTP/2, Apache httpd answers 500 instead of 502 if a replica fails before its response.
  else if (status === 500)
    hint = "a proxy or another server there failed, or lost its connection to a replica";
  else if (status >= 502 && status <= 504) hint = "a proxy there gets no answer from a replica";
  return new AttemptError("unavailable", `${problem}; ${hint}`, { applied: "maybe", endpointFailed: true });
}

/** An error in the JSON form of the Connect protocol. */
export function attemptErrorFromJson(error: ErrorBody): AttemptError {
  const detail = error.details.find(({ type }) => type === ErrorDetailSchema.typeName);
  return attemptErrorFromAnswer(
    codes[error.code as CodeName],
    error.message,
    detail === undefined ? undefined : fromBinary(ErrorDetailSchema, base64Decode(detail.value)),
  );
}

export interface ErrorBody {
  readonly code: string;
  readonly message: string;
  readonly details: readonly { readonly type: string; readonly value: string }[];
}

function parseError(answer: Answer): ErrorBody | undefined {
  return answer.contentType.startsWith("application/json") ? parseErrorBody(answer.body) : undefined;
}

/** Undefined if the bytes are not an error in the Connect protocol. */
export function parseErrorBody(bytes: Uint8Array): ErrorBody | undefined {
  try {
    const body = JSON.parse(textFrom(bytes)) as Partial<ErrorBody>;
    if (typeof body?.code !== "string" || !Object.hasOwn(codes, body.code)) return undefined;
    return { code: body.code, message: body.message ?? body.code, details: body.details ?? [] };
  } catch {
    return undefined;
  }
}
