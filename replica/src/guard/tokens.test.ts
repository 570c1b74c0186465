import { exportJWK, generateKeyPair, SignJWT } from "jose";
import { expect, it } from "vitest";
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
