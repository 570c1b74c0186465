import type { Stats } from "node:fs";
import { stat } from "node:fs/promises";
import { dirname } from "node:path";
import { setTimeout as wait } from "node:timers/promises";
import { abandonAtExit } from "@rstore/proto/program/end-process";
import { type Certificate, type CertificateFiles, readCertificate } from "./certificate.ts";

/** A renewal may still be in progress if a file has changed within this time. */
const RENEWAL_MS = 2000;
const RETRY_EVERY_MS = 100;
const RETRIES_MAX = 50;

/**
 * Reads a port's certificate at the start. A renewal empties or removes each file before it writes it, and writes
 * certificate and key one after the other. So unusable files are read again while they are new.
 */
export async function readSettledCertificate(files: CertificateFiles): Promise<Certificate> {
  for (let retries = 0; ; retries++) {
    const sinceMs = Date.now() - RENEWAL_MS;
    try {
      return await readCertificate(files);
    } catch (error) {
      if (retries === RETRIES_MAX || !(await mayBeRenewed(files, sinceMs))) throw error;
    }
    await wait(RETRY_EVERY_MS);
  }
}

/** Whether the files have changed since `sinceMs`. Uses ctime, because `cp -p` and `rsync -t` preserve mtime. */
async function mayBeRenewed(
  { certFile, keyFile, caFile }: CertificateFiles,
  sinceMs: number,
): Promise<boolean> {
  let hasChanged = false;
  for (const file of [certFile, keyFile, caFile].filter((file) => file !== undefined)) {
    const found = await statIfThere(file);
    // A pipe can be read only once.
    if (found?.isFile() === false) return false;
    // The removal of a file changes its folder.
    const changed = found ?? (await statIfThere(dirname(file)));
    hasChanged ||= changed !== undefined && changed.ctimeMs >= sinceMs;
  }
  return hasChanged;
}

function statIfThere(path: string): Promise<Stats | undefined> {
  return abandonAtExit(stat(path)).catch(() => undefined);
}
