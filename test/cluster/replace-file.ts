import { renameSync, writeFileSync } from "node:fs";

/** Replaces a file in one step, so that a running program never reads it empty or in part. */
export function replaceFile(file: string, content: string | Uint8Array): void {
  const draft = `${file}.new`;
  writeFileSync(draft, content);
  renameSync(draft, file);
}
