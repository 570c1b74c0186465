import { decodeText } from "@rstore/proto/program/text-file";
import type { CliIo } from "./context.ts";
import { CliError, exitCodes } from "./exit-codes.ts";

interface Terminal {
  setRawMode?(isRaw: boolean): unknown;
}

const enter = new Set(["\r", "\n", "\u0004"]);
const interrupt = "\u0003";
const erase = new Set(["\u007f", "\b"]);
/** Ctrl-U. */
const eraseLine = "\u0015";
/** Ctrl-W. */
const eraseWord = "\u0017";

/** Asks for a password in a terminal without showing it. Otherwise reads the first line of standard input. */
export async function readPassword(io: CliIo, what: string): Promise<string> {
  const { stdin, stderr } = io;
  const terminal = stdin as Terminal;
  const isAsked = stdin.isTTY === true && terminal.setRawMode !== undefined;
  if (!isAsked) return firstLine(io);
  // Before the prompt, so that nothing of the password is shown.
  terminal.setRawMode?.(true);
  stderr.write(`${what}: `);
  try {
    let password = "";
    for await (const chunk of stdin.iterator({ destroyOnReturn: false })) {
      for (const character of String(chunk)) {
        if (character === interrupt) throw new CliError(exitCodes.error, "interrupted");
        if (enter.has(character)) return password;
        password = applyKey(password, character);
      }
    }
    return password;
  } finally {
    terminal.setRawMode?.(false);
    stdin.pause();
    stderr.write("\n");
  }
}

/** A terminal in raw mode does not edit the line. */
function applyKey(typed: string, character: string): string {
  if (character === eraseLine) return "";
  if (character === eraseWord) return typed.trimEnd().replace(/\S+$/, "");
  return erase.has(character) ? [...typed].slice(0, -1).join("") : typed + character;
}

async function firstLine({ stdin }: CliIo): Promise<string> {
  const chunks: Buffer[] = [];
  for await (const chunk of stdin) {
    chunks.push(Buffer.from(chunk));
    if (chunks.at(-1)!.includes("\n")) break;
  }
  // PowerShell writes byte-order marks.
  return decodeText(Buffer.concat(chunks)).split("\n", 1)[0]!;
}
