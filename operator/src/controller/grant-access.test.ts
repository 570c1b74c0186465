import { Reason } from "@rstore/proto/rstore/v1/kv";
import { afterEach, beforeEach, expect, it, vi } from "vitest";
import { FakeKubeClient } from "../../testing/fake-kube-client.ts";
import { FakeReplicaServer, memberRemoved, refusal } from "../../testing/fake-replica-server.ts";
import { KubeError } from "../kube/kube-error.ts";
import type { V1ConfigMap, V1Pod } from "../kube/objects.ts";
import type { PlanInput } from "../plan/observation.ts";
import { type Store, storeFrom } from "../platform/kubernetes/store.ts";
import { type AccessParts, grantAccess } from "./grant-access.ts";
import { StoreMemories, type StoreMemory } from "./store-memories.ts";

const metadata = { name: "demo", namespace: "shop", uid: "u-1" };
const serviceAccounts = [
  { namespace: "web", name: "site", keys: [{ prefix: "app/", right: "Read" }] },
] as const;
const plain = storeFrom({
  apiVersion: "rstore.dev/v1alpha1",
  kind: "ReplicatedStore",
  metadata,
  spec: { tls: { clients: "Required" }, access: { serviceAccounts: [...serviceAccounts] } },
});
const store: Store = { ...plain, clientTls: "required" };
const withoutAccess = (clients: "Disabled" | "Required"): Store =>
  storeFrom({
    apiVersion: "rstore.dev/v1alpha1",
    kind: "ReplicatedStore",
    metadata,
    spec: { tls: { clients } },
  });
const leftOn = { enabled: true, roles: [{ name: "system:serviceaccount:web:site" }] };
const access = vi.fn(() => ({}));

let client: FakeKubeClient;
let memory: StoreMemory;
let server: FakeReplicaServer;
let changes: (string | undefined)[];
let granted: object[];
let failure: Error | undefined;
/** The kind of change that fails for the account web/site; undefined: all changes fail. */
let failing: string | undefined;
beforeEach(async () => {
  client = new FakeKubeClient();
  memory = new StoreMemories(() => {}).of(store);
  memory.authority = "certificate";
  access.mockReset();
  changes = [];
  granted = [];
  failure = undefined;
  failing = undefined;
  server = await startServer();
});
afterEach(() => server.stop());

function startServer(): Promise<FakeReplicaServer> {
  return FakeReplicaServer.start({
    access,
    changeAccess: ({ change }) => {
      const isMeant = change.case === failing && JSON.stringify(change.value).includes("web:site");
      if (failure !== undefined && (failing === undefined || isMeant)) throw failure;
      changes.push(change.case);
      if (change.case === "grantRole") granted.push(change.value);
    },
  });
}

/** Returns the findings. */
async function grant(
  seconds: number,
  {
    leader = "a",
    isLeaderSilent = false,
    active = true,
    assertMayAct = () => {},
    of = store,
    status = {},
    generation = 1,
    isOld = false,
    clusterVersion = 3,
    address = server.address,
  } = {},
) {
  const slots = [{ index: 0, report: { kind: "member", memberId: "a", clusterId: "c1" } }];
  const configuration = { leader, isLeaderSilent, members: [{ id: "a", active }] };
  const input = { slots, configuration, status, generation, deleting: false } as unknown as PlanInput;
  const observation = {
    input,
    addresses: new Map([[0, address]]),
    clusterVersion: isOld ? undefined : clusterVersion,
  };
  const log = { record: () => {} } as unknown as AccessParts["log"];
  const env = [{ name: "RSTORE_CLIENT_TLS", value: of.clientTls }];
  const pods: V1Pod[] = [{ spec: { containers: [{ name: "replica", env }] } }];
  const parts = { client, store: of, nowMs: seconds * 1000, assertMayAct, observation, log, pods };
  return (await grantAccess(parts, memory)).findings ?? [];
}

it("gives the pod that writes backups the role root", async () => {
  const backup = { s3: { url: "s3://b/demo" }, serviceAccountName: "writer" };
  const of = { ...store, spec: { ...store.spec, backup } } as Store;
  await grant(0, { of });
  const user = "system:serviceaccount:shop:writer";
  expect(granted).toContainEqual(expect.objectContaining({ user, role: "root" }));
});

it("asks the leader for the changes, and publishes the authority in the namespaces of clients", async () => {
  expect(await grant(0, { leader: "b" })).toEqual([]);
  expect(changes).toEqual([]);
  expect(await grant(1)).toEqual([]);
  expect(changes.at(-1)).toBe("enable");
  const published = client.objects.get("ConfigMap web/rstore-ca.demo.shop") as V1ConfigMap;
  expect(published.data).toEqual({ "ca.crt": "certificate", endpoints: "https://demo.shop:4001" });
  expect(published.metadata?.ownerReferences).toBeUndefined();
});

it("tells Argo CD not to prune the ConfigMap in the namespace of a client", async () => {
  await grant(0);
  const { metadata } = client.objects.get("ConfigMap web/rstore-ca.demo.shop") as V1ConfigMap;
  expect(metadata?.annotations).toEqual({
    "argocd.argoproj.io/sync-options": "Prune=false,Delete=false",
    "argocd.argoproj.io/compare-options": "IgnoreExtraneous",
  });
});

it("asks a member that follows the leader if the operator can't reach the leader", async () => {
  await grant(0, { leader: "b", isLeaderSilent: true, active: false });
  expect(changes).toEqual([]);
  await grant(1, { leader: "b", isLeaderSilent: true });
  expect(changes.at(-1)).toBe("enable");
});

it("does not change the rights on a volume of another cluster", async () => {
  await grant(0, { status: { clusterId: "c2" } });
  expect(changes).toEqual([]);
  await grant(1, { status: { clusterId: "c1" } });
  expect(changes.at(-1)).toBe("enable");
});

it("asks for no tokens while a pod has no TLS for clients", async () => {
  expect(await grant(0, { of: plain })).toEqual([]);
  expect(changes).toEqual([]);
});

it("reports at once that the store is open while the spec holds the cluster version", async () => {
  const of = { ...store, spec: { ...store.spec, clusterVersionMax: 1 } };
  const message = expect.stringMatching(/everybody may read and write.*spec\.clusterVersionMax/);
  for (const seconds of [0, 1])
    expect(await grant(seconds, { of, clusterVersion: 1 })).toEqual([
      { level: "trouble", reason: "AccessNotGranted", message },
    ]);
  expect(client.objects.has("ConfigMap web/rstore-ca.demo.shop")).toBe(true);
  // The limit has no effect on a cluster whose version is higher already.
  expect(await grant(2, { of })).toEqual([]);
  expect(changes.at(-1)).toBe("enable");
});

it("settles with access control off at a cluster version without users, and adds the accounts later", async () => {
  const of = { ...store, spec: { ...store.spec, access: { ...store.spec.access!, enabled: false } } };
  failure = new Error("this needs cluster version 3");
  expect(await grant(0, { of, clusterVersion: 1 })).toEqual([]);
  expect(await grant(1, { of, isOld: true })).toEqual([]);
  failure = undefined;
  await grant(2, { of });
  expect(changes).toContain("addUser");
});

it("publishes the authority while access control is off, so that pods can mount tokens before it is on", async () => {
  const of = { ...store, spec: { ...store.spec, access: { ...store.spec.access!, enabled: false } } };
  expect(await grant(0, { of })).toEqual([]);
  expect(client.objects.has("ConfigMap web/rstore-ca.demo.shop")).toBe(true);
  expect(changes).not.toContain("enable");
});

it("checks again after a minute", async () => {
  await grant(0);
  const { length } = changes;
  await grant(59);
  expect(changes).toHaveLength(length);
  await grant(61);
  expect(changes).toHaveLength(2 * length);
});

it("reports no progress when a later check of applied rights fails", async () => {
  await grant(0);
  failure = new Error("no leader");
  expect(await grant(61)).toEqual([]);
});

it("waits four minutes for replicas that may not trust a new authority yet", async () => {
  const none = { cert: "", key: "" };
  const address = { ...server.address, tls: { ...none, ca: "", isRequired: true, fallback: none } };
  await grant(0, { address });
  const message = expect.stringContaining("which may not trust the new authority yet");
  expect(await grant(239, { address })).toMatchObject([{ reason: "GrantingAccess", message }]);
  expect(await grant(240, { address })).toMatchObject([{ reason: "AccessNotGranted" }]);
});

it("reports a failure as progress, after half a minute as trouble, and goes on with the rest", async () => {
  client.before = (call) => {
    if (call === "apply")
      throw new KubeError("forbidden", "apply ConfigMap web/rstore-ca.demo.shop: forbidden");
  };
  failure = memberRemoved(1n);
  const pending = { level: "progress", reason: "GrantingAccess", isBrief: true };
  expect(await grant(0)).toMatchObject([pending]);
  failure = undefined;
  expect(await grant(29)).toMatchObject([pending]);
  expect(await grant(30)).toMatchObject([
    {
      reason: "AccessNotGranted",
      message: expect.stringMatching(/ConfigMap web\/rstore-ca.demo.shop: forbidden$/),
    },
  ]);
  expect(changes.at(-1)).toBe("enable");
  client.before = () => {};
  expect(await grant(31)).toEqual([]);
});

it.each([
  ["grantRole", Reason.ACCESS_REFUSED, "the role system:serviceaccount:web:site"],
  ["grantKeys", Reason.INVALID_ARGUMENT, 'its entry in keys for "app/"'],
])("switches access control on although %s is refused", async (kind, reason, what) => {
  failing = kind;
  failure = refusal("wrong", { reason });
  await grant(0);
  expect(changes.at(-1)).toBe("enable");
  const [finding] = await grant(30);
  expect(finding?.message).toContain(`system:serviceaccount:web:site can't get ${what}: `);
  expect(finding?.message).not.toMatch(/ChangeAccess|grant[A-Z]/);
});

it("keeps reporting a refused grant, in the terms of the spec, when another member leads", async () => {
  failing = "grantKeys";
  failure = refusal("permission.range_end must be after key", { reason: Reason.INVALID_ARGUMENT });
  await grant(0);
  const former = server;
  server = await startServer();
  await former.stop();
  expect(await grant(30)).toMatchObject([
    { message: expect.stringMatching(/for "app\/": end must be after key$/) },
  ]);
});

it("leaves access control off while a grant fails with a temporary error", async () => {
  failing = "grantRole";
  failure = new Error("no leader");
  await grant(0);
  expect(changes).not.toContain("enable");
});

it.each([
  ["Disabled", "trouble"],
  ["Required", "hint"],
] as const)(
  "reports access control that outlives spec.access, with tls.clients %s as %s",
  async (clients, level) => {
    const of = withoutAccess(clients);
    const found = [{ level, reason: "AccessLeftOn" }];
    access.mockReturnValue(leftOn);
    expect(await grant(0, { of })).toMatchObject(found);
    access.mockImplementation(() => {
      throw new Error("no leader");
    });
    expect(await grant(60, { of })).toMatchObject(found);
    access.mockReturnValue({ ...leftOn, enabled: false });
    expect(await grant(120, { of })).toEqual([]);
    expect(changes).toEqual([]);
  },
);

it("accepts access control that a person manages, and asks again only after an edit", async () => {
  const of = withoutAccess("Disabled");
  access.mockReturnValue({ enabled: true, roles: [{ name: "app" }] });
  expect(await grant(0, { of })).toEqual([]);
  await grant(600, { of });
  expect(access).toHaveBeenCalledTimes(1);
  access.mockReturnValue(leftOn);
  expect(await grant(601, { of, generation: 3 })).toMatchObject([{ reason: "AccessLeftOn" }]);
});

it("does not ask replicas of 0.1.0 for their users", async () => {
  await grant(0, { of: withoutAccess("Disabled"), isOld: true });
  expect(access).not.toHaveBeenCalled();
});

it("changes nothing when another operator may lead", async () => {
  const assertMayAct = () => {
    throw new Error("another leads");
  };
  await expect(grant(0, { assertMayAct })).rejects.toThrow("another leads");
  expect(changes).toEqual([]);
});
