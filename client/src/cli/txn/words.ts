/** A word of a line. A byte that is not UTF-8 is represented by a lone surrogate, as in command-line arguments. */
export interface Word {
  readonly text: string;
  /** A quoted word is never an option. */
  readonly isQuoted: boolean;
}

/** A syntax error in a line. */
export class SyntaxProblem extends Error {}

const escapes: Readonly<Record<string, string>> = {
  a: "\x07",
  b: "\b",
  f: "\f",
  n: "\n",
  r: "\r",
  t: "\t",
  v: "\v",
  "\\": "\\",
  "'": "'",
  '"': '"',
};
const escapeSequence =
  /\\(?:x([0-9a-fA-F]{2})|([0-3][0-7]{2})|u([0-9a-fA-F]{4})|U([0-9a-fA-F]{8})|([\s\S]?))/g;

const surrogateOfByte = 0xdc00;
const codePointMax = 0x10ffff;

/**
 * Parses a string at `from`. As in etcdctl, `"a\n"` has the escapes of Go; `` `a` `` and `'a'` have none. Returns
 * undefined if no quote begins there.
 */
export function quotedAt(line: string, from: number): { text: string; end: number } | undefined {
  const quote = line[from];
  if (quote !== '"' && quote !== "'" && quote !== "`") return undefined;
  let end = from + 1;
  while (end < line.length && line[end] !== quote) end += quote === '"' && line[end] === "\\" ? 2 : 1;
  if (end >= line.length) throw new SyntaxProblem(`the quote ${quote} is not closed`);
  const inner = line.slice(from + 1, end);
  return { text: quote === '"' ? inner.replace(escapeSequence, unescaped) : inner, end: end + 1 };
}

function unescaped(
  all: string,
  hex: string | undefined,
  octal: string | undefined,
  short: string | undefined,
  long: string | undefined,
  letter: string | undefined,
): string {
  const byte = hex === undefined ? octal && Number.parseInt(octal, 8) : Number.parseInt(hex, 16);
  if (typeof byte === "number") return String.fromCharCode(byte < 0x80 ? byte : surrogateOfByte + byte);
  const codePoint = Number.parseInt(short ?? long ?? "", 16);
  const isCharacter = codePoint <= codePointMax && (codePoint < 0xd800 || codePoint > 0xdfff);
  const text = isCharacter ? String.fromCodePoint(codePoint) : escapes[letter ?? ""];
  if (text === undefined)
    throw new SyntaxProblem(`${all} is not an escape sequence: write \\\\ for a backslash`);
  return text;
}

export function wordsOf(line: string): Word[] {
  const words: Word[] = [];
  for (let at = 0; at < line.length;) {
    if (/\s/.test(line[at]!)) {
      at++;
      continue;
    }
    const quoted = quotedAt(line, at);
    const end = quoted?.end ?? at + /^\S+/.exec(line.slice(at))![0].length;
    if (quoted !== undefined && end < line.length && !/\s/.test(line[end]!)) {
      throw new SyntaxProblem(`a space is missing after ${line.slice(at, end)}`);
    }
    words.push({ text: quoted?.text ?? line.slice(at, end), isQuoted: quoted !== undefined });
    at = end;
  }
  return words;
}
