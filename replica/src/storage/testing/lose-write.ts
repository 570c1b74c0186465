import { readFileSync, writeFileSync } from "node:fs";
import { assert } from "../../assert.ts";
import { transactionOf } from "../system/lmdb-page.ts";

const pageBytes = 4096;

/**
 * Gives the newest page with `text` the contents of the version before it. LMDB reuses the same few pages in turn, so that is
 * what a lost write often leaves.
 */
export function loseWrite(file: string, text: string): void {
  const bytes = readFileSync(file);
  const [newest, older] = Array.from({ length: bytes.byteLength / pageBytes }, (_, i) =>
    bytes.subarray(i * pageBytes, (i + 1) * pageBytes),
  )
    .filter((page) => page.includes(text))
    .sort((a, b) => Number(transactionOf(b) - transactionOf(a)));
  assert(newest && older, `the file has no two pages with ${text}`);
  // A page begins with its own number.
  older.copy(newest, 8, 8);
  writeFileSync(file, bytes);
}
