import type { X509Certificate } from "node:crypto";
import { readFile } from "node:fs/promises";
import { createSecureContext, getCACertificates } from "node:tls";
import { abandonAtExit } from "@rstore/proto/program/end-process";
import { certificateOfKey, decodePem, firstCertificate } from "@rstore/proto/program/pem-files";
import { firstEnding } from "./chain.ts";

export interface CertificateFiles {
  /** The certificate of this replica, followed by those of intermediate authorities. */
  readonly certFile: string;
  readonly keyFile: string;
  /** The authorities of callers' certificates. Undefined if callers need no certificate. */
  readonly caFile: string | undefined;
}

export interface Certificate {
  readonly cert: Buffer;
  readonly key: Buffer;
  readonly ca: Buffer | undefined;
  /** The hosts that it is valid for, such as `DNS:a.example, IP Address:10.0.0.1`. */
  readonly names: string;
  readonly startsMs: number;
  /** The end of the certificate, or of one of its authorities if that is earlier. */
  readonly endsMs: number;
  /** The time from start to end of this certificate. With an `endingAuthority`, it is that authority's time instead. */
  readonly lifeMs: number;
  /** The name of an authority in the chain that expires no later than this certificate. */
  readonly endingAuthority: string | undefined;
}

/**
 * Reads a certificate with its key and authorities. Returns `known` if the files are unchanged, because parsing a bundle of
 * authorities blocks the process for tens of milliseconds. Rejects with an error for the administrator.
 */
export async function readCertificate(
  { certFile, keyFile, caFile }: CertificateFiles,
  known?: Certificate,
): Promise<Certificate> {
  // Read the files one after another. If their mount hangs, each read blocks a libuv thread, and log writes need these threads.
  const cert = await readPem(certFile);
  const key = await readPem(keyFile);
  const ca = caFile === undefined ? undefined : await readPem(caFile);
  if (known !== undefined && isSame(known, { cert, key, ca })) return known;
  const own = certificateOfKey({ cert, certFile, key, keyFile });
  if (caFile !== undefined && ca !== undefined) firstCertificate(ca, caFile);
  createSecureContext({ cert, key, ca });
  const ending = ca === undefined ? publicEnding(own, cert) : firstEnding(own, [cert], ca);
  return {
    cert,
    key,
    ca,
    names: own.subjectAltName ?? "",
    startsMs: Date.parse(own.validFrom),
    endsMs: Date.parse(ending.validTo),
    lifeMs: Date.parse(ending.validTo) - Date.parse(ending.validFrom),
    endingAuthority: ending === own ? undefined : ending.subject.replaceAll("\n", ", "),
  };
}

async function readPem(file: string): Promise<Buffer> {
  return decodePem(await abandonAtExit(readFile(file)));
}

/** The chain of a public authority may end with a cross-signed copy of a root that clients trust for longer. */
function publicEnding(own: X509Certificate, cert: Buffer): X509Certificate {
  if (firstEnding(own, [cert]) === own) return own;
  return firstEnding(own, [cert, Buffer.from(getCACertificates().join("\n"))]);
}

function isSame(one: Certificate, other: Pick<Certificate, "cert" | "key" | "ca">): boolean {
  const isCaSame = one.ca === undefined || other.ca === undefined || one.ca.equals(other.ca);
  return one.cert.equals(other.cert) && one.key.equals(other.key) && isCaSame;
}
