import { Reconciler } from "../src/controller/reconcile.ts";
import type { ReconcilerParts } from "../src/controller/reconciler-parts.ts";
import { EventRecorder } from "../src/kube/event-recorder.ts";
import type { QueueClock } from "../src/kube/work-queue.ts";
import { createLogger } from "../src/log.ts";

type Given = Pick<ReconcilerParts, "client" | "nowMs"> & { readonly clock: QueueClock };

/** A reconciler for tests. `clock` is that of its Events. */
export function createReconciler({ clock, ...parts }: Given & Partial<ReconcilerParts>): Reconciler {
  const { client } = parts;
  return new Reconciler({
    events: new EventRecorder({ client, clock, controller: "", instance: "", failed: () => {} }),
    log: createLogger("error", "/dev/null"),
    images: { repository: "rstore", defaultVersion: "1.0.0" },
    operator: { namespace: "system", podLabels: {} },
    mayAct: () => true,
    stepTaken: () => {},
    observed: () => {},
    gone: () => {},
    ...parts,
  });
}
