import { CliError, exitCodes } from "../exit-codes.ts";
import { type FileFormat, fileFormatOf, unpackAdvice } from "../file-format.ts";

const restoreAdvice = "not an export: `rstore restore FILE --data-dir DIR` makes a new store of it";

const problems: Record<FileFormat, string> = {
  backup: `is a backup, ${restoreAdvice}`,
  "etcd-snapshot": `is a snapshot of etcd, ${restoreAdvice}`,
  ...unpackAdvice,
};

/** Throws an error with advice if the input of an import is a backup, a snapshot of etcd or a packed file. */
export function refuseOtherFormat(firstLine: Uint8Array, name: string): void {
  const format = fileFormatOf(firstLine);
  if (format !== undefined) throw new CliError(exitCodes.usage, `${name} ${problems[format]}`);
}
