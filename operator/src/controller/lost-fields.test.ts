import { expect, it } from "vitest";
import type { ReplicatedStore } from "../api/v1alpha1/types.ts";
import type { V1Pod } from "../kube/objects.ts";
import { storeFrom } from "../platform/kubernetes/store.ts";
import { findLostFields, findOldDefinition, type LostFields } from "./lost-fields.ts";

interface Given {
  /** Fields of the spec that somebody has set. */
  readonly managed?: object;
  readonly status?: ReplicatedStore["status"];
  /** Variables of the only pod. */
  readonly variables?: Readonly<Record<string, string>>;
}

/** Of a store in generation 4 whose spec has only defaults. */
function lostFields({ managed = {}, status = {}, variables = {} }: Given): LostFields | undefined {
  const managedFields = [{ fieldsV1: { "f:spec": managed, "f:status": { "f:ignoredRestart": {} } } }];
  const resource: ReplicatedStore = {
    apiVersion: "rstore.dev/v1alpha1",
    kind: "ReplicatedStore",
    metadata: { name: "demo", generation: 4, managedFields },
    spec: { tls: { clients: "Disabled", metrics: "Disabled" } },
    status,
  };
  const env = Object.entries(variables).map(([name, value]) => ({ name, value }));
  const pods = new Map<number, V1Pod>([[0, { spec: { containers: [{ name: "replica", env }] } }]]);
  return findLostFields(storeFrom(resource), { resource, statefulSet: undefined, pods });
}

const backup = { "f:backup": {} };
const withTls = { RSTORE_CLIENT_TLS: "required" };

it("finds removed fields, and TLS that the pods have and the spec has lost", () => {
  expect(lostFields({ managed: backup, variables: withTls })).toEqual({
    generation: 4,
    names: ["spec.backup", "spec.tls.clients"],
  });
});

it("finds none if a person switches TLS off, or an admission webhook removes a field", () => {
  const status = { ignoredRestart: "" };
  expect(lostFields({ managed: backup, variables: withTls, status })).toBeUndefined();
});

it("reports no lost fields that have no effect, as after a downgrade to 0.1.0 and an upgrade", () => {
  const managed = { "f:tls": { "f:members": {}, "f:clients": {} }, "f:clusterVersionMax": {} };
  expect(lostFields({ managed })).toBeUndefined();
});

it("finds clusterVersionMax while pods hold the cluster version by it", () => {
  const given = { managed: { "f:clusterVersionMax": {} }, variables: { RSTORE_CLUSTER_VERSION_MAX: "1" } };
  expect(lostFields(given)?.names).toEqual(["spec.clusterVersionMax"]);
});

it("a recorded loss lasts until the next edit of the spec, also if the fields stay absent", () => {
  const recordedAt = (generation: number) => ({
    ignoredRestart: "",
    lostFields: { generation, names: ["spec.backup"] },
  });
  expect(lostFields({ managed: backup, status: recordedAt(4) })).toEqual(recordedAt(4).lostFields);
  expect(lostFields({ managed: backup, status: recordedAt(3) })).toBeUndefined();
});

it("says how to end the pause if the manifest lacks the lost fields, since applying it then is no edit", () => {
  const [finding] = findOldDefinition(lostFields({ managed: backup }), undefined);
  expect(finding?.message).toContain("set spec.paused to true and back to false");
});
