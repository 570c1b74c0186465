import { MemberKind } from "@rstore/proto/rstore/v1/cluster";
import { Role } from "@rstore/proto/rstore/v1/maintenance";
import { afterEach, describe, expect, it } from "vitest";
import { FakeKubeClient } from "../../../testing/fake-kube-client.ts";
import { FakeReplicaServer } from "../../../testing/fake-replica-server.ts";
import type { ReplicatedStore } from "../../api/v1alpha1/types.ts";
import { KubeError } from "../../kube/kube-error.ts";
import type {
  V1Node,
  V1NodeSelectorTerm,
  V1PersistentVolumeClaim,
  V1Pod,
  V1PodDisruptionBudget,
  V1StatefulSet,
} from "../../kube/objects.ts";
import type { ReplicaAddress } from "../../member/replica-client.ts";
import type { Outages } from "../outages.ts";
import { memberIn } from "./names.ts";
import { type InputParts, observe } from "./observe.ts";
import type { Obstacle } from "./ownership.ts";
import { storeFrom } from "./store.ts";

const resource: ReplicatedStore = {
  apiVersion: "rstore.dev/v1alpha1",
  kind: "ReplicatedStore",
  metadata: { name: "demo", namespace: "shop", uid: "u-1" },
  spec: {},
};
const nowMs = 1_000_000;
const nowhere: ReplicaAddress = { clientUrl: "http://127.0.0.1:1", peerUrl: "http://127.0.0.1:1" };

let server: FakeReplicaServer | undefined;

afterEach(async () => {
  await server?.stop();
  server = undefined;
});

interface Situation {
  readonly client?: FakeKubeClient;
  readonly storageClassName?: string;
  readonly pod?: V1Pod;
  readonly claim?: V1PersistentVolumeClaim;
  readonly statefulSet?: V1StatefulSet;
  readonly budget?: V1PodDisruptionBudget;
  readonly outages?: Outages;
  readonly address?: ReplicaAddress;
  readonly strangerMet?: InputParts["strangerMet"];
  readonly obstacles?: readonly Obstacle[];
  readonly handovers?: InputParts["handovers"];
  readonly status?: ReplicatedStore["status"];
}

/** The member that is expected in slot 0. */
const who = memberIn(storeFrom(resource), 0);

/** Observes a store with one slot. */
function observed({ client = new FakeKubeClient(), pod, claim, storageClassName, ...more }: Situation) {
  const parts: InputParts = {
    client,
    store: storeFrom(
      storageClassName === undefined ? resource : { ...resource, spec: { storage: { storageClassName } } },
    ),
    objects: {
      resource: { ...resource, ...(more.status && { status: more.status }) },
      statefulSet: more.statefulSet,
      budget: more.budget,
      others: new Map(),
      obstacles: more.obstacles ?? [],
      pods: new Map(pod === undefined ? [] : [[0, pod]]),
      claims: new Map(claim === undefined ? [] : [[0, claim]]),
      missingClass: undefined,
      growth: { findings: [] },
    },
    wantedHash: "",
    drift: [],
    outages: more.outages ?? new Map(),
    readEvents: new Map(),
    readPlaces: undefined,
    isResting: false,
    othersBudgets: [],
    removed: new Map(),
    handovers: more.handovers ?? [],
    isChangeRefused: false,
    nowMs,
    drawnClusterId: "",
    addressOf: () => more.address ?? nowhere,
    strangerMet: more.strangerMet ?? (() => {}),
  };
  return observe(parts);
}

async function inputOf(situation: Situation) {
  return (await observed(situation)).input;
}

async function slotOf(situation: Situation) {
  return (await inputOf(situation)).slots[0]!;
}

const claim: V1PersistentVolumeClaim = {
  metadata: { name: "data-demo-0", uid: "c-0" },
  spec: { volumeName: "pv" },
  status: { phase: "Bound" },
};

it.each([
  ["is empty", {}, true],
  [
    "is not empty if it names a snapshot",
    { dataSource: { kind: "VolumeSnapshot", name: "night" } },
    undefined,
  ],
  ["is not empty if it names a populator", { dataSourceRef: { kind: "Backup", name: "night" } }, undefined],
  ["is not empty if it selects a volume", { selector: { matchLabels: { restore: "night" } } }, undefined],
])("a claim without a volume %s", async (_, spec, isEmpty) => {
  const slot = await slotOf({ claim: { ...claim, spec, status: { phase: "Pending" } } });
  expect(slot.claim?.isEmpty).toBe(isEmpty);
});

it.each([
  ["Bound", false],
  ["Lost", true],
])("a claim with a volume is never empty, and is lost only in the phase Lost: %s", async (phase, isLost) => {
  const client = new FakeKubeClient();
  await client.create({ apiVersion: "v1", kind: "PersistentVolume", metadata: { name: "pv" } });
  const slot = await slotOf({ client, claim: { ...claim, status: { phase } } });
  expect([slot.claim?.isEmpty, slot.claim?.lost]).toEqual([undefined, isLost]);
});

function podOn(nodeName: string | undefined, ready = false): V1Pod {
  return {
    metadata: { name: "demo-0", uid: "p-0" },
    spec: { containers: [], ...(nodeName === undefined ? {} : { nodeName }) },
    status: { podIP: "10.0.0.1", conditions: [{ type: "Ready", status: ready ? "True" : "False" }] },
  };
}

const requesting = (storage: string) => ({ storageClassName: "fast", resources: { requests: { storage } } });

it.each<[what: string, spec: object, advised: string | undefined]>([
  ["has no storage class", {}, "of storage class fast"],
  ["has another storage class", { storageClassName: "fsat" }, "of storage class fast"],
  ["has the storage class of the spec", { storageClassName: "fast" }, undefined],
  ["names a volume, which may have data", { storageClassName: "slow", volumeName: "pv" }, undefined],
  ["asks for a size that was corrected since", requesting("100Gi"), "of 10Gi"],
  ["asks for the size of new claims", requesting("10240Mi"), undefined],
  ["asks for another size, and names a volume", { ...requesting("100Gi"), volumeName: "pv" }, undefined],
])("whether to delete a pending claim that %s", async (_, spec, advised) => {
  const message = "pod has unbound immediate PersistentVolumeClaims";
  const pod = {
    ...podOn(undefined),
    status: { conditions: [{ type: "PodScheduled", status: "False", message }] },
  };
  const pending = { ...claim, spec, status: { phase: "Pending" } };
  const volumeClaimTemplates = [{ spec: requesting("10Gi") }];
  const statefulSet = { spec: { selector: {}, template: {}, volumeClaimTemplates } } as V1StatefulSet;
  const { replica } = await slotOf({ pod, claim: pending, storageClassName: "fast", statefulSet });
  expect(replica?.detail).toContain("no volume for claim");
  expect(replica?.detail?.match(/delete this empty claim to get one (.*)\)/)?.[1]).toBe(advised);
});

it("a deleted claim has the time of its deletion", async () => {
  const deleted = { ...claim, metadata: { ...claim.metadata, deletionTimestamp: new Date(5000) } };
  expect((await slotOf({ claim: deleted })).claim).toMatchObject({ deleting: true, deletedAt: 5000 });
});

const anywhere = undefined;
const tiedTo = (key: string, ...values: string[]): V1NodeSelectorTerm[] => [
  { matchExpressions: [{ key, operator: "In", values }] },
];
const labels = {
  "kubernetes.io/hostname": "ip-10-0-0-7",
  "topology.topolvm.io/node": "n1",
  "openebs.io/nodename": "n1",
  "topology.kubernetes.io/zone": "z1",
};

type Health = "True" | "False" | "Unknown" | "out-of-service";

function node(name: string, health: Health, labels: Readonly<Record<string, string>>): V1Node {
  const taints = [{ key: "node.kubernetes.io/out-of-service", effect: "NoExecute" }];
  const lastTransitionTime = new Date(5000);
  return {
    apiVersion: "v1",
    kind: "Node",
    metadata: { name, labels: { ...labels } },
    spec: health === "out-of-service" ? { taints } : {},
    status: {
      conditions: [
        { type: "Ready", status: health === "out-of-service" ? "Unknown" : health, lastTransitionTime },
      ],
    },
  };
}

async function clusterOf(terms: V1NodeSelectorTerm[] | undefined, nodes: readonly V1Node[]) {
  const client = new FakeKubeClient();
  const spec = terms === undefined ? {} : { nodeAffinity: { required: { nodeSelectorTerms: terms } } };
  const volume = { apiVersion: "v1", kind: "PersistentVolume", metadata: { name: "pv" }, spec };
  for (const object of [volume, ...nodes]) await client.create(object);
  return client;
}

describe("a volume of a lost node can be attached elsewhere if another live node fits (E10)", () => {
  const lost = node("n1", "Unknown", labels);
  const inZone = node("n2", "True", { "topology.kubernetes.io/zone": "z1" });
  const elsewhere = node("n3", "True", {
    "topology.kubernetes.io/zone": "z2",
    "topology.topolvm.io/node": "n3",
  });

  it.each<[what: string, terms: V1NodeSelectorTerm[] | undefined, nodes: V1Node[], isMovable: boolean]>([
    ["it can be attached anywhere", anywhere, [lost], true],
    ["it is tied to a host", tiedTo("kubernetes.io/hostname", "ip-10-0-0-7"), [lost, inZone], false],
    [
      "its driver has a label of its own",
      tiedTo("topology.topolvm.io/node", "n1"),
      [lost, inZone, elsewhere],
      false,
    ],
    ["another driver has another", tiedTo("openebs.io/nodename", "n1"), [lost, inZone, elsewhere], false],
    [
      "it names two nodes, of which one lives",
      tiedTo("topology.topolvm.io/node", "n1", "n3"),
      [lost, elsewhere],
      true,
    ],
    [
      "its zone has another node",
      tiedTo("topology.kubernetes.io/zone", "z1"),
      [lost, inZone, elsewhere],
      true,
    ],
    ["its zone may get another node", tiedTo("topology.kubernetes.io/zone", "z1"), [lost, elsewhere], true],
    ["so may the zone of its driver", tiedTo("topology.ebs.csi.aws.com/zone", "z1"), [lost], true],
    ["it is tied by a label that names no node", tiedTo("disk-type.gke.io/pd-ssd", "true"), [lost], true],
    [
      "it is tied to a host, in a zone",
      [
        {
          matchExpressions: [
            ...tiedTo("topology.kubernetes.io/zone", "z1")[0]!.matchExpressions!,
            ...tiedTo("kubernetes.io/hostname", "ip-10-0-0-7")[0]!.matchExpressions!,
          ],
        },
      ],
      [lost, inZone],
      false,
    ],
    [
      "the other nodes that its driver names are lost, too",
      tiedTo("topology.topolvm.io/node", "n1"),
      [lost, node("n2", "Unknown", labels), node("n4", "out-of-service", labels), elsewhere],
      false,
    ],
    [
      "another node that fits is not ready, and says so",
      tiedTo("topology.topolvm.io/node", "n1"),
      [lost, node("n2", "False", labels)],
      true,
    ],
  ])("%s", async (_, terms, nodes, isMovable) => {
    const slot = await slotOf({ client: await clusterOf(terms, nodes), pod: podOn("n1"), claim });
    expect(slot.node).toEqual({ state: "unreachable", since: 5000 });
    expect(slot.claim).toMatchObject({ lost: false, attachableElsewhere: isMovable });
  });

  it("the node labels that a network disk lacks are reported", async () => {
    const slotWith = async (nodes: V1Node[]) =>
      slotOf({
        client: await clusterOf(tiedTo("disk-type.gke.io/pd-ssd", "true"), nodes),
        pod: podOn("n1"),
        claim,
      });
    const missingLabels = "disk-type.gke.io/pd-ssd in (true)";
    expect((await slotWith([lost])).claim).toMatchObject({ missingLabels });
    const fitting = node("n2", "True", { "disk-type.gke.io/pd-ssd": "true" });
    expect((await slotWith([lost, fitting])).claim).not.toHaveProperty("missingLabels");
  });

  it("the node of the process does not count as another one", async () => {
    const client = await clusterOf(tiedTo("openebs.io/nodename", "n1"), [node("n1", "True", labels)]);
    const slot = await slotOf({ client, pod: podOn("n1"), claim });
    expect(slot).toMatchObject({ node: { state: "ok" }, claim: { attachableElsewhere: false } });
  });

  it.each<[what: string, terms: V1NodeSelectorTerm[] | undefined, nodes: V1Node[], expected: object]>([
    [
      "and no node fits it",
      tiedTo("topology.topolvm.io/node", "n1"),
      [elsewhere],
      { state: "gone", movable: false },
    ],
    [
      "and its zone has others",
      tiedTo("topology.kubernetes.io/zone", "z1"),
      [inZone],
      { state: "gone", movable: true },
    ],
    ["and it can be attached anywhere", anywhere, [inZone], { state: "gone", movable: true }],
  ])("its node was deleted, %s", async (_, terms, nodes, expected) => {
    const { node: where, claim: of } = await slotOf({
      client: await clusterOf(terms, nodes),
      pod: podOn("n1"),
      claim,
    });
    expect({ state: where.state, movable: of?.attachableElsewhere }).toEqual(expected);
  });
});

describe("a pod can return to a node that is out of service only if it tolerates all of its taints", () => {
  const key = "node.kubernetes.io/out-of-service";
  const taints = [
    { key, value: "nodeshutdown", effect: "NoExecute" },
    { key: "node.kubernetes.io/unreachable", effect: "NoSchedule" },
    { key: "spot", effect: "PreferNoSchedule" },
  ];
  const unreachable = { key: "node.kubernetes.io/unreachable", operator: "Exists" };

  it.each<[what: string, tolerations: object[], isTolerated: true | undefined]>([
    ["it tolerates everything", [{ operator: "Exists" }], true],
    ["it names each taint", [unreachable, { key, value: "nodeshutdown" }], true],
    ["it names another value", [unreachable, { key, value: "other" }], undefined],
    ["it tolerates one effect", [{ operator: "Exists", effect: "NoExecute" }], undefined],
    ["it tolerates only an unreachable node", [unreachable], undefined],
    ["it tolerates nothing", [], undefined],
  ])("%s", async (_, tolerations, isTolerated) => {
    const client = await clusterOf(anywhere, [{ ...node("n1", "Unknown", labels), spec: { taints } }]);
    const pod = podOn("n1");
    const slot = await slotOf({ client, claim, pod: { ...pod, spec: { ...pod.spec!, tolerations } } });
    expect(slot.node).toEqual({ state: "out-of-service", isTolerated });
  });
});

describe("a slot without a scheduled pod is where its volume can be used", () => {
  const key = "topology.topolvm.io/node";
  it.each<[what: string, nodes: readonly V1Node[], state: string]>([
    ["on a node that lives", [node("n1", "True", labels)], "ok"],
    ["on one that is out of reach", [node("n1", "Unknown", labels)], "unreachable"],
    ["on one that is out of service", [node("n1", "out-of-service", labels)], "out-of-service"],
    ["nowhere", [node("n2", "True", { [key]: "n2" })], "gone"],
  ])("%s", async (_, nodes, state) => {
    const client = await clusterOf(tiedTo(key, "n1"), nodes);
    for (const pod of [undefined, podOn(undefined)])
      expect((await slotOf({ client, claim, ...(pod === undefined ? {} : { pod }) })).node.state).toBe(state);
  });

  it("a slot whose volume can be used anywhere has a healthy node", async () => {
    expect((await slotOf({ client: await clusterOf(anywhere, []), claim })).node.state).toBe("ok");
  });
});

it("a claim whose volume does not exist is lost", async () => {
  const slot = await slotOf({ client: new FakeKubeClient(), pod: podOn(undefined), claim });
  expect(slot.claim?.lost).toBe(true);
});

it.each(["read", "list"])(
  "without the right to %s nodes their state is unknown, and nothing is lost",
  async (call) => {
    const client = await clusterOf(tiedTo("kubernetes.io/hostname", "n1"), []);
    client.before = (made) => {
      if (made === call) throw new KubeError("forbidden", "");
    };
    const slot = await slotOf({ client, pod: podOn("n1"), claim });
    expect(slot.node).toEqual({ state: "unknown" });
    expect(slot.claim).toMatchObject({ lost: false, attachableElsewhere: true });
  },
);

describe("nodes and volumes are read", () => {
  const calls = async (pod: V1Pod, address?: ReplicaAddress) => {
    const client = await clusterOf(tiedTo("kubernetes.io/hostname", "n1"), [node("n1", "Unknown", labels)]);
    const made: string[] = [];
    client.before = (call, name) => void made.push(`${call} ${name}`);
    await slotOf({ client, pod, claim, ...(address === undefined ? {} : { address }) });
    return made;
  };

  it("only for replicas that do not answer or are not ready", async () => {
    server = await FakeReplicaServer.start({ identity: () => ({ ...who, memberId: 1n }) });
    expect(await calls(podOn("n1", true), server.address)).toEqual([]);
    expect(await calls(podOn("n1", false), server.address)).not.toEqual([]);
    expect(await calls(podOn("n1", true))).not.toEqual([]);
  });
});

it("another replica at the pod's address is reported, and the slot is silent (E5)", async () => {
  const stranger = { name: "other-0", peerUrl: "http://other-0" };
  server = await FakeReplicaServer.start({ identity: () => ({ ...stranger, memberId: 1n }) });
  const met: unknown[] = [];
  const { address } = server;
  const slot = await slotOf({ pod: podOn("n1"), address, strangerMet: (...of) => void met.push(of) });
  expect(slot.report).toMatchObject({ kind: "silent" });
  expect(met).toEqual([[0, stranger]]);
});

it("slots have the time since when a replica has had no leader, and the node of each pod (E8, E19)", async () => {
  server = await FakeReplicaServer.start({
    identity: () => ({ ...who, memberId: 1n, clusterId: 2n }),
    status: () => ({ header: { leaderId: 0n } }),
  });
  const { address } = server;
  const outages: Outages = new Map();
  const slot = await slotOf({ pod: podOn("n1"), address, outages });
  expect(slot.report).toMatchObject({ kind: "member", leaderlessSince: nowMs });
  expect(slot.nodeName).toBe("n1");
  const ready = await slotOf({ pod: podOn("n1", true), address, outages });
  expect(ready.report).not.toHaveProperty("leaderlessSince");
  expect(await slotOf({ pod: podOn(undefined) })).not.toHaveProperty("nodeName");
});

it("the cluster version is the highest that a member of the store's cluster has reported", async () => {
  server = await FakeReplicaServer.start({
    identity: () => ({ ...who, memberId: 1n, clusterId: 2n }),
    status: () => ({ header: { leaderId: 0n }, clusterVersion: 2 }),
  });
  const versionOf = async (status: Situation["status"], address = server!.address) =>
    (await observed({ pod: podOn("n1"), address, status })).clusterVersion;
  const clusterId = "0000000000000002";
  expect(await versionOf({ clusterId, clusterVersion: 1 })).toBe(2);
  expect(await versionOf({ clusterId, clusterVersion: 3 })).toBe(3);
  expect(await versionOf({ clusterId, clusterVersion: 3 }, nowhere)).toBe(3);
  expect(await versionOf({ clusterId: "0000000000000009" })).toBeUndefined();
});

it("a request to hand over does not count against a member that handed over and leads again", async () => {
  const ids = ["000000000000000a", "000000000000000b"];
  const countedWhile = async (memberId: bigint, handovers: InputParts["handovers"]) => {
    const header = { leaderId: memberId, term: 4n };
    server = await FakeReplicaServer.start({
      identity: () => ({ ...who, memberId, clusterId: 2n }),
      status: () => ({ header, role: Role.LEADER }),
      listMembers: () => ({
        header,
        members: [{ id: memberId, name: who.name, kind: MemberKind.VOTER }],
        progress: [{ memberId, active: true }],
      }),
    });
    const input = await inputOf({ pod: podOn("n1"), address: server.address, handovers });
    await server.stop();
    return { leader: input.configuration?.leader, count: input.handovers?.length };
  };
  const handovers = [{ from: ids[0]!, to: ids[1]!, at: nowMs }];
  expect(await countedWhile(10n, handovers)).toEqual({ leader: ids[0], count: 1 });
  expect(await countedWhile(11n, handovers)).toEqual({ leader: ids[1], count: 0 });
  expect(await countedWhile(10n, handovers)).toEqual({ leader: ids[0], count: 0 });
});

it("members are named after their pods when their volumes came back in other slots", async () => {
  const header = { leaderId: 10n, term: 4n };
  server = await FakeReplicaServer.start({
    identity: () => ({ ...who, memberId: 10n, clusterId: 2n }),
    status: () => ({ header, role: Role.LEADER }),
    listMembers: () => ({
      header,
      members: [
        { id: 10n, name: "demo-1", kind: MemberKind.VOTER },
        { id: 11n, name: "demo-0", kind: MemberKind.VOTER },
        { id: 12n, name: "demo-2", kind: MemberKind.VOTER },
      ],
      progress: [{ memberId: 10n, active: true }],
    }),
  });
  // The first member answers, the second is known from the status, and the third has never been seen.
  const status = { members: [{ id: "000000000000000b", slot: 1 }] } as never;
  const { configuration } = await inputOf({ pod: podOn("n1"), address: server.address, status });
  expect(configuration?.members.map(({ name }) => name)).toEqual(["demo-0", "demo-1", "demo-2"]);
});

it("the outages of pods that are gone are forgotten", async () => {
  const note = { kind: "silent", since: 7 } as const;
  const outages: Outages = new Map([
    ["p-old", note],
    ["u-1/0", note],
  ]);
  await slotOf({ pod: podOn(undefined), outages });
  expect([...outages.keys()]).toEqual(["p-0"]);
});

it.each([
  ["StatefulSet", "demo", "processes"],
  ["Service", "demo-peers", "bootstrap"],
  ["PodDisruptionBudget", "demo", "budget"],
  ["Service", "demo", "nothing"],
])("a %s %s that belongs to others blocks %s", async (kind, name, blocks) => {
  const obstacles = [{ kind, name, message: "", isPassing: false }];
  expect((await inputOf({ obstacles })).obstacles).toMatchObject([{ blocks, isPassing: false }]);
});

it("an eviction is pending from its entry in the budget until its pod is being deleted (E18)", async () => {
  const isEvicting = async (granted: string, pod: V1Pod) => {
    const budget = { status: { disruptedPods: { [granted]: new Date(nowMs) } } } as V1PodDisruptionBudget;
    return (await inputOf({ budget, pod })).budget?.isEvicting;
  };
  const pod = podOn("n1");
  const ending = { ...pod, metadata: { ...pod.metadata, deletionTimestamp: new Date(nowMs) } };
  expect(await isEvicting("demo-0", pod)).toBe(true);
  expect(await isEvicting("demo-0", ending)).toBe(false);
  expect(await isEvicting("demo-1", pod)).toBe(false);
});

it("while the StatefulSet is made anew its pods are kept, and no rolling change begins", async () => {
  const owner = { apiVersion: "rstore.dev/v1alpha1", kind: "ReplicatedStore", name: "demo", uid: "u-1" };
  const pod = podOn("n1");
  const held = { ...pod, metadata: { ...pod.metadata, ownerReferences: [owner] } };
  const input = await inputOf({ pod: held });
  expect([input.slots[0]?.kept, input.template.current]).toEqual([true, input.template.wanted]);
  const orphan = await inputOf({ pod });
  expect([orphan.slots[0]?.kept, orphan.template.current]).toEqual([false, undefined]);
});
