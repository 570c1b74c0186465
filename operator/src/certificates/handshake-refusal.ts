import { once } from "node:events";
import { duplexPair } from "node:stream";
import { connect, createServer } from "node:tls";
import { connectionFailure, connectionFault } from "@rstore/proto/words/connection-failure";
import type { Certified } from "./next-certificate.ts";

/**
 * Returns why a client refuses a server certificate whose chain is complete. Authorities can limit the names, the usages and the
 * length of a chain, which Node.js checks only in a handshake. Hosts and dates are not checked.
 */
export async function handshakeRefusal({ cert, key, ca }: Certified): Promise<string | undefined> {
  const [near, far] = duplexPair();
  try {
    const server = createServer({ cert, key });
    const client = connect({ socket: near, ca, checkServerIdentity: () => undefined });
    server.once("tlsClientError", (error) => client.destroy(error));
    server.emit("connection", far);
    await once(client, "secureConnect");
    client.destroy();
    return undefined;
  } catch (error) {
    if (connectionFault(error) !== "unsuitable") return undefined;
    return `tls.crt makes clients refuse the replica: ${connectionFailure(error as Error)}`;
  } finally {
    near.destroy();
    far.destroy();
  }
}
