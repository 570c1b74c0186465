import { createPrivateKey, generateKeyPairSync } from "node:crypto";
import type { Issued } from "@rstore/proto/certificates/issue";
import { type OpensslRequest, opensslAuthority, rsaKey } from "@rstore/proto/testing/test-authority";
import { expect, it } from "vitest";
import { serverCertificateRefusal } from "./given-certificate.ts";

const dayMs = 86_400_000;

function issue(request: OpensslRequest): Issued {
  const { privateKey } = generateKeyPairSync("ec", { namedCurve: "P-256" });
  return opensslAuthority({
    key: privateKey.export({ type: "pkcs8", format: "pem" }).toString(),
    ...request,
  });
}

const ofServer = ["subjectAltName=DNS:demo.shop", "keyUsage=digitalSignature"];
const root = issue({ name: "root" });
const middle = issue({ name: "middle", issuer: root });
const server = issue({ name: "demo", issuer: middle, extensions: ofServer });
// Earlier certificates of the same authorities.
const oldRoot = issue({ name: "root", key: root.key, days: 1 });
const oldMiddle = issue({ name: "middle", key: middle.key, issuer: root, days: 1 });
const selfSigned = issue({ name: "demo", extensions: ofServer });
const withUsage = (usage: string): Issued =>
  issue({ name: "demo", issuer: root, extensions: [...ofServer, `extendedKeyUsage=${usage}`] });
const sha1Root = issue({ name: "root", key: root.key, digest: "sha1" });
const sha1Middle = issue({ name: "middle", key: middle.key, issuer: root, digest: "sha1" });
const sha1Server = issue({ name: "demo", issuer: root, extensions: ofServer, digest: "sha1" });
const shortRoot = issue({ name: "short", key: rsaKey(1024) });
const oddServer = issue({ name: "demo", issuer: root, extensions: ofServer, key: rsaKey(2047) });
const belowShortRoot = issue({ name: "demo", issuer: shortRoot, extensions: ofServer });
const isAuthority = "basicConstraints=critical,CA:true";
const middleWith = (extension: string): Issued =>
  issue({ name: "middle", key: middle.key, issuer: root, extensions: [isAuthority, extension] });
const middleFor = (domain: string): Issued => middleWith(`nameConstraints=critical,permitted;DNS:${domain}`);
const middleOfClients = middleWith("extendedKeyUsage=clientAuth");
const flatRoot = issue({ name: "root", key: root.key, extensions: [`${isAuthority},pathlen:0`] });

function refusal(
  chain: readonly Issued[],
  trusted: readonly Issued[],
  days = 2,
): Promise<string | undefined> {
  const pem = (all: readonly Issued[]): string => all.map(({ cert }) => cert).join("");
  const given = { cert: pem(chain), key: chain[0]!.key, ca: pem(trusted) };
  const nowMs = Date.now() + days * dayMs;
  return serverCertificateRefusal(given, { host: "demo.shop", replicaHosts: [], nowMs });
}

it.each([
  ["the intermediate authority in tls.crt", [server, middle], [root]],
  ["the intermediate authority in ca.crt", [server], [middle, root]],
  ["the root in both files", [server, middle, root], [root]],
  ["an expired root beside its successor", [server, middle], [oldRoot, root]],
  ["a root that signed itself with SHA-1", [server, middle], [sha1Root]],
  ["an RSA key of 2,047 bits", [oddServer], [root]],
  ["its own signature", [selfSigned], [selfSigned]],
  ["the usages of servers and clients", [withUsage("clientAuth,serverAuth")], [root]],
  ["a name that its authority permits", [server, middleFor("shop")], [root]],
  ["an authority only for servers", [server, middleWith("extendedKeyUsage=serverAuth")], [root]],
])("accepts a certificate with %s", async (_, chain, trusted) => {
  expect(await refusal(chain, trusted)).toBeUndefined();
});

it.each([
  ["no root in ca.crt", [server, middle], [middle], "ca.crt lacks the root authority"],
  ["the root only in tls.crt", [server, middle, root], [middle], "ca.crt lacks the root authority"],
  ["the root in place of its issuer", [server, root], [root], "no authority in ca.crt has issued"],
  ["an expired intermediate authority", [server, oldMiddle], [root], "CN=middle expired at"],
  ["an expired root", [server, middle], [oldRoot], "CN=root expired at"],
  ["a signature with SHA-1", [sha1Server], [root], "tls.crt is signed with a weak hash"],
  ["an authority signed with SHA-1", [server, sha1Middle], [root], "CN=middle is signed with a weak hash"],
  ["a root with a short key", [belowShortRoot], [shortRoot], "CN=short has a key that is too short"],
  ["only the usage of clients", [withUsage("clientAuth")], [root], "is not for servers"],
  ["a name that its authority does not permit", [server, middleFor("example")], [root], "name constraints"],
  ["an authority only for clients", [server, middleOfClients], [root], "server authentication"],
  ["a root that permits no intermediate authority", [server, middle], [flatRoot], "path length"],
])("refuses a certificate with %s, as clients do", async (_, chain, trusted, words) => {
  expect(await refusal(chain, trusted)).toContain(words);
});

it("refuses a certificate that is not valid yet, unless the clocks can differ that much", async () => {
  expect(await refusal([server, middle], [root], -1)).toContain("tls.crt is not valid before");
  expect(await refusal([server, middle], [root], -0.01)).toBeUndefined();
});

const cutOff = root.cert.slice(0, 200);
const encrypted = createPrivateKey(server.key)
  .export({ type: "pkcs8", format: "pem", cipher: "aes-256-cbc", passphrase: "secret" })
  .toString();

it.each([
  ["tls.crt contains a certificate that is cut off", { cert: server.cert + middle.cert + cutOff }],
  ["ca.crt contains a certificate that is cut off", { ca: root.cert + cutOff }],
  ["ca.crt contains no certificate in PEM format: it is encoded in base64", { ca: btoa(root.cert) }],
  ["ca.crt has only a TRUSTED CERTIFICATE", { ca: root.cert.replaceAll(" CERT", " TRUSTED CERT") }],
  ["without a password", { key: encrypted }],
  [
    "a key that is too short",
    issue({ name: "demo", issuer: root, extensions: ofServer, key: shortRoot.key }),
  ],
])("names the fault of a file: %s", async (words, change) => {
  const given = { cert: server.cert + middle.cert, key: server.key, ca: root.cert, ...change };
  const demands = { host: "demo.shop", replicaHosts: [], nowMs: Date.now() };
  expect(await serverCertificateRefusal(given, demands)).toContain(words);
});
