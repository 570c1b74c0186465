import type { IncomingMessage } from "node:http";
import { RstoreError, textFromUtf8 } from "@rstore/client";

/**
 * A replica's limit for a request, less room for the key and the condition. The request that copies a value is longer
 * than the one that put it, so a value that only just fits would stop the move of its shard.
 */
export const bodyMaxBytes = (1536 - 2) * 1024;
/** The limit of a store, less the prefixes under which the gateway stores a key. */
const keyMaxBytes = 1024 - "sharded/keys/00/".length;
/** What `curl -d` sends, whatever the data is. */
const curlDefaultType = "application/x-www-form-urlencoded";

/** Any byte of a key can be written as %XX. */
export function keyFromPath(encoded: string): Uint8Array {
  if (!/^(?:[^%]|%[\da-f]{2})+$/i.test(encoded)) {
    throw new RstoreError("invalid-argument", "the path needs a key, in which % is written as %25");
  }
  const decoded = encoded.replace(/%(..)/g, (_, digits) => String.fromCharCode(Number.parseInt(digits, 16)));
  if (decoded.length > keyMaxBytes) {
    const message = `a key has at most ${keyMaxBytes} bytes, and this one has ${decoded.length}`;
    throw new RstoreError("invalid-argument", message);
  }
  return Buffer.from(decoded, "latin1");
}

/** The body. It must be JSON unless its content type is another one. */
export async function readValue(request: IncomingMessage): Promise<Uint8Array> {
  const value = await readBody(request);
  if (value === undefined) throw new RstoreError("too-large", `a body has at most ${bodyMaxBytes} bytes`);
  const type = contentType(request) ?? curlDefaultType;
  if (type !== curlDefaultType && type !== "application/json" && !type.endsWith("+json")) return value;
  const text = textFromUtf8(value)?.replace(/^\uFEFF/, "");
  if (text !== undefined && isJson(text)) return Buffer.from(text);
  const hint = '"Alice" with quotes is JSON; other bytes need another content type, such as text/plain';
  throw new RstoreError("invalid-argument", `the body is not JSON: ${hint}`);
}

/** The fields that `curl -d` sends. */
export async function readForm(request: IncomingMessage): Promise<URLSearchParams> {
  const body = contentType(request) === curlDefaultType ? await readBody(request) : undefined;
  return new URLSearchParams(body?.toString());
}

function contentType(request: IncomingMessage): string | undefined {
  return request.headers["content-type"]?.split(";", 1)[0]?.trim().toLowerCase();
}

/** Undefined if the body is too large. */
async function readBody(request: IncomingMessage): Promise<Buffer | undefined> {
  const chunks: Buffer[] = [];
  let length = 0;
  try {
    for await (const chunk of request.iterator({ destroyOnReturn: false })) {
      length += chunk.length;
      if (length > bodyMaxBytes) return undefined;
      chunks.push(chunk);
    }
  } catch (cause) {
    throw new RstoreError("canceled", "the connection ended before the body was complete", { cause });
  }
  return Buffer.concat(chunks);
}

/** Text as a string, and other bytes as base64. */
export function showBytes(bytes: Uint8Array, name: string): Record<string, string> {
  const text = textFromUtf8(bytes);
  if (text !== undefined) return { [name]: text };
  return {
    [name]: Buffer.from(bytes).toString("base64"),
    [name === "key" ? "keyEncoding" : "encoding"]: "base64",
  };
}

/** The fields of a value as JSON text. JSON is left as it is, because parsing would round long numbers. */
export function showValue(value: Uint8Array): string {
  const text = textFromUtf8(value);
  if (text !== undefined && isJson(text)) return `"value":${text}`;
  return JSON.stringify(showBytes(value, "value")).slice(1, -1);
}

function isJson(text: string): boolean {
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}
