import { expect, test } from "vitest";
import type { AccessChange } from "../apply/access-change.ts";
import { REPLICA } from "../apply/access-state.ts";
import { TestMember } from "../apply/testing/test-member.ts";
import type { WatchStream } from "../runtime/replica-api.ts";
import type { WatchOutput } from "../watch/watch-call.ts";
import { GuardedWatches, type Watcher } from "./guarded-watches.ts";

const range = (key: string) => ({ start: Buffer.from(key), end: undefined });

function target(id: number, key: string) {
  return { id, range: range(key), previous: false, puts: true, deletes: true, start: undefined };
}

const issuer = { issuer: "https://issuer.example", audience: "rstore", keys: '{"keys":[]}' };

/**
 * Opens watches on `keys` as a user who may read only `a` and `b`. The stream returns `outputs`, and then progress reports.
 * The user's token ends at `endsMs`. If the caller is identified again, it is root.
 */
function watching(
  keys: readonly string[],
  { outputs = [] as WatchOutput[], add = () => {}, endsMs = Number.POSITIVE_INFINITY } = {},
) {
  const member = new TestMember();
  const change = (one: AccessChange) => member.apply({ type: "access", change: one, caller: REPLICA });
  change({ action: "add-user", user: "root", password: "" });
  change({ action: "grant-role", user: "root", role: "root" });
  change({ action: "add-user", user: "ann", password: "" });
  change({ action: "add-role", role: "reader" });
  change({ action: "grant-role", user: "ann", role: "reader" });
  for (const key of ["a", "b"]) {
    change({ action: "grant-keys", role: "reader", permission: { right: "read", ...range(key) } });
  }
  change({ action: "set-issuer", ...issuer });
  change({ action: "enable", tokenKey: Buffer.alloc(32) });
  const rules = member.applier.operations.access;
  const stream = {
    next: async () => outputs.shift() ?? { type: "progress", revision: 9 },
    add,
    cancel: () => true,
    close: () => {},
  } as Partial<WatchStream> as WatchStream;
  const targets = keys.map((key, id) => target(id, key));
  const watcherNamed = (user: string): Watcher => ({
    caller: { user, permissionsRevision: rules.revision, token: { endsMs, issuer } },
    noted: undefined,
  });
  const watches = new GuardedWatches(() => stream, targets, {
    rules: () => rules,
    watcher: watcherNamed("ann"),
    identify: async () => watcherNamed("root"),
    catchUp: async () => true,
  });
  const revoke = (key: string) => change({ action: "revoke-keys", role: "reader", range: range(key) });
  return { watches, revoke, change };
}

/** The stream goes on without the right to `a`, and ends without the right to `b`. */
async function expectToNeedOnlyB({ watches, revoke }: ReturnType<typeof watching>): Promise<void> {
  revoke("a");
  expect(await watches.next()).toMatchObject({ type: "progress" });
  revoke("b");
  await expect(watches.next()).rejects.toMatchObject({ reason: "not-ready" });
}

function refuse(): void {
  throw new Error("the watch is refused");
}

test("a stream goes on when its caller loses the right to a range whose watch has ended", async () => {
  const stream = watching(["a", "b"], { outputs: [{ type: "compacted", id: 0, keptFrom: 9 }] });
  await stream.watches.next();
  await expectToNeedOnlyB(stream);
});

test("a stream goes on when its caller loses the right to a range whose watch was cancelled", async () => {
  const stream = watching(["a", "b"]);
  stream.watches.cancel(0);
  await expectToNeedOnlyB(stream);
});

test("a stream goes on when its caller loses the right to a range whose watch could not be added", async () => {
  const stream = watching(["b"], { add: refuse });
  expect(() => stream.watches.add(target(1, "a"))).toThrow("the watch is refused");
  await expectToNeedOnlyB(stream);
});

test("a watch that is refused for its id does not replace the range of the watch that has this id", async () => {
  const stream = watching(["b"], { add: refuse });
  expect(() => stream.watches.add(target(0, "a"))).toThrow("the watch is refused");
  await expectToNeedOnlyB(stream);
});

test("a stream ends when its caller loses the right to the range of a watch that was added later", async () => {
  const stream = watching([]);
  stream.watches.add(target(0, "b"));
  await expectToNeedOnlyB(stream);
});

test("a stream sends nothing after the end of its caller's token", async () => {
  const { watches } = watching(["a"], { endsMs: Date.now() });
  await expect(watches.next()).rejects.toMatchObject({
    message: expect.stringContaining("token has ended"),
    detail: { subject: "access-ended" },
  });
});

test.each<[string, AccessChange]>([
  ["has other keys", { action: "set-issuer", ...issuer, keys: '{"keys":[{}]}' }],
  ["has another audience", { action: "set-issuer", ...issuer, audience: "other" }],
  ["is deleted", { action: "delete-issuer", issuer: issuer.issuer }],
])("a stream ends when the issuer of its caller's token %s", async (_, changed) => {
  const { watches, change } = watching(["a"]);
  expect(await watches.next()).toMatchObject({ type: "progress" });
  change(changed);
  await expect(watches.next()).rejects.toThrow("an issuer that was changed or deleted");
});

test("a caller is identified again only while its stream has no watch", async () => {
  const [empty, open] = [watching([]).watches, watching(["a"]).watches];
  for (const watches of [empty, open]) await watches.awaitRights(range("c"));
  expect(() => empty.add(target(1, "c"))).not.toThrow();
  expect(() => open.add(target(1, "c"))).toThrow(expect.objectContaining({ reason: "permission-denied" }));
});
