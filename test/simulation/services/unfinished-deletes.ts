import { FatalError } from "@rstore/replica/internal/errors";
import type { SimCluster, Slot } from "../cluster/types.ts";
import { describe, type ModelWatch } from "../model/model-watch.ts";
import { manyKeys, prefixRange } from "./draw-operation.ts";

/** Checks that readers see all keys of a delete until its last step. */
export function watchUnfinishedDeletes(cluster: SimCluster, watch: ModelWatch): void {
  cluster.watchers.add((slot) => {
    if (slot.member?.machine.isWithinEntry !== true) return;
    try {
      checkWhole(cluster, watch, slot);
    } catch (error) {
      // The check has read a flipped bit. The replica stops, as after any read of damaged data.
      if (!(error instanceof FatalError && slot.disk.explains(error.reason))) throw error;
    }
  });
}

function checkWhole({ world }: SimCluster, { model }: ModelWatch, { name, member }: Slot): void {
  const { store } = member!.machine;
  const revision = Number(store.revision);
  const range = prefixRange(manyKeys);
  const step = store.rangeStep({
    ...range,
    revision: undefined,
    reverse: false,
    keysOnly: true,
    countOnly: false,
    maxKeys: 1000,
    maxBytes: 1_000_000,
  });
  if ("reason" in step) throw new Error(`${name}: the newest revision is ${step.reason}`);
  const found = describe(step.keyValues.map(({ key }) => key));
  const expected = describe(model.store.range(range, revision).map(({ key }) => key));
  if (found === expected) return;
  world.fail("wrong-state", `${name} shows a delete that is under way: ${found}, and not ${expected}`);
}
