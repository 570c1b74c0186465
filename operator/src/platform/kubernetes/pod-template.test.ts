import { describe, expect, it } from "vitest";
import { resourceSchema, type Schema } from "../../api/v1alpha1/custom-resource-definition.ts";
import { specSchema } from "../../api/v1alpha1/spec-schema.ts";
import type { ReplicatedStore, ReplicatedStoreSpec } from "../../api/v1alpha1/types.ts";
import type { V1Container, V1PodTemplateSpec } from "../../kube/objects.ts";
import { checkSpec } from "../process/check-spec.ts";
import { templateFrom } from "../process/template.ts";
import { memberIn } from "./names.ts";
import { buildPodTemplate } from "./pod-template.ts";
import { type Store, storeFrom } from "./store.ts";

const image = "rstore-replica:1.0.0";

function build(spec: ReplicatedStoreSpec, ofImage = image) {
  const metadata = { name: "demo", namespace: "shop", uid: "u-1" };
  const { template, hash } = buildPodTemplate(
    storeFrom({ apiVersion: "rstore.dev/v1alpha1", kind: "ReplicatedStore", metadata, spec }),
    ofImage,
  );
  const { labels, ...others } = template.metadata ?? {};
  const { "rstore.dev/template-hash": marked, ...unmarked } = labels ?? {};
  // With either hash in it, the template would differ even after an edit that does not reach the pod.
  const { "rstore.dev/template-meaning": _meaning, ...annotations } = others.annotations ?? {};
  return { hash, marked, template: { ...template, metadata: { ...others, labels: unmarked, annotations } } };
}

const edits: Readonly<Record<string, ReplicatedStoreSpec>> = {
  imagePullPolicy: { imagePullPolicy: "Always" },
  imagePullSecrets: { imagePullSecrets: [{ name: "registry" }] },
  labels: { pod: { labels: { team: "blue" } } },
  annotations: { pod: { annotations: { note: "x" } } },
  "ids that the platform chooses": { pod: { runAs: "Platform" } },
  affinity: { scheduling: { affinity: { nodeAffinity: {} } } },
  nodeSelector: { scheduling: { nodeSelector: { disk: "fast" } } },
  tolerations: { scheduling: { tolerations: [{ operator: "Exists" }] } },
  priorityClassName: { scheduling: { priorityClassName: "high" } },
  topologySpreadConstraints: { scheduling: { topologySpreadConstraints: [] } },
  resources: { resources: { requests: { cpu: "1" } } },
  "limits of resources": { resources: { limits: { memory: "1Gi" } } },
  raft: { raft: { heartbeatIntervalSeconds: 0.2, electionTimeoutSeconds: 2 } },
  "the size of the volume, by the quota": { storage: { size: "2Gi" } },
  storeQuota: { limits: { storeQuota: "100Mi" } },
  requestMax: { limits: { requestMax: "1Mi" } },
  connectionsMax: { limits: { connectionsMax: 10 } },
  clusterVersionMax: { clusterVersionMax: 2 },
  "compaction by revisions": { compaction: { keepRevisions: 10 } },
  "compaction by age": { compaction: { keepSeconds: 10 } },
  logLevel: { logLevel: "debug" },
  auditLog: { auditLog: "Keys" },
  allowedOrigins: { allowedOrigins: ["https://app.example"] },
  tracing: { tracing: { endpoint: "http://collector:4318/v1/traces" } },
  "the share that is traced": { tracing: { endpoint: "http://collector:4318", sampleRatio: 1 } },
};

/** Fields and groups of fields that do not affect pods, or have tests of their own. */
const otherFields = [
  ...[
    "replicas",
    "version",
    "image",
    "storage",
    "service",
    "paused",
    "replacement",
    "catchUpDeadlineSeconds",
  ],
  ...["networkPolicy", "tls", "access", "drains", "backup", "restoreFrom", "recover"],
];

/** The fields of the spec, and those in its groups: `replicas`, `limits.storeQuota`. */
function fieldsOf({ properties = {} }: Schema): string[] {
  return Object.entries(properties).flatMap(([name, field]) =>
    field.properties === undefined
      ? [name]
      : Object.keys(field.properties).map((inner) => `${name}.${inner}`),
  );
}

function has(spec: object, field: string): boolean {
  const [group = "", name] = field.split(".");
  const value = (spec as Record<string, object | undefined>)[group];
  return value !== undefined && (name === undefined || name in value);
}

describe("the hash of the pod template", () => {
  const plain = build({});

  it("is tested with every field of the spec that affects pods, so that an edit of it is not ignored", () => {
    const untested = fieldsOf(resourceSchema().properties.spec)
      .filter((field) => !otherFields.includes(field.split(".")[0]!))
      .filter((field) => !Object.values(edits).some((spec) => has(spec, field)));
    expect(untested, "add each to `edits`, or to `otherFields`").toEqual([]);
  });

  it("is a label of the template", () => expect(plain.marked).toBe(plain.hash));

  it.each(Object.entries(edits))("changes with %s", (_, spec) => {
    const edited = build(spec);
    expect(edited.template, "it shows in the pod").not.toEqual(plain.template);
    expect(edited.hash).not.toBe(plain.hash);
  });

  it("changes with TLS between members, whose certificate is mounted", () => {
    const metadata = { name: "demo", namespace: "shop", uid: "u-1" };
    const store = storeFrom({
      apiVersion: "rstore.dev/v1alpha1",
      kind: "ReplicatedStore",
      metadata,
      spec: {},
    });
    const built = (["off", "optional", "required"] as const).map((memberTls) =>
      buildPodTemplate({ ...store, memberTls }, image),
    );
    expect(new Set(built.map(({ hash }) => hash)).size).toBe(3);
    expect(built[0]?.hash).toBe(plain.hash);
    const { containers, volumes } = built[2]!.template.spec!;
    expect(volumes).toEqual([{ name: "member-tls", secret: { secretName: "demo-member-tls" } }]);
    const folder = containers[0]?.volumeMounts?.find(({ name }) => name === "member-tls")?.mountPath;
    expect(containers[0]?.env).toContainEqual({
      name: "RSTORE_PEER_TLS_CERT_FILE",
      value: `${folder}/tls.crt`,
    });
  });

  it("changes with the image", () => {
    expect(build({}, "rstore-replica:1.0.1").hash).not.toBe(plain.hash);
  });

  it("does not change with fields that do not affect pods", () => {
    const edited = build({
      replicas: 5,
      paused: true,
      catchUpDeadlineSeconds: 7,
      replacement: { mode: "Manual" },
    });
    expect(edited.hash).toBe(plain.hash);
  });

  it("does not change with the spelling of a quantity", () => {
    const metadata = { name: "demo", namespace: "shop", uid: "u-1" };
    const of = (requests: object, current?: V1PodTemplateSpec) => {
      const spec = { resources: { requests } } as ReplicatedStoreSpec;
      const resource = {
        apiVersion: "rstore.dev/v1alpha1",
        kind: "ReplicatedStore",
        metadata,
        spec,
      } as const;
      return buildPodTemplate(storeFrom(resource), image, current);
    };
    const before = of({ cpu: "100m", memory: "1Gi" });
    expect(of({ cpu: 0.1, memory: "1024Mi" }, before.template).hash).toBe(before.hash);
    expect(of({ cpu: "0.1", memory: 1_073_741_824 }, before.template).hash).toBe(before.hash);
    expect(of({ cpu: 0.2, memory: "1Gi" }, before.template).hash).not.toBe(before.hash);
  });

  // Another hash would restart the pods of every store when the operator is upgraded.
  it("is the same as in earlier versions (E15)", () => {
    expect(plain.hash).toBe("c6a97af9634657bb");
    expect(build({ ...edits.resources, ...edits.tolerations, ...edits.compaction }).hash).toBe(
      "1dd3782fecc339a8",
    );
  });
});

it("local processes follow each edit that affects pods, or `local up` names its field as ignored", () => {
  const plain = templateFrom(specSchema.parse({}));
  const forgotten = Object.entries(edits).flatMap(([name, spec]) => {
    const file = checkSpec({ ...spec });
    const isHandled =
      file.kind === "valid" && (file.unused.length > 0 || templateFrom(file.spec).hash !== plain.hash);
    return isHandled ? [] : [name];
  });
  expect(forgotten, "add each to process/template.ts, or to `unusedFields` in process/check-spec.ts").toEqual(
    [],
  );
});

it("a pod has no emptyDir, since kubectl drain would require --delete-emptydir-data", () => {
  const { volumes = [], containers } = build({}).template.spec!;
  expect(volumes).toEqual([]);
  expect(containers[0]?.volumeMounts?.map(({ name }) => name)).toEqual(["data"]);
});

it("the replica and `rstore` within the pod find the certificates of the ports with TLS", () => {
  const metadata = { name: "demo", namespace: "shop", uid: "u-1" };
  const of = (clientTls: Store["clientTls"], spec: ReplicatedStoreSpec = {}) => {
    const resource = { apiVersion: "rstore.dev/v1alpha1", kind: "ReplicatedStore", metadata, spec } as const;
    const { template, hash } = buildPodTemplate({ ...storeFrom(resource), clientTls }, image);
    const { containers, volumes } = template.spec!;
    const [{ env = [], volumeMounts = [] }] = containers as [V1Container];
    const settings = Object.fromEntries(env.map(({ name, value }) => [name, value]));
    return { hash, settings, volumes, mount: volumeMounts[1]?.mountPath };
  };
  const secure = of("required");
  expect(secure.volumes).toEqual([{ name: "server-tls", secret: { secretName: "demo-server-tls" } }]);
  expect(secure.settings).toMatchObject({
    RSTORE_CLIENT_TLS: "required",
    RSTORE_CLIENT_TLS_CERT_FILE: `${secure.mount}/tls.crt`,
    RSTORE_CLIENT_TLS_KEY_FILE: `${secure.mount}/tls.key`,
    RSTORE_CA_FILE: `${secure.mount}/ca.crt`,
    RSTORE_ENDPOINTS: "https://localhost:4001",
    RSTORE_CLIENT_ADVERTISE: "https://$(RSTORE_NAME).demo-peers.shop.svc:4001",
  });
  const own = of("required", { tls: { serverCertificate: { secretName: "mine" } } });
  expect(own.volumes?.[0]?.secret?.secretName).toBe("mine");
  expect(new Set([of("off"), of("optional"), secure, own].map(({ hash }) => hash)).size).toBe(4);
});

it("probes and Prometheus call a metrics port with TLS by https, with the certificate of the client port", () => {
  const metadata = { name: "demo", namespace: "shop", uid: "u-1" };
  const resource = {
    apiVersion: "rstore.dev/v1alpha1",
    kind: "ReplicatedStore",
    metadata,
    spec: {},
  } as const;
  const built = buildPodTemplate(
    { ...storeFrom(resource), clientTls: "optional", metricsTls: "required" },
    image,
  );
  const [container] = built.template.spec!.containers;
  expect(built.template.spec!.volumes).toHaveLength(1);
  expect(container?.volumeMounts).toHaveLength(2);
  for (const probe of ["startupProbe", "livenessProbe", "readinessProbe"] as const)
    expect(container?.[probe]?.httpGet?.scheme).toBe("HTTPS");
  expect(built.template.metadata?.annotations?.["rstore.dev/metrics-scheme"]).toBe("https");
  expect(container?.env).toContainEqual({ name: "RSTORE_METRICS_TLS", value: "required" });
});

it("only users read metrics if spec.access says so, and if the port has TLS for their passwords", () => {
  const metadata = { name: "demo", namespace: "shop", uid: "u-1" };
  const of = (access: ReplicatedStoreSpec["access"], metricsTls: "off" | "optional") => {
    const resource = {
      apiVersion: "rstore.dev/v1alpha1",
      kind: "ReplicatedStore",
      metadata,
      spec: { access },
    };
    const store = { ...storeFrom(resource as ReplicatedStore), metricsTls };
    const { template, hash } = buildPodTemplate(store, image);
    const { env = [] } = template.spec!.containers[0]!;
    return { hash, value: env.find(({ name }) => name === "RSTORE_METRICS_ACCESS")?.value };
  };
  const closed = of({ metrics: "Users" }, "optional");
  expect(closed.value).toBe("users");
  const open = of({}, "optional");
  expect(open.value).toBeUndefined();
  expect(closed.hash).not.toBe(open.hash);
  expect(of({ enabled: false, metrics: "Users" }, "optional")).toEqual(open);
  // Without TLS, and so with replicas of 0.1.0, which don't know the setting.
  expect(of({ metrics: "Users" }, "off")).toEqual(of({}, "off"));
});

it("user, group and fsGroup are left to the platform if the store or the operator says so (OpenShift)", () => {
  const metadata = { name: "demo", namespace: "shop", uid: "u-1" };
  const contextOf = (spec: ReplicatedStoreSpec, ofOperator?: "Platform") => {
    const resource = { apiVersion: "rstore.dev/v1alpha1", kind: "ReplicatedStore", metadata, spec } as const;
    return buildPodTemplate(storeFrom(resource, ofOperator), image).template.spec?.securityContext;
  };
  const ids = { runAsUser: 65_532, runAsGroup: 65_532, fsGroup: 65_532 };
  const others = {
    runAsNonRoot: true,
    fsGroupChangePolicy: "OnRootMismatch",
    seccompProfile: { type: "RuntimeDefault" },
  };
  expect(contextOf({})).toEqual({ ...others, ...ids });
  expect(contextOf({ pod: { runAs: "Platform" } })).toEqual(others);
  expect(contextOf({}, "Platform")).toEqual(others);
  expect(contextOf({ pod: { runAs: "Fixed" } }, "Platform")).toEqual({ ...others, ...ids });
});

it("a replica has the name that the operator expects in its slot, or it would count as a stranger (E5)", () => {
  const { env = [] } = build({}).template.spec!.containers[0]!;
  const told = (name: string) => env.find((variable) => variable.name === name);
  const expected = memberIn({ name: "demo", namespace: "shop" }, 2);
  expect(told("RSTORE_NAME")?.valueFrom?.fieldRef?.fieldPath).toBe("metadata.name");
  expect(told("RSTORE_PEER_ADVERTISE")?.value?.replace("$(RSTORE_NAME)", "demo-2")).toBe(expected.peerUrl);
  expect(expected.name).toBe("demo-2");
});

it.each([
  "http://collector:4318:v1/traces",
  "http://collector:43180000",
  "http://<collector>",
  "http://:4318",
])("the tracing endpoint %s, with which no replica would start, does not reach the pods", (endpoint) => {
  expect(build({ tracing: { endpoint, sampleRatio: 1 } })).toEqual(build({}));
});

it("a tracing endpoint with a variable, which Kubernetes replaces, reaches the pods", () => {
  const endpoint = "http://[$(HOST_IP)]:4318/v1/traces";
  expect(JSON.stringify(build({ tracing: { endpoint, sampleRatio: 1 } }))).toContain(endpoint);
});
