import { expect, it } from "vitest";
import type { V1NodeSelectorTerm } from "../../kube/objects.ts";
import { fits, isLocal, namesOf, selectorOf } from "./volume-nodes.ts";

const node = { metadata: { name: "n1", labels: { zone: "z1", size: "7" } } };

function term(key: string, operator: string, ...values: string[]): V1NodeSelectorTerm {
  return { matchExpressions: [{ key, operator, values }] };
}

it.each<[terms: V1NodeSelectorTerm[], isFitting: boolean, selector: string]>([
  [[term("zone", "In", "z0", "z1")], true, "zone in (z0,z1)"],
  [[term("zone", "In", "z0")], false, "zone in (z0)"],
  [[term("rack", "In", "r1")], false, "rack in (r1)"],
  [[term("zone", "NotIn", "z1")], false, "zone notin (z1)"],
  [[term("zone", "NotIn", "z0")], true, "zone notin (z0)"],
  [[term("rack", "NotIn", "r1")], true, "rack notin (r1)"],
  [[term("zone", "Exists")], true, "zone"],
  [[term("rack", "Exists")], false, "rack"],
  [[term("rack", "DoesNotExist")], true, "!rack"],
  [[term("zone", "DoesNotExist")], false, "!zone"],
  [[term("size", "Gt", "6")], true, ""],
  [[term("size", "Gt", "7")], false, ""],
  [[term("size", "Lt", "8")], true, ""],
  [[term("size", "Lt", "7")], false, ""],
  [[term("rack", "Lt", "8")], false, ""],
  [[{ matchFields: [{ key: "metadata.name", operator: "In", values: ["n1"] }] }], true, ""],
  [[{ matchFields: [{ key: "metadata.name", operator: "In", values: ["n2"] }] }], false, ""],
  [
    [
      {
        matchExpressions: [
          ...term("zone", "In", "z1").matchExpressions!,
          ...term("rack", "Exists").matchExpressions!,
        ],
      },
    ],
    false,
    "zone in (z1),rack",
  ],
  [[term("rack", "Exists"), term("zone", "Exists")], true, "rack"],
  [[{}], false, ""],
  [[], false, ""],
])("%j: %s", (nodeSelectorTerms, isFitting, selector) => {
  const volume = { spec: { nodeAffinity: { required: { nodeSelectorTerms } } } };
  expect(fits(volume, node)).toBe(isFitting);
  expect(selectorOf(nodeSelectorTerms[0] ?? {})).toBe(selector);
});

it("a volume without an affinity fits every node", () => {
  expect(fits({ spec: {} }, node)).toBe(true);
});

it("a term can name its nodes", () => {
  expect(namesOf({ matchFields: [{ key: "metadata.name", operator: "In", values: ["n1"] }] })).toEqual([
    "n1",
  ]);
  expect(namesOf(term("zone", "Exists"))).toBeUndefined();
});

function volume(nodeSelectorTerms: V1NodeSelectorTerm[], source: object = { csi: {} }) {
  return { spec: { ...source, nodeAffinity: { required: { nodeSelectorTerms } } } };
}

it.each([
  ["kubernetes.io/hostname", true],
  ["topology.topolvm.io/node", true],
  ["openebs.io/nodename", true],
  ["openebs.io/nodeid", true],
  ["topology.kubernetes.io/zone", false],
  ["topology.csi.vmware.com/k8s-region", false],
  ["csi.hetzner.cloud/location", false],
  ["instance.hetzner.cloud/provided-by", false],
  ["disk-type.gke.io/pd-ssd", false],
  ["somebody.example/node", false],
])("a volume with %s is local: %s", (key, expected) => {
  expect(isLocal(volume([term(key, "In", "a")]))).toBe(expected);
});

it("a volume is local when each of its terms names nodes, whatever else it requires", () => {
  const [zone, host] = ["csi.hetzner.cloud/location", "kubernetes.io/hostname"].map((key) =>
    term(key, "In", "a"),
  );
  const named = { matchFields: [{ key: "metadata.name", operator: "In", values: ["n1"] }] };
  expect(
    isLocal(volume([{ matchExpressions: [...zone!.matchExpressions!, ...host!.matchExpressions!] }])),
  ).toBe(true);
  expect(isLocal(volume([host!, named]))).toBe(true);
  expect(isLocal(volume([host!, zone!]))).toBe(false);
  expect(isLocal(volume([term("kubernetes.io/hostname", "Exists")]))).toBe(false);
  expect(isLocal(volume([{ matchFields: [{ ...named.matchFields[0]!, operator: "NotIn" }] }]))).toBe(false);
  expect(isLocal(volume([]))).toBe(false);
});

it("a hostPath volume is local with any affinity, and shared without one", () => {
  const unknown = [term("somebody.example/node", "In", "a")];
  expect(isLocal(volume(unknown, { local: { path: "/disk" } }))).toBe(true);
  expect(isLocal(volume(unknown, { hostPath: { path: "/disk" } }))).toBe(true);
  expect(isLocal({ spec: { hostPath: { path: "/disk" } } })).toBe(false);
});
