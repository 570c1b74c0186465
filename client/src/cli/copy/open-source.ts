import { closeSync, createReadStream, fstatSync, open } from "node:fs";
import { Socket } from "node:net";
import type { Readable } from "node:stream";
import { isatty, ReadStream } from "node:tty";
import { promisify } from "node:util";
import { CliError, exitCodes } from "../exit-codes.ts";

/** The input of an import. */
export interface Source {
  readonly stream: Readable & { readonly bytesRead?: number };
  readonly size?: number;
}

/**
 * Opens a file, a pipe or a terminal. A file stream can't be destroyed during a read, and a read of a pipe or a terminal
 * can last for ever. So those get the streams that Node.js uses for standard input.
 */
export async function openSource(path: string): Promise<Source> {
  try {
    const fd = await promisify(open)(path, "r");
    if (isatty(fd)) return { stream: new ReadStream(fd) };
    const stats = fstatSync(fd);
    if (stats.isDirectory()) {
      closeSync(fd);
      throw new Error("it is a folder");
    }
    // On macOS, a socket may not be notified of the end of a named pipe.
    if (stats.isFIFO() && process.platform === "linux")
      return { stream: new Socket({ fd, readable: true, writable: false }) };
    return { size: stats.size, stream: createReadStream(path, { fd }) };
  } catch (cause) {
    throw new CliError(exitCodes.usage, `${path} can't be read: ${(cause as Error).message}`, { cause });
  }
}
