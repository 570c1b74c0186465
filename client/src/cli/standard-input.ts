import { fstatSync, ReadStream, readvSync } from "node:fs";
import { Socket } from "node:net";
import { Readable } from "node:stream";
import { isatty } from "node:tty";
import { CliError, exitCodes } from "./exit-codes.ts";

/** Advice for empty standard input. In a container, the input is also empty if `exec` was run without -i. */
export const execInputAdvice = "`kubectl exec` and `docker exec` pass input on only with -i";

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
  if (isatty(0)) return undefined;
  if (!isOpenForReading()) return "is not open for reading, as under nohup";
  if (process.stdin instanceof ReadStream || process.stdin instanceof Socket) return undefined;
  // Deno uses neither of these classes, so also check the kind of the file.
  const stats = fstatSync(0);
  if (stats.isFile() || stats.isFIFO() || stats.isCharacterDevice()) return undefined;
  // Node.js treats every other kind as empty input, so `put` would replace a value with an empty one.
  return stats.isDirectory() ? "is a folder" : "is not a file, a pipe or a stream socket";
}

/** `nohup` replaces a terminal with /dev/null, which it opens only for writing. */
function isOpenForReading(): boolean {
  try {
    // Unlike readSync, this passes a read of no bytes to the system.
    readvSync(0, [new Uint8Array(0)]);
    return true;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code !== "EBADF";
  }
}
