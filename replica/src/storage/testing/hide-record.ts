import { readFileSync, writeFileSync } from "node:fs";

const pageBytes = 4096;
/** Offsets in MDB_page_header. */
const flagsAt = 18;
const pointerBytesAt = 20;
const flags = { branch: 1, leaf: 2 };

/**
 * Removes the last node from the header of each page of an LMDB data file that contains some text. That hides one record of
 * a leaf, or a whole page below a branch. All checksums stay valid.
 */
export function hideRecord(file: string, text: string, kind: keyof typeof flags = "leaf"): void {
  const bytes = readFileSync(file);
  let found = 0;
  for (let at = 2 * pageBytes; at < bytes.length; at += pageBytes) {
    const page = bytes.subarray(at, at + pageBytes);
    if (page[flagsAt] !== flags[kind] || !page.includes(text)) continue;
    page.writeUInt16LE(page.readUInt16LE(pointerBytesAt) - 2, pointerBytesAt);
    found++;
  }
  if (found === 0) throw new Error(`no ${kind} page contains "${text}"`);
  writeFileSync(file, bytes, { flag: "r+" });
}
