import { createHash } from "node:crypto";
import { createClient } from "@connectrpc/connect";
import { Client, type RstoreError } from "@rstore/client";
import { AccessService, Right } from "@rstore/proto/rstore/v1/access";
import { ReplicaEvents } from "@rstore/replica/internal/events";
import { Audit } from "@rstore/replica/internal/guard/audit";
import { expect, it, onTestFinished } from "vitest";
import { openSecuredStore, secure, transportOf } from "./secured-store.ts";

it("the audit log names user, keys and answer, but no values or passwords", async () => {
  const lines: string[] = [];
  const log = new ReplicaEvents({
    level: "info",
    write: (_level, _fields, line) => lines.push(line),
  });
  const store = await openSecuredStore(log);
  onTestFinished(() => store.close());
  const token = await secure(store);
  await store.login("alice");
  await store.change({ action: "add-role", role: "app" });
  await store.change({ action: "grant-role", user: "alice", role: "app" });
  const permission = { right: "readwrite", start: Buffer.from("app/"), end: Buffer.from("app0") } as const;
  await store.change({ action: "grant-keys", role: "app", permission });
  lines.length = 0;

  const auth = { user: "alice", password: "secret" };
  const client = new Client({ endpoints: [store.url], auth, exactlyOnce: false });
  onTestFinished(() => client.close());
  const failed = (error: RstoreError) => error.reason;
  await client.put("app/a", "hidden value");
  await client.get("app/a");
  await client.range({ prefix: "app/" });
  await client.put("other", "hidden value").catch(failed);
  await client.get("other").catch(failed);
  await client.hash().catch(failed);
  await new Client({ endpoints: [store.url], auth: { ...auth, password: "wrong" } })
    .get("app/a")
    .catch(failed);
  expect(lines).toEqual([
    "alice login ok: no keys",
    "alice put ok: write app/a",
    "alice read ok: read app/a",
    "alice read ok: read app/..app0",
    "alice put permission-denied: write other",
    "alice read permission-denied: read other",
    "alice hash permission-denied: no keys",
    "alice login unauthenticated: no keys",
  ]);
  lines.length = 0;
  const administrator = createClient(AccessService, transportOf(store.url, "grpc", token));
  const range = { role: "app", permission: { right: Right.READ, key: Buffer.from("b/"), prefix: true } };
  for (const change of [
    { case: "addUser", value: { user: "bob", password: "hidden" } },
    { case: "grantRole", value: { user: "bob", role: "app" } },
    { case: "grantKeys", value: range },
    { case: "revokeKeys", value: range },
  ] as const) {
    await administrator.changeAccess({ change });
  }
  expect(lines).toEqual([
    "admin add-user ok: user bob",
    "admin grant-role ok: user bob, role app",
    "admin grant-keys ok: role app, read b/..b0",
    "admin revoke-keys ok: role app, b/..b0",
  ]);
  lines.length = 0;
  const missing = { case: "grantRole", value: { user: "bob", role: "missing" } } as const;
  await expect(administrator.changeAccess({ change: missing })).rejects.toThrow("does not exist");
  expect(lines).toEqual(["admin grant-role role-not-found: user bob, role missing"]);
  expect(log.recent, "the console and bug reports show no keys").toEqual([]);
});

it("the audit log names the user or role that a caller wanted to see", () => {
  const lines: string[] = [];
  const log = new ReplicaEvents({ level: "info", write: (_level, _fields, line) => lines.push(line) });
  const audit = new Audit(log, "keys");
  const audited = { request: undefined, caller: undefined };
  audit.record(audited, { type: "show-user", user: "root" }, "permission-denied");
  audit.record(audited, { type: "show-role", role: "app" }, "ok");
  expect(lines).toEqual(["unknown show-user permission-denied: user root", "unknown show-role ok: role app"]);
});

it("the audit log names all keys of a request", () => {
  const lines: string[] = [];
  const log = new ReplicaEvents({ level: "info", write: (_level, _fields, line) => lines.push(line) });
  const keys = Array.from({ length: 100 }, (_, at) => `${"long".repeat(25)}/${at}`);
  const compares = keys.map((key) => {
    const compare = { relation: "equal", target: "version", operand: 0n } as const;
    return { ...compare, start: Buffer.from(key), end: undefined };
  });
  const txn = { type: "txn", compares, success: [], failure: [] } as const;
  new Audit(log, "keys").record({ request: undefined, caller: undefined }, { type: "plan", txn }, "ok");
  const named = lines.flatMap((line) => line.replace(/^unknown plan ok: /, "").split(", "));
  expect(named).toEqual(keys.map((key) => `read ${key}`));
});

function loggedKeysOfRead(start: Buffer, end?: Buffer): unknown[] {
  const logged: unknown[] = [];
  const log = new ReplicaEvents({ level: "info", write: (_level, fields) => logged.push(fields.keys) });
  const read = { type: "read", start, end } as const;
  new Audit(log, "keys").record({ request: undefined, caller: undefined }, read, "ok");
  return logged;
}

it("the audit log does not cut a key of 400 characters", () => {
  const key = "users/7".padStart(400, "folder/");
  expect(loggedKeysOfRead(Buffer.from(key))).toEqual([`read ${key}`]);
});

it.each([
  ["text", "k", "k".repeat(400)],
  ["bytes", 0xff, `0x${"f".repeat(398)}`],
])("the audit log tells the longest keys of %s apart by their hashes", (_, fill, shown) => {
  const [start, end] = [Buffer.alloc(1_023, fill), Buffer.alloc(1_024, fill)];
  const named = (key: Buffer) =>
    `${shown}…sha256:${createHash("sha256").update(key).digest("hex").slice(0, 16)}`;
  expect(loggedKeysOfRead(start, end)).toEqual([`read ${named(start)}..${named(end)}`]);
});

it("the audit log has the whole name of a ServiceAccount of the greatest length", () => {
  const lines: string[] = [];
  const log = new ReplicaEvents({ level: "info", write: (_level, _fields, line) => lines.push(line) });
  const user = `system:serviceaccount:${"n".repeat(63)}:${"a".repeat(253)}`;
  const audit = new Audit(log, "keys");
  const audited = { request: undefined, caller: undefined };
  audit.login(undefined, user, "ok");
  audit.record(audited, { type: "show-user", user }, "ok");
  audit.record(audited, { type: "access", change: { action: "add-user", user, password: "" } }, "ok");
  expect(lines).toEqual([
    `${user} login ok: no keys`,
    `unknown show-user ok: user ${user}`,
    `unknown add-user ok: user ${user}`,
  ]);
});
