import { X509Certificate } from "node:crypto";
import { once } from "node:events";
import { duplexPair } from "node:stream";
import { connect, createServer, type TLSSocket } from "node:tls";
import { isWithoutIssuer } from "@rstore/proto/words/connection-failure";
import type { Certificate, CertificateFiles } from "./certificate.ts";
import { CLIENT_AUTHENTICATION, SERVER_AUTHENTICATION, wrongUsageText } from "./key-usage.ts";
import { callerFrom, hostOf } from "./port-caller.ts";
import { codeText, reasonOf } from "./tls-acceptor.ts";

/**
 * Returns why other members with the same authorities would refuse this member's certificate, as text that follows "it", such
 * as "is not valid for a.example". The dates of the certificate are not checked.
 */
export async function memberRefusal(
  certificate: Certificate,
  { certFile, caFile }: CertificateFiles,
  peerUrl: string,
): Promise<string | undefined> {
  const own = new X509Certificate(certificate.cert);
  if (callerFrom(own)?.isAt(peerUrl) !== true) {
    return `is not valid for ${hostOf(peerUrl)}, the host of --peer-advertise`;
  }
  const error = await connectToItself(certificate);
  if (error === undefined || /^CERT_(HAS_EXPIRED|NOT_YET_VALID)$/.test(error)) return undefined;
  if (error === "INVALID_PURPOSE") {
    const cause = wrongUsageText(own, [SERVER_AUTHENTICATION, CLIENT_AUTHENTICATION]);
    return `is not issued for both servers and clients (${cause})`;
  }
  if (error === "UNABLE_TO_GET_ISSUER_CERT") return `can't be verified: ${caFile} lacks the root certificate`;
  if (!isWithoutIssuer(error)) return `can't be verified by ${caFile}: ${codeText(error)}`;
  return `was not issued by an authority in ${caFile}, or ${certFile} lacks an intermediate certificate`;
}

/** Members check the certificates of both sides. Returns the error of either. */
async function connectToItself({ cert, key, ca }: Certificate): Promise<string | undefined> {
  const [near, far] = duplexPair();
  const server = createServer({ cert, key, ca, requestCert: true, rejectUnauthorized: false });
  server.once("tlsClientError", (error) => server.emit("error", error));
  const accepted = once(server, "secureConnection");
  server.emit("connection", far);
  const options = { cert, key, ca, rejectUnauthorized: false, checkServerIdentity: () => undefined };
  const caller = connect({ socket: near, ...options });
  try {
    const [[socket]] = (await Promise.all([accepted, once(caller, "secureConnect")])) as [
      [TLSSocket],
      unknown,
    ];
    return errorOf(caller) ?? errorOf(socket);
  } catch (error) {
    return reasonOf(error as Error);
  } finally {
    caller.destroy();
    far.destroy();
  }
}

/** Node.js declares an Error, and provides the code of OpenSSL. */
function errorOf({ authorized, authorizationError }: TLSSocket): string | undefined {
  return authorized ? undefined : String(authorizationError);
}
