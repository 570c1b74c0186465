import { existsSync, readdirSync, readFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import type { LogFile, Machine } from "../machine.types.ts";
import { withLogFiles } from "./log-file-faults.ts";

export type LogFiles = ReadonlyMap<string, Buffer>;

/** One write to the log, and the contents of the file before it. */
export interface LogWrite {
  readonly before: LogFiles;
  readonly name: string;
  readonly position: number;
  readonly data: Buffer;
}

/** The log may rename or remove a file between its listing and its reading. Then all are read again. */
export function readLogFiles(folder: string): LogFiles {
  for (;;) {
    try {
      return new Map(readdirSync(folder).map((name) => [name, readFileSync(join(folder, name))]));
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== "ENOENT" || !existsSync(folder)) throw error;
    }
  }
}

/** The real system, which also records every write to a log segment. */
export function recordingMachine(writes: LogWrite[]): Machine {
  /** A file may be renamed while it is open. */
  const paths = new Map<LogFile, string>();
  const machine = withLogFiles((file, path) => {
    paths.set(file, path);
    const { write } = file;
    file.write = (data, position) => {
      const now = paths.get(file)!;
      const before = readLogFiles(dirname(now));
      writes.push({ before, name: basename(now), position, data: Buffer.from(data) });
      return write.call(file, data, position);
    };
  });
  const rename = async (from: string, to: string): Promise<void> => {
    await machine.files.rename(from, to);
    for (const [file, path] of paths) if (path === from) paths.set(file, to);
  };
  return { ...machine, files: { ...machine.files, rename } };
}
