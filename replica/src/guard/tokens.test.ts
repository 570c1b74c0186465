import { generateKeyPairSync, type KeyObject, sign } from "node:crypto";
import { exportJWK, generateKeyPair, SignJWT } from "jose";
import { expect, it, onTestFinished, vi } from "vitest";
import type { AccessState } from "../apply/access-state.ts";
import { Tokens } from "./tokens.ts";

it("a token from an issuer whose clock is ahead is refused with a hint at the clocks", async () => {
  const { publicKey, privateKey } = await generateKeyPair("ES256");
  const keys = JSON.stringify({ keys: [await exportJWK(publicKey)] });
  const issuer = { issuer: "https://issuer.example", audience: "rstore", keys };
  const token = await new SignJWT({ iss: issuer.issuer, aud: "rstore", sub: "web" })
    .setProtectedHeader({ alg: "ES256" })
    .setNotBefore("1h")
    .setExpirationTime("2h")
    .sign(privateKey);
  const rules = { issuer: () => issuer } as unknown as AccessState;
  await expect(new Tokens().verify(token, rules)).rejects.toThrow("it is not valid yet: compare the clocks");
});

it("a token that is still in base64 is refused for its form, and not as an ended login", async () => {
  await expect(new Tokens().verify(btoa("e30.e30.c2ln"), {} as AccessState)).rejects.toMatchObject({
    message: expect.stringContaining("it is not a JSON Web Token"),
    reason: "unauthenticated",
  });
});

it("the cache of verified tokens drops the oldest at its limit, and that token is verified again", async () => {
  const rules = { tokenKey: Buffer.alloc(32) } as unknown as AccessState;
  const tokens = new Tokens(2);
  const logins = await Promise.all(["a", "b", "c"].map((user) => tokens.create(user, 1, rules.tokenKey)));
  const cached = () => logins.flatMap(({ token }) => tokens.known(token, rules)?.user ?? []);
  for (const { token } of logins) await tokens.verify(token, rules);
  expect(cached()).toEqual(["b", "c"]);
  await tokens.verify(logins[0]!.token, rules);
  expect(cached()).toEqual(["a", "c"]);
});

/** A cache that has verified one login. */
async function withVerifiedLogin() {
  const rules = { tokenKey: Buffer.alloc(32) } as unknown as AccessState;
  const tokens = new Tokens();
  const login = await tokens.create("a", 1, rules.tokenKey);
  await tokens.verify(login.token, rules);
  expect(tokens.known(login.token, rules)).toMatchObject({ user: "a" });
  return { ...login, tokens, rules };
}

it("the cache of verified tokens drops a token at its end", async () => {
  const { token, ttlMs, tokens, rules } = await withVerifiedLogin();
  onTestFinished(() => void vi.useRealTimers());
  vi.setSystemTime(Date.now() + ttlMs);
  expect(tokens.known(token, rules)).toBeUndefined();
});

it("the cache of verified tokens drops a token whose key was replaced", async () => {
  const { token, tokens } = await withVerifiedLogin();
  expect(tokens.known(token, { tokenKey: Buffer.alloc(32, 1) } as unknown as AccessState)).toBeUndefined();
});

type KeyPair = Record<"publicKey" | "privateKey", KeyObject>;

const newPair = (): KeyPair => generateKeyPairSync("ec", { namedCurve: "P-256" });
const signer = newPair();
const jwkOf = ({ publicKey }: KeyPair) => publicKey.export({ format: "jwk" });
const own = jwkOf(signer);
const other = jwkOf(newPair());

/** Signs without jose, which refuses to create some of these tokens. */
function verifyWith(keys: readonly object[], { header = {}, claims = {}, pair = signer } = {}) {
  const issuer = { issuer: "https://issuer.example", audience: "rstore", keys: JSON.stringify({ keys }) };
  const payload = { iss: issuer.issuer, aud: "rstore", sub: "web", exp: Date.now() / 1000 + 3600, ...claims };
  const signed = [{ alg: "ES256", ...header }, payload]
    .map((part) => Buffer.from(JSON.stringify(part)).toString("base64url"))
    .join(".");
  const signature = sign("sha256", Buffer.from(signed), { key: pair.privateKey, dsaEncoding: "ieee-p1363" });
  const rules = { issuer: () => issuer } as unknown as AccessState;
  return new Tokens().verify(`${signed}.${signature.toString("base64url")}`, rules);
}

it("a token is accepted if the key set lists its key twice", async () => {
  const key = { ...own, kid: "a" };
  expect(await verifyWith([key, key], { header: { kid: "a" } })).toMatchObject({ user: "web" });
});

it("a token without a key id is accepted if any key of its issuer has signed it", async () => {
  expect(await verifyWith([other, own])).toMatchObject({ user: "web" });
  expect(await verifyWith([own, other])).toMatchObject({ user: "web" });
});

const short = generateKeyPairSync("rsa", { modulusLength: 1024 });
const byShort = { header: { alg: "RS256" }, pair: short };

it.each([
  ["another key", [other], {}, "its signature matches no stored key"],
  ["none of several keys", [other, other], {}, "its signature matches no stored key"],
  ["several keys and a past expiry", [other, own, other], { claims: { exp: 1 } }, "it has expired"],
  ["several keys and another audience", [other, own], { claims: { aud: "x" } }, "for the audience"],
  ["a short key", [jwkOf(short)], byShort, "2048 bits"],
  ["one of several short keys", [jwkOf(short), jwkOf(short)], byShort, "2048 bits"],
  ["a damaged key", [{ ...own, x: "abcd" }], {}, "can't be used"],
  ["a shared secret", [own], { header: { alg: "HS256" } }, "algorithm"],
  ["no expiry", [own], { claims: { exp: undefined } }, 'claim "exp" is missing'],
  ["no issuer", [own], { claims: { iss: undefined } }, 'claim "iss" is missing'],
  ["a time as text", [own], { claims: { nbf: "1" } }, 'claim "nbf" is invalid'],
  ["a number as its subject", [own], { claims: { sub: 7 } }, 'claim "sub" is invalid'],
])("the refusal of a token names the cause: %s", async (_what, keys, token, cause) => {
  await expect(verifyWith(keys, token)).rejects.toMatchObject({
    reason: "unauthenticated",
    outcome: "not-applied",
    message: expect.stringContaining(cause),
  });
});
