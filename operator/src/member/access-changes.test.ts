import { create } from "@bufbuild/protobuf";
import { GetAccessResponseSchema, Right } from "@rstore/proto/rstore/v1/access";
import { expect, it } from "vitest";
import { accessChanges, type WantedAccess } from "./access-changes.ts";

const issuer = { issuer: "https://issuer", audience: "demo.shop", keys: '{"keys":[]}' };
const web = "system:serviceaccount:shop:web";
const text = (value: string) => Buffer.from(value);

const account = {
  namespace: "shop",
  name: "web",
  keys: [
    { right: "ReadWrite", prefix: "app/" },
    { right: "Read", key: "settings" },
    { right: "Read", prefix: "" },
    { right: "Write", key: "a", end: "c" },
  ],
  roles: ["reader"],
} as const;

/** As replicas return what `account` asks for. */
const granted = [
  { right: Right.READ, key: Uint8Array.of(0), toEnd: true },
  { right: Right.WRITE, key: text("a"), rangeEnd: text("c") },
  { right: Right.READ_WRITE, key: text("app/"), rangeEnd: text("app0") },
  { right: Right.READ, key: text("settings") },
];

const changes = (
  spec: { enabled?: boolean; serviceAccounts?: readonly (typeof account | object)[] },
  present: Parameters<typeof create<typeof GetAccessResponseSchema>>[1] = {},
) =>
  accessChanges(
    { spec: { enabled: true, ...spec }, issuer } as WantedAccess,
    create(GetAccessResponseSchema, present),
  ).map(({ case: kind, value }) => [kind, value]);

const root = { name: "root", roles: ["root"] };
const kept = { enabled: true, issuers: [issuer] };

it("rights come before access control is switched on, so that no permitted caller is refused", () => {
  const permissions = [granted[2], granted[3], granted[0], granted[1]].map((permission) => [
    "grantKeys",
    { role: web, permission: expect.objectContaining({ right: permission!.right }) },
  ]);
  expect(changes({ serviceAccounts: [account] })).toEqual([
    ["setIssuer", issuer],
    ["addRole", web],
    ...permissions,
    ["addUser", { user: web, password: "" }],
    ["grantRole", { user: web, role: web }],
    ["grantRole", { user: web, role: "reader" }],
    ["addUser", { user: "root", password: "" }],
    ["grantRole", { user: "root", role: "root" }],
    ["enable", {}],
  ]);
});

it.each([{ issuer: "https://former" }, { audience: "former.shop" }])(
  "the issuer is set again if the store has the same keys with %j",
  (former) => {
    const issuers = [{ ...issuer, ...former }];
    expect(changes({}, { enabled: true, users: [root], issuers })).toEqual([["setIssuer", issuer]]);
  },
);

it("rights to the same keys add up", () => {
  const keys = [
    { right: "Read", prefix: "app/" },
    { right: "Write", prefix: "app/" },
  ];
  expect(changes({ serviceAccounts: [{ ...account, keys }] })).toContainEqual([
    "grantKeys",
    { role: web, permission: expect.objectContaining({ right: Right.READ_WRITE }) },
  ]);
});

it("nothing changes when the rights are there", () => {
  const users = [root, { name: web, roles: ["reader", web] }];
  const roles = [{ name: web, permissions: granted }];
  expect(changes({ serviceAccounts: [account] }, { ...kept, users, roles })).toEqual([]);
});

it("a service account has exactly the rights of the spec", () => {
  const users = [root, { name: web, roles: ["reader", "writer", web] }];
  const [all, ...others] = granted;
  const roles = [{ name: web, permissions: [{ ...all, right: Right.READ_WRITE }, ...others] }];
  const fewer = { ...account, keys: account.keys.slice(1) };
  expect(changes({ serviceAccounts: [fewer] }, { ...kept, users, roles })).toEqual([
    ["grantKeys", { role: web, permission: expect.objectContaining({ right: Right.READ, toEnd: true }) }],
    [
      "revokeKeys",
      {
        role: web,
        permission: expect.objectContaining({ key: expect.toSatisfy((key) => `${key}` === "app/") }),
      },
    ],
    ["revokeRole", { user: web, role: "writer" }],
  ]);
});

const appKeys = { prefix: "app/", right: "ReadWrite" };
const onlyRead = { ...appKeys, right: "Read" };

it.each([
  ["a wider prefix", [], { keys: [{ ...appKeys, prefix: "app" }] }, ["grant app", "revoke app/"]],
  ["a role", [], { roles: ["new"] }, ["grantRole", "revoke app/"]],
  ["another role", ["old"], { keys: [appKeys], roles: ["new"] }, ["grantRole", "revokeRole"]],
  ["a role, in part", [], { keys: [onlyRead], roles: ["new"] }, ["grantRole", "grant app/"]],
  [
    "another prefix, in part",
    [],
    { keys: [onlyRead, { ...appKeys, prefix: "app/a" }] },
    ["grant app/a", "grant app/"],
  ],
])("a service account keeps a right that moves to %s", (_, earlierRoles, rights, expected) => {
  const users = [root, { name: web, roles: [web, ...earlierRoles] }];
  const roles = [{ name: web, permissions: [granted[2]!] }];
  const serviceAccounts = [{ namespace: "shop", name: "web", ...rights }];
  const order = accessChanges(
    { spec: { enabled: true, serviceAccounts }, issuer } as WantedAccess,
    create(GetAccessResponseSchema, { ...kept, users, roles }),
  ).map((change) =>
    change.case === "grantKeys" || change.case === "revokeKeys"
      ? `${change.case.replace("Keys", "")} ${change.value.permission?.key}`
      : change.case,
  );
  expect(order).toEqual(expected);
});

it("a service account that was removed from the spec loses its user; those of others stay", () => {
  const others = [
    root,
    { name: "alice", roles: ["app"] },
    { name: "system:serviceaccount:a:b", roles: ["app"] },
  ];
  const users = [...others, { name: web, roles: [web] }];
  const roles = [{ name: "app" }, { name: web }];
  expect(changes({}, { ...kept, users, roles })).toEqual([
    ["deleteUser", web],
    ["deleteRole", web],
  ]);
  // An operator ended between the two changes.
  expect(changes({}, { ...kept, users: others, roles })).toEqual([["deleteRole", web]]);
});

it("access control is switched off before a service account loses its rights, and other users stay", () => {
  const users = [root, { name: "alice", roles: [] }, { name: web, roles: [web] }];
  expect(changes({ enabled: false }, { ...kept, users, roles: [{ name: web }] })).toEqual([
    ["disable", {}],
    ["deleteUser", web],
    ["deleteRole", web],
  ]);
});

it("new keys of the API server reach the store", () => {
  const issuers = [{ ...issuer, keys: "{}" }, { issuer: "https://other" }];
  expect(changes({}, { enabled: true, users: [root], issuers })).toEqual([["setIssuer", issuer]]);
});
