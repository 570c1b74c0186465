import { expect, it } from "vitest";
import { FakeKubeClient } from "../../../testing/fake-kube-client.ts";
import type { ReplicatedStore, ReplicatedStoreStatus } from "../../api/v1alpha1/types.ts";
import type { CustomObject } from "../../kube/kube-client.ts";
import { KubeError } from "../../kube/kube-error.ts";
import { StatusWriter } from "./status-writer.ts";

/** An API server whose definition records conflicts by claims, and has no fields for their slots. */
class EarlierDefinition extends FakeKubeClient {
  stored: ReplicatedStoreStatus = {};

  override async replaceStatus<T extends CustomObject>(
    object: T,
    { isStrict = false }: { isStrict?: boolean } = {},
  ): Promise<T> {
    const { foreignSlots, diskConflict, ...known } = (object as unknown as ReplicatedStore).status ?? {};
    if (isStrict && (foreignSlots ?? diskConflict?.slots) !== undefined)
      throw new KubeError("unknown-field", 'unknown field "status.foreignSlots"');
    if (diskConflict === undefined) this.stored = known;
    else if (diskConflict.claims === undefined) throw new KubeError("invalid", "claims: Required value");
    else
      this.stored = { ...known, diskConflict: { reason: diskConflict.reason, claims: diskConflict.claims } };
    return { ...object, status: this.stored };
  }
}

const copied = { reason: "DiskCopied" } as const;

it.each<[string, ReplicatedStoreStatus, ReplicatedStoreStatus, ReplicatedStoreStatus]>([
  [
    "keeps the claims of another cluster",
    { foreignClaims: ["a"] },
    { foreignSlots: [2] },
    { foreignClaims: ["a"] },
  ],
  [
    "keeps the claims of a conflict",
    { diskConflict: { ...copied, claims: ["a", "b"] } },
    { diskConflict: { ...copied, slots: [0, 1] } },
    { diskConflict: { ...copied, claims: ["a", "b"] } },
  ],
  [
    "is written for a new conflict, without the claims of the one before",
    { diskConflict: { reason: "LeaderOutdated", claims: ["a", "b"] } },
    { diskConflict: { ...copied, slots: [1, 2] } },
    { diskConflict: { ...copied, claims: [] } },
  ],
  [
    "loses the claims of a record that has ended",
    { foreignClaims: ["a"], diskConflict: { ...copied, claims: ["b", "c"] } },
    { diskConflict: { ...copied, slots: [0, 1] } },
    { diskConflict: { ...copied, claims: ["b", "c"] } },
  ],
])("under a definition without fields for slots, the status %s", async (_, before, next, expected) => {
  const client = new EarlierDefinition();
  const resource: ReplicatedStore = {
    apiVersion: "rstore.dev/v1alpha1",
    kind: "ReplicatedStore",
    metadata: { name: "demo", namespace: "shop" },
    spec: {},
    status: before,
  };
  let dropped: string | undefined;
  const writer = new StatusWriter(client, resource, (field) => {
    dropped = field;
  });
  for (const ready of ["1/3", "2/3"]) {
    await writer.replace({ ...next, ready });
    expect(client.stored).toEqual({ ...expected, ready });
    expect(dropped).toMatch(/^status\.(foreignSlots|diskConflict\.slots)$/);
  }
});
