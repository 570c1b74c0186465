import { expect, it } from "vitest";
import { restoreSchema } from "../../../api/v1alpha1/backup-schema.ts";
import type { ReplicatedStore, ReplicatedStoreStatus } from "../../../api/v1alpha1/types.ts";
import { buildPodTemplate } from "../pod-template.ts";
import { storeFrom } from "../store.ts";
import { endOfRestore, needsEndOfRestore, restoresData, withRestore } from "./restore-container.ts";

const restoreFrom = { s3: { url: "s3://b/demo" } };
const store = storeFrom({
  apiVersion: "rstore.dev/v1alpha1",
  kind: "ReplicatedStore",
  metadata: { name: "demo", namespace: "shop" },
  spec: { restoreFrom },
} satisfies ReplicatedStore);
const { template } = buildPodTemplate(store, "rstore-replica:1");
const plan = "00000000000000aa-2-90";
const shown = { plan, slot: 2, clusterId: "00000000000000c1", disks: [] };
const founded: ReplicatedStoreStatus = { clusterId: shown.clusterId, restore: { startedTime: "" } };

it("a plan changes no pod before it is confirmed and recorded (E13)", () => {
  expect(withRestore(store, { ...founded, recovery: shown }, template)).toBe(template);
});

it("a second restore of the same backups can begin above the revisions of the first", () => {
  const spec = { ...store.spec, restoreFrom: restoreSchema.parse({ ...restoreFrom, raiseRevision: 2e9 }) };
  const restoring = withRestore({ ...store, spec }, { restore: { startedTime: "" } }, template);
  expect(restoring.spec?.initContainers?.[0]?.args?.slice(-2)).toEqual(["--raise-revision", "2000000000"]);
});

it("the pod of the chosen slot recovers its disk before its replica starts", () => {
  const status = { ...founded, recovery: { ...shown, startedTime: "2026-01-01T00:00:00.000Z" } };
  const recovering = withRestore(store, status, template);
  expect(recovering.spec?.initContainers).toMatchObject([
    {
      command: ["/bin/sh", "-c", expect.stringContaining("case $RSTORE_NAME in *-2)"), "restore"],
      args: ["rstore", "recover", "--in-place", "--if-needed", "--confirm", plan],
      env: expect.arrayContaining([{ name: "RSTORE_STARTED_BY_OPERATOR", value: "true" }]),
      volumeMounts: template.spec?.containers[0]?.volumeMounts,
    },
  ]);
  expect(recovering.metadata?.labels).toEqual(template.metadata?.labels);
  expect(restoresData(store, status, recovering)).toBe(true);
  // A pod from when the store began with a backup has to start again.
  const restored = withRestore(store, { restore: { startedTime: "" } }, template);
  expect(restoresData(store, status, restored)).toBe(false);
  expect(restoresData(store, status, template)).toBeUndefined();
});

it("a recovery raises the revision as recorded at its start, although the spec no longer asks for it", () => {
  const recovery = { ...shown, startedTime: "2026-01-01T00:00:00.000Z", raiseRevision: 2e9 };
  const recovering = withRestore(store, { ...founded, recovery }, template);
  expect(recovering.spec?.initContainers?.[0]?.args?.slice(-2)).toEqual(["--raise-revision", "2000000000"]);
});

it("the container of a restore is switched off once, when the store has its cluster", () => {
  const restoring = { restore: { startedTime: "" } };
  const recovering = { ...founded, recovery: { ...shown, startedTime: "2026-01-01T00:00:00.000Z" } };
  for (const status of [restoring, recovering]) {
    const pod = withRestore(store, status, template);
    expect(needsEndOfRestore(status, pod)).toBe(false);
    expect(needsEndOfRestore(founded, pod)).toBe(true);
  }
  expect(needsEndOfRestore(founded, { metadata: { annotations: endOfRestore } })).toBe(false);
  expect(needsEndOfRestore(founded, template)).toBe(false);
});

it("a restore does not use the backups in restoreFrom.without", () => {
  const without = [
    "e4080e702dc73664-0000000000001705-full-20261224T083025.300Z.backup",
    "e4080e702dc73664-0000000000001751-after-0000000000001705-20261224T083030.300Z.backup",
  ];
  const spec = { ...store.spec, restoreFrom: restoreSchema.parse({ ...restoreFrom, revision: 90, without }) };
  const restoring = withRestore({ ...store, spec }, { restore: { startedTime: "" } }, template);
  const flags = ["--revision", "90", "--without", without[0], "--without", without[1]];
  expect(restoring.spec?.initContainers?.[0]?.args?.slice(-flags.length)).toEqual(flags);
});
