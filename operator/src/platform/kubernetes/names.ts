import { group, kind, version } from "../../api/v1alpha1/custom-resource-definition.ts";
import type { KubernetesObject, V1OwnerReference } from "../../kube/objects.ts";
import type { Store } from "./store.ts";

export const ports = { client: 4001, peer: 4101, metrics: 4201 } as const;
/** The port of Services where programs expect an etcd. It leads to the client port, so pods don't open it. */
export const etcdPort = 2379;

/** Marks the pods of voters, which the disruption budget counts. */
export const voterLabel = "rstore.dev/voter";
/** Hash of the template that a pod was made from. */
export const templateHashLabel = "rstore.dev/template-hash";

/** The operator's name in `metadata.managedFields`. */
export const fieldManager = "rstore-operator";

export const volumeName = "data";

type Named = Pick<Store, "name">;
type Placed = Pick<Store, "name" | "namespace"> & Partial<Pick<Store, "clientTls">>;

export const names = {
  statefulSet: ({ name }: Named) => name,
  clientService: ({ name }: Named) => name,
  peerService: ({ name }: Named) => `${name}-peers`,
  budget: ({ name }: Named) => name,
  networkPolicy: ({ name }: Named) => name,
  serviceAccount: ({ name }: Named) => name,
  /** Deployment that writes the backups, and its NetworkPolicy. */
  backup: ({ name }: Named) => `${name}-backup`,
  /** Secret of the authority that issues the store's certificates. No pod gets it. */
  authority: ({ name }: Named) => `${name}-authority`,
  /** Secret of the certificate that all members share. */
  memberCertificate: ({ name }: Named) => `${name}-member-tls`,
  /** Secret of the certificate that the operator issues for the client port. */
  serverCertificate: ({ name }: Named) => `${name}-server-tls`,
  /** ConfigMap with the certificate of the authority, for clients. It has this name in every namespace. */
  publishedAuthority: ({ name, namespace }: Pick<Store, "name" | "namespace">) =>
    `rstore-ca.${name}.${namespace}`,
  /** The form is that of a StatefulSet. */
  pod: ({ name }: Named, slot: number) => `${name}-${slot}`,
  claim: ({ name }: Named, slot: number) => `${volumeName}-${name}-${slot}`,
} as const;

/** The audience of the tokens with which pods call the store. */
export function audienceOf({ name, namespace, spec }: Pick<Store, "name" | "namespace" | "spec">): string {
  return spec.access?.audience ?? `${name}.${namespace}`;
}

/** Label of all objects of all stores. */
export const commonLabel = "app.kubernetes.io/name=rstore";

/** Labels of pods and claims. They must never change, since selectors use them. */
export function selectorLabels({ name }: Named): Record<string, string> {
  return { "app.kubernetes.io/name": "rstore", "app.kubernetes.io/instance": name };
}

/** Selects the pods that the disruption budget counts. */
export function voterLabels(store: Named): Record<string, string> {
  return { ...selectorLabels(store), [voterLabel]: "true" };
}

/** Selects objects with all these labels in a list request. */
export function labelSelectorOf(labels: Readonly<Record<string, string>>): string {
  return Object.entries(labels)
    .map(([key, value]) => `${key}=${value}`)
    .join(",");
}

export function objectLabels(store: Named): Record<string, string> {
  return {
    ...selectorLabels(store),
    "app.kubernetes.io/component": "replica",
    "app.kubernetes.io/managed-by": "rstore-operator",
  };
}

export function ownerReference({ name, uid }: Pick<Store, "name" | "uid">): V1OwnerReference {
  return {
    apiVersion: `${group}/${version}`,
    kind,
    name,
    uid,
    controller: true,
    blockOwnerDeletion: true,
  };
}

export function podRef(store: Placed, slot: number) {
  return { apiVersion: "v1", kind: "Pod", namespace: store.namespace, name: names.pod(store, slot) };
}

export function claimRef(store: Placed, slot: number) {
  const name = names.claim(store, slot);
  return { apiVersion: "v1", kind: "PersistentVolumeClaim", namespace: store.namespace, name };
}

/** Unique within a store. */
export function objectKey({ kind, metadata }: KubernetesObject): string {
  return `${kind} ${metadata?.name}`;
}

/** Ordinal in the name of a pod or member; undefined: the name is not of this store (E5). */
export function slotOf({ name }: Named, objectName: string): number | undefined {
  return ordinalAfter(`${name}-`, objectName);
}

/** Ordinal in the name of a claim; undefined: the name is not of this store (E5). */
export function slotOfClaim({ name }: Named, claimName: string): number | undefined {
  return ordinalAfter(`${volumeName}-${name}-`, claimName);
}

/** The store whose claims have such a name. */
export function storeOfClaim(claimName: string): string | undefined {
  return new RegExp(`^${volumeName}-(.+)-\\d+$`).exec(claimName)?.[1];
}

function ordinalAfter(prefix: string, objectName: string): number | undefined {
  if (!objectName.startsWith(prefix)) return undefined;
  const ordinal = objectName.slice(prefix.length);
  return /^(0|[1-9]\d{0,3})$/.test(ordinal) ? Number(ordinal) : undefined;
}

/** Name and URLs that the replica in a slot is configured with. */
export function memberIn(store: Placed, slot: number) {
  return { name: names.pod(store, slot), ...memberUrls(store, slot) };
}

/** The host names of all members. */
export function memberHosts(store: Pick<Store, "name" | "namespace">): string[] {
  return [new URL(memberUrls(store, "all").peerUrl).hostname.replace(/^all\./, "*.")];
}

/** The hosts at which clients in this cluster reach the store and its members, and programs within a pod its replica. */
export function serverHosts({ name, namespace }: Pick<Store, "name" | "namespace">): string[] {
  const peers = `${name}-peers`;
  const domains = [namespace, `${namespace}.svc`, `${namespace}.svc.cluster.local`];
  const full = domains.flatMap((domain) => [name, peers, `*.${peers}`].map((host) => `${host}.${domain}`));
  return [name, ...full, "localhost", "127.0.0.1"];
}

/** The host at which clients with TLS call the store. A URL takes a host that ends in a number for an IPv4 address. */
export function serviceHost({ name, namespace }: Pick<Store, "name" | "namespace">): string {
  const host = `${name}.${namespace}`;
  return URL.canParse(`https://${host}`) ? host : `${host}.svc`;
}

/** URLs with DNS names, since the address of a pod changes when it is replaced. */
export function memberUrls({ name, namespace, clientTls }: Placed, slot: number | string) {
  const host = `${typeof slot === "number" ? `${name}-${slot}` : slot}.${name}-peers.${namespace}.svc`;
  const scheme = clientTls === "required" ? "https" : "http";
  return { peerUrl: `http://${host}:${ports.peer}`, clientUrl: `${scheme}://${host}:${ports.client}` };
}
