import type { ReplicaConfig } from "./config.ts";

export interface PortTls {
  readonly isRequired: boolean;
  readonly certFile: string;
  readonly keyFile: string;
  readonly caFile: string | undefined;
  /** Undefined for the peer port, whose certificate is checked against the peer URL. */
  readonly clientUrl: string | undefined;
}

export type TlsPort = "client" | "peer" | "metrics";

/** Undefined: the port has no TLS. */
export function tlsOf(config: ReplicaConfig, port: TlsPort): PortTls | undefined {
  const mode = config[`${port}Tls`];
  if (mode === "off") return undefined;
  return {
    isRequired: mode === "required",
    certFile: config[`${port}TlsCertFile`],
    keyFile: config[`${port}TlsKeyFile`],
    caFile: config[`${port}TlsCaFile`] || undefined,
    clientUrl: port === "peer" ? undefined : config.clientAdvertise,
  };
}
