import { createServer, type Server } from "node:http";
import { afterEach, beforeEach, expect, it } from "vitest";
import { FakeKubeClient } from "../../../../testing/fake-kube-client.ts";
import type { ReplicatedStore } from "../../../api/v1alpha1/types.ts";
import { KubeError } from "../../../kube/kube-error.ts";
import type { V1Deployment, V1NetworkPolicy } from "../../../kube/objects.ts";
import { AppliedObjects } from "../applied-objects.ts";
import { buildNetworkPolicy } from "../build-objects.ts";
import { buildPodTemplate } from "../pod-template.ts";
import { StatusWriter } from "../status-writer.ts";
import { storeFrom } from "../store.ts";
import { buildBackupDeployment } from "./build-backup.ts";
import { type BackupMemory, backupStatus, keepBackup } from "./keep-backup.ts";

const startMs = Date.parse("2026-01-01T00:00:00Z");
const backup = { s3: { url: "s3://b/demo" }, secretName: "keys" };
const operator = { namespace: "rstore-system", podLabels: { app: "operator" } };
const deployment = "Deployment shop/demo-backup";
const ip = `127.${Math.floor(64 + Math.random() * 128)}.${Math.floor(Math.random() * 256)}.9`;

let client: FakeKubeClient;
let applied: AppliedObjects;
let resource: ReplicatedStore;
let server: Server | undefined;
let calls: string[];
beforeEach(async () => {
  client = new FakeKubeClient();
  applied = new AppliedObjects();
  calls = [];
  const created = await client.create({
    apiVersion: "rstore.dev/v1alpha1",
    kind: "ReplicatedStore",
    metadata: { name: "demo", namespace: "shop", uid: "u-1" },
    status: { clusterId: "c1" },
  } as never);
  resource = created as never;
  client.before = (call, name) => void calls.push(`${call} ${name}`);
});
afterEach(async () => {
  server?.closeAllConnections();
  await new Promise((resolve) => (server === undefined ? resolve(undefined) : server.close(resolve)));
  server = undefined;
});

async function keep(
  spec: ReplicatedStore["spec"],
  seconds: number,
  memory?: BackupMemory,
  isResting = false,
  authority?: string,
) {
  const store = storeFrom({ ...resource, spec });
  const status = new StatusWriter(client, resource);
  const { template } = buildPodTemplate(store, "rstore-replica:1");
  const nowMs = startMs + seconds * 1000;
  const parts = {
    client,
    store,
    operator,
    applied,
    status,
    template,
    authority,
    isResting,
    nowMs,
    assertMayAct: () => {},
  };
  const kept = await keepBackup(parts, memory);
  resource = status.resource;
  return kept;
}

function answer(report: object): Promise<void> {
  server = createServer((_request, response) => response.end(JSON.stringify(report)));
  return new Promise((resolve) => server!.listen(4201, ip, () => resolve()));
}

async function runPod(
  status: object = {},
  name = "demo-backup-x",
  image = "rstore-replica:1",
): Promise<void> {
  const labels = { "app.kubernetes.io/name": "rstore-backup", "app.kubernetes.io/instance": "demo" };
  const metadata = { name, namespace: "shop", labels };
  const spec = { containers: [{ name: "backup", image }] };
  await client.create({
    apiVersion: "v1",
    kind: "Pod",
    metadata,
    spec,
    status: { podIP: ip, ...status },
  } as never);
}

it("the pod leaves a lost node after 30 s, also if the replicas tolerate it for ever", () => {
  const forEver = { key: "node.kubernetes.io/unreachable", operator: "Exists", effect: "NoExecute" } as const;
  const store = storeFrom({ ...resource, spec: { backup, scheduling: { tolerations: [forEver] } } });
  const { template } = buildPodTemplate(store, "rstore-replica:1");
  const { tolerations } = buildBackupDeployment(store, store.spec.backup!, template).spec!.template.spec!;
  expect(tolerations!.find(({ key }) => key === forEver.key)).toEqual({ ...forEver, tolerationSeconds: 30 });
  expect(tolerations).toContainEqual(forEver);
});

it("the pod has the nodes and the priority of the replicas, but not their affinity to pods", () => {
  const matchExpressions = [{ key: "pool", operator: "In", values: ["stores"] }];
  const nodeAffinity = {
    requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms: [{ matchExpressions }] },
  };
  const apart = { topologyKey: "kubernetes.io/hostname", labelSelector: {} };
  const podAntiAffinity = { requiredDuringSchedulingIgnoredDuringExecution: [apart] };
  const nodeSelector = { disk: "fast" };
  const scheduling = { affinity: { nodeAffinity, podAntiAffinity }, nodeSelector, priorityClassName: "high" };
  const store = storeFrom({ ...resource, spec: { backup, scheduling } as never });
  const { template } = buildPodTemplate(store, "rstore-replica:1");
  const { spec } = buildBackupDeployment(store, store.spec.backup!, template).spec!.template;
  expect(spec!.affinity).toEqual({ nodeAffinity });
  expect(spec!.nodeSelector).toEqual(nodeSelector);
  expect(spec!.priorityClassName).toBe("high");
});

it("the pod for backups has the security context of the replicas", () => {
  const store = storeFrom({ ...resource, spec: { backup } });
  const { template } = buildPodTemplate(store, "rstore-replica:1");
  const { spec } = buildBackupDeployment(store, store.spec.backup!, template).spec!.template;
  expect(spec!.securityContext).toEqual({ ...template.spec!.securityContext, runAsNonRoot: true });
  expect(spec!.containers[0]!.securityContext).toEqual({
    ...template.spec!.containers[0]!.securityContext,
    allowPrivilegeEscalation: false,
  });
});

it("the pod pulls its image with the secrets and the policy of the replicas", () => {
  const imagePullSecrets = [{ name: "registry" }];
  const store = storeFrom({ ...resource, spec: { backup, imagePullSecrets, imagePullPolicy: "Always" } });
  const { template } = buildPodTemplate(store, "rstore-replica:1");
  const { spec } = buildBackupDeployment(store, store.spec.backup!, template).spec!.template;
  expect(spec).toMatchObject({ imagePullSecrets, containers: [{ imagePullPolicy: "Always" }] });
});

it("kubectl enters the container for backups, also if a sidecar is injected before it", () => {
  const store = storeFrom({ ...resource, spec: { backup } });
  const { template } = buildPodTemplate(store, "rstore-replica:1");
  const { metadata, spec } = buildBackupDeployment(store, store.spec.backup!, template).spec!.template;
  expect(metadata!.annotations!["kubectl.kubernetes.io/default-container"]).toBe(spec!.containers[0]!.name);
});

it("ends a kubectl rollout pause, during which the pod would keep the previous backup destination", () => {
  const store = storeFrom({ ...resource, spec: { backup } });
  const { template } = buildPodTemplate(store, "rstore-replica:1");
  expect(buildBackupDeployment(store, store.spec.backup!, template).spec!.paused).toBe(false);
});

it("a changed pod does not wait for an old one, which never ends on a lost node", () => {
  const store = storeFrom({ ...resource, spec: { backup } });
  const { template } = buildPodTemplate(store, "rstore-replica:1");
  expect(buildBackupDeployment(store, store.spec.backup!, template).spec!.strategy).toEqual({
    type: "RollingUpdate",
    rollingUpdate: { maxSurge: 0, maxUnavailable: 1 },
  });
});

it("the pod calls a store with TLS by a token, and restarts when the authority changes", () => {
  const store = { ...storeFrom({ ...resource, spec: { backup } }), clientTls: "required" } as const;
  const { template } = buildPodTemplate(store, "rstore-replica:1");
  const podWith = (authority: string) =>
    buildBackupDeployment(store, store.spec.backup!, template, authority).spec!.template;
  const { spec, metadata } = podWith("one");
  expect(spec!.containers[0]!.env!.map(({ name }) => name)).not.toContain("RSTORE_ENDPOINTS");
  expect(spec!.containers[0]!.volumeMounts).toContainEqual(
    expect.objectContaining({ mountPath: "/var/run/rstore" }),
  );
  const sources = spec!.volumes!.flatMap(({ projected }) => projected?.sources ?? []);
  expect(sources).toContainEqual({ serviceAccountToken: { audience: "demo.shop", path: "token" } });
  expect(podWith("one").metadata).toEqual(metadata);
  expect(podWith("two").metadata).not.toEqual(metadata);
});

it("a restarted operator that does not know the authority leaves the pod running", async () => {
  const podAfterRestart = async (authority?: string) => {
    applied = new AppliedObjects();
    await keep({ backup }, 0, undefined, false, authority);
    return structuredClone((client.objects.get(deployment) as V1Deployment).spec!.template);
  };
  const pod = await podAfterRestart("one");
  expect(await podAfterRestart()).toEqual(pod);
  expect(await podAfterRestart("two")).not.toEqual(pod);
});

it("creates the backup pod without reading its Secret, and removes it with spec.backup", async () => {
  await keep({ backup }, 0);
  const { spec } = client.objects.get(deployment) as V1Deployment;
  const [container] = spec!.template.spec!.containers;
  expect(container!.args?.join(" ")).toMatch(
    "s3://b/demo --follow --every 10s --full-every 86400s --keep 30d",
  );
  expect(container!.env).toContainEqual({ name: "RSTORE_ENDPOINTS", value: "http://demo.shop.svc:4001" });
  expect(container!.envFrom).toEqual([{ secretRef: { name: "keys" } }]);
  expect(calls.join()).not.toContain("read keys");
  expect(resource.status?.backup).toEqual({});

  await keep({ paused: true }, 1);
  expect(client.objects.has(deployment)).toBe(true);
  await keep({}, 1);
  expect([...client.objects.keys()]).toEqual(["ReplicatedStore shop/demo"]);
  expect(resource.status).toEqual({ clusterId: "c1" });
});

it("the NetworkPolicy admits the backup pod when it limits clients", () => {
  const spec = { backup, networkPolicy: { clients: [{ podSelector: { matchLabels: { app: "web" } } }] } };
  const { spec: policy } = buildNetworkPolicy(storeFrom({ ...resource, spec }), operator) as V1NetworkPolicy;
  expect(JSON.stringify(policy?.ingress?.[1])).toContain("rstore-backup");
});

it("removes its NetworkPolicy when policies are switched off, and leaves that of others alone", async () => {
  const spec = { backup, networkPolicy: { enabled: false } };
  await keep({ backup }, 0);
  await keep(spec, 1);
  expect([...client.objects.keys()]).toEqual(["ReplicatedStore shop/demo", deployment]);
  const metadata = { name: "demo-backup", namespace: "shop" };
  await client.create({ apiVersion: "networking.k8s.io/v1", kind: "NetworkPolicy", metadata });
  expect((await keep(spec, 2)).findings).toEqual([]);
  expect(client.objects.has("NetworkPolicy shop/demo-backup")).toBe(true);
});

it.each(["Failed", "Succeeded"])("ignores an evicted pod that stays in the phase %s", async (phase) => {
  const ended = { name: "backup", state: { terminated: { exitCode: 137 } }, restartCount: 1 };
  await runPod({ phase, podIP: ip.replace(/9$/, "8"), containerStatuses: [ended] }, "demo-backup-a");
  await runPod({ phase: "Running" });
  const report = { newestTime: "2026-01-01T00:00:00.000Z" };
  await answer(report);
  const { memory, findings } = await keep({ backup }, 0);
  expect(findings).toEqual([]);
  expect(backupStatus({}, memory)).toEqual(report);
});

it.each([
  { clusterId: "c2", newestTime: "2026-01-01T00:01:00.000Z" },
  { problem: "the bucket of another store is gone" },
])("does not report the backups of another store, whose pod now has the address: %j", async (other) => {
  const state = { waiting: { reason: "ImagePullBackOff" } };
  await runPod({ podIP: undefined, containerStatuses: [{ name: "backup", state }] });
  await answer(other);
  const report = { newestTime: "2026-01-01T00:00:00.000Z" };
  const { memory } = await keep({ backup }, 0, { sinceMs: startMs, ip, report });
  const { findings } = await keep({ backup }, 60, memory);
  expect(backupStatus({}, memory)).toEqual(report);
  expect(findings).toMatchObject([
    { reason: "BackupLate", message: expect.stringContaining("does not run") },
  ]);
});

it("reports the problem of a pod whose last backup is of the cluster before a recovery, but not its times", async () => {
  await runPod();
  await answer({ clusterId: "c0", newestTime: "2026-01-01T00:00:00.000Z", problem: "access denied" });
  const { memory } = await keep({ backup }, 0);
  expect((await keep({ backup }, 60, memory)).findings[0]?.message).toBe(
    "there is no backup yet: access denied",
  );
});

it("reports how far the backups reach, and reads nothing from the API server while the pod answers", async () => {
  const report = { newestTime: "2026-01-01T00:00:00.000Z", oldestTime: "2025-12-01T00:00:00.000Z" };
  await answer(report);
  await runPod();
  const { memory, findings } = await keep({ backup }, 0);
  expect(findings).toEqual([]);
  expect(backupStatus({}, memory)).toEqual(report);
  calls.length = 0;
  await keep({ backup }, 299, memory, true);
  expect(calls).toEqual([]);
  await keep({ backup }, 300, memory, true);
  expect(calls).toContain("read demo-backup");
});

it("the pod of a store at rest restarts as soon as the authority changes", async () => {
  await answer({ newestTime: "2026-01-01T00:00:00.000Z" });
  await runPod();
  const pod = () => structuredClone((client.objects.get(deployment) as V1Deployment).spec!.template);
  const { memory } = await keep({ backup }, 0, undefined, false, "one");
  const before = pod();
  await keep({ backup }, 1, memory, true, "two");
  expect(pod()).not.toEqual(before);
  calls.length = 0;
  await keep({ backup }, 2, memory, true, "two");
  expect(calls).toEqual([]);
});

it("reports BackupLate with its reason after 15 minutes and two intervals", async () => {
  const { memory } = await keep({ backup }, 0);
  expect((await keep({ backup }, 900, memory)).findings).toEqual([]);
  const late = await keep({ backup }, 1000, memory);
  expect(late.findings[0]?.message).toBe("there is no backup yet: its pod does not answer");
  await answer({ newestTime: "2026-01-01T00:10:00.000Z", problem: "the bucket is gone" });
  await runPod();
  expect((await keep({ backup }, 1000, memory)).findings).toEqual([]);
  const [finding] = (await keep({ backup }, 2000, memory)).findings;
  expect(finding?.message).toBe("the last good backup is of 2026-01-01T00:10:00.000Z: the bucket is gone");
});

it("says at once why the pod of a new backup can't run, and has patience once there is a backup", async () => {
  const said = "rstore: can't list s3://b/demo: the region is wrong";
  const ended = { terminated: { exitCode: 1, message: `${said}\n` } };
  const container = (status: object) => ({ containerStatuses: [{ name: "backup", ...status }] });
  await runPod(container({ state: { waiting: { reason: "CrashLoopBackOff" } }, lastState: ended }));
  const message = `there is no backup yet: its pod does not run: it ended with exit code 1: ${said}`;
  const first = await keep({ backup }, 0);
  expect(first.findings[0]).toMatchObject({ reason: "BackupLate", message });
  // Between two crashes the container runs.
  const ref = { apiVersion: "v1", kind: "Pod", namespace: "shop", name: "demo-backup-x" };
  const again = { state: { running: {} }, lastState: ended, restartCount: 1 };
  await client.mergePatch(ref, { status: { podIP: ip, ...container(again) } });
  expect((await keep({ backup }, 1, first.memory)).findings[0]?.message).toBe(message);
  await answer({ newestTime: "2026-01-01T00:00:00.000Z" });
  expect((await keep({ backup }, 2, first.memory)).findings).toEqual([]);
  server!.closeAllConnections();
  await new Promise((resolve) => server!.close(resolve));
  server = undefined;
  expect((await keep({ backup }, 3, first.memory)).findings).toEqual([]);
});

it("does not advise a newer version if the spec has one, and the pod still has 0.1.0", async () => {
  const lastState = { terminated: { exitCode: 2, message: "error: unknown command 'backup'" } };
  const state = { waiting: { reason: "CrashLoopBackOff" } };
  await runPod({ containerStatuses: [{ name: "backup", state, lastState }] }, "old", "rstore-replica:0.1.0");
  expect((await keep({ backup }, 0)).findings[0]?.message).toBe(
    "there is no backup yet: its pod does not have the image rstore-replica:1 yet",
  );
});

it("says why the pod of a new backup has ended, while it answers and waits for S3 again", async () => {
  const said = "rstore: can't list s3://b/demo: timeout";
  const container = (status: object) => ({
    containerStatuses: [{ name: "backup", state: { running: {} }, ...status }],
  });
  await runPod(container({}));
  await answer({});
  const { memory } = await keep({ backup }, 0);
  expect((await keep({ backup }, 80, memory)).findings).toEqual([]);
  const ref = { apiVersion: "v1", kind: "Pod", namespace: "shop", name: "demo-backup-x" };
  const lastState = { terminated: { exitCode: 1, message: said } };
  await client.mergePatch(ref, { status: container({ lastState, restartCount: 1 }) });
  expect((await keep({ backup }, 90, memory)).findings).toMatchObject([
    { reason: "BackupLate", message: expect.stringContaining(`it ended with exit code 1: ${said}`) },
  ]);
});

it.each([10, 86_400])(
  "says after a minute why the pod can't run any more, with a backup every %i seconds",
  async (everySeconds) => {
    const spec = { backup: { ...backup, everySeconds } };
    const report = { newestTime: "2026-01-01T00:00:00.000Z" };
    const said = "rstore: the backups are encrypted, and no key is given: give it with --encryption-key-file";
    const lastState = { terminated: { exitCode: 2, message: said } };
    const state = { waiting: { reason: "CrashLoopBackOff" } };
    await runPod({ containerStatuses: [{ name: "backup", state, lastState }] });
    const { memory, findings } = await keep(spec, 100, { sinceMs: startMs, report });
    expect(findings).toEqual([]);
    expect((await keep(spec, 159, memory)).findings).toEqual([]);
    expect((await keep(spec, 160, memory)).findings).toMatchObject([
      {
        reason: "BackupLate",
        message: `the last good backup is of ${report.newestTime}: its pod does not run: it ended with exit code 2: ${said}. On Kubernetes, set RSTORE_ENCRYPTION_KEY_FILE in the Secret that spec.backup.secretName names`,
      },
    ]);
    await answer(report);
    expect((await keep(spec, 161, memory)).findings).toEqual([]);
    server!.closeAllConnections();
    await new Promise((resolve) => server!.close(resolve));
    server = undefined;
    expect((await keep(spec, 170, memory)).findings).toEqual([]);
  },
);

it("says after 15 minutes why a running pod fails to write the nightly backup", async () => {
  const spec = { backup: { ...backup, everySeconds: 86_400 } };
  const report = { newestTime: "2026-01-01T00:00:00.000Z", problem: "access denied" };
  await runPod();
  await answer(report);
  const { memory } = await keep(spec, 86_400);
  expect((await keep(spec, 87_299, memory)).findings).toEqual([]);
  expect((await keep(spec, 87_300, memory)).findings).toMatchObject([
    { reason: "BackupLate", message: `the last good backup is of ${report.newestTime}: access denied` },
  ]);
  // The problem of a full copy lasts while increments succeed.
  report.newestTime = "2026-01-02T00:15:00.000Z";
  expect((await keep(spec, 87_301, memory)).findings).toEqual([]);
});

it("reports a problem that lasts for an hour while increments succeed", async () => {
  const report: { newestTime?: string; problem?: string } = { problem: "no room for a full copy" };
  await runPod();
  await answer(report);
  const memory = { sinceMs: startMs };
  const findingsAt = async (seconds: number) => {
    report.newestTime = new Date(startMs + seconds * 1000).toISOString();
    return (await keep({ backup }, seconds, memory)).findings;
  };
  expect(await findingsAt(0)).toEqual([]);
  expect(await findingsAt(3599)).toEqual([]);
  const message =
    "increments are written, but backups have had a problem for an hour: no room for a full copy";
  expect(await findingsAt(3600)).toMatchObject([{ reason: "BackupLate", message }]);
  delete report.problem;
  expect(await findingsAt(3601)).toEqual([]);
});

it("says after a minute why a running pod fails to write the first backup", async () => {
  await runPod();
  await answer({ problem: "the token is not valid" });
  const { memory } = await keep({ backup }, 0);
  expect((await keep({ backup }, 59, memory)).findings).toEqual([]);
  expect((await keep({ backup }, 60, memory)).findings).toMatchObject([
    { reason: "BackupLate", message: "there is no backup yet: the token is not valid" },
  ]);
});

it("says after a minute that the pod of a new backup runs and does not answer, but waits for a pod that starts", async () => {
  const container = (state: object) => ({ containerStatuses: [{ name: "backup", state }] });
  await runPod(container({ waiting: { reason: "ContainerCreating" } }));
  const { memory } = await keep({ backup }, 0);
  expect((await keep({ backup }, 100, memory)).findings).toEqual([]);
  const ref = { apiVersion: "v1", kind: "Pod", namespace: "shop", name: "demo-backup-x" };
  await client.mergePatch(ref, { status: container({ running: {} }) });
  await keep({ backup }, 200, memory);
  expect((await keep({ backup }, 259, memory)).findings).toEqual([]);
  expect((await keep({ backup }, 260, memory)).findings[0]?.message).toBe(
    "there is no backup yet: its pod runs, but does not answer: see `kubectl logs --namespace shop deploy/demo-backup`",
  );
});

it("says at once why the pod of a new backup does not start", async () => {
  await runPod({ podIP: undefined, containerStatuses: [{ name: "backup", state: { waiting: {} } }] });
  await client.create({
    apiVersion: "events.k8s.io/v1",
    kind: "Event",
    metadata: { name: "of-pod", namespace: "shop" },
    reason: "FailedMount",
    note: 'MountVolume.SetUp failed for volume "keys" : secret "keys" not found',
    deprecatedLastTimestamp: new Date(startMs),
  } as never);
  const [finding] = (await keep({ backup }, 1)).findings;
  expect(finding?.message).toBe(
    'there is no backup yet: its pod does not start: MountVolume.SetUp failed for volume "keys" : secret "keys" not found',
  );
});

it("says that a quota refuses the pod, whose resources can be set", async () => {
  const resources = { limits: { cpu: "1", memory: "512Mi" } };
  const spec = { backup: { ...backup, resources } };
  const { memory } = await keep(spec, 0);
  const { spec: made } = client.objects.get(deployment) as V1Deployment;
  expect(made!.template.spec!.containers[0]!.resources).toEqual(resources);
  const message = 'pods "demo-backup-x" is forbidden: exceeded quota: small';
  const conditions = [{ type: "ReplicaFailure", status: "True", reason: "FailedCreate", message }];
  const ref = { apiVersion: "apps/v1", kind: "Deployment", namespace: "shop", name: "demo-backup" };
  await client.mergePatch(ref, { status: { conditions } });
  const [finding] = (await keep(spec, 20, memory, true)).findings;
  expect(finding?.message).toBe(`there is no backup yet: its pod is refused: ${message}`);
});

it("says why its objects are refused, and leaves a Deployment of others alone", async () => {
  for (const code of ["forbidden", "invalid"] as const) {
    client.before = (call, name) => {
      if (call === "apply") throw new KubeError(code, `${code}: ${name}`);
    };
    expect((await keep({ backup }, 0)).findings[0]?.message).toMatch(`${code}: demo-backup`);
  }
  client.before = () => {};
  await client.create({
    apiVersion: "apps/v1",
    kind: "Deployment",
    metadata: { name: "demo-backup", namespace: "shop" },
  });
  expect((await keep({ backup }, 0)).findings[0]).toMatchObject({ reason: "NameTaken" });
});

it("takes over its objects that lost their owner, by --cascade=orphan or a restore of the namespace", async () => {
  await keep({ backup }, 0);
  const keys = [deployment, "NetworkPolicy shop/demo-backup"];
  const orphan = (): void => {
    for (const key of keys) delete client.objects.get(key)!.metadata!.ownerReferences;
    applied = new AppliedObjects();
  };
  orphan();
  expect((await keep({ backup }, 1)).findings).toEqual([]);
  for (const key of keys) {
    expect(client.objects.get(key)?.metadata?.ownerReferences).toMatchObject([{ uid: "u-1" }]);
  }
  orphan();
  await keep({}, 2);
  expect(keys.filter((key) => client.objects.has(key))).toEqual([]);
});

it.each([
  ["keeps BackupLate until a pod in a crash loop has written a backup", 60, 1],
  ["has patience with a long backup after a single crash", 10, 0],
])("%s", async (_, downSeconds, count) => {
  const lastState = { terminated: { exitCode: 137, reason: "OOMKilled" } };
  const statusOf = (state: object) => ({
    podIP: ip,
    containerStatuses: [{ name: "backup", state, lastState, restartCount: 1 }],
  });
  await runPod(statusOf({ waiting: { reason: "CrashLoopBackOff" } }));
  const report = { newestTime: "2026-01-01T00:00:00.000Z" };
  resource = { ...resource, status: { ...resource.status, backup: report } };
  const { memory } = await keep({ backup }, 0, { sinceMs: startMs, report });
  expect((await keep({ backup }, downSeconds, memory)).findings).toHaveLength(count);
  const ref = { apiVersion: "v1", kind: "Pod", namespace: "shop", name: "demo-backup-x" };
  await client.mergePatch(ref, { status: statusOf({ running: {} }) });
  const restarted = {};
  await answer(restarted);
  for (const seconds of [downSeconds + 1, 200]) {
    expect((await keep({ backup }, seconds, memory)).findings).toHaveLength(count);
  }
  Object.assign(restarted, { newestTime: "2026-01-01T00:03:00.000Z" });
  expect((await keep({ backup }, 201, memory)).findings).toEqual([]);
});

it("reports why the API server fails at the Deployment, when it fails twice in a row", async () => {
  const why = 'failed calling webhook "policy.example.com"';
  client.before = (call) => {
    if (call === "apply") throw new KubeError("unavailable", why, { status: 500 });
  };
  const first = await keep({ backup }, 0);
  expect(first.findings).toEqual([]);
  const second = await keep({ backup }, 20, first.memory);
  expect(second.findings).toMatchObject([{ reason: "BackupLate", message: expect.stringContaining(why) }]);

  client.before = () => {};
  expect((await keep({ backup }, 40, second.memory)).findings).toEqual([]);
});
