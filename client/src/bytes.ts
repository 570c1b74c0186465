import { formatId, parseId } from "@rstore/proto/words/ids";
import { invalidField, nameOf } from "./call-fields.ts";
import type { BytesLike } from "./types.ts";

const encoder = new TextEncoder();
const decoder = new TextDecoder();
const strictDecoder = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });

/**
 * Encodes text as UTF-8. Returns a view of a buffer's memory, without copying it. `field` is the name of the argument
 * in the error.
 */
export function bytesFrom(value: BytesLike, field = "value"): Uint8Array {
  if (typeof value === "string") {
    if (value.isWellFormed()) return encoder.encode(value);
    throw invalidField(field, "has half of a surrogate pair, which UTF-8 can't express: give bytes");
  }
  try {
    if (isUint8Array(value)) {
      // A Uint8Array whose buffer was transferred has length 0. Unlike an empty one, it throws in `at`.
      if (value.length === 0) value.at(0);
      return value;
    }
    if (isAnyArrayBuffer(value)) return new Uint8Array(value);
    if (isByteView(value)) return new Uint8Array(value.buffer, value.byteOffset, value.byteLength);
  } catch {
    throw invalidField(field, "has lost its bytes: its ArrayBuffer was transferred or made smaller");
  }
  throw invalidField(field, `must be a string, Uint8Array, ArrayBuffer or DataView, not ${nameOf(value)}`);
}

/** `instanceof` returns false for an object from another JavaScript realm, such as in tests with jsdom. */
function isUint8Array(value: unknown): value is Uint8Array {
  return value instanceof Uint8Array || (ArrayBuffer.isView(value) && tagOf(value) === "Uint8Array");
}

function isAnyArrayBuffer(value: unknown): value is ArrayBuffer {
  return /^(Shared)?ArrayBuffer$/.test(tagOf(value));
}

function tagOf(value: unknown): string {
  return Object.prototype.toString.call(value).slice("[object ".length, -1);
}

/** Accepts a DataView or an array with elements of one byte. The byte order of wider elements would be ambiguous. */
function isByteView(value: unknown): value is ArrayBufferView {
  return ArrayBuffer.isView(value) && (!("BYTES_PER_ELEMENT" in value) || value.BYTES_PER_ELEMENT === 1);
}

/** Decodes UTF-8. Invalid bytes become U+FFFD, and a byte-order mark at the start is left out. */
export function textFrom(bytes: Uint8Array): string {
  return decoder.decode(bytes);
}

/** Decodes UTF-8 without loss, so a byte-order mark stays. Returns undefined if the bytes are not valid. */
export function textFromUtf8(bytes: Uint8Array): string | undefined {
  try {
    return strictDecoder.decode(bytes);
  } catch {
    return undefined;
  }
}

/** Parses bytes as JSON. The value is not checked against the type `T`. */
export function jsonFrom<T = unknown>(bytes: Uint8Array): T {
  return JSON.parse(decoder.decode(bytes)) as T;
}

/** Bytes as the key of a Map: a string with one character per byte. */
export function mapKeyFrom(bytes: Uint8Array): string {
  let text = "";
  for (const byte of bytes) text += String.fromCharCode(byte);
  return text;
}

export function concatBytes(pieces: readonly Uint8Array[]): Uint8Array {
  if (pieces.length === 1) return pieces[0]!;
  const all = new Uint8Array(pieces.reduce((sum, { length }) => sum + length, 0));
  let at = 0;
  for (const piece of pieces) {
    all.set(piece, at);
    at += piece.length;
  }
  return all;
}

/** The smallest key after `key`. */
export function keyAfter(key: Uint8Array): Uint8Array {
  const next = new Uint8Array(key.length + 1);
  next.set(key);
  return next;
}

/**
 * The smallest key that is greater than every key with this prefix. If there is none, it is empty, which means the end
 * of the store.
 */
export function prefixEnd(prefix: Uint8Array): Uint8Array {
  for (let i = prefix.length - 1; i >= 0; i--) {
    if (prefix[i]! < 0xff) {
      // A copy: the slice of a Buffer would share its memory.
      const end = new Uint8Array(prefix.subarray(0, i + 1));
      end[i] = prefix[i]! + 1;
      return end;
    }
  }
  return new Uint8Array(0);
}

/** The text form of a member or cluster id: 16 hexadecimal digits. */
export function idText(id: bigint): string {
  return formatId(id);
}

/** Parses the result of {@link idText}. Returns undefined unless the text is 1 to 16 hexadecimal digits. */
export function idFromText(text: string): bigint | undefined {
  return parseId(text);
}
