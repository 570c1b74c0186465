import { readSync } from "node:fs";

/**
 * Returns the number of bytes read, which is less than the length of `into` only at the end of the file. A single read may
 * also end before a sector that fails, and the file would then look cut off.
 */
export function readFully(descriptor: number, into: Uint8Array, position: number): number {
  for (let at = 0; ;) {
    const bytesRead = readSync(descriptor, into, at, into.byteLength - at, position + at);
    at += bytesRead;
    if (bytesRead === 0 || at === into.byteLength) return at;
  }
}
