import { readFileSync } from "node:fs";

/** Represents a byte that is not valid UTF-8 as U+DC80 to U+DCFF, as Python does (PEP 383). */
const escapeBase = 0xdc00;
/** Represents bytes that were not UTF-8 and can't be recovered. */
const lost = "\udfff";
const replacement = /\ufffd+/g;
const loneSurrogate = /[\ud800-\udbff](?![\udc00-\udfff])|(?<![\ud800-\udbff])[\udc00-\udfff]/g;

/** Where the original bytes of the arguments can be read. */
export interface ArgumentSources {
  /** Processes whose command lines end with these arguments: this process and the launcher that started it. */
  readonly pids: readonly number[];
  /** npm passed the arguments on, which loses bytes that are not UTF-8. */
  readonly throughNpm: boolean;
}

/**
 * Node.js replaces bytes that are not UTF-8 by U+FFFD, so two different keys would become equal. This function
 * represents each such byte as a lone surrogate, which no valid argument contains. {@link bytesFromExact} restores the
 * byte.
 */
export function exactArguments(argv: readonly string[], { pids, throughNpm }: ArgumentSources): string[] {
  if (!argv.some((text) => text.includes("\ufffd"))) return [...argv];
  const readings = pids.map((pid) => commandLineEnd(pid, argv)).filter((reading) => reading !== undefined);
  const escaped = readings.find((reading) => reading.some((text) => !text.isWellFormed()));
  if (escaped !== undefined) return escaped;
  // The argument contained U+FFFD itself, unless npm has hidden the original bytes.
  if (readings.length > 0 && !throughNpm) return [...argv];
  return argv.map((text) => text.replace(replacement, lost));
}

/** The last arguments of a process, if they match these. */
function commandLineEnd(pid: number, argv: readonly string[]): string[] | undefined {
  let line: Buffer;
  try {
    line = readFileSync(`/proc/${pid}/cmdline`);
  } catch {
    return undefined;
  }
  const all = line.toString("latin1").split("\0").slice(0, -1);
  const end = all.slice(-argv.length).map((text) => Buffer.from(text, "latin1"));
  const same =
    end.length === argv.length && end.every((bytes, i) => sameText(bytes.toString("utf8"), argv[i]!));
  return same ? end.map(escapedText) : undefined;
}

function sameText(a: string, b: string): boolean {
  return a.replace(replacement, "\ufffd") === b.replace(replacement, "\ufffd");
}

function escapedText(bytes: Buffer): string {
  const decoder = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });
  let text = "";
  for (let at = 0; at < bytes.length;) {
    const length = [1, 2, 3, 4].find((length) => isCharacter(decoder, bytes.subarray(at, at + length)));
    text +=
      length === undefined
        ? String.fromCharCode(escapeBase + bytes[at]!)
        : bytes.toString("utf8", at, at + length);
    at += length ?? 1;
  }
  return text;
}

function isCharacter(decoder: TextDecoder, bytes: Uint8Array): boolean {
  try {
    return decoder.decode(bytes) !== "";
  } catch {
    return false;
  }
}

/** The original bytes of an argument, or undefined if they are lost. */
export function bytesFromExact(text: string): Buffer | undefined {
  if (text.isWellFormed()) return Buffer.from(text);
  if (text.includes(lost)) return undefined;
  const parts: Buffer[] = [];
  let from = 0;
  for (const { 0: surrogate, index } of text.matchAll(loneSurrogate)) {
    parts.push(Buffer.from(text.slice(from, index)), Buffer.of(surrogate.charCodeAt(0) - escapeBase));
    from = index + 1;
  }
  return Buffer.concat([...parts, Buffer.from(text.slice(from))]);
}
