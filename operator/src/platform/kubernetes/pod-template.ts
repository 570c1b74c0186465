import { createHash } from "node:crypto";
import { bytesOf, isQuantity, numberOf } from "../../api/v1alpha1/quantity.ts";
import type { V1Container, V1EnvVar, V1PodTemplateSpec } from "../../kube/objects.ts";
import { originsSetting } from "../origins-setting.ts";
import { hasInvalidPodEndpoint } from "../tracing-endpoint.ts";
import {
  memberUrls,
  names,
  objectLabels,
  ports,
  selectorLabels,
  templateHashLabel,
  volumeName,
} from "./names.ts";
import { tlsMounts, tlsSettings, tlsVolumes } from "./pod-tls.ts";
import { restartAnnotation } from "./restart-request.ts";
import type { Store } from "./store.ts";

const dataFolder = "/var/lib/rstore";
const user = 65_532;

/** One hour, for the recovery of a large store or the transfer of a snapshot. */
const startupPeriodSeconds = 5;
const startupFailures = 720;
/** Enough to hand over leadership and write everything to disk. */
const terminationGraceSeconds = 60;

/**
 * Builds the template of the pods and its hash. The hash covers the spec and the resolved image, but nothing that
 * this version of the operator adds itself: an upgraded operator must compute the same hash (E15). Pods take on such
 * additions when they are replaced for another reason. If that can't wait, raise `templateVersion`, which restarts
 * the pods of every store.
 * @param restart the latest restart request, which is noted on new pods
 */
export function buildPodTemplate(
  store: Store,
  image: string,
  current?: V1PodTemplateSpec,
  restart?: string,
): { template: V1PodTemplateSpec; hash: string } {
  const template = unmarkedTemplate(store, image);
  const asked = askedOfPods(store, image);
  const meaning = hashOf({ ...asked, resources: valuesOf(store.spec.resources) });
  const { labels: before, annotations: marks } = current?.metadata ?? {};
  const isSame = marks?.[meaningAnnotation] === meaning;
  const hash = (isSame ? before?.[templateHashLabel] : undefined) ?? hashOf(asked);
  const labels = { ...template.metadata?.labels, [templateHashLabel]: hash };
  const restarted = restart === undefined ? {} : { [restartAnnotation]: restart };
  const annotations = { ...template.metadata?.annotations, [meaningAnnotation]: meaning, ...restarted };
  return { template: { ...template, metadata: { ...template.metadata, labels, annotations } }, hash };
}

/**
 * A second hash, with quantities as numbers: replacing `1Gi` by `1024Mi` must not restart pods. The first hash has
 * quantities as they are written, and can't change any more.
 */
const meaningAnnotation = "rstore.dev/template-meaning";

function valuesOf(resources: Store["spec"]["resources"]): object {
  // The API server refuses an invalid quantity and names the field.
  const plain = (amount: string) => (isQuantity(amount) ? numberOf(amount).toPrecision(12) : amount);
  return Object.fromEntries(
    Object.entries(resources ?? {}).map(([kind, amounts]) => [
      kind,
      Object.fromEntries(Object.entries(amounts ?? {}).map(([name, amount]) => [name, plain(`${amount}`)])),
    ]),
  );
}

function unmarkedTemplate(store: Store, image: string): V1PodTemplateSpec {
  const { spec } = store;
  const { scheduling } = spec;
  return {
    metadata: {
      labels: { ...spec.pod?.labels, ...objectLabels(store) },
      annotations: {
        "kubectl.kubernetes.io/default-container": "replica",
        // For the chart's PodMonitor.
        ...(store.metricsTls === "required" && { "rstore.dev/metrics-scheme": "https" }),
        ...spec.pod?.annotations,
      },
    },
    spec: {
      serviceAccountName: names.serviceAccount(store),
      automountServiceAccountToken: false,
      enableServiceLinks: false,
      terminationGracePeriodSeconds: terminationGraceSeconds,
      securityContext: {
        runAsNonRoot: true,
        // OpenShift allows only ids from the range of the namespace.
        ...(store.runAs === "Fixed" ? { runAsUser: user, runAsGroup: user, fsGroup: user } : {}),
        fsGroupChangePolicy: "OnRootMismatch",
        seccompProfile: { type: "RuntimeDefault" },
      },
      ...optional(
        "imagePullSecrets",
        spec.imagePullSecrets?.map(({ name }) => ({ name })),
      ),
      ...optional("affinity", scheduling.affinity as never),
      ...optional("nodeSelector", scheduling.nodeSelector),
      ...optional("tolerations", scheduling.tolerations as never),
      ...optional("priorityClassName", scheduling.priorityClassName),
      topologySpreadConstraints:
        (scheduling.topologySpreadConstraints as never) ?? spreadOverNodesAndZones(store),
      containers: [replicaContainer(store, image)],
      ...optional("volumes", tlsVolumes(store)),
    },
  };
}

/** The fields of the spec that affect pods. */
function askedOfPods(store: Store, image: string): object {
  const { spec, runAs, memberTls, clientTls, metricsTls } = store;
  const { affinity, nodeSelector, tolerations, priorityClassName, topologySpreadConstraints } =
    spec.scheduling;
  return {
    image,
    imagePullPolicy: spec.imagePullPolicy,
    imagePullSecrets: spec.imagePullSecrets,
    labels: spec.pod?.labels,
    annotations: spec.pod?.annotations,
    // Absent for the default, so that hashes of older versions stay valid.
    runAs: runAs === "Fixed" ? undefined : runAs,
    memberTls: memberTls === "off" ? undefined : memberTls,
    clientTls: clientTls === "off" ? undefined : clientTls,
    metricsTls: metricsTls === "off" ? undefined : metricsTls,
    metricsAccess: metricsAccess(store),
    serverSecretName:
      clientTls === "off" && metricsTls === "off" ? undefined : spec.tls.serverCertificate?.secretName,
    affinity,
    nodeSelector,
    tolerations,
    priorityClassName,
    topologySpreadConstraints,
    resources: spec.resources,
    settings: settingsOf(spec),
  };
}

/**
 * The replica's setting; undefined: everybody may read metrics. Without TLS, passwords and tokens could be read on the way, and
 * replicas of 0.1.0 know neither.
 */
function metricsAccess({ spec: { access }, metricsTls }: Store): "users" | undefined {
  const isForUsers = access?.enabled === true && access.metrics === "Users";
  return isForUsers && metricsTls !== "off" ? "users" : undefined;
}

function optional<K extends string, V>(key: K, value: V | undefined): { [key in K]?: V } {
  return value === undefined ? {} : ({ [key]: value } as { [key in K]: V });
}

function spreadOverNodesAndZones(store: Store) {
  return ["kubernetes.io/hostname", "topology.kubernetes.io/zone"].map((topologyKey) => ({
    maxSkew: 1,
    topologyKey,
    whenUnsatisfiable: "ScheduleAnyway",
    // Nodes that take no pods must not count as free.
    nodeTaintsPolicy: "Honor",
    labelSelector: { matchLabels: selectorLabels(store) },
  }));
}

function replicaContainer(store: Store, image: string): V1Container {
  const { resources, imagePullPolicy } = store.spec;
  const scheme = store.metricsTls === "required" ? { scheme: "HTTPS" } : {};
  const probe = (path: string) => ({ httpGet: { path, port: "metrics", ...scheme } });
  return {
    name: "replica",
    image,
    imagePullPolicy,
    env: environment(store),
    ports: [
      { name: "client", containerPort: ports.client },
      { name: "peer", containerPort: ports.peer },
      { name: "metrics", containerPort: ports.metrics },
    ],
    ...(resources === undefined ? {} : { resources: resources as never }),
    // The replica listens only after the recovery of its disk, and must not be killed before.
    startupProbe: {
      ...probe("/livez"),
      periodSeconds: startupPeriodSeconds,
      failureThreshold: startupFailures,
    },
    livenessProbe: { ...probe("/livez"), periodSeconds: 10, timeoutSeconds: 5, failureThreshold: 6 },
    readinessProbe: { ...probe("/readyz"), periodSeconds: 2, timeoutSeconds: 2, failureThreshold: 2 },
    securityContext: {
      allowPrivilegeEscalation: false,
      readOnlyRootFilesystem: true,
      runAsNonRoot: true,
      capabilities: { drop: ["ALL"] },
      seccompProfile: { type: "RuntimeDefault" },
    },
    terminationMessagePolicy: "FallbackToLogsOnError",
    // No emptyDir, not even for /tmp: `kubectl drain` refuses to evict pods with one.
    volumeMounts: [{ name: volumeName, mountPath: dataFolder }, ...tlsMounts(store)],
  };
}

/** Settings of the replica are environment variables, so that a change of them is a rolling change. */
function environment(store: Store): V1EnvVar[] {
  const { peerUrl, clientUrl } = memberUrls(store, "$(RSTORE_NAME)");
  const settings: Settings = {
    RSTORE_DATA_DIR: `${dataFolder}/data`,
    RSTORE_LOG_FORMAT: "json",
    RSTORE_CLIENT_LISTEN: `0.0.0.0:${ports.client}`,
    RSTORE_PEER_LISTEN: `0.0.0.0:${ports.peer}`,
    RSTORE_METRICS_LISTEN: `0.0.0.0:${ports.metrics}`,
    // The listen addresses are not [::]: an older image without this setting could not listen where IPv6 is off.
    RSTORE_LISTEN_DUAL_STACK: "true",
    RSTORE_CLIENT_ADVERTISE: clientUrl,
    RSTORE_PEER_ADVERTISE: peerUrl,
    ...tlsSettings(store),
    RSTORE_METRICS_ACCESS: metricsAccess(store),
    ...settingsOf(store.spec),
  };
  const set = Object.entries(settings).filter(([, value]) => value !== undefined);
  return [
    // First, since other variables refer to it.
    { name: "RSTORE_NAME", valueFrom: { fieldRef: { apiVersion: "v1", fieldPath: "metadata.name" } } },
    ...set.map(([name, value]) => ({ name, value: String(value) })),
  ];
}

type Settings = Readonly<Record<string, string | number | undefined>>;

function settingsOf(spec: Store["spec"]): Settings {
  const { raft, limits, compaction, storage, logLevel, auditLog, clusterVersionMax } = spec;
  const tracing = hasInvalidPodEndpoint(spec.tracing) ? undefined : spec.tracing;
  return {
    RSTORE_CLUSTER_VERSION_MAX: clusterVersionMax,
    RSTORE_HEARTBEAT_INTERVAL_MS: Math.round(raft.heartbeatIntervalSeconds * 1000),
    RSTORE_ELECTION_TIMEOUT_MS: Math.round(raft.electionTimeoutSeconds * 1000),
    [quotaVariable]: quotaBytes({ limits, storage }),
    RSTORE_REQUEST_MAX_BYTES: limits.requestMax === undefined ? undefined : bytesOf(limits.requestMax),
    RSTORE_CONNECTIONS_MAX: limits.connectionsMax,
    RSTORE_COMPACTION_KEEP_REVISIONS: compaction?.keepRevisions,
    RSTORE_COMPACTION_KEEP_SECONDS: compaction?.keepSeconds,
    RSTORE_LOG_LEVEL: logLevel,
    RSTORE_AUDIT_LOG: auditLog?.toLowerCase(),
    RSTORE_ALLOWED_ORIGINS: originsSetting(spec.allowedOrigins),
    RSTORE_TRACE_ENDPOINT: tracing?.endpoint,
    RSTORE_TRACE_SAMPLE_RATIO: tracing?.sampleRatio,
  };
}

export const quotaVariable = "RSTORE_QUOTA_BYTES";

/** The quota of the spec, or else the highest default, which stores of 0.1.0 have. New ones get less (store-quota.ts). */
export function quotaBytes({ limits, storage }: Pick<Store["spec"], "limits" | "storage">): number {
  const { storeQuota } = limits;
  return storeQuota === undefined ? Math.floor(bytesOf(storage.size) / 2) : bytesOf(storeQuota);
}

/** Raised to restart the pods of all stores. */
const templateVersion = 1;

function hashOf(asked: object): string {
  const text = `${templateVersion}\n${canonical(asked)}`;
  return createHash("sha256").update(text).digest("hex").slice(0, 16);
}

/** JSON with sorted keys. */
function canonical(value: unknown): string {
  if (Array.isArray(value)) return `[${value.map(canonical).join(",")}]`;
  if (typeof value !== "object" || value === null) return JSON.stringify(value) ?? "null";
  const entries = Object.entries(value).filter(([, inner]) => inner !== undefined);
  const sorted = entries.sort(([a], [b]) => (a < b ? -1 : 1));
  return `{${sorted.map(([key, inner]) => `${JSON.stringify(key)}:${canonical(inner)}`).join(",")}}`;
}
