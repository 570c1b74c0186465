import { generateKeyPairSync, X509Certificate } from "node:crypto";
import type { AddressInfo } from "node:net";
import { connect, createServer, type TLSSocket } from "node:tls";
import { opensslAuthority, rsaKey } from "@rstore/proto/testing/test-authority";
import { beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { adoptAuthority, partsOf } from "./given-authority.ts";
import type { Certified } from "./next-certificate.ts";
import { issueMember, issueServer } from "./store-certificates.ts";

const nowMs = Date.now();
const dayMs = 86_400_000;
let root: ReturnType<typeof opensslAuthority>;
let issuing: Certified;
beforeAll(() => {
  root = opensslAuthority({ name: "root" });
  issuing = { ...opensslAuthority({ name: "issuing", issuer: root }), ca: root.cert };
});

/** Whether a client that trusts `ca` accepts a server with this certificate. */
async function isAccepted(
  server: { readonly cert: string; readonly key: string },
  ca: string,
): Promise<boolean> {
  const listening = createServer(server);
  onTestFinished(() => void listening.close());
  await new Promise<void>((resolve) => listening.listen(0, "127.0.0.1", resolve));
  const { port } = listening.address() as AddressInfo;
  return new Promise((resolve) => {
    const socket: TLSSocket = connect({ port, host: "127.0.0.1", ca, servername: "localhost" }, () => {
      resolve(true);
      socket.destroy();
    });
    socket.on("error", () => resolve(false));
  });
}

const ecKey = (namedCurve: string) =>
  generateKeyPairSync("ec", {
    namedCurve,
    privateKeyEncoding: { type: "sec1", format: "pem" },
    publicKeyEncoding: { type: "spki", format: "pem" },
  }).privateKey;

it.each(["rsa", "P-256", "P-384", "P-521"])("issues certificates with a key of the type %s", async (type) => {
  const key = type === "rsa" ? {} : { key: ecKey(type) };
  const given = { ...opensslAuthority({ name: "issuing", issuer: root, ...key }), ca: root.cert };
  const authority = await adoptAuthority(given, undefined, nowMs);
  const { anchor, sent } = partsOf(authority);
  const member = await issueMember(authority, ["localhost"], nowMs);
  expect(await isAccepted(member, anchor)).toBe(true);
  expect(Date.parse(new X509Certificate(member.cert).validTo)).toBeLessThan(nowMs + 90 * dayMs);
  // Programs in Go compare the names of issuers byte by byte: this is a PrintableString.
  const name = Buffer.from([0x13, "issuing".length, ...Buffer.from("issuing")]);
  expect(new X509Certificate(member.cert).raw.includes(name)).toBe(true);
  const server = await issueServer(authority, ["localhost"], nowMs);
  const whole = { cert: server.cert + sent, key: server.key };
  // Clients trust what the store publishes, or only the root.
  expect(await isAccepted(whole, authority.ca)).toBe(true);
  expect(await isAccepted(whole, root.cert)).toBe(true);
});

it("members don't trust what other authorities of the same root issue", async () => {
  const { anchor } = partsOf(await adoptAuthority(issuing, undefined, nowMs));
  const other = opensslAuthority({ name: "issuing", issuer: root });
  const stranger = await issueMember(other, ["localhost"], nowMs);
  expect(await isAccepted(stranger, root.cert)).toBe(false);
  expect(await isAccepted({ ...stranger, cert: stranger.cert + other.cert }, root.cert)).toBe(true);
  expect(await isAccepted({ ...stranger, cert: stranger.cert + other.cert }, anchor)).toBe(false);
});

it("stays the same until the Secret changes, and accepts its former certificates if the key stays", async () => {
  const first = await adoptAuthority(issuing, undefined, nowMs);
  expect(await adoptAuthority({ ...issuing, cert: `\r\n${issuing.cert}` }, first, nowMs)).toBe(first);
  const member = await issueMember(first, ["localhost"], nowMs);
  const renewed = { ...issuing, ...opensslAuthority({ name: "issuing", issuer: root, key: issuing.key }) };
  const second = await adoptAuthority(renewed, first, nowMs);
  expect(second.cert).not.toBe(first.cert);
  expect(await isAccepted(member, partsOf(second).anchor)).toBe(true);
});

it("works with an authority that signed its own certificate, with and without ca.crt", async () => {
  for (const ca of [root.cert, "", root.cert.replaceAll(" CERT", " TRUSTED CERT")]) {
    const authority = await adoptAuthority({ ...root, ca }, undefined, nowMs);
    const server = await issueServer(authority, ["localhost"], nowMs);
    expect(await isAccepted(server, authority.ca)).toBe(true);
    expect(partsOf(authority).sent).toBe("");
  }
});

describe("intermediate authorities in ca.crt", () => {
  async function isAcceptedByRoot(given: Certified): Promise<boolean> {
    const authority = await adoptAuthority(given, undefined, nowMs);
    expect(await adoptAuthority(given, authority, nowMs)).toBe(authority);
    const { cert, key } = await issueServer(authority, ["localhost"], nowMs);
    return isAccepted({ cert: cert + partsOf(authority).sent, key }, root.cert);
  }

  it("are sent to clients that trust only the root, in any order and also without the root", async () => {
    const team = opensslAuthority({ name: "team", issuer: issuing });
    const own = opensslAuthority({ name: "own", issuer: team });
    expect(await isAcceptedByRoot({ ...own, ca: team.cert + issuing.cert + root.cert })).toBe(true);
    expect(await isAcceptedByRoot({ ...own, ca: root.cert + issuing.cert + team.cert })).toBe(true);
    expect(await isAcceptedByRoot({ ...own, cert: own.cert + team.cert, ca: issuing.cert })).toBe(true);
  });

  it("are left out if they are not above the authority, or a renewed copy ends later", async () => {
    const own = opensslAuthority({ name: "own", issuer: issuing });
    const other = opensslAuthority({ name: "other", issuer: root });
    const ending = opensslAuthority({ name: "issuing", issuer: root, key: issuing.key, days: 8 });
    const ca = other.cert + ending.cert + issuing.cert + root.cert;
    const authority = await adoptAuthority({ ...own, ca }, undefined, nowMs);
    expect(partsOf(authority).sent).toBe(own.cert + issuing.cert);
  });

  it.each([
    ["is no authority", "basicConstraints=CA:false"],
    ["has the path length 0", "basicConstraints=critical,CA:true,pathlen:0"],
  ])("don't get the authority refused if one %s", async (_, extension) => {
    const above = opensslAuthority({ name: "above", issuer: root, extensions: [extension] });
    const own = opensslAuthority({ name: "own", issuer: above });
    const authority = await adoptAuthority({ ...own, ca: above.cert + root.cert }, undefined, nowMs);
    expect(partsOf(authority).sent).toBe(own.cert);
  });

  it("are left out while they are not valid yet", async () => {
    const own = opensslAuthority({ name: "own", issuer: issuing });
    const authority = await adoptAuthority(
      { ...own, ca: issuing.cert + root.cert },
      undefined,
      nowMs - dayMs,
    );
    expect(partsOf(authority).sent).toBe(own.cert);
  });

  it("don't change or shorten the anchor when they are added or expire", async () => {
    const ending = opensslAuthority({ name: "ending", issuer: root, days: 8 });
    const own = opensslAuthority({ name: "own", issuer: ending });
    const given = { ...own, ca: ending.cert + root.cert };
    const before = await adoptAuthority({ ...own, ca: root.cert }, undefined, nowMs);
    const { anchor } = partsOf(before);
    const added = await adoptAuthority(given, before, nowMs);
    expect(partsOf(added)).toEqual({ anchor, sent: own.cert + ending.cert });
    expect(await adoptAuthority(given, added, nowMs + 9 * dayMs)).toEqual(before);
    const fresh = await adoptAuthority(given, undefined, nowMs);
    expect(new X509Certificate(fresh.cert).validTo).toBe(new X509Certificate(own.cert).validTo);
  });
});

describe("an authority is refused, with advice, if", () => {
  const leaf = ["basicConstraints=CA:false"];
  const unable = ["basicConstraints=critical,CA:true", "keyUsage=critical,digitalSignature"];
  const short = ["basicConstraints=critical,CA:true,pathlen:0"];
  const wrong: readonly (readonly [string, () => Partial<Certified>, string])[] = [
    ["it is none", () => opensslAuthority({ name: "leaf", issuer: root, extensions: leaf }), "isCA: true"],
    [
      "it is none and has no subject, as from cert-manager without commonName",
      () => opensslAuthority({ name: "", issuer: root, extensions: leaf }),
      "a certificate without a subject in tls.crt is no authority",
    ],
    ["it may not sign", () => opensslAuthority({ name: "a", extensions: unable }), "keyCertSign"],
    ["the key is another one", () => ({ key: root.key }), "does not belong to the first certificate"],
    ["the key is damaged", () => ({ key: "none" }), "tls.key contains no private key"],
    ["the certificate is damaged", () => ({ cert: "none" }), "tls.crt contains no certificate"],
    ["the key is short", () => opensslAuthority({ name: "a", key: rsaKey(1024) }), "too short"],
    ["the root is cut off", () => ({ ca: root.cert.slice(0, 200) }), "cut off"],
    ["the root is encoded twice", () => ({ ca: btoa(root.cert) }), "encoded in base64"],
    ["the root is damaged", () => ({ ca: root.cert.replace("MII", "MIJ") }), "ca.crt contains a damaged"],
    [
      "it ends soon",
      () => opensslAuthority({ name: "a", issuer: root, days: 6 }),
      "must be valid for 7 more days",
    ],
    [
      "the curve is rare",
      () => opensslAuthority({ name: "a", key: ecKey("secp256k1") }),
      "P-256, P-384 or P-521",
    ],
    [
      "its root permits no authority below itself",
      () => {
        const narrow = opensslAuthority({ name: "narrow", extensions: short });
        return { ...opensslAuthority({ name: "a", issuer: narrow }), ca: narrow.cert };
      },
      "path length 0",
    ],
  ];

  it.each(wrong)("%s", async (_what, change, message) => {
    await expect(adoptAuthority({ ...issuing, ...change() }, undefined, nowMs)).rejects.toThrow(message);
  });

  it("it has expired", async () => {
    const later = nowMs + 91 * dayMs;
    await expect(adoptAuthority(issuing, undefined, later)).rejects.toThrow("tls.crt expired at ");
  });
});
