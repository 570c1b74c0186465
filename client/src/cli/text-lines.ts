import { CliError, exitCodes } from "./exit-codes.ts";

export interface TextLine {
  /** Counted from 1. */
  readonly number: number;
  /** Without the line end. */
  readonly text: string;
}

/** Enough for a value of the largest size, encoded as base64, and its key. */
const lineMaxBytes = 128 * 1024 * 1024;

const lineFeed = 0x0a;
const carriageReturn = 0x0d;

/**
 * The lines of a text file. The text may be compressed by gzip, have a byte-order mark, be in UTF-16 or have CRLF line
 * ends. Messages refer to the text by `name`. `checkFirstLine` gets the bytes of that line before they are decoded.
 */
export async function* textLines(
  source: AsyncIterable<Uint8Array | string>,
  name: string,
  checkFirstLine?: (bytes: Uint8Array, name: string) => void,
): AsyncGenerator<TextLine, void, undefined> {
  const decoder = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });
  let number = 0;
  for await (const bytes of byteLines(utf8From(await uncompressed(source, name)), () => number + 1, name)) {
    number++;
    if (number === 1) checkFirstLine?.(bytes, name);
    try {
      yield { number, text: decoder.decode(bytes) };
    } catch (cause) {
      // Errors that the consumer throws do not reach this point.
      throw lineError(name, number, "is not UTF-8", { cause });
    }
  }
}

export function lineError(name: string, number: number, problem: string, options?: ErrorOptions): CliError {
  return new CliError(exitCodes.usage, `${name}, line ${number}: ${problem}`, options);
}

async function* byteLines(
  source: AsyncIterable<Uint8Array>,
  next: () => number,
  name: string,
): AsyncGenerator<Uint8Array, void, undefined> {
  let begun: Uint8Array[] = [];
  let begunBytes = 0;
  for await (const chunk of source) {
    let from = 0;
    for (let end = chunk.indexOf(lineFeed); end >= 0; end = chunk.indexOf(lineFeed, from)) {
      const rest = chunk.subarray(from, end);
      yield withoutReturn(begun.length === 0 ? rest : Buffer.concat([...begun, rest]));
      begun = [];
      begunBytes = 0;
      from = end + 1;
    }
    if (from === chunk.length) continue;
    begun.push(chunk.subarray(from));
    begunBytes += chunk.length - from;
    if (begunBytes > lineMaxBytes) throw lineError(name, next(), `is longer than ${lineMaxBytes} bytes`);
  }
  if (begunBytes > 0) yield withoutReturn(Buffer.concat(begun));
}

function withoutReturn(line: Uint8Array): Uint8Array {
  return line.at(-1) === carriageReturn ? line.subarray(0, -1) : line;
}

/** Removes a byte-order mark. Converts UTF-16 to UTF-8, because PowerShell writes UTF-16. */
async function* utf8From(source: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array, void, undefined> {
  let decoder: TextDecoder | undefined;
  let isFirst = true;
  for await (const chunk of withWholeMark(source)) {
    let rest = chunk;
    if (isFirst) {
      isFirst = false;
      const [a, b, c] = chunk;
      if (a === 0xef && b === 0xbb && c === 0xbf) rest = chunk.subarray(3);
      else if (a === 0xff && b === 0xfe) decoder = new TextDecoder("utf-16le");
      else if (a === 0xfe && b === 0xff) decoder = new TextDecoder("utf-16be");
    }
    yield decoder === undefined ? rest : Buffer.from(decoder.decode(rest, { stream: true }));
  }
}

async function uncompressed(
  source: AsyncIterable<Uint8Array | string>,
  name: string,
): Promise<AsyncIterable<Uint8Array>> {
  const chunks = withWholeMark(source);
  const first = await chunks.next();
  if (first.done === true) return chunks;
  const all = startingWith(first.value, chunks);
  if (first.value[0] !== 0x1f || first.value[1] !== 0x8b) return all;
  const [{ pipeline }, { createGunzip }] = await Promise.all([import("node:stream"), import("node:zlib")]);
  const gunzip = createGunzip();
  pipeline(all, gunzip, () => {});
  return readWhole(gunzip, name);
}

async function* readWhole(gunzip: AsyncIterable<Uint8Array>, name: string): AsyncGenerator<Uint8Array> {
  try {
    yield* gunzip;
  } catch (cause) {
    const message = `${name} is damaged or incomplete: gzip reports "${(cause as Error).message}"`;
    throw new CliError(exitCodes.usage, message, { cause });
  }
}

async function* startingWith(
  first: Uint8Array,
  rest: AsyncGenerator<Uint8Array>,
): AsyncGenerator<Uint8Array> {
  try {
    yield first;
    yield* rest;
  } finally {
    // The reader may stop within `first`. An open pipe would keep the process running.
    await rest.return(undefined);
  }
}

/**
 * The first bytes of gzip data and of byte-order marks. Other input is passed on at once, so that a person can type
 * lines.
 */
const marks: readonly number[] = [0x1f, 0xef, 0xff, 0xfe];
const markMaxBytes = 3;

/** The same chunks, but the first one contains a complete byte-order mark or gzip header. */
async function* withWholeMark(source: AsyncIterable<Uint8Array | string>): AsyncGenerator<Uint8Array> {
  let held: Uint8Array | undefined = new Uint8Array(0);
  for await (const chunk of source) {
    const bytes = typeof chunk === "string" ? Buffer.from(chunk) : chunk;
    if (held === undefined) {
      yield bytes;
      continue;
    }
    held = held.length === 0 ? bytes : Buffer.concat([held, bytes]);
    if (held.length === 0 || (held.length < markMaxBytes && marks.includes(held[0]!))) continue;
    yield held;
    held = undefined;
  }
  if (held !== undefined && held.length > 0) yield held;
}
