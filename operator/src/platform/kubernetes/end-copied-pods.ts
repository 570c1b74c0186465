import type { V1Pod, V1PodTemplateSpec } from "../../kube/objects.ts";
import type { ActContext } from "./act-context.ts";
import { workingStatefulSet } from "./apply-stateful-set.ts";
import { podRef } from "./names.ts";

/**
 * Deletes pods that were copied from a store in another namespace, as by a tool that restores namespaces under a new name. Such a
 * replica has the address and the certificate of its original, and refuses a certificate for this store. On a copy of the volume it
 * votes in the original's cluster whenever the original restarts, which can split that cluster.
 */
export async function endCopiedPods(context: ActContext): Promise<void> {
  const { client, store, objects, input } = context;
  const template = workingStatefulSet(context)?.spec?.template;
  // A template that is not corrected yet would make the same pods again.
  if (input.spec.paused || template === undefined || isCopied(template, store.namespace)) return;
  for (const [slot, pod] of objects.pods) {
    const { uid, deletionTimestamp } = pod.metadata ?? {};
    if (uid === undefined || deletionTimestamp !== undefined || !isCopied(pod, store.namespace)) continue;
    context.assertMayAct();
    const ref = podRef(store, slot);
    await client.delete(ref, { uid });
    const note = `${ref.name} is a copy of a pod in the namespace ${advertisedNamespace(pod)}. Its volume works only in that namespace: see "What you must not do" in docs/guide/running.md`;
    void context.event({ type: "Warning", reason: "RestartReplica", note });
  }
}

type HasPodSpec = Pick<V1Pod | V1PodTemplateSpec, "spec">;

function isCopied(pod: HasPodSpec, namespace: string): boolean {
  return (advertisedNamespace(pod) ?? namespace) !== namespace;
}

/** The namespace in the URL at which the replica tells other members to call it. */
function advertisedNamespace({ spec }: HasPodSpec): string | undefined {
  const variables = (spec?.containers ?? []).flatMap(({ env }) => env ?? []);
  const peerUrl = variables.find(({ name }) => name === "RSTORE_PEER_ADVERTISE")?.value;
  return peerUrl?.match(/-peers\.([^.]+)\.svc:\d+$/)?.[1];
}
