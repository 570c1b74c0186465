import type { MessageInitShape } from "@bufbuild/protobuf";
import {
  type ChangeAccessRequestSchema,
  type GetAccessResponse,
  type KeyPermission,
  Right,
  type TokenIssuer,
} from "@rstore/proto/rstore/v1/access";
import type { EffectiveSpec } from "../api/v1alpha1/effective-spec.ts";

export type AccessChange = NonNullable<MessageInitShape<typeof ChangeAccessRequestSchema>["change"]>;
export type PresentAccess = Pick<GetAccessResponse, "enabled" | "users" | "roles" | "issuers">;

type AccessSpec = NonNullable<EffectiveSpec["access"]>;
type ServiceAccount = NonNullable<AccessSpec["serviceAccounts"]>[number];
type Keys = NonNullable<ServiceAccount["keys"]>[number];
/** In the form in which replicas return it. */
type Permission = Pick<KeyPermission, "right" | "key" | "rangeEnd" | "toEnd">;

export interface WantedAccess {
  readonly spec: Pick<AccessSpec, "enabled" | "serviceAccounts">;
  readonly issuer: Pick<TokenIssuer, "issuer" | "audience" | "keys">;
}

/** Changes of one user or role, by whether they can take a right from it. */
interface Changes {
  readonly giving: readonly AccessChange[];
  readonly taking: readonly AccessChange[];
}

const root = "root";
/**
 * Users of service accounts are named after the subject of their tokens. A role of the same name marks users that the
 * operator created.
 */
const ownPrefix = "system:serviceaccount:";

/**
 * The changes after which the service accounts of the spec have their rights, and those that were removed from it have none.
 * Other users and roles stay. Rights come before access control is switched on, and go after it is switched off, so that no
 * permitted caller is refused.
 */
export function accessChanges(
  { spec, issuer }: WantedAccess,
  present: PresentAccess,
): readonly AccessChange[] {
  const wanted = usersOf(spec.serviceAccounts ?? []);
  const changed = switchChanges(spec.enabled, present);
  return [
    ...(spec.enabled ? [] : changed),
    ...issuerChanges(issuer, present),
    ...removals(wanted, present),
    ...[...wanted].flatMap(([name, accounts]) => accountChanges(name, accounts, present)),
    ...(spec.enabled ? changed : []),
  ];
}

/** Whether the store has accounts that the operator created for a `spec.access`. */
export function hasListedAccounts({ roles }: PresentAccess): boolean {
  return roles.some(({ name }) => name.startsWith(ownPrefix));
}

function usersOf(accounts: readonly ServiceAccount[]): ReadonlyMap<string, readonly ServiceAccount[]> {
  return Map.groupBy(accounts, ({ namespace, name }) => `${ownPrefix}${namespace}:${name}`);
}

function issuerChanges(value: WantedAccess["issuer"], { issuers }: PresentAccess): AccessChange[] {
  const isKnown = issuers.some(
    ({ issuer, audience, keys }) =>
      issuer === value.issuer && audience === value.audience && keys === value.keys,
  );
  return isKnown ? [] : [{ case: "setIssuer", value }];
}

function removals(wanted: ReadonlyMap<string, unknown>, { users, roles }: PresentAccess): AccessChange[] {
  const former = roles.filter(({ name }) => name.startsWith(ownPrefix) && !wanted.has(name));
  // The role goes last: it marks the user until then.
  return former.flatMap(({ name }): AccessChange[] => [
    ...(users.some((user) => user.name === name) ? [{ case: "deleteUser", value: name } as const] : []),
    { case: "deleteRole", value: name },
  ]);
}

/**
 * Each change takes effect by itself, so new rights come before old ones go. Otherwise a right that moves to another range or
 * role would be missing for a moment, which fails calls and ends watches.
 */
function accountChanges(
  name: string,
  accounts: readonly ServiceAccount[],
  present: PresentAccess,
): AccessChange[] {
  const role = roleChanges(name, accounts, present);
  const user = userChanges(name, accounts, present);
  return [...role.giving, ...user.giving, ...role.taking, ...user.taking];
}

function roleChanges(role: string, accounts: readonly ServiceAccount[], { roles }: PresentAccess): Changes {
  const found = roles.find(({ name }) => name === role);
  const before = new Map(found?.permissions.map((permission) => [rangeOf(permission), permission]));
  const wanted = new Map<string, Permission>();
  for (const permission of accounts.flatMap(({ keys }) => keys ?? []).map(permissionFrom)) {
    const range = rangeOf(permission);
    const right = wanted.get(range)?.right ?? permission.right;
    wanted.set(range, right === permission.right ? permission : { ...permission, right: Right.READ_WRITE });
  }
  const surplus = [...before].filter(([range]) => !wanted.has(range));
  const missing = [...wanted].filter(([range, { right }]) => before.get(range)?.right !== right);
  // A grant replaces the right that the role has to the same range.
  const reduced = missing.filter(([range, { right }]) => before.has(range) && right !== Right.READ_WRITE);
  const added = missing.filter((entry) => !reduced.includes(entry));
  const grant = ([, permission]: [string, Permission]): AccessChange => ({
    case: "grantKeys",
    value: { role, permission },
  });
  const giving = [
    ...(found === undefined ? [{ case: "addRole", value: role } as const] : []),
    ...added.map(grant),
  ];
  const taking = [
    ...reduced.map(grant),
    ...surplus.map(
      ([, { key, rangeEnd, toEnd, right }]): AccessChange => ({
        case: "revokeKeys",
        value: { role, permission: { key, rangeEnd: toEnd ? new Uint8Array() : rangeEnd, toEnd, right } },
      }),
    ),
  ];
  return { giving, taking };
}

function userChanges(user: string, accounts: readonly ServiceAccount[], { users }: PresentAccess): Changes {
  const found = users.find(({ name }) => name === user);
  const before = found?.roles ?? [];
  const wanted = [...new Set([user, ...accounts.flatMap(({ roles }) => roles ?? [])])];
  const giving = [
    ...(found === undefined ? [{ case: "addUser", value: { user, password: "" } } as const] : []),
    ...wanted
      .filter((role) => !before.includes(role))
      .map((role): AccessChange => ({ case: "grantRole", value: { user, role } })),
  ];
  const taking = before
    .filter((role) => !wanted.includes(role))
    .map((role): AccessChange => ({ case: "revokeRole", value: { user, role } }));
  return { giving, taking };
}

/** Access control needs a user root. The operator creates it without a password, so nobody can log in as root. */
function switchChanges(isWanted: boolean, { enabled, users }: PresentAccess): AccessChange[] {
  if (isWanted === enabled) return [];
  if (!isWanted) return [{ case: "disable", value: {} }];
  const administrator = users.find(({ name }) => name === root);
  return [
    ...(administrator === undefined
      ? [{ case: "addUser", value: { user: root, password: "" } } as const]
      : []),
    ...(administrator?.roles.includes(root) === true
      ? []
      : [{ case: "grantRole", value: { user: root, role: root } } as const]),
    { case: "enable", value: {} },
  ];
}

const rights = { Read: Right.READ, Write: Right.WRITE, ReadWrite: Right.READ_WRITE } as const;

function permissionFrom({ right, prefix, key = "", end = "" }: Keys): Permission {
  const range = { right: rights[right], toEnd: false };
  if (prefix === undefined) return { ...range, key: Buffer.from(key), rangeEnd: Buffer.from(end) };
  // The first possible key: an empty one is refused.
  if (prefix === "") return { ...range, key: Uint8Array.of(0), rangeEnd: new Uint8Array(), toEnd: true };
  const next = Buffer.from(prefix);
  // UTF-8 has no byte 0xff.
  next[next.length - 1]! += 1;
  return { ...range, key: Buffer.from(prefix), rangeEnd: next };
}

function rangeOf({ key, rangeEnd, toEnd }: Permission): string {
  const [start, end] = [key, rangeEnd].map((bytes) => Buffer.from(bytes).toString("hex"));
  return `${start}-${toEnd ? "end" : end}`;
}
