import type {
  V1NetworkPolicy,
  V1PodDisruptionBudget,
  V1PodTemplateSpec,
  V1Service,
  V1ServiceAccount,
  V1StatefulSet,
} from "../../kube/objects.ts";
import { backupLabels } from "./backup/build-backup.ts";
import { claimAnnotations } from "./keep-claims.ts";
import {
  etcdPort,
  names,
  objectLabels,
  ownerReference,
  ports,
  selectorLabels,
  volumeName,
  voterLabels,
} from "./names.ts";
import { sizeAnnotation } from "./new-volume-size.ts";
import { type OperatorPeer, peerOf } from "./operator-peer.ts";
import type { Store } from "./store.ts";

function metadata(store: Store, name: string, added: { labels?: object; annotations?: object } = {}) {
  return {
    name,
    namespace: store.namespace,
    labels: { ...added.labels, ...objectLabels(store) },
    ...(added.annotations === undefined
      ? {}
      : { annotations: { ...added.annotations } as Record<string, string> }),
    ownerReferences: [ownerReference(store)],
  };
}

/** The plan decides which pods run. The StatefulSet only replaces pods that ended. */
export function buildStatefulSet(store: Store, slots: number, template: V1PodTemplateSpec): V1StatefulSet {
  const { size, storageClassName } = store.spec.storage;
  return {
    apiVersion: "apps/v1",
    kind: "StatefulSet",
    metadata: metadata(store, names.statefulSet(store), { annotations: { [sizeAnnotation]: String(size) } }),
    spec: {
      replicas: slots,
      // An apply corrects only the fields that it names. Another start would end the pods of the lowest slots.
      ordinals: { start: 0 },
      serviceName: names.peerService(store),
      podManagementPolicy: "Parallel",
      updateStrategy: { type: "OnDelete" },
      // Only the operator deletes claims.
      persistentVolumeClaimRetentionPolicy: { whenDeleted: "Retain", whenScaled: "Retain" },
      selector: { matchLabels: selectorLabels(store) },
      template,
      volumeClaimTemplates: [
        {
          apiVersion: "v1",
          kind: "PersistentVolumeClaim",
          metadata: { name: volumeName, labels: selectorLabels(store), annotations: { ...claimAnnotations } },
          spec: {
            accessModes: ["ReadWriteOnce"],
            resources: { requests: { storage: String(size) } },
            ...(storageClassName === undefined ? {} : { storageClassName }),
          },
        },
      ],
    },
  };
}

/** Pods that are not ready have a DNS name, too: members need each other to get ready (C4). */
export function buildPeerService(store: Store): V1Service {
  return {
    apiVersion: "v1",
    kind: "Service",
    metadata: metadata(store, names.peerService(store)),
    spec: {
      clusterIP: "None",
      publishNotReadyAddresses: true,
      selector: selectorLabels(store),
      ports: [
        { name: "peer", port: ports.peer, targetPort: "peer" },
        { name: "client", port: ports.client, targetPort: "client" },
        { name: "metrics", port: ports.metrics, targetPort: "metrics" },
        // `etcdctl --discovery-srv` and Patroni look for the SRV records that ports of these names get.
        {
          name: store.clientTls === "required" ? "etcd-client-ssl" : "etcd-client",
          port: etcdPort,
          targetPort: "client",
        },
      ],
    },
  };
}

export function buildClientService(store: Store): V1Service {
  const { type, labels, annotations } = store.spec.service;
  const added = {
    ...(labels === undefined ? {} : { labels }),
    ...(annotations === undefined ? {} : { annotations }),
  };
  return {
    apiVersion: "v1",
    kind: "Service",
    metadata: metadata(store, names.clientService(store), added),
    spec: {
      type,
      selector: selectorLabels(store),
      ports: [
        { name: "client", port: ports.client, targetPort: "client" },
        { name: "etcd", port: etcdPort, targetPort: "client" },
      ],
    },
  };
}

export function buildServiceAccount(store: Store): V1ServiceAccount {
  return {
    apiVersion: "v1",
    kind: "ServiceAccount",
    metadata: metadata(store, names.serviceAccount(store)),
    automountServiceAccountToken: false,
  };
}

/** Counts the pods that are marked as voters. The plan sets their number (E19). */
export function buildBudget(store: Store, minAvailable: number): V1PodDisruptionBudget {
  const mayAllGo = minAvailable === 0 && store.spec.drains.mayInterruptService;
  return {
    apiVersion: "policy/v1",
    kind: "PodDisruptionBudget",
    metadata: metadata(store, names.budget(store)),
    spec: {
      minAvailable,
      selector: { matchLabels: voterLabels(store) },
      // Voters that are not ready must not be evicted all at once: without a leader none is ready. Where every pod
      // may be evicted, a pod that is not ready would be kept forever.
      unhealthyPodEvictionPolicy: mayAllGo ? "AlwaysAllow" : "IfHealthyBudget",
    },
  };
}

/** The operator reaches all three ports. */
export function buildNetworkPolicy(store: Store, operator: OperatorPeer): V1NetworkPolicy {
  const { clients, metrics } = store.spec.networkPolicy;
  const own = { podSelector: { matchLabels: selectorLabels(store) } };
  const operatorPeer = peerOf(operator);
  const port = (number: number) => [{ protocol: "TCP", port: number }];
  const from = (peers: readonly object[] | undefined) =>
    peers === undefined ? {} : { _from: [...peers, own, operatorPeer] as never };
  const backup = store.spec.backup && { podSelector: { matchLabels: backupLabels(store) } };
  return {
    apiVersion: "networking.k8s.io/v1",
    kind: "NetworkPolicy",
    metadata: metadata(store, names.networkPolicy(store)),
    spec: {
      podSelector: { matchLabels: selectorLabels(store) },
      policyTypes: ["Ingress"],
      ingress: [
        { ports: port(ports.peer), _from: [own, operatorPeer] },
        { ports: port(ports.client), ...from(clients && [...clients, ...(backup ? [backup] : [])]) },
        { ports: port(ports.metrics), ...from(metrics) },
      ],
    },
  };
}
