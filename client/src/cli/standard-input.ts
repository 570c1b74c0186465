import { fstatSync, readvSync } from "node:fs";
import { Readable } from "node:stream";
import { isatty } from "node:tty";
import { CliError, exitCodes } from "./exit-codes.ts";

/** Standard input. If it can't be read, the first read fails with a message that says why. */
export function openStandardInput(): Readable {
  const problem = inputProblem();
  if (problem === undefined) return process.stdin;
  const message = `this command reads standard input, which ${problem}: redirect it from a file with < FILE`;
  return new Readable({
    read() {
      this.destroy(new CliError(exitCodes.error, message));
    },
  });
}

function inputProblem(): string | undefined {
  const stats = fstatSync(0);
  // Node.js treats a folder as empty input, so `put` would replace a value with an empty one.
  if (stats.isDirectory()) return "is a folder";
  // `nohup` replaces a terminal with /dev/null, which it opens only for writing.
  if (!stats.isCharacterDevice() || isatty(0)) return undefined;
  try {
    // Unlike readSync, this passes a read of no bytes to the system.
    readvSync(0, [new Uint8Array(0)]);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "EBADF") return "is not open for reading, as under nohup";
  }
  return undefined;
}
