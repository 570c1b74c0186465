import type {
  AccessRole,
  AccessUser,
  ChangeAccessRequest,
  ChangeAccessResponse,
  GetAccessResponse,
  KeyPermission,
  LoginRequest,
  LoginResponse,
} from "@rstore/proto/rstore/v1/access";
import { Right as WireRight } from "@rstore/proto/rstore/v1/access";
import type { AccessChange, Permission, Right } from "../apply/access-change.ts";
import type { Role, User } from "../apply/access-records.ts";
import type { KeyRange } from "../mvcc/types.ts";
import type { AccessReads, CallOptions, Logins, ReplicaApi } from "../runtime/replica-api.ts";
import { checkIssuer, checkName, checkPassword } from "./check-access.ts";
import { endFromRequest, headerFromState } from "./convert.ts";
import { tracedRead } from "./traced-read.ts";
import { invalidField, keyMaxBytes } from "./validate-request.ts";
import { WriteCalls } from "./write-calls.ts";

export interface AccessParts {
  readonly api: Pick<ReplicaApi, "answerState" | "read" | "write">;
  readonly logins: Logins;
}

const wireRights: Record<Right, WireRight> = {
  read: WireRight.READ,
  write: WireRight.WRITE,
  readwrite: WireRight.READ_WRITE,
};

/** The calls of AccessService. Throws ReplicaError only. */
export class AccessCalls {
  readonly #parts: AccessParts;
  readonly #writes: WriteCalls;

  constructor(parts: AccessParts) {
    this.#parts = parts;
    this.#writes = new WriteCalls(parts.api, undefined);
  }

  async login({ user, password }: LoginRequest, call: CallOptions): Promise<LoginResponse> {
    const { token, ttlMs } = await this.#parts.logins.login(user, password, call);
    return { $typeName: "rstore.v1.LoginResponse", header: this.#header(), token, ttlMs: BigInt(ttlMs) };
  }

  getAccess(call: CallOptions): Promise<GetAccessResponse> {
    const options = { ...call, consistency: "linearizable", minRevision: 0n } as const;
    return tracedRead(this.#parts.api, options, ({ access }) => {
      const { users, roles, issuers } = visible(access);
      return {
        $typeName: "rstore.v1.GetAccessResponse",
        header: this.#header(),
        enabled: access.isEnabled,
        accessRevision: BigInt(access.revision),
        caller: access.caller,
        users: users.map(userToWire),
        roles: roles.map(roleToWire),
        issuers: issuers.map((issuer) => ({ $typeName: "rstore.v1.TokenIssuer", ...issuer })),
      };
    });
  }

  async changeAccess(request: ChangeAccessRequest, call: CallOptions): Promise<ChangeAccessResponse> {
    const change = await this.#changeFrom(request);
    const { accessRevision } = await this.#writes.one({ type: "access", change }, call);
    const header = this.#header();
    return {
      $typeName: "rstore.v1.ChangeAccessResponse",
      header,
      accessRevision: BigInt(accessRevision),
    };
  }

  async #changeFrom({ change }: ChangeAccessRequest): Promise<AccessChange> {
    const { logins } = this.#parts;
    switch (change.case) {
      case "enable":
        return { action: "enable", tokenKey: logins.createTokenKey() };
      case "disable":
        return { action: "disable" };
      case "addUser":
      case "setPassword": {
        const { user, password } = change.value;
        checkName("user", user);
        checkPassword(password);
        const action = change.case === "addUser" ? "add-user" : "set-password";
        return { action, user, password: await logins.hashPassword(password) };
      }
      case "deleteUser":
        return { action: "delete-user", user: checkName("delete_user", change.value) };
      case "grantRole":
      case "revokeRole": {
        const user = checkName("user", change.value.user);
        const role = checkName("role", change.value.role);
        return { action: change.case === "grantRole" ? "grant-role" : "revoke-role", user, role };
      }
      case "addRole":
        return { action: "add-role", role: checkName("add_role", change.value) };
      case "deleteRole":
        return { action: "delete-role", role: checkName("delete_role", change.value) };
      case "grantKeys": {
        const { role, permission } = change.value;
        return {
          action: "grant-keys",
          role: checkName("role", role),
          permission: permissionFrom(permission),
        };
      }
      case "revokeKeys": {
        const { role, permission } = change.value;
        return { action: "revoke-keys", role: checkName("role", role), range: rangeFrom(permission) };
      }
      case "setIssuer":
        return { action: "set-issuer", ...checkIssuer(change.value) };
      case "deleteIssuer":
        return { action: "delete-issuer", issuer: checkName("delete_issuer", change.value) };
      case undefined:
        throw invalidField("change", "is missing");
    }
  }

  #header() {
    return headerFromState(this.#parts.api.answerState());
  }
}

/** Without access control, and for administrators, everything. Others see themselves and their own roles. */
function visible(access: AccessReads): {
  readonly users: readonly User[];
  readonly roles: readonly Role[];
  readonly issuers: ReturnType<AccessReads["issuers"]>;
} {
  const own = access.caller === "" ? undefined : access.user(access.caller);
  if (own === undefined || own.roles.includes("root")) {
    return { users: access.users(), roles: access.roles(), issuers: access.issuers() };
  }
  return { users: [own], roles: own.roles.flatMap((role) => access.role(role) ?? []), issuers: [] };
}

function userToWire({ name, password, roles }: User): AccessUser {
  return { $typeName: "rstore.v1.AccessUser", name, hasPassword: password !== "", roles: [...roles] };
}

function roleToWire({ name, permissions }: Role): AccessRole {
  return { $typeName: "rstore.v1.AccessRole", name, permissions: permissions.map(permissionToWire) };
}

function permissionToWire({ right, start, end }: Permission): KeyPermission {
  return {
    $typeName: "rstore.v1.KeyPermission",
    right: wireRights[right],
    key: start,
    prefix: false,
    toEnd: end?.length === 0,
    rangeEnd: end ?? new Uint8Array(0),
  };
}

function permissionFrom(permission: KeyPermission | undefined): Permission {
  const right = (Object.keys(wireRights) as Right[]).find((name) => wireRights[name] === permission?.right);
  if (right === undefined) {
    throw invalidField("permission.right", "must be RIGHT_READ, RIGHT_WRITE or RIGHT_READ_WRITE");
  }
  return { right, ...rangeFrom(permission) };
}

function rangeFrom(permission: KeyPermission | undefined): KeyRange {
  if (permission === undefined) throw invalidField("permission", "is missing");
  const { key, prefix, toEnd, rangeEnd } = permission;
  if (key.length > keyMaxBytes || rangeEnd.length > keyMaxBytes) {
    throw invalidField("permission.key", `has more than ${keyMaxBytes} bytes`, keyMaxBytes);
  }
  if (key.length === 0 && !prefix && !toEnd) {
    throw invalidField("permission.key", "is empty: for all keys, set prefix");
  }
  if ([prefix, toEnd, rangeEnd.length > 0].filter(Boolean).length > 1) {
    throw invalidField("permission", "may have only one of prefix, to_end and range_end");
  }
  if (rangeEnd.length > 0 && Buffer.compare(key, rangeEnd) >= 0) {
    throw invalidField("permission.range_end", "must be after key");
  }
  // The first key of the store, as clients of etcd write it, so that both can revoke the permission.
  const start = key.length === 0 ? Uint8Array.of(0) : key;
  return { start, end: endFromRequest(permission) };
}
