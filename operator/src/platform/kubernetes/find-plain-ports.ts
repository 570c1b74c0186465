import type { ObservedReplica } from "../../member/observe-members.ts";
import type { Finding } from "../../plan/outcome.ts";
import type { StoreObjects } from "./read-store-objects.ts";
import type { Store } from "./store.ts";
import { isBeforeTls, tlsModeOf } from "./tls-mode.ts";
import { containerOf } from "./waiting-detail.ts";

/** Every image with TLS supports this cluster version. */
const clusterVersionWithTls = 3;

interface Versioned {
  readonly status: Pick<NonNullable<ObservedReplica["status"]>, "clusterVersionSupported"> | undefined;
}

/**
 * Reports pods whose image is too old for the TLS that they should have: 0.1.0 ignores the settings and serves plain
 * connections. Of other images it reports an open port for members, unless the spec says that it is wanted.
 */
export function findPlainPorts(
  { spec, memberTls }: Pick<Store, "spec" | "memberTls">,
  { pods, statefulSet }: Pick<StoreObjects, "pods" | "statefulSet">,
  replicas: ReadonlyMap<number, Versioned>,
): readonly Finding[] {
  const old = [...pods].flatMap(([slot, pod]) => {
    const supported = replicas.get(slot)?.status?.clusterVersionSupported;
    return supported !== undefined && supported < clusterVersionWithTls ? [pod] : [];
  });
  const { members, clients, metrics } = spec.tls;
  const isAsked = members === "Required" || clients !== "Disabled" || metrics !== "Disabled";
  const nextImage = containerOf(statefulSet?.spec?.template ?? {})?.image;
  const report = (problem: string, image: string | undefined, advice: string): readonly Finding[] => {
    const isUpgrading = nextImage !== undefined && nextImage !== image && !isBeforeTls(nextImage);
    const message = `${problem}: ${isUpgrading ? `wait until all pods run ${nextImage}` : advice}`;
    return [{ level: "trouble", reason: "ImageWithoutTls", message }];
  };
  const plain = old.filter(
    (pod) => isAsked || tlsModeOf(pod, "clients") !== "off" || tlsModeOf(pod, "members") !== "off",
  );
  if (plain.length > 0) {
    const names = plain.map(({ metadata }) => metadata?.name ?? "").sort();
    const problem = `the image of ${names.join(", ")} is too old for spec.tls, and serves plain connections`;
    return report(problem, containerOf(plain[0]!)?.image, "choose a newer version");
  }
  // A newer image with its own numbering gets no settings for TLS either.
  const image = [...pods.values()].flatMap((pod) => containerOf(pod)?.image ?? []).find(isBeforeTls);
  if (isAsked && image !== undefined) {
    const problem = `spec.tls and spec.access are not applied, because the tag of ${image} names a version without TLS`;
    return report(problem, image, "choose a newer version, or give your own image a tag other than 0.1.x");
  }
  if (old.length > 0 || memberTls !== "off" || members !== undefined) return [];
  const message =
    "the port for members has no TLS: set spec.tls.members to Required, which needs the chart's value rbac.secrets=true";
  return [{ level: "hint", reason: "FullStrength", message }];
}
