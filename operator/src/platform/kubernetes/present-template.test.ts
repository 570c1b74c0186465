import { expect, it } from "vitest";
import type { V1ContainerState, V1Pod } from "../../kube/objects.ts";
import { presentImage } from "./present-template.ts";
import type { StoreObjects } from "./read-store-objects.ts";

it.each<[what: string, state: V1ContainerState, isInUse: boolean]>([
  ["runs", { running: {} }, true],
  ["has succeeded", { terminated: { exitCode: 0 } }, true],
  ["has failed", { terminated: { exitCode: 1 } }, false],
  ["has no image", { waiting: { reason: "ErrImagePull" } }, false],
])("whether an image is in use before the replica starts: the restore %s", (_, state, isInUse) => {
  const status = {
    initContainerStatuses: [{ name: "restore", state }],
    containerStatuses: [{ name: "replica", state: { waiting: { reason: "PodInitializing" } } }],
  };
  const pods: StoreObjects["pods"] = new Map([[0, { status } as V1Pod]]);
  expect(presentImage({ pods } as StoreObjects).isInUse).toBe(isInUse);
});
