import { readFile } from "node:fs/promises";
import { createSecureContext } from "node:tls";
import { certificateOfKey, decodePem, firstCertificate } from "@rstore/proto/program/pem-files";
import { firstEnding } from "./first-ending.ts";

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
  /** The subject of the authority that ends before the certificate. */
  readonly endingAuthority: string | undefined;
}

/** Reads a certificate with its key and authorities. Rejects with an error for the administrator. */
export async function readCertificate({ certFile, keyFile, caFile }: CertificateFiles): Promise<Certificate> {
  const [cert, key, ca] = await Promise.all([
    readPem(certFile),
    readPem(keyFile),
    caFile === undefined ? undefined : readPem(caFile),
  ]);
  const own = certificateOfKey({ cert, certFile, key, keyFile });
  if (caFile !== undefined && ca !== undefined) firstCertificate(ca, caFile);
  createSecureContext({ cert, key, ca });
  const ending = firstEnding(own, ca === undefined ? [cert] : [cert, ca]);
  return {
    cert,
    key,
    ca,
    names: own.subjectAltName ?? "",
    startsMs: Date.parse(own.validFrom),
    endsMs: Date.parse(ending.validTo),
    endingAuthority: ending === own ? undefined : ending.subject.replaceAll("\n", ", "),
  };
}

async function readPem(file: string): Promise<Buffer> {
  return decodePem(await readFile(file));
}
