import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { ConnectError, createClient } from "@connectrpc/connect";
import { Client, RstoreError } from "@rstore/client";
import { Lease, Maintenance } from "@rstore/proto/etcd/rpc";
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished, vi } from "vitest";
import { openSecuredStore, type SecuredStore, secure, transportOf } from "./secured-store.ts";
import { account, issuer, keyPair } from "./service-account.ts";

let store: SecuredStore;
beforeAll(async () => {
  store = await openSecuredStore();
  await secure(store);
  await store.login("alice");
  await store.change({ action: "add-role", role: "app" });
  await store.change({ action: "grant-role", user: "alice", role: "app" });
});
afterAll(() => store.close());

const permission = { right: "readwrite", start: Buffer.from("app/"), end: Buffer.from("app0") } as const;
beforeEach(async () => {
  await store.change({ action: "grant-keys", role: "app", permission });
});

type Auth = NonNullable<ConstructorParameters<typeof Client>[0]["auth"]>;

function clientWith(auth?: Auth): Client {
  const client = new Client({ endpoints: [store.url], timeoutMs: 5000, ...(auth && { auth }) });
  onTestFinished(() => client.close());
  return client;
}

const alice = { user: "alice", password: "secret" };
const reasonOf = (call: Promise<unknown>): Promise<unknown> =>
  call.then(
    () => "served",
    (error: unknown) => (error instanceof RstoreError ? error.reason : error),
  );

describe("a client", () => {
  it("with a password reads and writes what its role permits, and nothing else", async () => {
    const client = clientWith(alice);
    await client.put("app/a", "1");
    expect((await client.get("app/a")).keyValue?.value).toBeDefined();
    expect(await reasonOf(client.get("other"))).toBe("permission-denied");
    expect(await reasonOf(client.put("other", "1"))).toBe("permission-denied");
    expect(await reasonOf(clientWith({ ...alice, password: "wrong" }).get("app/a"))).toBe("unauthenticated");
    expect(await reasonOf(clientWith().get("app/a"))).toBe("unauthenticated");
  });

  it("keeps its process running while it logs in for a scan or a watch", async () => {
    await clientWith(alice).put("app/a", "1");
    const program = (loop: string) => `
      import { Client } from "@rstore/client";
      const client = new Client(${JSON.stringify({ endpoints: [store.url], auth: alice })});
      for await (const { key } of ${loop}) {
        console.log(Buffer.from(key).toString());
        break;
      }
      client.close();`;
    const loops = ['client.scan({ prefix: "app/" })', 'client.watch({ prefix: "app/" }, { current: true })'];
    for (const loop of loops) {
      const node = ["--input-type=module", "--eval", program(loop)];
      const { stdout } = await promisify(execFile)(process.execPath, node, { cwd: import.meta.dirname });
      expect(stdout).toBe("app/a\n");
    }
  });

  it("logs in again when access control was switched off and on", async () => {
    const client = clientWith(alice);
    await client.put("app/a", "1");
    await store.change({ action: "disable" });
    expect(await reasonOf(clientWith().get("other"))).toBe("served");
    await client.put("app/a", "2");
    await store.change({ action: "enable", tokenKey: Buffer.alloc(32, 9) });
    await client.put("app/a", "3");
    expect(await reasonOf(client.get("app/a"))).toBe("served");
  });

  it("renews a lease by the etcd API with a login that has ended, as on etcd, and does nothing else with it", async () => {
    const leases = (token?: string) => createClient(Lease, transportOf(store.url, "grpc", token));
    const { ID } = await leases(await store.login("carol")).leaseGrant({ TTL: 60n });
    for (const login of ["nonsense.1", undefined]) {
      const renewals = leases(login).leaseKeepAlive(
        (async function* () {
          yield { ID };
        })(),
      );
      for await (const renewal of renewals) expect(renewal).toMatchObject({ ID, TTL: 60n });
      await expect(leases(login).leaseRevoke({ ID })).rejects.toThrow(ConnectError);
    }
  });

  it("gets no more events once the right to read them is gone", async () => {
    const client = clientWith(alice);
    const watch = client.watch({ prefix: "app/" });
    await watch.started();
    const events = watch[Symbol.asyncIterator]();
    await client.put("app/a", "seen");
    expect((await events.next()).value).toMatchObject({ type: "put" });
    await store.change({ action: "revoke-keys", role: "app", range: permission });
    const put = { type: "put", key: Buffer.from("app/a"), value: Buffer.from("hidden"), lease: 0n } as const;
    await store.write({ ...put, previous: false, expectedModRevision: undefined });
    expect(await reasonOf(events.next())).toBe("permission-denied");
  });

  it("with a new password is no longer served by the old one or its tokens", async () => {
    const token = await store.login("bob");
    await store.change({ action: "grant-role", user: "bob", role: "app" });
    const client = clientWith({ token });
    expect(await reasonOf(client.get("app/a"))).toBe("served");
    await store.change({ action: "set-password", user: "bob", password: "" });
    expect(await reasonOf(client.get("app/a"))).toBe("unauthenticated");
    expect(await reasonOf(clientWith({ user: "bob", password: "secret" }).get("app/a"))).toBe(
      "unauthenticated",
    );
  });
});

it("a watch fails if a new token is the same as the refused one", async () => {
  const watch = clientWith({ token: () => "refused" }).watch({ key: "app/a" });
  expect(await reasonOf(watch.started())).toBe("unauthenticated");
});

it("a client whose token can't be read writes nothing, and says so", async () => {
  const token = (): string => {
    throw new Error("no such file");
  };
  const put = clientWith({ token }).put("app/a", "1");
  await expect(put).rejects.toMatchObject({
    reason: "unauthenticated",
    outcome: "not-applied",
    message: expect.stringContaining("no such file"),
  });
});

it("curl's user and password are accepted by the plain routes", async () => {
  const as = (text: string) => ({
    headers: { authorization: `Basic ${Buffer.from(text).toString("base64")}` },
  });
  const statuses = await Promise.all([
    fetch(`${store.url}/key/app/none`, as("alice:secret")),
    fetch(`${store.url}/key/other`, as("alice:secret")),
    fetch(`${store.url}/key/app/none`, as("alice:wrong")),
    fetch(`${store.url}/key/app/none`),
  ]);
  expect(statuses.map(({ status }) => status)).toEqual([404, 403, 401, 401]);
});

describe("a Kubernetes service account", () => {
  const trust = (...keys: readonly object[]) =>
    store.change({ action: "set-issuer", issuer, audience: "rstore", keys: JSON.stringify({ keys }) });

  it("is a user by its token, if issuer, audience, key and time are right", async () => {
    const [known, next] = await Promise.all([keyPair("1"), keyPair("2")]);
    await trust(known.jwk);
    const read = async (token: Promise<string>) => reasonOf(clientWith({ token: await token }).get("app/a"));
    expect(await read(known.token()), "there is no such user yet").toBe("permission-denied");
    await store.change({ action: "add-user", user: account, password: "" });
    await store.change({ action: "grant-role", user: account, role: "app" });
    expect(await read(known.token())).toBe("served");
    const refusal = async (claims: Parameters<typeof known.token>[0]) =>
      clientWith({ token: await known.token(claims) }).get("app/a");
    for (const [claims, why] of [
      [{ aud: "other" }, 'it must be for the audience "rstore"'],
      [{ exp: "-1h" }, "it has expired"],
      [{ iss: "https://other.example" }, 'its issuer "https://other.example" is unknown'],
      [{ iss: "kubernetes/serviceaccount" }, "it is from a Secret"],
    ] as const) {
      const message = expect.stringContaining(`the token is not accepted: ${why}`);
      await expect(refusal(claims)).rejects.toMatchObject({ reason: "unauthenticated", message });
    }
    const early = clientWith({ token: await next.token() }).get("app/a");
    await expect(early, "worth a retry, since keys follow later").rejects.toMatchObject({
      reason: "not-ready",
      message: expect.stringContaining("rstore access set-issuer"),
    });
    await trust(known.jwk, next.jwk);
    expect(await read(next.token())).toBe("served");
  });

  /** Opens a watch with a token of a new key and a new user, and receives one event. */
  async function watching(name: string) {
    const { jwk, token } = await keyPair(name);
    await trust(jwk);
    const user = `system:serviceaccount:shop:${name}`;
    await store.change({ action: "add-user", user, password: "" });
    await store.change({ action: "grant-role", user, role: "app" });
    const client = clientWith({ token: await token({ sub: user }) });
    const watch = client.watch({ prefix: "app/" });
    await watch.started();
    const events = watch[Symbol.asyncIterator]();
    const writer = clientWith(alice);
    const nextEvent = async () => {
      await writer.put("app/a", "1");
      return reasonOf(events.next());
    };
    expect(await nextEvent()).toBe("served");
    return { jwk, client, nextEvent };
  }

  it("gets no more events after the end of its token", async () => {
    const { nextEvent } = await watching("ended");
    vi.useFakeTimers({ toFake: ["Date"], now: Date.now() + 2 * 3_600_000 });
    onTestFinished(() => void vi.useRealTimers());
    expect(await nextEvent()).toBe("unauthenticated");
  });

  it.each([
    ["deleted", () => store.change({ action: "delete-issuer", issuer })],
    ["replaced", async () => trust((await keyPair("replaced")).jwk)],
    [
      "narrowed",
      (jwk: object) =>
        store.change({
          action: "set-issuer",
          issuer,
          audience: "other",
          keys: JSON.stringify({ keys: [jwk] }),
        }),
    ],
  ])("gets no more keys or events after its issuer was %s", async (name, change) => {
    const { jwk, client, nextEvent } = await watching(name);
    await change(jwk);
    expect(await reasonOf(client.get("app/a"))).toBe("unauthenticated");
    expect(await nextEvent()).toBe("unauthenticated");
  });

  it("still gets events after its issuer got another key", async () => {
    const { jwk, nextEvent } = await watching("kept");
    await trust(jwk, (await keyPair("added")).jwk);
    expect(await nextEvent()).toBe("served");
  });
});

it("a snapshot needs the role root, even for a user with the right to read all keys", async () => {
  const token = await store.login("reader");
  await store.change({ action: "add-role", role: "reader" });
  const all = { right: "read", start: Uint8Array.of(0), end: new Uint8Array(0) } as const;
  await store.change({ action: "grant-keys", role: "reader", permission: all });
  await store.change({ action: "grant-role", user: "reader", role: "reader" });
  const save = async (): Promise<string> => {
    let bytes = 0;
    const { snapshot } = createClient(Maintenance, transportOf(store.url, "grpc", token));
    try {
      for await (const { blob } of snapshot({})) bytes += blob.length;
      return bytes > 0 ? "saved" : "empty";
    } catch (thrown) {
      return ConnectError.from(thrown).rawMessage;
    }
  };
  expect(await save()).toBe("etcdserver: permission denied");
  await store.change({ action: "grant-role", user: "reader", role: "root" });
  expect(await save()).toBe("saved");
});

it("an operator without a user still finds the members", async () => {
  expect((await clientWith().listMembers()).members).toHaveLength(1);
});
