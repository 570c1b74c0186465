import { isDeepStrictEqual } from "node:util";
import { splitCertificates } from "../../certificates/store-certificates.ts";
import type { V1ConfigMap } from "../../kube/objects.ts";
import { NameTakenError } from "../step-outdated-error.ts";
import { type KeepParts, secretKeys } from "./keep-certificates.ts";
import { claimAnnotations } from "./keep-claims.ts";
import { names, objectLabels, ownerReference, ports, serviceHost } from "./names.ts";
import { hasOwner, obstacleFrom } from "./ownership.ts";
import { assertMayTakeOver } from "./take-over.ts";

/**
 * Writes the certificate of the authority and the URL of the store into a ConfigMap, which pods of clients mount. `rstore`
 * finds both there (client/src/cli/pod-access.ts). Returns whether an existing ConfigMap has gained an authority.
 */
export async function publishAuthority(
  { client, store, assertMayAct }: KeepParts,
  namespace: string,
  authority: string,
): Promise<boolean> {
  const name = names.publishedAuthority(store);
  const found = await client.read<V1ConfigMap>({ apiVersion: "v1", kind: "ConfigMap", namespace, name });
  const obstacle = obstacleFrom(store, found);
  if (obstacle !== undefined) throw new NameTakenError(obstacle.message);
  const data = {
    [secretKeys.authority]: authority,
    endpoints: `https://${serviceHost(store)}:${ports.client}`,
  };
  // An owner must be in the same namespace.
  const mayBeOwned = namespace === store.namespace;
  const isComplete = found !== undefined && (hasOwner(found) || !mayBeOwned);
  if (isComplete && isDeepStrictEqual(found.data, data)) return false;
  if (mayBeOwned) await assertMayTakeOver(client, store, found);
  assertMayAct();
  const { uid, resourceVersion } = found?.metadata ?? {};
  const wanted: V1ConfigMap = {
    apiVersion: "v1",
    kind: "ConfigMap",
    metadata: {
      name,
      namespace,
      labels: objectLabels(store),
      // Argo CD would prune a ConfigMap without an owner, as it would a claim.
      ...(mayBeOwned ? { ownerReferences: [ownerReference(store)] } : { annotations: claimAnnotations }),
      ...(found !== undefined && { uid: uid!, resourceVersion: resourceVersion! }),
    },
    data,
  };
  await (found === undefined ? client.applyNew(wanted) : client.apply(wanted));
  const before = found?.data?.[secretKeys.authority];
  return before !== undefined && splitCertificates(authority).some((cert) => !before.includes(cert));
}
