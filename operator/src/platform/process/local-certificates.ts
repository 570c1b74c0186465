import { X509Certificate } from "node:crypto";
import { existsSync, mkdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { isAuthorityOf } from "../../certificates/authority-name.ts";
import type { Issued } from "../../certificates/store-certificates.ts";
import type { CallerTls } from "../../member/replica-client.ts";
import { readFileIfThere, writeFileDurably } from "./durable-file.ts";
import { localHost } from "./slot-address.ts";

/** The certificates are checked at this interval. */
const checkEveryMs = 3_600_000;
const storeName = "local";

/** The files for TLS in the folder of a store. */
export function tlsFiles(folder: string) {
  const file = (name: string): string => join(folder, "tls", name);
  return {
    ca: file("ca.crt"),
    caKey: file("ca.key"),
    replica: file("replica.crt"),
    replicaKey: file("replica.key"),
    admin: file("admin.crt"),
    adminKey: file("admin.key"),
  };
}

/** Whether `tls/` has an authority that no local store has made. A damaged certificate counts as the store's. */
export function hasForeignAuthority(folder: string): boolean {
  const cert = readFileIfThere(tlsFiles(folder).ca);
  try {
    return cert !== undefined && !isAuthorityOf(new X509Certificate(cert), storeName);
  } catch {
    return false;
  }
}

/** Whether a new authority would overwrite the certificates and keys of the user. */
export function lacksForeignKey(folder: string): boolean {
  return !existsSync(tlsFiles(folder).caKey) && hasForeignAuthority(folder);
}

/** The authority of a local store, with one certificate for all replicas and one for the person who runs them. */
export class LocalCertificates {
  readonly #folder: string;
  readonly #files: ReturnType<typeof tlsFiles>;
  #administrator: CallerTls | undefined;
  #checkedMs = Number.NEGATIVE_INFINITY;

  constructor(folder: string) {
    this.#folder = folder;
    this.#files = tlsFiles(folder);
    mkdirSync(join(folder, "tls"), { recursive: true, mode: 0o700 });
  }

  /** Flags of rstore-replica. */
  get flags(): string[] {
    const { ca, replica, replicaKey } = this.#files;
    const port = (name: string) => [
      ...[`--${name}-tls`, "required"],
      ...[`--${name}-tls-cert-file`, replica],
      ...[`--${name}-tls-key-file`, replicaKey],
    ];
    return [...port("client"), ...port("peer"), "--peer-tls-ca-file", ca];
  }

  /** The certificate for calls to replicas. Issues missing certificates, and new ones in good time. */
  async administrator(nowMs: number): Promise<CallerTls> {
    const skipsCheck = nowMs < this.#checkedMs + checkEveryMs || lacksForeignKey(this.#folder);
    if (this.#administrator !== undefined && skipsCheck) return this.#administrator;
    const { createStoreAuthority, isRenewalDue, issueAdministrator, issueMember } = await import(
      "../../certificates/store-certificates.ts"
    );
    const { ca, caKey, replica, replicaKey, admin, adminKey } = this.#files;
    const authority = await this.#kept(ca, caKey, () => {
      // The certificates of an earlier authority would be refused. They are deleted first, in case of a crash.
      for (const file of [replica, admin, ca]) rmSync(file, { force: true });
      return createStoreAuthority(storeName, nowMs);
    });
    const isDue = (cert: string): boolean => isRenewalDue(cert, nowMs);
    const hosts = ["localhost", localHost, "::1"];
    await this.#kept(replica, replicaKey, () => issueMember(authority, hosts, nowMs), isDue);
    const own = await this.#kept(admin, adminKey, () => issueAdministrator(authority, "admin", nowMs), isDue);
    this.#checkedMs = nowMs;
    this.#administrator = { ca: authority.cert, ...own, isRequired: true };
    return this.#administrator;
  }

  async #kept(
    certFile: string,
    keyFile: string,
    issue: () => Promise<Issued>,
    isDue: (cert: string) => boolean = () => false,
  ): Promise<Issued> {
    const [cert, key] = [readFileIfThere(certFile), readFileIfThere(keyFile)];
    if (cert !== undefined && key !== undefined && !isDue(cert)) return { cert, key };
    const issued = await issue();
    writeFileDurably(keyFile, issued.key, 0o600);
    writeFileDurably(certFile, issued.cert);
    return issued;
  }
}
