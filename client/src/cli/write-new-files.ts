import { closeSync, fsyncSync, openSync, rmSync, writeFileSync } from "node:fs";
import { flushName } from "./durable-folder.ts";

export interface NewFile {
  readonly path: string;
  readonly content: string | Uint8Array;
  readonly mode: number;
}

/**
 * Writes and flushes all files or none, and never overwrites one. An empty file that a full disk has left would make the repeated
 * command fail.
 */
export async function writeNewFiles(files: readonly NewFile[]): Promise<void> {
  const created: string[] = [];
  try {
    for (const { path, content, mode } of files) {
      const descriptor = openSync(path, "wx", mode);
      created.push(path);
      try {
        writeFileSync(descriptor, content);
      } finally {
        closeSync(descriptor);
      }
    }
    // Flushes are slow, so they come last: another command that has seen a key waits only briefly for its certificate.
    for (const path of created) flush(path);
    for (const path of created) await flushName(path);
  } catch (error) {
    for (const path of created) rmSync(path, { force: true });
    throw error;
  }
}

function flush(path: string): void {
  const descriptor = openSync(path, "r+");
  try {
    fsyncSync(descriptor);
  } finally {
    closeSync(descriptor);
  }
}
