import {
  create,
  type DescMessage,
  type DescMethodServerStreaming,
  fromBinary,
  type MessageInitShape,
  type MessageShape,
} from "@bufbuild/protobuf";
import { Answer, attemptErrorFromBody, attemptErrorFromJson, parseErrorBody } from "./answer.ts";
import { AttemptError } from "./attempt-error.ts";
import { concatBytes, textFrom } from "./bytes.ts";
import { encode } from "./encode.ts";
import type { Endpoint } from "./endpoints.ts";
import { nextRequestId } from "./request-id.ts";
import type { StreamedAnswer, StreamOptions } from "./transport.ts";

/**
 * Each frame has one byte of flags, four bytes of length, and the message:
 * https://connectrpc.com/docs/protocol#streaming-rpcs
 */
const headBytes = 5;
const flags = { compressed: 1, end: 2 };
/** An event may have a value and a previous value of 64 MiB each, and a message may have 1 MiB of other events. */
const messageMaxBytes = 130 * 1024 * 1024;
const errorMaxBytes = 1024 * 1024;

/**
 * The messages of a server stream. Throws an AttemptError if the stream fails. `onProgress` is called while a message
 * arrives in parts, or may be waiting behind the messages of other streams.
 */
export async function* streamMessages<I extends DescMessage, O extends DescMessage>(
  endpoint: Endpoint,
  method: DescMethodServerStreaming<I, O>,
  request: MessageInitShape<I>,
  signal: AbortSignal,
  canFailOver: boolean,
  onProgress: () => void = () => {},
): AsyncGenerator<MessageShape<O>, void, undefined> {
  const path = `/${method.parent.typeName}/${method.name}`;
  const body = framed(encode(method.input, create(method.input, request)));
  let hasMessages = false;
  for (let isRepeated = false; ; isRepeated = true) {
    const options = { requestId: nextRequestId(), signal, canFailOver, onBacklog: onProgress };
    const { chunks, renewLogin } = await open(endpoint, path, body, options);
    let end: Uint8Array | undefined;
    for await (const { flag, message } of frames(chunks, endpoint.url, onProgress)) {
      if ((flag & flags.end) !== 0) {
        end = message;
        break;
      }
      hasMessages = true;
      yield fromBinary(method.output, message);
    }
    if (end === undefined) throw broken(endpoint.url, "ended a stream without a final frame");
    const error = errorAtEnd(end);
    if (error === undefined) return;
    const isDeniedAgain = isRepeated && !hasMessages && error.reason === "permission-denied";
    if (isDeniedAgain || renewLogin?.(error) !== true) throw error;
    if (isRepeated || hasMessages) throw error.asTemporary();
    // The new login must come from this replica. After a restore, the next endpoint may be a member of the old cluster,
    // whose tokens this replica would refuse again and again.
  }
}

async function open(
  { connection, url }: Endpoint,
  path: string,
  body: Uint8Array,
  options: StreamOptions,
): Promise<StreamedAnswer> {
  // A socket that is connecting, or that waits for a login, does not keep the process running.
  const waiting = setInterval(() => {}, 60_000);
  const answer = await connection.stream(path, body, options).finally(() => clearInterval(waiting));
  if (answer.status !== 200 || !answer.contentType.startsWith("application/connect+proto")) {
    throw await refusal(answer, url);
  }
  return answer;
}

function framed(message: Uint8Array): Uint8Array {
  const body = new Uint8Array(headBytes + message.length);
  new DataView(body.buffer).setUint32(1, message.length);
  body.set(message, headBytes);
  return body;
}

interface Frame {
  readonly flag: number;
  readonly message: Uint8Array;
}

async function* frames(
  chunks: AsyncIterable<Uint8Array>,
  url: string,
  onChunk: () => void,
): AsyncGenerator<Frame> {
  let pieces: Uint8Array[] = [];
  let length = 0;
  let wanted = headBytes;
  for await (const chunk of chunks) {
    onChunk();
    pieces.push(chunk);
    length += chunk.length;
    if (length < wanted) continue;
    let rest = concatBytes(pieces);
    for (;;) {
      wanted = headBytes;
      if (rest.length < wanted) break;
      const size = new DataView(rest.buffer, rest.byteOffset).getUint32(1);
      if (size > messageMaxBytes) throw broken(url, `sent a message of ${size} bytes`);
      if ((rest[0]! & flags.compressed) !== 0)
        throw broken(url, "sent a compressed message, which was not requested");
      wanted = headBytes + size;
      if (rest.length < wanted) break;
      yield { flag: rest[0]!, message: rest.subarray(headBytes, wanted) };
      rest = rest.subarray(wanted);
    }
    pieces = rest.length === 0 ? [] : [rest];
    length = rest.length;
  }
}

/** The last frame is a JSON object, which contains the error if there is one. */
function errorAtEnd(message: Uint8Array): AttemptError | undefined {
  const { error } = JSON.parse(textFrom(message)) as { readonly error?: unknown };
  if (error === undefined) return undefined;
  const body = parseErrorBody(new TextEncoder().encode(JSON.stringify(error)));
  return attemptErrorFromJson(body ?? { code: "unknown", message: "the stream failed", details: [] });
}

async function refusal({ status, contentType, chunks }: StreamedAnswer, url: string): Promise<AttemptError> {
  const answer = new Answer(errorMaxBytes);
  answer.status = status;
  answer.contentType = contentType;
  for await (const chunk of chunks) if (!answer.add(chunk)) break;
  return attemptErrorFromBody(answer, url);
}

function broken(url: string, problem: string): AttemptError {
  return new AttemptError("unavailable", `${url} ${problem}`, { applied: "no", endpointFailed: true });
}
