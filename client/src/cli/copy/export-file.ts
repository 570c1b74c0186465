import { createWriteStream } from "node:fs";
import { type FileHandle, open, stat } from "node:fs/promises";
import { finished, pipeline } from "node:stream/promises";
import { flushName } from "../durable-folder.ts";
import { CliError, exitCodes } from "../exit-codes.ts";
import { TextSink } from "../text-sink.ts";
import { type ExportHead, headBegins, parseExportLine } from "./key-line.ts";

const lineFeed = 0x0a;
const chunkBytes = 64 * 1024;

/** The contents of a file after an interrupted export. */
export interface Unfinished {
  readonly head: ExportHead;
  /** Undefined if the file has no key yet. */
  readonly lastKey: Uint8Array | undefined;
  /** The next line starts at this offset. */
  readonly bytes: number;
}

export type ExportFileState =
  /** The export starts from the beginning. `bytes` is 0 if the file exists already. */
  | { readonly state: "none"; readonly bytes?: 0 }
  | { readonly state: "finished"; readonly head: ExportHead }
  | ({ readonly state: "unfinished" } & Unfinished);

/** Whether an interrupted export to this file can continue. Files whose names end with `.gz` are compressed. */
export function canResume(path: string): boolean {
  return !path.endsWith(".gz");
}

/** Throws for a pipe, a device or a folder. An export creates its file, and writes at offsets in it. */
export async function checkExportPath(path: string): Promise<void> {
  // Other errors are reported when the file is opened.
  const found = await stat(path).catch(() => undefined);
  if (found === undefined || found.isFile()) return;
  const message = `${path} is not a regular file: name a new file, or give no name to write to standard output`;
  throw new CliError(exitCodes.usage, message);
}

/** Reads the first line and the last complete line of an export. */
export async function readExportFile(path: string): Promise<ExportFileState> {
  const file = await open(path).catch((error: NodeJS.ErrnoException) => {
    if (error.code === "ENOENT") return undefined;
    throw unusable(path, error);
  });
  if (file === undefined) return { state: "none" };
  try {
    const { size } = await file.stat();
    const bytes = (await lastIndexOf(file, size)) + 1;
    const firstLine = await lineAt(file, 0);
    if (bytes === 0 && (size === 0 || firstLine.startsWith(headBegins))) return { state: "none", bytes: 0 };
    const first = parseExportLine(firstLine);
    if (typeof first === "string" || first.type !== "head") {
      throw new CliError(exitCodes.usage, `${path} is not an interrupted export, so it can't be continued`);
    }
    const { head } = first;
    const lastFrom = (await lastIndexOf(file, bytes - 1)) + 1;
    const last = parseExportLine(await lineAt(file, lastFrom));
    if (typeof last === "string") throw new CliError(exitCodes.usage, `the last line of ${path} ${last}`);
    if (last.type === "end") return { state: "finished", head };
    // Resuming would combine the first export's prefix and revision with the last export's key.
    if (await hasSecondHead(file, size)) {
      const message = `${path} has several exports, so it can't be continued: repeat the interrupted one with a new file`;
      throw new CliError(exitCodes.usage, message);
    }
    return {
      state: "unfinished",
      head,
      bytes,
      lastKey: last.type === "keys" ? last.keys[0]?.key : undefined,
    };
  } finally {
    await file.close();
  }
}

/** Searches for the first line of a second export. No key or value can match, because JSON escapes its quotes. */
async function hasSecondHead(file: FileHandle, size: number): Promise<boolean> {
  const buffer = Buffer.alloc(chunkBytes + headBegins.length);
  for (let from = 1; from < size; from += chunkBytes) {
    const { bytesRead } = await file.read(buffer, 0, buffer.length, from);
    if (buffer.subarray(0, bytesRead).includes(headBegins)) return true;
  }
  return false;
}

/** The offset of the last line feed before `end`, or -1. */
async function lastIndexOf(file: FileHandle, end: number): Promise<number> {
  for (let to = end; to > 0;) {
    const from = Math.max(0, to - chunkBytes);
    const { buffer, bytesRead } = await file.read(Buffer.alloc(to - from), 0, to - from, from);
    const at = buffer.subarray(0, bytesRead).lastIndexOf(lineFeed);
    if (at >= 0) return from + at;
    to = from;
  }
  return -1;
}

async function lineAt(file: FileHandle, from: number): Promise<string> {
  const chunks: Buffer[] = [];
  for (let at = from; ;) {
    const { buffer, bytesRead } = await file.read(Buffer.alloc(chunkBytes), 0, chunkBytes, at);
    const chunk = buffer.subarray(0, bytesRead);
    const end = chunk.indexOf(lineFeed);
    chunks.push(end < 0 ? chunk : chunk.subarray(0, end));
    if (end >= 0 || bytesRead === 0) return Buffer.concat(chunks).toString();
    at += bytesRead;
  }
}

function unusable(path: string, error: NodeJS.ErrnoException): CliError {
  return new CliError(exitCodes.error, `${path} can't be used: ${error.message}`, { cause: error });
}

/**
 * Opens a new file, or an existing one from the offset `from`. The output is compressed if the name ends with `.gz`.
 */
export async function openExport(path: string, from: number | undefined): Promise<TextSink> {
  const file = await open(path, from === undefined ? "wx" : "r+").catch((error: NodeJS.ErrnoException) => {
    if (error.code !== "EEXIST") throw unusable(path, error);
    const advice = canResume(path)
      ? "use --resume to continue an interrupted export"
      : "delete it if its export was interrupted";
    const message = `${path} exists: ${advice}, or give another name`;
    throw new CliError(exitCodes.usage, message, { cause: error });
  });
  if (from !== undefined) await file.truncate(from);
  await file.close();
  await flushName(path).catch((error: NodeJS.ErrnoException) => {
    throw unusable(path, error);
  });
  const output = createWriteStream(path, { flags: "r+", start: from ?? 0, flush: true });
  if (canResume(path)) return new TextSink(output, finished(output));
  const { createGzip } = await import("node:zlib");
  const gzip = createGzip();
  return new TextSink(gzip, pipeline(gzip, output));
}
