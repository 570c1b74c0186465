import { execFileSync } from "node:child_process";
import { generateKeyPairSync } from "node:crypto";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createAuthority, type Issued, issueCertificate } from "../src/certificates/issue.ts";

const HOUR_MS = 3_600_000;

export interface IssuedFiles extends Issued {
  readonly certFile: string;
  readonly keyFile: string;
}

export interface TestAuthority {
  readonly cert: string;
  readonly caFile: string;
  /** Writes `<name>.crt` and `<name>.key`, and replaces earlier ones. By default for this machine and an hour. */
  issue(
    name: string,
    request?: { hosts?: readonly string[]; organization?: string } & Partial<Times>,
  ): Promise<IssuedFiles>;
  /** Deletes the files. */
  close(): void;
}

interface Times {
  readonly startsMs: number;
  readonly endsMs: number;
}

/** A certificate authority with its files in a temporary folder. */
export async function createTestAuthority(): Promise<TestAuthority> {
  const folder = mkdtempSync(join(tmpdir(), "rstore-tls-"));
  const times = (): Times => ({ startsMs: Date.now() - HOUR_MS, endsMs: Date.now() + HOUR_MS });
  const authority = await createAuthority("test authority", times());
  const caFile = join(folder, "ca.crt");
  writeFileSync(caFile, authority.cert);
  return {
    cert: authority.cert,
    caFile,
    async issue(name, { hosts = ["localhost", "127.0.0.1"], ...given } = {}) {
      const issued = await issueCertificate(authority, { name, hosts, ...times(), ...given });
      const [certFile, keyFile] = [join(folder, `${name}.crt`), join(folder, `${name}.key`)];
      writeFileSync(certFile, issued.cert);
      writeFileSync(keyFile, issued.key);
      return { ...issued, certFile, keyFile };
    },
    close: () => rmSync(folder, { recursive: true }),
  };
}

export interface OpensslRequest {
  readonly name: string;
  /** Absent: it signs its own certificate. */
  readonly issuer?: Issued;
  /** Absent: a new RSA key. */
  readonly key?: string;
  readonly days?: number;
  /** The hash of the signature, such as `sha1`. Absent: the default of OpenSSL. */
  readonly digest?: string;
  /** The extensions besides the identifiers of the keys. */
  readonly extensions?: readonly string[];
}

/** An authority as companies and cert-manager make it, with the key in the older format PKCS #1. */
export function opensslAuthority({
  name,
  issuer,
  key = rsaKey(),
  days = 90,
  digest,
  extensions = ["basicConstraints=critical,CA:true", "keyUsage=critical,digitalSignature,keyCertSign"],
}: OpensslRequest): Issued {
  const folder = mkdtempSync(join(tmpdir(), "rstore-openssl-"));
  try {
    const file = (name: string, text: string): string => {
      writeFileSync(join(folder, name), text);
      return join(folder, name);
    };
    const all = [...extensions, "subjectKeyIdentifier=hash", "authorityKeyIdentifier=keyid"].join("\n");
    const config = `[req]\nstring_mask=default\ndistinguished_name=subject\nx509_extensions=all\n[subject]\n[all]\n${all}\n`;
    const signer =
      issuer === undefined ? [] : ["-CA", file("ca.crt", issuer.cert), "-CAkey", file("ca.key", issuer.key)];
    const subject = name === "" ? "/" : `/O=Company/CN=${name}`;
    const request = ["-key", file("tls.key", key), "-subj", subject, "-days", `${days}`];
    if (digest !== undefined) request.push(`-${digest}`);
    const place = ["-config", file("openssl.cnf", config), "-out", join(folder, "tls.crt")];
    execFileSync("openssl", ["req", "-x509", "-new", ...request, ...signer, ...place], { stdio: "pipe" });
    return { cert: readFileSync(join(folder, "tls.crt"), "utf8"), key };
  } finally {
    rmSync(folder, { recursive: true });
  }
}

export function rsaKey(modulusLength = 2048): string {
  const privateKeyEncoding = { type: "pkcs1", format: "pem" } as const;
  const publicKeyEncoding = { type: "spki", format: "pem" } as const;
  return generateKeyPairSync("rsa", { modulusLength, privateKeyEncoding, publicKeyEncoding }).privateKey;
}
