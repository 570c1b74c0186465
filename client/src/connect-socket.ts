import * as net from "node:net";
import * as tls from "node:tls";
import { checkHost } from "@rstore/proto/http2/check-host";
import { serverNameOf } from "@rstore/proto/http2/server-name";
import { sharedLookup } from "@rstore/proto/http2/shared-lookup";
import { connectionFailure } from "@rstore/proto/words/connection-failure";
import { AttemptError } from "./attempt-error.ts";
import { textFrom } from "./bytes.ts";
import type { TlsOptions } from "./types.ts";

/** Opens a socket to the origin of a URL. The socket may still be connecting when it is returned. */
export function connectSocket(url: string, options: TlsOptions | undefined): net.Socket {
  const { protocol, hostname, port } = new URL(url);
  const host = hostname.replace(/^\[(.*)\]$/, "$1");
  const isPlain = protocol === "http:";
  const place = { host, port: Number(port || (isPlain ? 80 : 443)), lookup: sharedLookup };
  const socket = isPlain ? net.connect(place) : connectTls(place, options);
  return socket.setNoDelay();
}

/** Bun and Deno miss a block of PEM that follows a byte-order mark. Node.js misses it only if other text precedes the mark. */
function withoutByteOrderMarks(options: TlsOptions | undefined): object {
  const cleaned: Record<string, unknown> = { ...options };
  for (const name of ["ca", "cert", "key"]) cleaned[name] &&= replaceMarks(cleaned[name]);
  return cleaned;
}

/** Replaces each mark by a line feed. Removing it could leave `ca` empty, which selects the public authorities. */
function replaceMarks(pem: unknown): unknown {
  if (Array.isArray(pem)) return pem.map(replaceMarks);
  const text = ArrayBuffer.isView(pem) ? textFrom(pem as Uint8Array) : pem;
  return typeof text === "string" && text !== "" ? text.replaceAll("\uFEFF", "\n") : pem;
}

/**
 * Reads the application's options for each connection, so that it can replace a certificate. Node.js throws for options
 * that it can't use, before it connects. A getter of the application may throw, too.
 */
function connectTls(
  place: net.TcpNetConnectOpts & { host: string },
  given: TlsOptions | undefined,
): tls.TLSSocket {
  let options: tls.ConnectionOptions = {};
  try {
    options = {
      ...(net.isIPv6(place.host) && { checkServerIdentity: checkHost }),
      // Node.js accepts any Uint8Array, but its types allow only Buffers.
      ...(withoutByteOrderMarks(given) as tls.ConnectionOptions),
      ...place,
      servername: given?.servername ?? serverNameOf(place.host),
      ALPNProtocols: ["h2"],
    };
    return tls.connect(options);
  } catch (cause) {
    const message = `the options for TLS can't be used: ${optionsProblem(cause as Error, options)}; nothing was sent`;
    throw new AttemptError("invalid-argument", message, { applied: "no", facts: { subject: "tls" }, cause });
  }
}

function optionsProblem(error: Error, { key }: tls.ConnectionOptions): string {
  const isUnreadable = /DECODER routines/.test(error.message);
  const isEncrypted = (ArrayBuffer.isView(key) ? textFrom(key) : String(key)).includes("ENCRYPTED");
  // About 1 in 256 wrong passphrases gives valid padding. OpenSSL then fails only when it decodes the key.
  if (/bad decrypt/.test(error.message) || (isUnreadable && isEncrypted))
    return "tls.key is encrypted, and tls.passphrase is missing or wrong";
  if (isUnreadable) return "tls.key has no private key in PEM format";
  if (/no start line/.test(error.message)) return "tls.cert has no certificate";
  return connectionFailure(error);
}
