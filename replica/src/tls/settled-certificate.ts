import { stat } from "node:fs/promises";
import { setTimeout as wait } from "node:timers/promises";
import { abandonAtExit } from "@rstore/proto/program/end-process";
import { type Certificate, type CertificateFiles, readCertificate } from "./certificate.ts";

/** A renewal may still be in progress if a file has changed within this time. */
const RENEWAL_MS = 2000;
const RETRY_EVERY_MS = 100;
const RETRIES_MAX = 50;

/**
 * Reads the certificate with which a port opens. A renewal empties each file before it writes it, and writes certificate and key
 * one after the other. So unusable files are read again while they are new.
 */
export async function readSettledCertificate(files: CertificateFiles): Promise<Certificate> {
  for (let retries = 0; ; retries++) {
    const sinceMs = Date.now() - RENEWAL_MS;
    try {
      return await readCertificate(files);
    } catch (error) {
      if (retries === RETRIES_MAX || !(await hasChanged(files, sinceMs))) throw error;
    }
    await wait(RETRY_EVERY_MS);
  }
}

/** Uses the time of the inode, because `cp -p` and `rsync` keep the time of the contents. */
async function hasChanged(
  { certFile, keyFile, caFile }: CertificateFiles,
  sinceMs: number,
): Promise<boolean> {
  for (const file of [certFile, keyFile, caFile]) {
    const found = file === undefined ? undefined : await abandonAtExit(stat(file)).catch(() => undefined);
    if (found !== undefined && found.ctimeMs >= sinceMs) return true;
  }
  return false;
}
