import { closeSync, constants, openSync, readdirSync, readFileSync, statSync } from "node:fs";
import { assert } from "../../assert.ts";

/** Replaces the descriptor by which LMDB writes the meta pages of an open file with one that can only read. Needs Linux. */
export function failMetaWrites(file: string): void {
  const target = readdirSync("/proc/self/fd")
    .map(Number)
    .find((descriptor) => writesDurably(descriptor, file));
  assert(target !== undefined, `${file} is not open with O_DSYNC`);
  closeSync(target);
  // The system gives out the lowest free number.
  const opened: number[] = [];
  while ((opened.at(-1) ?? -1) < target) opened.push(openSync(file, "r"));
  assert(opened.pop() === target, "another thread has taken the descriptor");
  for (const descriptor of opened) closeSync(descriptor);
}

function writesDurably(descriptor: number, file: string): boolean {
  if (statSync(`/proc/self/fd/${descriptor}`, { throwIfNoEntry: false })?.ino !== statSync(file).ino)
    return false;
  const flags = /^flags:\s+(\d+)/m.exec(readFileSync(`/proc/self/fdinfo/${descriptor}`, "utf8"))![1]!;
  return (Number.parseInt(flags, 8) & constants.O_DSYNC) !== 0;
}
