import { readFileSync } from "node:fs";
import { resolve } from "node:path";
import type { MessageInitShape } from "@bufbuild/protobuf";
import { unreadFile } from "@rstore/proto/program/misread-path";
import {
  type AccessRole,
  AccessService,
  type AccessUser,
  type ChangeAccessRequestSchema,
  type GetAccessResponse,
} from "@rstore/proto/rstore/v1/access";
import { type CommandContext, readInput } from "../context.ts";
import { DirectCalls } from "../direct-calls.ts";
import { jsonFromKey } from "../encoding.ts";
import { CliError, exitCodes } from "../exit-codes.ts";
import { table } from "../output.ts";
import { readPassword } from "../read-password.ts";
import { checkName } from "../script-values.ts";
import { execInputAdvice } from "../standard-input.ts";
import { keysText, permissionFrom, type RangeFlags, rightText } from "./key-permission.ts";
import { keySetFrom } from "./key-set.ts";

type Change = NonNullable<MessageInitShape<typeof ChangeAccessRequestSchema>["change"]>;

/** Makes one change, and prints what was done. */
export async function change(context: CommandContext, wanted: Change, done: string): Promise<void> {
  const unknownAdvice = "the change may have been made: look at the users and roles before you repeat it";
  const { accessRevision } = await DirectCalls.with(context, (calls) =>
    calls.call(AccessService.method.changeAccess, { change: wanted }, { write: true, unknownAdvice }),
  );
  await context.print({ accessRevision }, () => done);
}

function get(context: CommandContext): Promise<GetAccessResponse> {
  return DirectCalls.with(context, (calls) => calls.call(AccessService.method.getAccess, {}));
}

export async function showAccess(context: CommandContext): Promise<void> {
  const { enabled, accessRevision, caller, issuers } = await get(context);
  const accepted = issuers.map(({ issuer, audience }) => ({ issuer, audience }));
  await context.print({ enabled, accessRevision, user: caller || null, issuers: accepted }, () =>
    [
      enabled
        ? `access control is on; you are ${caller}`
        : "access control is off: everybody may do everything",
      ...accepted.map(({ issuer, audience }) => `tokens of ${issuer} for ${audience} are accepted`),
    ].join("\n"),
  );
}

export async function addUser(context: CommandContext, user: string, hasPassword: boolean): Promise<void> {
  // The message leaves out the name, because the part after the colon may be a password.
  if (hasPassword && user.includes(":")) {
    const message =
      "a name with a colon needs --no-password, because a login ends the name there. For a user with a password, give only the name, and the password on standard input";
    throw new CliError(exitCodes.usage, message);
  }
  checkName("the name of the user", user);
  const password = hasPassword ? await newPassword(context, user) : "";
  await change(context, { case: "addUser", value: { user, password } }, `created user ${user}`);
}

export async function setPassword(context: CommandContext, user: string): Promise<void> {
  const password = await newPassword(context, user);
  await change(
    context,
    { case: "setPassword", value: { user, password } },
    `changed the password of ${user}`,
  );
}

async function newPassword({ io }: CommandContext, user: string): Promise<string> {
  const password = await readPassword(io, `new password of ${user}`);
  if (password === "") {
    const advice =
      io.stdin.isTTY === true ? "" : `: it is the first line of standard input. ${execInputAdvice}`;
    throw new CliError(exitCodes.usage, `the password is empty${advice}`);
  }
  if (io.stdin.isTTY === true && (await readPassword(io, "the same again")) !== password) {
    throw new CliError(exitCodes.usage, "the passwords differ");
  }
  return password;
}

export async function listUsers(context: CommandContext): Promise<void> {
  const { users } = await get(context);
  const rows = users.map(({ name, roles, hasPassword }) => [
    name,
    roles.join(","),
    hasPassword ? "yes" : "no",
  ]);
  await context.print(users.map(userJson), () => table(["name", "roles", "password"], rows));
}

export async function showUser(context: CommandContext, name: string): Promise<void> {
  const { users, roles } = await get(context);
  const user = users.find((one) => one.name === name);
  if (user === undefined)
    throw new CliError(exitCodes.keyNotFound, `there is no user ${name}, or you may not see it`);
  const own = roles.filter((role) => user.roles.includes(role.name));
  const document = { ...userJson(user), permissions: own.flatMap((role) => permissionsJson(context, role)) };
  const rows = user.roles.flatMap((role) =>
    role === "root"
      ? [[role, "readwrite", "all keys"]]
      : permissionRows(
          context,
          own.find((one) => one.name === role),
        ),
  );
  await context.print(document, () => table(["role", "right", "keys"], rows));
}

export async function addRole(context: CommandContext, name: string): Promise<void> {
  checkName("the name of the role", name);
  await change(context, { case: "addRole", value: name }, `created role ${name}`);
}

export async function listRoles(context: CommandContext): Promise<void> {
  const { roles } = await get(context);
  const rows = roles.map(({ name, permissions }) => [name, String(permissions.length)]);
  await context.print(
    roles.map((role) => ({ name: role.name, permissions: permissionsJson(context, role) })),
    () => table(["name", "permissions"], rows),
  );
}

export async function showRole(context: CommandContext, name: string): Promise<void> {
  const { roles } = await get(context);
  const role = roles.find((one) => one.name === name);
  if (role === undefined)
    throw new CliError(exitCodes.keyNotFound, `there is no role ${name}, or you may not see it`);
  await context.print({ name, permissions: permissionsJson(context, role) }, () =>
    table(["role", "right", "keys"], permissionRows(context, role)),
  );
}

export async function grantKeys(
  context: CommandContext,
  {
    role,
    right,
    key,
    flags,
  }: { readonly role: string; readonly right: string; readonly key: string; readonly flags: RangeFlags },
): Promise<void> {
  // An unset variable must not change which keys the role gets.
  if (key === "" && flags.toEnd !== true) {
    throw new CliError(exitCodes.usage, 'the key is empty: for all keys, give "" --to-end');
  }
  if (flags.end === "") throw new CliError(exitCodes.usage, "--end is empty: for no end, give --to-end");
  const permission = permissionFrom(context, key, flags, right);
  const keys = keysText(permission, context.options.encoding);
  await change(
    context,
    { case: "grantKeys", value: { role, permission } },
    `role ${role} now has the right ${right} for ${keys}`,
  );
}

export async function revokeKeys(
  context: CommandContext,
  { role, key, flags }: { readonly role: string; readonly key: string; readonly flags: RangeFlags },
): Promise<void> {
  const permission = permissionFrom(context, key, flags);
  await change(
    context,
    { case: "revokeKeys", value: { role, permission } },
    `role ${role} no longer has this permission`,
  );
}

export async function setIssuer(
  context: CommandContext,
  issuer: string,
  { audience, keys: file }: { readonly audience: string; readonly keys: string },
): Promise<void> {
  checkName("the issuer", issuer);
  checkName("--audience", audience);
  const bytes = file === "-" ? await readInput(context.io) : readKeys(context, file);
  if (file === "-" && bytes.length === 0) {
    const message =
      "standard input has no JSON Web Key Set, as `kubectl get --raw /openid/v1/jwks` prints it";
    throw new CliError(exitCodes.usage, `${message}. ${execInputAdvice}`);
  }
  const keys = keySetFrom(bytes);
  await change(
    context,
    { case: "setIssuer", value: { issuer, audience, keys } },
    `tokens of ${issuer} for ${audience} are accepted`,
  );
}

function readKeys({ io }: CommandContext, file: string): Uint8Array {
  try {
    return readFileSync(resolve(io.cwd, file));
  } catch (cause) {
    throw new CliError(exitCodes.usage, `--keys: ${unreadFile(file, cause, io.cwd)}`, { cause });
  }
}

function userJson({ name, roles, hasPassword }: AccessUser) {
  return { name, roles, hasPassword };
}

function permissionsJson(
  { options: { encoding = "utf8" } }: CommandContext,
  { name, permissions }: AccessRole,
) {
  return permissions.map((permission) => ({
    role: name,
    right: rightText(permission),
    ...jsonFromKey(permission.key, encoding),
    ...(permission.toEnd && { toEnd: true }),
    ...(permission.rangeEnd.length > 0 && { end: jsonFromKey(permission.rangeEnd, encoding) }),
  }));
}

function permissionRows(
  { options: { encoding = "utf8" } }: CommandContext,
  role: AccessRole | undefined,
): string[][] {
  return (role?.permissions ?? []).map((permission) => [
    role!.name,
    rightText(permission),
    keysText(permission, encoding),
  ]);
}
