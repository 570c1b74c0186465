import type { LogFile, Machine } from "../machine.types.ts";
import { systemMachine } from "../system/system-machine.ts";

/** The real system, in which `change` gets each log segment that is opened, and may replace its methods. */
export function withLogFiles(change: (file: LogFile, path: string) => void): Machine {
  const { files } = systemMachine;
  const openLogFile = async (path: string): Promise<LogFile> => {
    const file = await files.openLogFile(path);
    change(file, path);
    return file;
  };
  return { ...systemMachine, files: { ...files, openLogFile } };
}

/** The real system, in which a write to a log segment fails with the error code whenever `fails` returns true. */
export function withFailingWrites(code: string, fails: () => boolean): Machine {
  return withLogFiles((file) => {
    const { write } = file;
    file.write = (data, position) =>
      fails() ? Promise.reject(Object.assign(new Error(code), { code })) : write.call(file, data, position);
  });
}
