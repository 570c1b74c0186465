import { exportJWK, generateKeyPair, SignJWT } from "jose";

export const issuer = "https://kubernetes.example";
export const account = "system:serviceaccount:shop:web";

/** A key of the issuer, and a function that signs tokens with it. By default they are valid tokens of `account`. */
export async function keyPair(kid: string) {
  const { publicKey, privateKey } = await generateKeyPair("RS256");
  const jwk = { ...(await exportJWK(publicKey)), kid, alg: "RS256", use: "sig" };
  const token = (claims: { readonly [claim in "aud" | "exp" | "iss" | "sub"]?: string } = {}) =>
    new SignJWT({})
      .setProtectedHeader({ alg: "RS256", kid })
      .setIssuer(claims.iss ?? issuer)
      .setSubject(claims.sub ?? account)
      .setAudience(claims.aud ?? "rstore")
      .setExpirationTime(claims.exp ?? "1h")
      .sign(privateKey);
  return { jwk, token };
}
