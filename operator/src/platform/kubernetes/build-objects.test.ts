import { describe, expect, it } from "vitest";
import type { ReplicatedStoreSpec } from "../../api/v1alpha1/types.ts";
import {
  buildBudget,
  buildClientService,
  buildNetworkPolicy,
  buildPeerService,
  buildStatefulSet,
} from "./build-objects.ts";
import { ports } from "./names.ts";
import { storeFrom } from "./store.ts";

const operator = { namespace: "rstore-system", podLabels: { "app.kubernetes.io/name": "rstore-operator" } };
const operatorPeer = {
  namespaceSelector: { matchLabels: { "kubernetes.io/metadata.name": "rstore-system" } },
  podSelector: { matchLabels: operator.podLabels },
};
const own = { "app.kubernetes.io/name": "rstore", "app.kubernetes.io/instance": "demo" };
const ownPeer = { podSelector: { matchLabels: own } };

function policyOf(networkPolicy: NonNullable<ReplicatedStoreSpec["networkPolicy"]>) {
  const metadata = { name: "demo", namespace: "shop", uid: "u-1" };
  const store = storeFrom({
    apiVersion: "rstore.dev/v1alpha1",
    kind: "ReplicatedStore",
    metadata,
    spec: { networkPolicy },
  });
  return buildNetworkPolicy(store, operator);
}

/** Peers that may reach a port; undefined: everybody. A port without a rule is closed. */
function callersOf(policy: ReturnType<typeof policyOf>, port: number): readonly object[] | undefined {
  const rules = (policy.spec?.ingress ?? []).filter(({ ports }) => ports?.some((open) => open.port === port));
  expect(rules).toHaveLength(1);
  expect(rules[0]?.ports).toEqual([{ protocol: "TCP", port }]);
  return rules[0]?._from;
}

// Only the rendered policy is tested. Its effect depends on the cluster's network plugin.
describe("the NetworkPolicy of a store", () => {
  const somebody = { podSelector: { matchLabels: { app: "shop" } } };

  it("selects the store's own pods, and limits only what reaches them", () => {
    const { spec, metadata } = policyOf({});
    expect(spec?.podSelector).toEqual({ matchLabels: own });
    expect(spec?.policyTypes).toEqual(["Ingress"]);
    expect(metadata?.ownerReferences).toHaveLength(1);
  });

  it.each([{}, { clients: [somebody], metrics: [somebody] }, { clients: [], metrics: [] }])(
    "opens the peer port to the store's own pods and the operator only: %j",
    (networkPolicy) => {
      expect(callersOf(policyOf(networkPolicy), ports.peer)).toEqual([ownPeer, operatorPeer]);
    },
  );

  it("opens the client and metrics ports to everybody, unless spec names peers", () => {
    const open = policyOf({});
    expect(callersOf(open, ports.client)).toBeUndefined();
    expect(callersOf(open, ports.metrics)).toBeUndefined();
    const closed = policyOf({ clients: [somebody], metrics: [] });
    expect(callersOf(closed, ports.client)).toEqual([somebody, ownPeer, operatorPeer]);
    expect(callersOf(closed, ports.metrics)).toEqual([ownPeer, operatorPeer]);
  });

  it("opens no other port", () => {
    const open = policyOf({}).spec?.ingress?.flatMap(({ ports }) => ports ?? []) ?? [];
    expect(open.map(({ port }) => port).sort()).toEqual([ports.client, ports.peer, ports.metrics].sort());
  });
});

it.each([
  [2, false, "IfHealthyBudget"],
  [1, true, "IfHealthyBudget"],
  // `IfHealthyBudget` would never allow to evict a single pod that is not ready.
  [0, true, "AlwaysAllow"],
  // Another client wrote the number, and the plan will correct it.
  [0, false, "IfHealthyBudget"],
])(
  "a budget of %i, with interruptions allowed: %s, treats unready pods with %s",
  (minAvailable, mayInterruptService, policy) => {
    const store = storeFrom({
      apiVersion: "rstore.dev/v1alpha1",
      kind: "ReplicatedStore",
      metadata: { name: "demo", namespace: "shop", uid: "u-1" },
      spec: { drains: { mayInterruptService } },
    });
    expect(buildBudget(store, minAvailable).spec?.unhealthyPodEvictionPolicy).toBe(policy);
  },
);

it("both Services lead from the port of etcd to the client port, which every pod has", () => {
  const metadata = { name: "demo", namespace: "shop", uid: "u-1" };
  const store = storeFrom({ apiVersion: "rstore.dev/v1alpha1", kind: "ReplicatedStore", metadata, spec: {} });
  expect(buildClientService(store).spec?.ports).toEqual([
    { name: "client", port: 4001, targetPort: "client" },
    { name: "etcd", port: 2379, targetPort: "client" },
  ]);
  const forEtcd = { name: "etcd-client", port: 2379, targetPort: "client" };
  expect(buildPeerService(store).spec?.ports).toContainEqual(forEtcd);
  const secure = buildPeerService({ ...store, clientTls: "required" });
  expect(secure.spec?.ports).toContainEqual({ ...forEtcd, name: "etcd-client-ssl" });
});

it("the immutable fields of a StatefulSet name no UID, since it may outlive the resource", () => {
  const setOf = (uid: string) => {
    const metadata = { name: "demo", namespace: "shop", uid };
    const resource = {
      apiVersion: "rstore.dev/v1alpha1",
      kind: "ReplicatedStore",
      metadata,
      spec: {},
    } as const;
    return buildStatefulSet(storeFrom(resource), 3, {}).spec;
  };
  expect(setOf("u-1")).toEqual(setOf("u-2"));
});

it("the StatefulSet states its first ordinal, so that an apply corrects another one", () => {
  const metadata = { name: "demo", namespace: "shop", uid: "u-1" };
  const store = storeFrom({ apiVersion: "rstore.dev/v1alpha1", kind: "ReplicatedStore", metadata, spec: {} });
  expect(buildStatefulSet(store, 3, {}).spec?.ordinals).toEqual({ start: 0 });
});
