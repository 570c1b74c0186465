import { describeNeed } from "../access/key-text.ts";
import { type Action, needsNoUser, needsOf } from "../access/needs.ts";
import { Rights, ROOT } from "../access/rights.ts";
import { bytesFromText, compareBytes, NO_BYTES } from "../mvcc/bytes.ts";
import { ACCESS_MAX_BYTES } from "../mvcc/limits.ts";
import type { Store } from "../mvcc/store.ts";
import type { KeyRange } from "../mvcc/types.ts";
import type { AccessChange, Issuer, Permission } from "./access-change.ts";
import type { AccessCopy } from "./access-copy.ts";
import {
  type AccessSettings,
  decodeIssuer,
  decodeRole,
  decodeSettings,
  decodeUser,
  encodeIssuer,
  encodeRole,
  encodeSettings,
  encodeUser,
  type Role,
  type User,
} from "./access-records.ts";
import { NamedRecords } from "./named-records.ts";
import type { AccessProblem, Caller, WriteRefusal, WriteResult } from "./operation.ts";

const SETTINGS_KEY = bytesFromText("access");
const INITIAL: AccessSettings = { isEnabled: false, revision: 1, tokenKey: NO_BYTES };

export type AccessRefusal = Extract<WriteRefusal, { readonly reason: "permission-denied" | "login-ended" }>;

const LOGIN_ENDED: AccessRefusal = { reason: "login-ended" };

/**
 * The replicated users, roles and issuers. Table `meta` has the settings at the key "access", and each record at
 * "access/user/NAME", "access/role/NAME" or "access/issuer/NAME", in the formats of access-records.ts. All records are
 * loaded into memory on first use; together they have at most ACCESS_MAX_BYTES.
 */
export class AccessState {
  readonly #store: Store;
  #settings: AccessSettings;
  #loaded: Tables | undefined;
  /** By user, until the next change. */
  readonly #rights = new Map<string, Rights>();

  constructor(store: Store) {
    this.#store = store;
    const record = store.overlay.get("meta", SETTINGS_KEY);
    this.#settings = record === undefined ? INITIAL : decodeSettings(record);
  }

  /** While access control is off, every caller may do everything. */
  get isEnabled(): boolean {
    return this.#settings.isEnabled;
  }

  /** Rises by 1 with each change of users, roles, issuers and settings. */
  get revision(): number {
    return this.#settings.revision;
  }

  get tokenKey(): Uint8Array {
    return this.#settings.tokenKey;
  }

  user(name: string): User | undefined {
    return this.#tables.users.get(name);
  }

  role(name: string): Role | undefined {
    return this.#tables.roles.get(name);
  }

  issuer(name: string): Issuer | undefined {
    return this.#tables.issuers.get(name);
  }

  /** In the order of their names. */
  get users(): readonly User[] {
    return this.#tables.users.list();
  }

  get roles(): readonly Role[] {
    return this.#tables.roles.list();
  }

  get issuers(): readonly Issuer[] {
    return this.#tables.issuers.list();
  }

  get #tables(): Tables {
    this.#loaded ??= loadTables(this.#store);
    return this.#loaded;
  }

  /** Returns why a caller may not do something; undefined if access control is off or permits it. */
  refusal(caller: Caller | undefined, action: Action): AccessRefusal | undefined {
    if (!this.#settings.isEnabled || needsNoUser(action)) return undefined;
    // A write without a caller ends a lease or a session, or was admitted before access control was switched on.
    if (caller === undefined) return action.type === "expire" ? undefined : LOGIN_ENDED;
    if (caller.user === REPLICA.user) return undefined;
    const user = this.user(caller.user);
    if (user === undefined || caller.permissionsRevision < user.sinceRevision) return LOGIN_ENDED;
    const missing = this.#rightsOf(user).missing(needsOf(action), this.#store.leaseKeys);
    return missing && { reason: "permission-denied", missing: describeNeed(missing) };
  }

  #rightsOf({ name, roles }: User): Rights {
    let rights = this.#rights.get(name);
    if (rights === undefined) {
      const permissions = roles.flatMap((role) => this.role(role)?.permissions ?? []);
      rights = new Rights(name, roles, permissions);
      this.#rights.set(name, rights);
    }
    return rights;
  }

  /** Copies users, roles and issuers from another store. Tokens are signed with the new `tokenKey`. */
  adopt({ isEnabled, revision, users, roles, issuers }: AccessCopy, tokenKey: Uint8Array): void {
    const tables = this.#tables;
    for (const user of users) tables.users.set(user);
    for (const role of roles) tables.roles.set(role);
    for (const issuer of issuers) tables.issuers.set(issuer);
    this.#settings = { ...this.#settings, revision };
    this.#configure({ isEnabled, tokenKey: isEnabled ? tokenKey : NO_BYTES });
  }

  apply(change: AccessChange): WriteResult {
    const refusal = this.#change(change);
    if (refusal !== undefined) return { type: "refused", refusal };
    return { type: "access", accessRevision: this.revision };
  }

  #change(change: AccessChange): WriteRefusal | undefined {
    const { users, roles, issuers } = this.#tables;
    const next = this.revision + 1;
    switch (change.action) {
      case "enable": {
        if (this.isEnabled) return undefined;
        const root = users.get(ROOT);
        if (root === undefined) return problem("root-user-missing");
        if (!root.roles.includes(ROOT)) return problem("root-role-missing");
        return this.#configure({ isEnabled: true, tokenKey: new Uint8Array(change.tokenKey) });
      }
      case "disable":
        return this.isEnabled ? this.#configure({ isEnabled: false, tokenKey: NO_BYTES }) : undefined;
      case "add-user": {
        const { user: name, password } = change;
        if (users.get(name) !== undefined) return problem("user-exists");
        return this.#set(users, { name, sinceRevision: next, password, roles: [] });
      }
      case "set-password": {
        const user = users.get(change.user);
        if (user === undefined) return problem("user-not-found");
        return this.#set(users, { ...user, sinceRevision: next, password: change.password });
      }
      case "delete-user":
        if (this.isEnabled && change.user === ROOT) return problem("root-needed");
        if (users.get(change.user) === undefined) return problem("user-not-found");
        return this.#delete(users, change.user);
      case "grant-role": {
        const user = users.get(change.user);
        if (user === undefined) return problem("user-not-found");
        if (change.role !== ROOT && roles.get(change.role) === undefined) return problem("role-not-found");
        return this.#set(users, { ...user, roles: [...new Set([...user.roles, change.role])].sort() });
      }
      case "revoke-role": {
        const { user: name, role } = change;
        if (this.isEnabled && name === ROOT && role === ROOT) return problem("root-needed");
        const user = users.get(name);
        if (user === undefined) return problem("user-not-found");
        if (!user.roles.includes(role)) return problem("role-not-granted");
        return this.#set(users, { ...user, roles: user.roles.filter((own) => own !== role) });
      }
      case "add-role":
        if (roles.get(change.role) !== undefined) return problem("role-exists");
        return this.#set(roles, { name: change.role, permissions: [] });
      case "delete-role":
        return this.#deleteRole(change.role);
      case "grant-keys":
        return this.#grantKeys(change.role, change.permission);
      case "revoke-keys":
        return this.#revokeKeys(change.role, change.range);
      case "set-issuer": {
        const { issuer, audience, keys } = change;
        return this.#set(issuers, { issuer, audience, keys });
      }
      case "delete-issuer":
        if (issuers.get(change.issuer) === undefined) return problem("issuer-not-found");
        return this.#delete(issuers, change.issuer);
    }
  }

  #deleteRole(name: string): WriteRefusal | undefined {
    const { users, roles } = this.#tables;
    if (this.isEnabled && name === ROOT) return problem("root-needed");
    if (roles.get(name) === undefined) return problem("role-not-found");
    for (const user of users.list()) {
      if (!user.roles.includes(name)) continue;
      users.set({ ...user, roles: user.roles.filter((own) => own !== name) });
    }
    return this.#delete(roles, name);
  }

  /** A role has one right for a range. */
  #grantKeys(name: string, permission: Permission): WriteRefusal | undefined {
    const { roles } = this.#tables;
    const role = roles.get(name);
    if (role === undefined) return problem("role-not-found");
    const others = role.permissions.filter((own) => !isSameRange(own, permission));
    const copy = {
      right: permission.right,
      start: new Uint8Array(permission.start),
      end: permission.end && new Uint8Array(permission.end),
    };
    return this.#set(roles, { name, permissions: [...others, copy].sort(compareRanges) });
  }

  #revokeKeys(name: string, range: KeyRange): WriteRefusal | undefined {
    const { roles } = this.#tables;
    const role = roles.get(name);
    if (role === undefined) return problem("role-not-found");
    const permissions = role.permissions.filter((own) => !isSameRange(own, range));
    if (permissions.length === role.permissions.length) return problem("permission-not-granted");
    return this.#set(roles, { name, permissions });
  }

  #set<Item>(table: NamedRecords<Item>, item: Item): WriteRefusal | undefined {
    const { users, roles, issuers } = this.#tables;
    if (users.bytes + roles.bytes + issuers.bytes + table.growth(item) > ACCESS_MAX_BYTES) {
      return { reason: "limit", subject: "access_max_bytes", limit: ACCESS_MAX_BYTES };
    }
    table.set(item);
    return this.#configure({});
  }

  #delete<Item>(table: NamedRecords<Item>, name: string): undefined {
    table.delete(name);
    return this.#configure({});
  }

  /** Ends a change. */
  #configure(settings: Partial<AccessSettings>): undefined {
    this.#rights.clear();
    this.#store.leaseKeys.forgetChecks();
    this.#settings = { ...this.#settings, ...settings, revision: this.revision + 1 };
    const record = encodeSettings(this.#settings);
    this.#store.mixData(record);
    this.#store.overlay.set("meta", SETTINGS_KEY, record);
  }
}

/** The caller of writes that a replica makes on its own. Clients can't log in with an empty name. */
export const REPLICA: Caller = { user: "", permissionsRevision: 0 };

function problem(name: AccessProblem): WriteRefusal {
  return { reason: "access", problem: name };
}

function isSameRange(a: KeyRange, b: KeyRange): boolean {
  return compareRanges(a, b) === 0;
}

/** By start, then by end. A single key comes before the ranges that begin with it. */
function compareRanges(a: KeyRange, b: KeyRange): number {
  const byStart = compareBytes(a.start, b.start);
  if (byStart !== 0) return byStart;
  if (a.end === undefined || b.end === undefined)
    return Number(b.end === undefined) - Number(a.end === undefined);
  return compareBytes(a.end, b.end);
}

interface Tables {
  readonly users: NamedRecords<User>;
  readonly roles: NamedRecords<Role>;
  readonly issuers: NamedRecords<Issuer>;
}

function loadTables(store: Store): Tables {
  return {
    users: new NamedRecords(store, {
      prefix: "access/user/",
      encode: encodeUser,
      decode: decodeUser,
      name: (user) => user.name,
    }),
    roles: new NamedRecords(store, {
      prefix: "access/role/",
      encode: encodeRole,
      decode: decodeRole,
      name: (role) => role.name,
    }),
    issuers: new NamedRecords(store, {
      prefix: "access/issuer/",
      encode: encodeIssuer,
      decode: decodeIssuer,
      name: ({ issuer }) => issuer,
    }),
  };
}
