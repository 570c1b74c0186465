import type { Logger } from "../log.ts";
import type { CertificateReading } from "../metrics/reading.ts";
import type { ReplicaConfig } from "../runtime/config.ts";
import { tlsOf } from "../runtime/port-tls.ts";
import { openPeerTls, type PeerTls } from "../tls/peer-tls.ts";
import { ServerCertificate } from "../tls/server-certificate.ts";
import { TlsAcceptor } from "../tls/tls-acceptor.ts";

/** TLS of the ports. Undefined if a port has none. */
export interface ReplicaTls {
  readonly clients: TlsAcceptor | undefined;
  readonly peers: PeerTls | undefined;
  readonly metrics: TlsAcceptor | undefined;
  certificates(): readonly CertificateReading[];
  /** Reports certificates that callers refuse, certificates that expire soon, and new files that can't be used. */
  problems(): readonly string[];
  /** Stops reading the files. */
  close(): void;
}

/** Rejects with a FatalError if a port has TLS without a usable certificate. */
export async function openTls(config: ReplicaConfig, log: Logger): Promise<ReplicaTls> {
  const opened: ServerCertificate[] = [];
  const open = async (port: "client" | "metrics", protocols: readonly string[]) => {
    const files = tlsOf(config, port);
    if (files === undefined) return undefined;
    const name = port === "client" ? "clients" : "metrics";
    const certificate = await ServerCertificate.open({ files, port: name, log });
    opened.push(certificate);
    return new TlsAcceptor({ certificate, isRequired: files.isRequired, protocols, log });
  };
  const peerFiles = tlsOf(config, "peer");
  const peers =
    peerFiles &&
    (await openPeerTls({
      files: peerFiles,
      isRequired: peerFiles.isRequired,
      peerUrl: config.peerAdvertise,
      log,
    }));
  if (peers !== undefined) opened.push(peers.certificate);
  return {
    clients: await open("client", ["h2", "http/1.1"]),
    peers,
    metrics: await open("metrics", ["http/1.1"]),
    certificates: () => opened.map(({ port, current: { endsMs, lifeMs } }) => ({ port, endsMs, lifeMs })),
    problems: () => opened.flatMap((certificate) => certificate.problems(Date.now())),
    close() {
      for (const certificate of opened) certificate.close();
    },
  };
}
