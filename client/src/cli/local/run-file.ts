import { readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { DirectoryHeldError, type DirectoryLock, lockDirectory, lockFilePath } from "@rstore/operator/local";

function runPath(folder: string): string {
  return join(folder, "run.json");
}

/** The process that last ran a cluster in a folder. */
export interface LastRun {
  readonly pid: number;
  /** The process was asked to stop, and is stopping its replicas. */
  readonly ending: boolean;
}

/** Undefined after a clean stop. The process may be dead: only the lock tells whether the cluster runs. */
export function readRun(folder: string): LastRun | undefined {
  try {
    const { pid, ending } = JSON.parse(readFileSync(runPath(folder), "utf8")) as Record<string, unknown>;
    return typeof pid === "number" ? { pid, ending: ending === true } : undefined;
  } catch {
    return undefined;
  }
}

export function writeRun(folder: string): void {
  writeFileSync(runPath(folder), `${JSON.stringify({ pid: process.pid })}\n`);
}

/** On a full disk the file is not written. Then the next start does not wait for this process to end. */
export function writeRunIsEnding(folder: string): void {
  try {
    writeFileSync(runPath(folder), `${JSON.stringify({ pid: process.pid, ending: true })}\n`);
  } catch {}
}

export function removeRun(folder: string): void {
  rmSync(runPath(folder), { force: true });
}

/** A process whose npm was killed ends within this time. */
const noticeMs = 1_000;
/** More than the time that replicas get to stop. */
const endMs = 30_000;
const pollMs = 50;

/** Locks the folder. Waits for a cluster that is stopping there, but fails if one keeps running. */
export async function lockWhenEnded(folder: string, onWait: () => void): Promise<DirectoryLock> {
  const startMs = performance.now();
  let isTold = false;
  for (;;) {
    try {
      return lockDirectory(folder);
    } catch (error) {
      const isEnding = readRun(folder)?.ending === true;
      const patienceMs = isEnding ? endMs : noticeMs;
      if (!(error instanceof DirectoryHeldError) || performance.now() - startMs > patienceMs) throw error;
      if (isEnding && !isTold) onWait();
      isTold ||= isEnding;
      await new Promise((wake) => setTimeout(wake, pollMs));
    }
  }
}

export function isUnlocked(folder: string): boolean {
  // Locking would create the file, also in a folder that was named by mistake.
  if (statSync(lockFilePath(folder), { throwIfNoEntry: false }) === undefined) return true;
  try {
    lockDirectory(folder, "read").release();
    return true;
  } catch (error) {
    if (error instanceof DirectoryHeldError) return false;
    throw error;
  }
}
