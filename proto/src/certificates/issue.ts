// The library requires this polyfill before its first import.
import "reflect-metadata";
import { createPrivateKey, type KeyObject, randomBytes } from "node:crypto";
import { isIP } from "node:net";
import {
  AuthorityKeyIdentifierExtension,
  BasicConstraintsExtension,
  ExtendedKeyUsage,
  ExtendedKeyUsageExtension,
  type Extension,
  KeyUsageFlags,
  KeyUsagesExtension,
  PemConverter,
  SubjectAlternativeNameExtension,
  SubjectKeyIdentifierExtension,
  X509Certificate,
  X509CertificateGenerator,
} from "@peculiar/x509";

/** A certificate and its private key, in PEM format. */
export interface Issued {
  readonly cert: string;
  readonly key: string;
}

export interface Validity {
  readonly startsMs: number;
  readonly endsMs: number;
}

const algorithm = { name: "ECDSA", namedCurve: "P-256", hash: "SHA-256" };

/** Makes a certificate authority with a certificate of its own. */
export async function createAuthority(name: string, validity: Validity): Promise<Issued> {
  const keys = await generateKeys();
  const certificate = await X509CertificateGenerator.create({
    ...fields(validity),
    subject: commonName(name),
    issuer: commonName(name),
    publicKey: keys.publicKey,
    signingKey: keys.privateKey,
    extensions: [
      new BasicConstraintsExtension(true, 0, true),
      new KeyUsagesExtension(KeyUsageFlags.keyCertSign | KeyUsageFlags.cRLSign, true),
      await SubjectKeyIdentifierExtension.create(keys.publicKey),
    ],
  });
  return issued(certificate, keys.privateKey);
}

/**
 * Makes a certificate that has subject and key of an intermediate authority, and is signed with this key. Who trusts it accepts
 * what this authority issues, and nothing else that its root vouches for. Returns it in PEM format.
 */
export async function createAnchor({ cert, key }: Issued, validity: Validity): Promise<string> {
  const authority = new X509Certificate(cert);
  const name = authority.subjectName;
  const certificate = await X509CertificateGenerator.create({
    ...fields(validity),
    subject: name,
    issuer: name,
    publicKey: authority.publicKey,
    signingKey: await signingKeyOf(authority, key),
    extensions: [
      new BasicConstraintsExtension(true, 0, true),
      new KeyUsagesExtension(KeyUsageFlags.keyCertSign, true),
      new SubjectKeyIdentifierExtension(await keyIdOf(authority)),
    ],
  });
  return pemOf(certificate);
}

/** How many authorities an authority permits between itself and the certificates of servers and clients. */
export function pathLengthOf(cert: string): number {
  const limit = new X509Certificate(cert).getExtension(BasicConstraintsExtension)?.pathLength;
  return limit ?? Number.POSITIVE_INFINITY;
}

export interface CertificateRequest extends Validity {
  readonly name: string;
  /** Host names and addresses of a server. Empty for a certificate that only identifies a client. */
  readonly hosts: readonly string[];
  /** The organization in the subject. */
  readonly organization?: string | undefined;
}

/** Issues a certificate with a new key. With hosts it is for servers and clients, and otherwise for clients. */
export async function issueCertificate(
  authority: Issued,
  { name, hosts, organization, ...validity }: CertificateRequest,
): Promise<Issued> {
  const issuer = new X509Certificate(authority.cert);
  const keys = await generateKeys();
  const usages = [ExtendedKeyUsage.clientAuth, ...(hosts.length > 0 ? [ExtendedKeyUsage.serverAuth] : [])];
  const extensions: Extension[] = [
    new BasicConstraintsExtension(false, undefined, true),
    new KeyUsagesExtension(KeyUsageFlags.digitalSignature, true),
    new ExtendedKeyUsageExtension(usages),
    await SubjectKeyIdentifierExtension.create(keys.publicKey),
    new AuthorityKeyIdentifierExtension(await keyIdOf(issuer)),
  ];
  if (hosts.length > 0) {
    extensions.push(new SubjectAlternativeNameExtension(hosts.map(alternativeName)));
  }
  const certificate = await X509CertificateGenerator.create({
    ...fields(validity),
    subject: [...commonName(name), ...(organization === undefined ? [] : [{ O: [organization] }])],
    issuer: issuer.subjectName,
    publicKey: keys.publicKey,
    signingKey: await signingKeyOf(issuer, authority.key),
    extensions,
  });
  return issued(certificate, keys.privateKey);
}

function fields({ startsMs, endsMs }: Validity) {
  // A serial number is positive: its first bit is 0 (RFC 5280 §4.1.2.2).
  const serial = randomBytes(16);
  serial[0] = (serial[0]! & 0x7f) | 0x40;
  return {
    serialNumber: serial.toString("hex"),
    notBefore: new Date(startsMs),
    notAfter: new Date(endsMs),
    signingAlgorithm: algorithm,
  };
}

function commonName(name: string) {
  return [{ CN: [name] }];
}

type PrivateKey = Awaited<ReturnType<typeof generateKeys>>["privateKey"];

function generateKeys() {
  return crypto.subtle.generateKey(algorithm, true, ["sign", "verify"]);
}

/** Authorities choose how they derive it from their key. OpenSSL accepts no certificate with another one. */
async function keyIdOf(authority: X509Certificate): Promise<string> {
  const { keyId } =
    authority.getExtension(SubjectKeyIdentifierExtension) ??
    (await SubjectKeyIdentifierExtension.create(authority.publicKey));
  return keyId;
}

const curves: Readonly<Record<string, string>> = {
  prime256v1: "P-256",
  secp384r1: "P-384",
  secp521r1: "P-521",
};

/** The identifier 1.2.840.10045.1.1 in DER. A public key has it only if it lists the parameters of its curve. */
const primeField = Buffer.from("06072a8648ce3d0101", "hex");

/** Rejects if not all clients accept signatures of this type of key. */
async function signingKeyOf(authority: X509Certificate, pem: string) {
  // The `openssl` of macOS makes such keys. Node.js reports their curve as if they named it.
  if (Buffer.from(authority.publicKey.rawData).includes(primeField)) {
    throw new Error(
      "clients refuse an authority with explicit curve parameters: convert its key with `openssl ec -param_enc named_curve`, and have its certificate issued again",
    );
  }
  const key = createPrivateKey(pem);
  const bytes = key.export({ type: "pkcs8", format: "der" });
  return crypto.subtle.importKey("pkcs8", bytes, algorithmOf(key), false, ["sign"]);
}

function algorithmOf({ asymmetricKeyType, asymmetricKeyDetails }: KeyObject) {
  const { modulusLength = 0, namedCurve = "" } = asymmetricKeyDetails ?? {};
  if (asymmetricKeyType === "rsa" && modulusLength >= 2048) {
    return { name: "RSASSA-PKCS1-v1_5", hash: "SHA-256" };
  }
  const curve = curves[namedCurve];
  if (curve !== undefined) return { name: "ECDSA", namedCurve: curve };
  throw new Error(
    "an authority needs an RSA key of 2048 bits or more, or an ECDSA key of P-256, P-384 or P-521",
  );
}

async function issued(certificate: X509Certificate, key: PrivateKey): Promise<Issued> {
  const bytes = await crypto.subtle.exportKey("pkcs8", key);
  return { cert: pemOf(certificate), key: `${PemConverter.encode(bytes, "PRIVATE KEY")}\n` };
}

function pemOf(certificate: X509Certificate): string {
  return `${certificate.toString("pem")}\n`;
}

function alternativeName(host: string): { type: "dns" | "ip"; value: string } {
  const family = isIP(host);
  if (family !== 6) return { type: family === 0 ? "dns" : "ip", value: host };
  // The library misreads an IPv6 address that ends with an IPv4 address. A URL has it in hexadecimal, and takes no zone.
  return { type: "ip", value: new URL(`http://[${host.split("%")[0]}]`).hostname.slice(1, -1) };
}
