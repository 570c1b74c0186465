import {
  createLocalJWKSet,
  decodeJwt,
  errors,
  type JSONWebKeySet,
  type JWTVerifyOptions,
  type JWTVerifyResult,
  jwtVerify,
  SignJWT,
} from "jose";
import type { Issuer } from "../apply/access-change.ts";
import type { AccessState } from "../apply/access-state.ts";
import { loginEnded, tokenRefused } from "../runtime/access-errors.ts";
import { type Login, ReplicaError } from "../runtime/replica-api.ts";

/** The issuer in tokens of a login. */
const OWN = "rstore";

/** The issuer of the tokens that Kubernetes writes into Secrets. Storing this issuer would not make them valid. */
const KUBERNETES_SECRETS = "kubernetes/serviceaccount";

/** Deleting a user or changing the password ends its tokens at once, so they may live longer than a working day. */
const TOKEN_TTL_MS = 24 * 60 * 60 * 1000;

/** How much the clocks of members and of the API server may differ. */
export const CLOCK_TOLERANCE_SECONDS = 60;

const VERIFIED_MAX = 10_000;

type KeySet = ReturnType<typeof createLocalJWKSet>;

/** A token that was verified. */
export interface VerifiedToken {
  readonly user: string;
  /** The revision since which the user had this login; undefined for service accounts. */
  readonly sinceRevision: number | undefined;
  readonly expiresMs: number;
  /** The key or keys that verified it. */
  readonly verifiedBy: Uint8Array | Issuer;
}

/**
 * Tokens of logins and of Kubernetes service accounts. The keys for both are in the replicated state, so every member accepts
 * the same tokens, also after a restart.
 */
export class Tokens {
  /** By token, the oldest first. */
  readonly #verified = new Map<string, VerifiedToken>();
  readonly #keySets = new WeakMap<Issuer, KeySet>();
  readonly #verifiedMax: number;

  constructor(verifiedMax = VERIFIED_MAX) {
    this.#verifiedMax = verifiedMax;
  }

  async create(user: string, sinceRevision: number, key: Uint8Array): Promise<Login> {
    const token = await new SignJWT({ since: sinceRevision })
      .setProtectedHeader({ alg: "HS256" })
      .setIssuer(OWN)
      .setSubject(user)
      .setIssuedAt()
      .setExpirationTime(Math.floor((Date.now() + TOKEN_TTL_MS) / 1000))
      .sign(key);
    return { token, ttlMs: TOKEN_TTL_MS };
  }

  /** Returns undefined if the token must be verified. */
  known(token: string, rules: AccessState): VerifiedToken | undefined {
    const found = this.#verified.get(token);
    if (found === undefined) return undefined;
    const { verifiedBy, expiresMs } = found;
    const isCurrent =
      verifiedBy === ("issuer" in verifiedBy ? rules.issuer(verifiedBy.issuer) : rules.tokenKey);
    if (isCurrent && Date.now() < expiresMs) return found;
    this.#verified.delete(token);
    return undefined;
  }

  /** Rejects with unauthenticated, or with not-ready if the key of a service account's token is unknown. */
  async verify(token: string, rules: AccessState): Promise<VerifiedToken> {
    const verified = await this.#verify(token, rules);
    this.#verified.set(token, verified);
    if (this.#verified.size > this.#verifiedMax) this.#verified.delete(this.#verified.keys().next().value!);
    return verified;
  }

  async #verify(token: string, rules: AccessState): Promise<VerifiedToken> {
    try {
      const { iss } = decodeJwt(token);
      if (typeof iss !== "string") throw tokenRefused('its claim "iss" is missing or invalid');
      if (iss === OWN) return await verifyOwn(token, rules.tokenKey);
      const issuer = rules.issuer(iss);
      if (issuer === undefined && iss === KUBERNETES_SECRETS) {
        throw tokenRefused(
          "it is from a Secret, and has no audience and no expiry; use a projected token, or `kubectl create token NAME --audience AUDIENCE`",
        );
      }
      if (issuer === undefined) throw tokenRefused(`its issuer ${shown(iss)} is unknown; ${ADVICE}`);
      return await this.#verifyForeign(token, issuer);
    } catch (thrown) {
      if (thrown instanceof ReplicaError) throw thrown;
      if (thrown instanceof errors.JWTInvalid) {
        throw tokenRefused("it is not a JSON Web Token; check that it is complete, and not encoded again");
      }
      if (thrown instanceof errors.JOSEError) throw loginEnded();
      throw thrown;
    }
  }

  async #verifyForeign(token: string, issuer: Issuer): Promise<VerifiedToken> {
    let keys = this.#keySets.get(issuer);
    if (keys === undefined) {
      keys = createLocalJWKSet(JSON.parse(issuer.keys) as JSONWebKeySet);
      this.#keySets.set(issuer, keys);
    }
    try {
      const { payload } = await verifyByAnyKey(token, keys, {
        issuer: issuer.issuer,
        audience: issuer.audience,
        clockTolerance: CLOCK_TOLERANCE_SECONDS,
        requiredClaims: ["sub", "exp"],
      });
      // jose checks only that the subject is present.
      if (typeof payload.sub !== "string")
        throw tokenRefused('its claim "sub" is invalid: it must be a string');
      const expiresMs = payload.exp! * 1000;
      return { user: payload.sub, sinceRevision: undefined, expiresMs, verifiedBy: issuer };
    } catch (thrown) {
      if (thrown instanceof errors.JWKSNoMatchingKey) throw unknownKey(issuer);
      throw tokenRefused(whyRefused(thrown, issuer));
    }
  }
}

/** Several keys match if the token has no key id, or if the set lists a key twice. jose does not try them by itself. */
async function verifyByAnyKey(
  token: string,
  keys: KeySet,
  options: JWTVerifyOptions,
): Promise<JWTVerifyResult> {
  try {
    return await jwtVerify(token, keys, options);
  } catch (thrown) {
    if (!(thrown instanceof errors.JWKSMultipleMatchingKeys)) throw thrown;
    let failure: unknown = new errors.JWSSignatureVerificationFailed();
    for await (const key of thrown) {
      try {
        return await jwtVerify(token, key, options);
      } catch (error) {
        if (isUnusableKey(error)) failure = error;
        else if (!(error instanceof errors.JWSSignatureVerificationFailed)) throw error;
      }
    }
    throw failure;
  }
}

/** jose throws a TypeError for a short key, and Web Crypto a DOMException for a damaged one. */
function isUnusableKey(thrown: unknown): thrown is Error {
  return thrown instanceof TypeError || thrown instanceof DOMException;
}

/** Explains why a token is refused. Rethrows errors that are not about the token or the keys. */
function whyRefused(thrown: unknown, { audience }: Issuer): string {
  if (thrown instanceof errors.JWTExpired) return "it has expired";
  if (thrown instanceof errors.JWTClaimValidationFailed) {
    const { claim, reason } = thrown;
    if (claim === "aud") return `it must be for the audience ${shown(audience)}`;
    if (claim === "nbf" && reason === "check_failed") {
      return "it is not valid yet: compare the clocks of its issuer and the replica";
    }
    return `its claim ${shown(claim)} is ${reason === "missing" ? "missing" : "invalid"}`;
  }
  if (thrown instanceof errors.JWSSignatureVerificationFailed)
    return "its signature matches no stored key of its issuer";
  if (thrown instanceof errors.JOSENotSupported) {
    return "its algorithm or another header is not supported; use an algorithm with a public key, such as RS256 or ES256";
  }
  if (thrown instanceof errors.JOSEError) return "it is not valid";
  if (isUnusableKey(thrown)) return `a stored key of its issuer can't be used: ${thrown.message}`;
  throw thrown;
}

async function verifyOwn(token: string, key: Uint8Array): Promise<VerifiedToken> {
  const { payload } = await jwtVerify(token, key, {
    issuer: OWN,
    algorithms: ["HS256"],
    clockTolerance: CLOCK_TOLERANCE_SECONDS,
    requiredClaims: ["sub", "exp", "since"],
  });
  const { sub, exp, since } = payload;
  return { user: sub!, sinceRevision: Number(since), expiresMs: exp! * 1000, verifiedBy: key };
}

const ADVICE =
  "an administrator can add it with `rstore access set-issuer ISSUER --audience NAME --keys FILE`";

function shown(text: string): string {
  return JSON.stringify(text.slice(0, 200));
}

/** The API server has a new key, which reaches the store a moment later. */
export function unknownKey({ issuer }: Pick<Issuer, "issuer">): ReplicaError {
  const message = `the token was signed with a key of ${issuer} that the store does not know yet: try again in a moment. Outside of Kubernetes, an administrator must store the new keys with \`rstore access set-issuer ISSUER --audience NAME --keys FILE\``;
  return new ReplicaError("not-ready", message, { outcome: "not-applied", detail: { subject: "token key" } });
}
