import { randomBytes } from "node:crypto";
import type { Issuer } from "../apply/access-change.ts";
import type { User } from "../apply/access-records.ts";
import type { AccessState } from "../apply/access-state.ts";
import type { Caller } from "../apply/operation.ts";
import {
  accessOff,
  loginEnded,
  loginMissing,
  loginRefused,
  loginTooNew,
  userUnknown,
} from "../runtime/access-errors.ts";
import type { Replica } from "../runtime/replica.ts";
import { type CallOptions, type Login, type Logins, ReplicaError } from "../runtime/replica-api.ts";
import type { Credentials } from "../runtime/request-context.ts";
import type { Audit } from "./audit.ts";
import { Passwords } from "./passwords.ts";
import { CLOCK_TOLERANCE_SECONDS, Tokens, type VerifiedToken } from "./tokens.ts";

/** Well below the time that clients give a connection with its login. */
const MAJORITY_WAIT_MS = 500;

export interface IdentifiedCaller extends Caller {
  /** The token of a service account. A login has no end here: a new password ends it. */
  readonly token?: { readonly endsMs: number; readonly issuer: Issuer };
}

/** Finds out which user a request comes from. */
export class Identities implements Logins {
  readonly #replica: Replica;
  readonly #audit: Audit | undefined;
  readonly #passwords = new Passwords();
  readonly #tokens = new Tokens();

  constructor(replica: Replica, audit?: Audit) {
    this.#replica = replica;
    this.#audit = audit;
  }

  /**
   * Only while access control is on. A token takes precedence over a certificate, as in etcd. Throws or rejects with
   * unauthenticated, or with not-ready if this member can't judge the token yet.
   */
  callerOf(credentials: Credentials | undefined): IdentifiedCaller | Promise<IdentifiedCaller> {
    const rules = this.#rules;
    const token = credentials?.token;
    const password = credentials?.password;
    if (password !== undefined) {
      return this.#check(password.user, password.password).then(({ name }) => callerNamed(name, this.#rules));
    }
    if (token === undefined) {
      const name = credentials?.certificateName;
      if (name === undefined) throw loginMissing(credentials?.certificateProblem);
      return callerNamed(name, rules);
    }
    const known = this.#tokens.known(token, rules);
    if (known !== undefined) return this.#callerWith(known);
    return this.#tokens.verify(token, rules).then((verified) => this.#callerWith(verified));
  }

  #callerWith(token: VerifiedToken): IdentifiedCaller | Promise<IdentifiedCaller> {
    if ((token.sinceRevision ?? 0) <= this.#rules.revision) return callerWith(token, this.#rules);
    // Either this member lags behind the one that made the login, or a restore has brought back older users.
    return this.#catchUp({ deadlineMs: performance.now() + MAJORITY_WAIT_MS }).then(
      () => callerWith(token, this.#rules),
      () => Promise.reject(loginTooNew()),
    );
  }

  #catchUp(options: CallOptions): Promise<void> {
    return this.#replica.read({ ...options, consistency: "linearizable", minRevision: 0n }, () => {});
  }

  get #rules(): AccessState {
    const { rules } = this.#replica;
    if (rules === undefined) throw loginEnded();
    return rules;
  }

  async login(name: string, password: string, options: CallOptions): Promise<Login> {
    const [request] = options.requests ?? [];
    const refuse = (thrown: unknown): never => {
      if (thrown instanceof ReplicaError) this.#audit?.login(request, name, thrown.reason);
      throw thrown;
    };
    await this.#awaitUser(name, password, options).catch(refuse);
    if (!this.#rules.isEnabled) throw accessOff();
    const { sinceRevision } = await this.#check(name, password).catch(refuse);
    this.#audit?.login(request, name, "ok");
    return this.#tokens.create(name, sinceRevision, this.#rules.tokenKey);
  }

  /**
   * Waits for the current rules, because the user may just have been changed through another member. Without a majority, a
   * password that this member knows is sufficient: status and serializable reads must work then, too.
   */
  async #awaitUser(name: string, password: string, options: CallOptions): Promise<void> {
    try {
      const deadlineMs = Math.min(options.deadlineMs, performance.now() + MAJORITY_WAIT_MS);
      await this.#catchUp({ ...options, deadlineMs });
    } catch (thrown) {
      if (!(thrown instanceof ReplicaError) || thrown.reason !== "deadline-exceeded") throw thrown;
      const { rules } = this.#replica;
      const isKnown =
        rules?.isEnabled && (await this.#passwords.isRight(password, rules.user(name)?.password));
      if (!isKnown) await this.#catchUp(options);
    }
  }

  async #check(name: string, password: string): Promise<User> {
    for (;;) {
      const stored = this.#rules.user(name)?.password;
      const isRight = await this.#passwords.isRight(password, stored);
      const user = this.#rules.user(name);
      // A password was set in the meantime. It may be the same one, because each hash has a new salt.
      if (user?.password !== stored) continue;
      if (!isRight || user === undefined) throw loginRefused();
      return user;
    }
  }

  async hashPassword(password: string): Promise<string> {
    return password === "" ? "" : this.#passwords.hash(password);
  }

  createTokenKey(): Uint8Array {
    return randomBytes(32);
  }
}

function callerWith(token: VerifiedToken, rules: AccessState): IdentifiedCaller {
  const { user, sinceRevision, expiresMs, verifiedBy } = token;
  if ("issuer" in verifiedBy) {
    const endsMs = expiresMs + 1000 * CLOCK_TOLERANCE_SECONDS;
    return { ...callerNamed(user, rules), token: { endsMs, issuer: verifiedBy } };
  }
  if (rules.user(user)?.sinceRevision !== sinceRevision) throw loginEnded();
  return callerNamed(user, rules);
}

function callerNamed(name: string, rules: AccessState): Caller {
  if (name === "" || rules.user(name) === undefined) throw userUnknown(name);
  return { user: name, permissionsRevision: rules.revision };
}
