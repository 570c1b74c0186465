import { generateKeyPairSync } from "node:crypto";
import { type AccessChange, accessChanges } from "@rstore/operator/internal/member/access-changes";
import { ReplicaClient } from "@rstore/operator/internal/member/replica-client";
import { expect, it } from "vitest";
import { clusterForTest } from "../cluster/use-cluster.ts";

const { publicKey } = generateKeyPairSync("rsa", { modulusLength: 2048 });
const keys = JSON.stringify({ keys: [{ ...publicKey.export({ format: "jwk" }), kid: "a" }] });
const issuer = { issuer: "https://kubernetes.default.svc", audience: "demo.shop", keys };
const web = {
  namespace: "shop",
  name: "web",
  keys: [
    { right: "ReadWrite", prefix: "app/" },
    { right: "Read", prefix: "" },
    { right: "Read", key: "settings" },
    { right: "Write", key: "a", end: "c" },
    { right: "Read", prefix: "ключ" },
  ],
} as const;

it("the operator's changes are complete after one pass through any member, and a second pass changes nothing", async () => {
  const cluster = await clusterForTest(3);
  const follower = new ReplicaClient(await cluster.follower());
  const pass = async (serviceAccounts: readonly object[]): Promise<AccessChange["case"][]> => {
    const spec = { enabled: true, serviceAccounts } as Parameters<typeof accessChanges>[0]["spec"];
    const changes = accessChanges({ spec, issuer }, await follower.access());
    for (const change of changes) await follower.changeAccess(change);
    return changes.map(({ case: kind }) => kind);
  };
  expect((await pass([web])).at(-1)).toBe("enable");
  expect(await pass([web])).toEqual([]);
  const other = [...web.keys.slice(2), { right: "Write", prefix: "app/" }];
  expect(await pass([{ ...web, keys: other, roles: ["root"] }])).toEqual([
    "grantRole",
    "grantKeys",
    "revokeKeys",
  ]);
  expect(await pass([{ ...web, keys: other, roles: ["root"] }])).toEqual([]);
  expect(await pass([])).toEqual(["deleteUser", "deleteRole"]);
  expect(await pass([])).toEqual([]);
});
