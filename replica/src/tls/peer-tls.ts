import type { X509Certificate } from "node:crypto";
import { certificateRefused } from "@rstore/proto/words/connection-failure";
import { certificateRequired } from "./connection-refusal.ts";
import { memberRefusal } from "./member-certificate.ts";
import { callerFrom } from "./port-caller.ts";
import { ServerCertificate, type ServerCertificateOptions } from "./server-certificate.ts";
import { type CallerRefusal, TlsAcceptor } from "./tls-acceptor.ts";

export interface PeerTls {
  readonly acceptor: TlsAcceptor;
  /** For the port, and for connections to peers. */
  readonly certificate: ServerCertificate;
}

export interface PeerTlsOptions extends Omit<ServerCertificateOptions, "port" | "findFlaw"> {
  /** False: members without TLS connect, too. */
  readonly isRequired: boolean;
  /** The URL of this member for the others. */
  readonly peerUrl: string;
}

/** Rejects with a FatalError if the files contain no usable certificate. */
export async function openPeerTls({ isRequired, peerUrl, ...options }: PeerTlsOptions): Promise<PeerTls> {
  const certificate = await ServerCertificate.open({
    ...options,
    port: "members",
    findFlaw: (one) => memberRefusal(one, options.files, peerUrl),
  });
  const acceptor = new TlsAcceptor({
    certificate,
    isRequired,
    protocols: ["h2", "http/1.1"],
    judge: (of) => judge(of, isRequired),
    log: options.log,
  });
  return { acceptor, certificate };
}

/** The peer port serves only members and administrators. */
function judge(certificate: X509Certificate | undefined, isRequired: boolean): CallerRefusal | undefined {
  if (certificate === undefined) {
    return isRequired ? { why: "it has no certificate", message: certificateRequired } : undefined;
  }
  if (callerFrom(certificate) !== undefined) return undefined;
  return {
    why: "its certificate is that of a client",
    message: `${certificateRefused}: it is that of a client`,
  };
}
