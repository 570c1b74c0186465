import { Code, createClient } from "@connectrpc/connect";
import { Auth } from "@rstore/proto/etcd/rpc";
import { KvService } from "@rstore/proto/rstore/v1/kv";
import { Passwords } from "@rstore/replica/internal/guard/passwords";
import { expect, it, onTestFinished } from "vitest";
import { openSecuredStore, type SecuredStore, transportOf } from "./secured-store.ts";

type Enable = (store: SecuredStore) => Promise<unknown>;

/** Opens a store and logs in as root. The tokens of two such stores differ only in their times and their signing keys. */
async function storeWithRoot(enable: Enable): Promise<{ url: string; token: string }> {
  const store = await openSecuredStore();
  onTestFinished(() => store.close());
  await store.change({ action: "add-user", user: "root", password: await new Passwords().hash("secret") });
  await store.change({ action: "grant-role", user: "root", role: "root" });
  await enable(store);
  const { token } = await store.access.login({ user: "root", password: "secret" });
  return { url: store.url, token };
}

it.each<[string, Enable]>([
  ["rstore's API", ({ access }) => access.changeAccess({ change: { case: "enable", value: {} } })],
  ["etcd's API", ({ url }) => createClient(Auth, transportOf(url, "grpc", undefined)).authEnable({})],
])("a store whose access control was switched on by %s refuses the tokens of another", async (_, enable) => {
  const [own, other] = await Promise.all([storeWithRoot(enable), storeWithRoot(enable)]);
  const getWith = (token: string) =>
    createClient(KvService, transportOf(own.url, "grpc", token)).get({ key: Buffer.from("a") });
  await getWith(own.token);
  await expect(getWith(other.token)).rejects.toMatchObject({ code: Code.Unauthenticated });
});
