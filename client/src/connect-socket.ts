import * as net from "node:net";
import * as tls from "node:tls";
import { serverNameOf } from "@rstore/proto/http2/server-name";
import { sharedLookup } from "@rstore/proto/http2/shared-lookup";
import type { TlsOptions } from "./types.ts";

/** Opens a socket to the origin of a URL. The socket may still be connecting when it is returned. */
export function connectSocket(url: string, options: TlsOptions | undefined): net.Socket {
  const { protocol, hostname, port } = new URL(url);
  const host = hostname.replace(/^\[(.*)\]$/, "$1");
  const isPlain = protocol === "http:";
  const place = { host, port: Number(port || (isPlain ? 80 : 443)), lookup: sharedLookup };
  const socket = isPlain
    ? net.connect(place)
    : tls.connect({
        servername: serverNameOf(host),
        // Node.js accepts any Uint8Array, but its types allow only Buffers.
        ...(options as tls.ConnectionOptions),
        ...place,
        ALPNProtocols: ["h2"],
      });
  return socket.setNoDelay();
}
