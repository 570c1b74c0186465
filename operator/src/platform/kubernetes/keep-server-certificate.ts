import { certificatesIn } from "@rstore/proto/program/pem-files";
import { partsOf } from "../../certificates/given-authority.ts";
import { serverCertificateRefusal } from "../../certificates/given-certificate.ts";
import { nextServerCertificate, withCurrentChain } from "../../certificates/next-certificate.ts";
import { issueServer } from "../../certificates/store-certificates.ts";
import { isKubeError } from "../../kube/kube-error.ts";
import { type KeepParts, keep, keepAuthority, readGivenSecret } from "./keep-certificates.ts";
import { memberUrls, names, serverHosts, serviceHost } from "./names.ts";
import { publishAuthority } from "./publish-authority.ts";

/** The Secret that the spec names can't be used. */
export class ServerCertificateError extends Error {}

/** The authorities that clients shall trust. */
interface Published {
  /** Their certificates, in PEM format. */
  readonly authority: string;
  /** One of them was just added to those that clients had before. */
  readonly hasNew: boolean;
}

/**
 * Issues the certificate of the client port, and a new one when it is due or the hosts change. Clients find the authority
 * in a ConfigMap. A Secret that the spec names is only read. Throws a ServerCertificateError if it can't be used.
 * Returns undefined if the authorities are unknown.
 */
export async function keepServerCertificate(parts: KeepParts): Promise<Published | undefined> {
  const { secretName, hosts = [] } = parts.store.spec.tls.serverCertificate ?? {};
  const authority =
    secretName === undefined ? await issuedAuthority(parts, hosts) : await givenAuthority(parts, secretName);
  if (authority === undefined) return undefined;
  return { authority, hasNew: await publishAuthority(parts, parts.store.namespace, authority) };
}

async function issuedAuthority(parts: KeepParts, added: readonly string[]): Promise<string> {
  const { store, nowMs } = parts;
  const authority = await keepAuthority(parts);
  const hosts = [...new Set([...serverHosts(store), ...added])];
  const { sent } = partsOf(authority);
  const issue = async () => {
    const { cert, key } = await issueServer(authority, hosts, nowMs);
    return { cert: cert + sent, key };
  };
  const { ca } = await keep(parts, names.serverCertificate(store), async (present) => {
    const next = await nextServerCertificate(present, { authority: authority.ca, nowMs, hosts, issue });
    return withCurrentChain(next, sent);
  });
  return ca;
}

/** undefined: the operator may not read the Secret. The pods mount it all the same. */
async function givenAuthority(parts: KeepParts, name: string): Promise<string | undefined> {
  try {
    const given = await readGivenSecret(parts, name);
    if (typeof given === "string") throw new ServerCertificateError(given);
    const { store, nowMs } = parts;
    const host = serviceHost(store);
    const replicaHosts = Array.from(
      { length: store.spec.replicas },
      (_, slot) => new URL(memberUrls(store, slot).clientUrl).hostname,
    );
    const refusal = await serverCertificateRefusal(given, { host, replicaHosts, nowMs });
    if (refusal !== undefined) throw new ServerCertificateError(`in the Secret ${name}, ${refusal}`);
    // A file that was exported from PKCS #12 can contain the private key, which must not reach a ConfigMap.
    return `${certificatesIn(Buffer.from(given.ca)).join("\n")}\n`;
  } catch (error) {
    if (isKubeError(error, "forbidden")) return undefined;
    throw error;
  }
}
