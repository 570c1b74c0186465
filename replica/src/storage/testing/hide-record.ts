import { closeSync, openSync, readFileSync, writeSync } from "node:fs";

const pageBytes = 4096;
/** Offsets in MDB_page_header. */
const flagsAt = 18;
const pointerBytesAt = 20;
const flags = { branch: 1, leaf: 2 };

type PageKind = keyof typeof flags;

/**
 * Removes the last node from the header of each page of an LMDB data file that contains some text. That hides one record of
 * a leaf, or a whole page below a branch. All checksums stay valid.
 */
export function hideRecord(file: string, text: string, kind: PageKind = "leaf"): void {
  changePages(file, text, kind, (page) =>
    page.writeUInt16LE(page.readUInt16LE(pointerBytesAt) - 2, pointerBytesAt),
  );
}

/**
 * Flips the bit that turns the first letter into a capital, in the oldest key with this prefix of each branch page.
 * Lookups of lower keys then go to the wrong page. A scan of the whole table still finds every record.
 */
export function misdirectLookups(file: string, prefix: string): void {
  changePages(file, prefix, "branch", (page) => {
    page[page.lastIndexOf(prefix)]! ^= 0x20;
  });
}

function changePages(file: string, text: string, kind: PageKind, change: (page: Buffer) => unknown): void {
  const bytes = readFileSync(file);
  let found = 0;
  for (let at = 2 * pageBytes; at < bytes.length; at += pageBytes) {
    const page = bytes.subarray(at, at + pageBytes);
    if (page[flagsAt] !== flags[kind] || !page.includes(text)) continue;
    change(page);
    // Only this page is written, because a replica may be running.
    const descriptor = openSync(file, "r+");
    writeSync(descriptor, page, 0, pageBytes, at);
    closeSync(descriptor);
    found++;
  }
  if (found === 0) throw new Error(`no ${kind} page contains "${text}"`);
}
