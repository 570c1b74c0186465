import { CliError, exitCodes } from "../exit-codes.ts";

const restoreAdvice = "not an export: `rstore restore FILE --data-dir DIR` makes a new store of it";

/** Files that are mistaken for an export, with their magic numbers in Latin-1. */
const formats = [
  { offset: 0, magic: "RSTOREBK", problem: `is a backup, ${restoreAdvice}` },
  { offset: 16, magic: "\xed\xda\x0c\xed", problem: `is a snapshot of etcd, ${restoreAdvice}` },
  // Text may contain the word at this offset, but not the zero that pads the field before it.
  { offset: 256, magic: "\0ustar", problem: "is a tar archive: unpack it first" },
] as const;

export function refuseOtherFormat(firstLine: Uint8Array, name: string): void {
  const format = formats.find(
    ({ offset, magic }) =>
      String.fromCharCode(...firstLine.subarray(offset, offset + magic.length)) === magic,
  );
  if (format !== undefined) throw new CliError(exitCodes.usage, `${name} ${format.problem}`);
}
