import type { FileSystem, Machine } from "./machine.types.ts";
import { systemAfter } from "./system/system-machine.ts";

const RETRY_MS = 100;
/** Less than the deadline of a write to the log, whose error would not name the cause. */
const TRIES_MAX = 200;

const NOTE =
  "too many files are open, so the data directory waits: raise the limit of open files, or lower --connections-max";

export interface PatientMachine extends Machine {
  /** Whether an operation waits because too many files are open. */
  isWaiting(): boolean;
}

/**
 * A machine that waits while the process or the system has too many open files, for example because of many connections.
 * Otherwise that would count as a failure of the disk. `noted` is called with the reason when it begins to wait.
 */
export function withPatience(
  machine: Machine,
  noted: (note: string) => void,
  after: typeof systemAfter = systemAfter,
): PatientMachine {
  const { files } = machine;
  let waiting = 0;
  const patiently = async <T>(task: () => Promise<T>): Promise<T> => {
    let tries = 1;
    try {
      for (; ; tries++) {
        try {
          return await task();
        } catch (error) {
          const { code } = error as NodeJS.ErrnoException;
          if ((code !== "EMFILE" && code !== "ENFILE") || tries === TRIES_MAX) throw error;
          if (tries === 1 && waiting++ === 0) noted(NOTE);
          await new Promise<void>((resolve) => void after(RETRY_MS, resolve));
        }
      }
    } finally {
      if (tries > 1) waiting--;
    }
  };
  const patientFiles: FileSystem = {
    makeFolder: (path) => files.makeFolder(path),
    list: (path) => patiently(() => files.list(path)),
    stat: (path) => files.stat(path),
    readFile: (path) => patiently(() => files.readFile(path)),
    writeFile: (path, data) => patiently(() => files.writeFile(path, data)),
    open: (path, mode) => patiently(() => files.open(path, mode)),
    openLogFile: (path) => patiently(() => files.openLogFile(path)),
    rename: (from, to) => files.rename(from, to),
    remove: (path) => patiently(() => files.remove(path)),
    syncFolder: (path) => patiently(() => files.syncFolder(path)),
    space: (path) => files.space(path),
    writeFileDurably: (path, data) => files.writeFileDurably(path, data),
  };
  return {
    files: patientFiles,
    isWaiting: () => waiting > 0,
    openTables: (file, tables) => machine.openTables(file, tables),
    checkDataFile: (file, options) => patiently(async () => machine.checkDataFile(file, options)),
    lockDirectory: (paths) => machine.lockDirectory(paths),
    refusesMappings: (directory) => machine.refusesMappings(directory),
    makeIncompressible: (block) => machine.makeIncompressible(block),
  };
}
