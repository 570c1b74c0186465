import { createPrivateKey, type KeyObject, X509Certificate } from "node:crypto";
import { createSecureContext } from "node:tls";
import { decodeText } from "./text-file.ts";

/** OpenSSL writes `TRUSTED` for a certificate with settings of trust, as in the bundles of Red Hat. */
const pemCertificates = /-----BEGIN ((?:TRUSTED )?CERTIFICATE)-----[^-]+-----END \1-----/g;
const certificateBegins = /-----BEGIN (?:TRUSTED )?CERTIFICATE-----/g;
const comments = /^[ \t]*#.*$/gm;
/** Also matches the first line of a certificate that is cut off, so that {@link firstCertificate} finds it. */
const pemBlocks =
  /(-----BEGIN [A-Z0-9 ]+-----)([^-]*)(-----END [A-Z0-9 ]+-----)|-----BEGIN (?:TRUSTED )?CERTIFICATE-----/g;
const base64 = /^[A-Za-z0-9+/]+=*$/;
const lines = /.{1,64}/g;
/** `-----BEGIN` in base64. */
const ENCODED_BEGIN = "LS0tLS1CRUdJT";

/**
 * Writes the lines that OpenSSL expects. It reads neither UTF-16, nor blocks that are indented, quoted or on one line, as they are
 * copied out of YAML and JSON files.
 */
export function decodePem(bytes: Uint8Array): Buffer {
  const text = withoutComments(decodeText(bytes));
  const blocks = [...text.matchAll(pemBlocks)].map(([block, begin, body = "", end]) => {
    const data = body.replace(/\\[nr]|[\s\uFEFF]/g, "");
    return base64.test(data) ? [begin, ...(data.match(lines) ?? []), end].join("\n") : block;
  });
  return Buffer.from(blocks.length === 0 ? text : `${blocks.join("\n")}\n`);
}

/** In a file of one line, as copied out of JSON, a comment ends at an escaped line feed. */
function withoutComments(text: string): string {
  const isOneLine = !/[\r\n]/.test(text.trim());
  return (isOneLine ? text.replaceAll("\\n", "\n") : text).replace(comments, "");
}

export function certificatesIn(pem: Buffer): readonly string[] {
  return pem.toString("latin1").match(pemCertificates) ?? [];
}

/** Checks all certificates of a file, because OpenSSL ignores what follows a damaged one. */
export function firstCertificate(pem: Buffer, file: string): X509Certificate {
  const found = certificatesIn(pem);
  if (pem.toString("latin1").split(certificateBegins).length - 1 > found.length) {
    throw new Error(`${file} contains a certificate that is cut off or damaged`);
  }
  try {
    const [first] = found.map((text) => new X509Certificate(text));
    if (first !== undefined) return first;
  } catch (error) {
    throw new Error(`${file} contains a damaged certificate: ${(error as Error).message}`, { cause: error });
  }
  throw new Error(`${file} contains no certificate in PEM format${otherFormat(pem)}`);
}

/** Names the cause if the file has the data of a Secret as it is. */
function otherFormat(pem: Buffer): string {
  const isEncoded = pem.toString("latin1").trimStart().startsWith(ENCODED_BEGIN);
  return isEncoded ? ": it is encoded in base64, so decode it with `base64 -d`" : "";
}

function privateKey(pem: Buffer, file: string): KeyObject {
  try {
    return createPrivateKey(pem);
  } catch (error) {
    const message = `${file} contains no private key in PEM format that is readable without a password`;
    throw new Error(`${message}${otherFormat(pem)}`, { cause: error });
  }
}

interface CertificateAndKey {
  readonly cert: Buffer;
  readonly certFile: string;
  readonly key: Buffer;
  readonly keyFile: string;
}

/** The first certificate. Throws if the key belongs to another one, or a key is too short. */
export function certificateOfKey({ cert, certFile, key, keyFile }: CertificateAndKey): X509Certificate {
  const first = firstCertificate(cert, certFile);
  if (!first.checkPrivateKey(privateKey(key, keyFile))) {
    throw new Error(`the key in ${keyFile} does not belong to the first certificate in ${certFile}`);
  }
  checkKeyLengths(cert, certFile);
  return first;
}

/** OpenSSL decides, because the least length depends on its security level. */
function checkKeyLengths(cert: Buffer, file: string): void {
  try {
    createSecureContext({ cert });
  } catch (cause) {
    if (!/key too small/.test((cause as Error).message)) return;
    const message = `a certificate in ${file} has a key that is too short: RSA needs at least 2,048 bits`;
    throw new Error(message, { cause });
  }
}
