import { type ConnectionOptions, connect } from "node:tls";
import { checkHost } from "./check-host.ts";
import { serverNameOf } from "./server-name.ts";
import { sharedLookup } from "./shared-lookup.ts";

/**
 * - `secure`: the server speaks TLS, and its certificate is accepted.
 * - `plain`: it answers, but not with TLS.
 * - `failed`: its certificate is not accepted, or there is no answer. A call gives the reason.
 */
export type TlsProbe = "secure" | "plain" | "failed";

/** Whether a server speaks TLS. Opens a connection and closes it after the handshake. */
export function probeTls(url: string, options: ConnectionOptions, timeoutMs: number): Promise<TlsProbe> {
  const { hostname, port } = new URL(url);
  const host = hostname.replace(/^\[(.*)\]$/, "$1");
  return new Promise((resolve) => {
    const socket = connect({
      servername: serverNameOf(host),
      checkServerIdentity: checkHost,
      ...options,
      host,
      port: Number(port || 443),
      lookup: sharedLookup,
      ALPNProtocols: ["h2"],
    });
    const end = (result: TlsProbe): void => {
      resolve(result);
      socket.destroy();
    };
    socket.setTimeout(timeoutMs, () => end("failed"));
    socket.once("secureConnect", () => end("secure"));
    socket.on("error", ({ code }: NodeJS.ErrnoException) => end(notTls.has(code) ? "plain" : "failed"));
  });
}

/** OpenSSL takes the first bytes of a plain answer for a record of TLS. */
const notTls: ReadonlySet<string | undefined> = new Set([
  "ERR_SSL_WRONG_VERSION_NUMBER",
  "ERR_SSL_PACKET_LENGTH_TOO_LONG",
  "ERR_SSL_HTTP_REQUEST",
]);
