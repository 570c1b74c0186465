import { readFileSync } from "node:fs";
import type { SecureClientSessionOptions } from "node:http2";
import { unreadFile } from "@rstore/proto/program/misread-path";
import { certificateOfKey, decodePem, firstCertificate } from "@rstore/proto/program/pem-files";
import { CliError, exitCodes } from "../exit-codes.ts";

/** Paths of files in PEM format. */
export interface EtcdTlsFiles {
  readonly cacert: string | undefined;
  readonly cert: string | undefined;
  readonly key: string | undefined;
}

/** Reads and checks the files, because OpenSSL ignores some faults and names no file for the others. */
export function etcdTls({ cacert, cert, key }: EtcdTlsFiles): SecureClientSessionOptions {
  if ((cert === undefined) !== (key === undefined)) {
    throw new CliError(exitCodes.usage, "give --etcd-cert and --etcd-key together");
  }
  return {
    ...(cacert !== undefined && authority(cacert)),
    ...(cert !== undefined && key !== undefined && certificate(cert, key)),
  };
}

function authority(file: string): SecureClientSessionOptions {
  const ca = readPem("--etcd-cacert", file);
  blaming("--etcd-cacert", () => firstCertificate(ca, file));
  // etcdctl trusts each certificate of the file. Without this option, OpenSSL trusts only roots.
  return { ca, allowPartialTrustChain: true };
}

function certificate(certFile: string, keyFile: string): SecureClientSessionOptions {
  const cert = readPem("--etcd-cert", certFile);
  const key = readPem("--etcd-key", keyFile);
  blaming("--etcd-cert and --etcd-key", () => certificateOfKey({ cert, certFile, key, keyFile }));
  return { cert, key };
}

function readPem(flag: string, file: string): Buffer {
  try {
    return decodePem(readFileSync(file));
  } catch (cause) {
    throw new CliError(exitCodes.usage, `${flag}: ${unreadFile(file, cause)}`, { cause });
  }
}

/** Reports a failure as wrong usage of the flags. */
function blaming<T>(flags: string, run: () => T): T {
  try {
    return run();
  } catch (cause) {
    throw new CliError(exitCodes.usage, `${flags}: ${(cause as Error).message}`, { cause });
  }
}
