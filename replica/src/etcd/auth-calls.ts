import { create, type DescMethodUnary, type MessageShape } from "@bufbuild/protobuf";
import { type Permission, Permission_Type as PermissionType } from "@rstore/proto/etcd/auth";
import { Auth, AuthStatusResponseSchema } from "@rstore/proto/etcd/rpc";
import type { AccessChange, Right, Permission as StoredPermission } from "../apply/access-change.ts";
import { checkName, checkPassword } from "../rpc/check-access.ts";
import { type HotCall, hotCall } from "../rpc/client-api.ts";
import { tracedRead } from "../rpc/traced-read.ts";
import { WriteCalls } from "../rpc/write-calls.ts";
import type { AccessReads, CallOptions, Logins } from "../runtime/replica-api.ts";
import { RequestContext } from "../runtime/request-context.ts";
import { headerFrom } from "./convert.ts";
import { etcdError, failLogin } from "./errors.ts";
import type { EtcdParts } from "./etcd-parts.ts";
import { keyRangeFrom } from "./key-range.ts";

const rights: Record<Right, PermissionType> = {
  read: PermissionType.READ,
  write: PermissionType.WRITE,
  readwrite: PermissionType.READWRITE,
};

/** The role `root` permits everything, whatever was granted to it. */
const allKeys: StoredPermission = { right: "readwrite", start: new Uint8Array(0), end: new Uint8Array(0) };

/** The calls of etcd's Auth service. */
export function authCalls(parts: EtcdParts): readonly HotCall[] {
  const { logins } = parts;
  return logins === undefined ? disabledCalls(parts) : new AuthCalls(parts, logins).all();
}

/** Clients that try to log in get "authentication is not enabled", and continue without a login. */
function disabledCalls({ api }: EtcdParts): readonly HotCall[] {
  const status = hotCall(Auth.method.authStatus, async () =>
    create(AuthStatusResponseSchema, { header: headerFrom(api.answerState()), authRevision: 1n }),
  );
  const refused = Auth.methods.filter((method) => method !== Auth.method.authStatus) as DescMethodUnary[];
  return [
    status,
    ...refused.map((method) =>
      hotCall(method, async () => {
        throw etcdError("authNotEnabled");
      }),
    ),
  ];
}

class AuthCalls {
  readonly #parts: EtcdParts;
  readonly #logins: Logins;
  readonly #writes: WriteCalls;

  constructor(parts: EtcdParts, logins: Logins) {
    this.#parts = parts;
    this.#logins = logins;
    this.#writes = new WriteCalls(parts.api, parts.metrics);
  }

  all(): readonly HotCall[] {
    const { method } = Auth;
    return [
      this.#call(method.authEnable, () => ({ action: "enable", tokenKey: this.#logins.createTokenKey() })),
      this.#call(method.authDisable, () => ({ action: "disable" })),
      ...this.#userCalls(),
      ...this.#roleCalls(),
      hotCall(method.authStatus, (_, call) =>
        this.#read(call, (access) => {
          access.users();
          const authRevision = BigInt(access.revision);
          return {
            $typeName: "etcdserverpb.AuthStatusResponse",
            header: this.#header(),
            enabled: access.isEnabled,
            authRevision,
          };
        }),
      ),
      hotCall(method.authenticate, async ({ name, password }, call) => {
        // Clients give a login little time: a member that is cut off must leave some for another member.
        const { token } = await this.#logins.login(name, password, withFailOver(call)).catch(failLogin);
        return create(method.authenticate.output, { header: this.#header(), token });
      }),
    ];
  }

  #userCalls(): readonly HotCall[] {
    const { method } = Auth;
    return [
      this.#call(method.userAdd, async ({ name, password, options }) => ({
        action: "add-user",
        user: userName(name),
        password: options?.noPassword ? "" : await this.#hash(password),
      })),
      this.#call(method.userChangePassword, async ({ name, password }) => ({
        action: "set-password",
        user: userName(name),
        password: await this.#hash(password),
      })),
      this.#call(method.userDelete, ({ name }) => ({ action: "delete-user", user: name })),
      this.#call(method.userGrantRole, ({ user, role }) => ({ action: "grant-role", user, role })),
      this.#call(method.userRevokeRole, ({ name, role }) => ({ action: "revoke-role", user: name, role })),
      hotCall(method.userGet, ({ name }, call) =>
        this.#read(call, (access) => {
          const user = access.user(name);
          if (user === undefined) throw etcdError("userNotFound");
          const roles = [...user.roles];
          return { $typeName: "etcdserverpb.AuthUserGetResponse", header: this.#header(), roles };
        }),
      ),
      hotCall(method.userList, (_, call) =>
        this.#read(call, (access) => {
          const users = access.users().map(({ name }) => name);
          return { $typeName: "etcdserverpb.AuthUserListResponse", header: this.#header(), users };
        }),
      ),
    ];
  }

  #roleCalls(): readonly HotCall[] {
    const { method } = Auth;
    return [
      this.#call(method.roleAdd, ({ name }) => ({ action: "add-role", role: roleName(name) })),
      this.#call(method.roleDelete, ({ role }) => ({ action: "delete-role", role })),
      this.#call(method.roleGrantPermission, ({ name, perm }) => ({
        action: "grant-keys",
        role: name,
        permission: permissionFrom(perm),
      })),
      this.#call(method.roleRevokePermission, ({ role, key, rangeEnd }) => ({
        action: "revoke-keys",
        role,
        range: keyRangeFrom(key, rangeEnd),
      })),
      hotCall(method.roleGet, ({ role: name }, call) =>
        this.#read(call, (access) => {
          const role = access.role(name);
          if (role === undefined) throw etcdError("roleNotFound");
          const perm = (name === "root" ? [allKeys] : role.permissions).map(permissionToWire);
          return { $typeName: "etcdserverpb.AuthRoleGetResponse", header: this.#header(), perm };
        }),
      ),
      hotCall(method.roleList, (_, call) =>
        this.#read(call, (access) => {
          const roles = access.roles().map(({ name }) => name);
          return { $typeName: "etcdserverpb.AuthRoleListResponse", header: this.#header(), roles };
        }),
      ),
    ];
  }

  /** A method that changes users or roles. Its response has only a header. */
  #call<Method extends DescMethodUnary>(
    method: Method,
    changeFrom: (request: MessageOf<Method>) => AccessChange | Promise<AccessChange>,
  ): HotCall {
    return hotCall(method, async (request, call) => {
      const change = await changeFrom(request as MessageOf<Method>);
      await this.#writes.one({ type: "access", change }, call);
      return create(method.output, { header: this.#header() });
    });
  }

  #read<T>(call: CallOptions, now: (access: AccessReads) => T): Promise<T> {
    const options = { ...call, consistency: "linearizable", minRevision: 0n } as const;
    return tracedRead(this.#parts.api, options, ({ access }) => now(access));
  }

  #hash(password: string): Promise<string> {
    checkPassword(password);
    return this.#logins.hashPassword(password);
  }

  #header() {
    return headerFrom(this.#parts.api.answerState());
  }
}

type MessageOf<Method extends DescMethodUnary> = MessageShape<Method["input"]>;

/** A copy of the call, as if its caller had said that it tries other members. Clients of etcd have no header for this. */
function withFailOver(call: CallOptions): CallOptions {
  const requests = (call.requests ?? []).map(({ id, trace, span, credentials }) => {
    const copy = new RequestContext(id, trace, span, credentials);
    copy.canFailOver = true;
    return copy;
  });
  return { ...call, requests };
}

function userName(name: string): string {
  if (name === "") throw etcdError("userEmpty");
  return checkName("name", name);
}

function roleName(name: string): string {
  if (name === "") throw etcdError("roleEmpty");
  return checkName("name", name);
}

function permissionFrom(permission: Permission | undefined): StoredPermission {
  if (permission === undefined) throw etcdError("permissionNotGiven");
  const { permType, key, rangeEnd } = permission;
  const range = keyRangeFrom(key, rangeEnd);
  const isEmpty = range.end !== undefined && range.end.length > 0 && Buffer.compare(key, rangeEnd) >= 0;
  const right = (Object.keys(rights) as Right[]).find((name) => rights[name] === permType);
  if (key.length === 0 || isEmpty || right === undefined) throw etcdError("invalidAuthManagement");
  return { right, ...range };
}

function permissionToWire({ right, start, end }: StoredPermission): Permission {
  const rangeEnd = end?.length === 0 ? Uint8Array.of(0) : (end ?? new Uint8Array(0));
  return { $typeName: "authpb.Permission", permType: rights[right], key: start, rangeEnd };
}
