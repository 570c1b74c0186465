import { createHash } from "node:crypto";
import type { V1Deployment, V1NetworkPolicy, V1PodTemplateSpec } from "../../../kube/objects.ts";
import { audienceOf, names, ownerReference, ports } from "../names.ts";
import { type OperatorPeer, peerOf } from "../operator-peer.ts";
import type { Store } from "../store.ts";
import { placeSettings } from "./place.ts";

/** Without the labels of replicas, which the Services of the store select. */
export function backupLabels({ name }: Pick<Store, "name">): Record<string, string> {
  return { "app.kubernetes.io/name": "rstore-backup", "app.kubernetes.io/instance": name };
}

/** Of the Deployment and the NetworkPolicy. */
export function backupObjectLabels(store: Pick<Store, "name">): Record<string, string> {
  return { ...backupLabels(store), "app.kubernetes.io/managed-by": "rstore-operator" };
}

function metadata(store: Store) {
  return {
    name: names.backup(store),
    namespace: store.namespace,
    labels: backupObjectLabels(store),
    ownerReferences: [ownerReference(store)],
  };
}

/**
 * Replaces the pod of a lost node after 30 s. By default Kubernetes takes five minutes, whose writes would be in no backup.
 */
const tolerations = ["not-ready", "unreachable"].map((taint) => ({
  key: `node.kubernetes.io/${taint}`,
  operator: "Exists",
  effect: "NoExecute",
  tolerationSeconds: 30,
}));

const authorityAnnotation = "rstore.dev/authority";

function hashOf(text: string): string {
  return createHash("sha256").update(text).digest("hex").slice(0, 16);
}

/** With TLS, `rstore` finds the store, its authority and a token where all pods of clients mount them. */
function identityOf(store: Store) {
  if (store.clientTls === "off") {
    const url = `http://${names.clientService(store)}.${store.namespace}.svc:${ports.client}`;
    return { env: [{ name: "RSTORE_ENDPOINTS", value: url }], volumes: [], volumeMounts: [] };
  }
  const sources = [
    { serviceAccountToken: { audience: audienceOf(store), path: "token" } },
    { configMap: { name: names.publishedAuthority(store) } },
  ];
  return {
    env: [],
    volumes: [{ name: "identity", projected: { sources } }],
    volumeMounts: [{ name: "identity", mountPath: "/var/run/rstore", readOnly: true }],
  };
}

/** The ServiceAccount of the pod that writes backups. With access control it has the role root. */
export function backupAccount(store: Store): string {
  return store.spec.backup?.serviceAccountName ?? names.serviceAccount(store);
}

/**
 * One pod that follows the store. It has the image, the nodes, the priority and the user of the replicas.
 * @param replicas the template of the replicas' pods
 * @param authority the certificate that the pod reads at its start. Another one restarts it
 * @param present supplies the authority if that is unknown. With an expired certificate, a new pod could not connect
 */
export function buildBackupDeployment(
  store: Store,
  backup: NonNullable<Store["spec"]["backup"]>,
  { spec: replicas }: V1PodTemplateSpec,
  authority?: string,
  present?: V1Deployment,
): V1Deployment {
  const authorityHash =
    authority === undefined
      ? present?.spec?.template.metadata?.annotations?.[authorityAnnotation]
      : hashOf(authority);
  const { place, env, container, volumes } = placeSettings(backup);
  const [replica] = replicas!.containers;
  const { everySeconds, fullEverySeconds, keepDays } = backup;
  const identity = identityOf(store);
  // Affinities to pods are about the places of replicas, and could leave no node for this pod.
  const nodeAffinity = replicas!.affinity?.nodeAffinity;
  return {
    apiVersion: "apps/v1",
    kind: "Deployment",
    metadata: metadata(store),
    spec: {
      replicas: 1,
      // Ends a `kubectl rollout pause`, during which the pod would keep the previous backup destination and `--keep`.
      paused: false,
      revisionHistoryLimit: 1,
      // `Recreate` waits until all old pods have ended. A pod on a lost node never ends, so backups would stop.
      strategy: { type: "RollingUpdate", rollingUpdate: { maxSurge: 0, maxUnavailable: 1 } },
      selector: { matchLabels: backupLabels(store) },
      template: {
        metadata: {
          labels: { ...store.spec.pod?.labels, ...backupLabels(store) },
          annotations: {
            "kubectl.kubernetes.io/default-container": "backup",
            ...store.spec.pod?.annotations,
            ...(authorityHash !== undefined && { [authorityAnnotation]: authorityHash }),
          },
        },
        spec: {
          serviceAccountName: backupAccount(store),
          // An identity in the cloud brings its own token.
          automountServiceAccountToken: false,
          enableServiceLinks: false,
          securityContext: replicas!.securityContext!,
          ...(replicas!.imagePullSecrets && { imagePullSecrets: replicas!.imagePullSecrets }),
          ...(replicas!.nodeSelector && { nodeSelector: replicas!.nodeSelector }),
          ...(nodeAffinity && { affinity: { nodeAffinity } }),
          ...(replicas!.priorityClassName && { priorityClassName: replicas!.priorityClassName }),
          // Kubernetes applies the first toleration that matches a taint.
          tolerations: [...tolerations, ...(replicas!.tolerations ?? [])],
          containers: [
            {
              ...container,
              volumeMounts: [...container.volumeMounts, ...identity.volumeMounts],
              name: "backup",
              image: replica!.image!,
              imagePullPolicy: replica!.imagePullPolicy!,
              command: ["rstore", "backup", "create"],
              args: [
                place,
                "--follow",
                ...["--every", `${everySeconds}s`, "--full-every", `${fullEverySeconds}s`],
                ...["--keep", `${keepDays}d`, "--status-listen", `[::]:${ports.metrics}`],
              ],
              env: [
                ...identity.env,
                // For `kubectl exec deploy/… -- rstore backup create`.
                { name: "RSTORE_BACKUP_PLACE", value: place },
                ...env,
              ],
              ports: [{ name: "metrics", containerPort: ports.metrics }],
              resources: backup.resources as never,
              readinessProbe: { httpGet: { path: "/readyz", port: "metrics" }, periodSeconds: 10 },
              securityContext: replica!.securityContext!,
              terminationMessagePolicy: "FallbackToLogsOnError",
            },
          ],
          volumes: [...volumes, ...identity.volumes],
        },
      },
    },
  };
}

/** The operator asks the pod how far the backups reach, also in a namespace that refuses connections by default. */
export function buildBackupPolicy(store: Store, operator: OperatorPeer): V1NetworkPolicy {
  const { metrics } = store.spec.networkPolicy;
  const from = metrics === undefined ? {} : { _from: [...metrics, peerOf(operator)] as never };
  return {
    apiVersion: "networking.k8s.io/v1",
    kind: "NetworkPolicy",
    metadata: metadata(store),
    spec: {
      podSelector: { matchLabels: backupLabels(store) },
      policyTypes: ["Ingress"],
      ingress: [{ ports: [{ protocol: "TCP", port: ports.metrics }], ...from }],
    },
  };
}
