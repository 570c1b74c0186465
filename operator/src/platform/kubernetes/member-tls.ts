import type { StoreObjects } from "./read-store-objects.ts";
import type { Store } from "./store.ts";
import { isBeforeTls, type TlsMode, tlsModeOf } from "./tls-mode.ts";

type Running = Pick<StoreObjects, "statefulSet" | "pods">;

/**
 * Whether members should use TLS between each other. Without a setting in the spec, a store keeps the mode of its present
 * pods, and a new store uses TLS unless its image is too old.
 */
function wantedMemberTls({ spec }: Pick<Store, "spec">, { statefulSet, pods }: Running) {
  if (spec.tls.members !== undefined) return spec.tls.members;
  const template = statefulSet?.spec?.template;
  const present = template === undefined ? [...pods.values()] : [template];
  const isSecure =
    present.length === 0
      ? spec.image === undefined
      : present.some((pod) => tlsModeOf(pod, "members") !== "off");
  return isSecure ? "Required" : "Disabled";
}

/**
 * The next setting on the way to what the spec asks for. Members without TLS and members that require it can't connect,
 * so a running store passes through `optional`. TLS is required only when every pod has shown that it speaks it.
 * @param image of new pods
 * @param securePods uids of pods whose peer port speaks TLS with a certificate of the store
 */
export function nextMemberTls(
  store: Pick<Store, "spec">,
  { statefulSet, pods }: Running,
  image: string,
  securePods: ReadonlySet<string>,
): TlsMode {
  const running = [...pods.values()];
  const isRequiredNow = running.some((pod) => tlsModeOf(pod, "members") === "required");
  if (isBeforeTls(image) || wantedMemberTls(store, { statefulSet, pods }) === "Disabled")
    return isRequiredNow ? "optional" : "off";
  const template = statefulSet?.spec?.template;
  const isNew = template === undefined && running.length === 0;
  if (isNew || isRequiredNow || (template !== undefined && tlsModeOf(template, "members") === "required")) {
    return "required";
  }
  const isComplete = running.length > 0 && running.length >= (statefulSet?.spec?.replicas ?? 0);
  const isSecure = isComplete && running.every(({ metadata }) => securePods.has(metadata?.uid ?? ""));
  return isSecure ? "required" : "optional";
}
