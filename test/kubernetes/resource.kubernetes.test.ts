import { customResourceDefinition } from "@rstore/operator/internal/api/v1alpha1/custom-resource-definition";
import { createKubeClient } from "@rstore/operator/internal/kube/kube-client";
import { kubeConfigFromFile } from "@rstore/operator/internal/kube/kube-config";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { type ApiServer, startApiServer } from "./api-server.ts";
import { requiredAssets } from "./assets.ts";
import { Kubectl } from "./kubectl.ts";

let api: ApiServer;
let kubectl: Kubectl;

beforeAll(async () => {
  api = await startApiServer(requiredAssets());
  kubectl = new Kubectl(api);
  await kubectl.apply(customResourceDefinition());
  await kubectl.waitForDefinition("replicatedstores.rstore.dev");
}, 90_000);

afterAll(() => api?.stop());

function store(name: string, spec: object) {
  return { apiVersion: "rstore.dev/v1alpha1", kind: "ReplicatedStore", metadata: { name }, spec };
}

describe("a ReplicatedStore", () => {
  it("has safe and visible defaults", async () => {
    await kubectl.apply(store("defaults", {}));
    const { spec } = await kubectl.get<{ spec: object }>("rstore", "defaults");
    expect(spec).toMatchObject({
      replicas: 3,
      storage: { size: "8Gi", whenScaled: "Retain", whenDeleted: "Retain" },
      raft: { heartbeatIntervalSeconds: 0.1, electionTimeoutSeconds: 1 },
      replacement: { mode: "Automatic", afterSeconds: 300 },
      networkPolicy: { enabled: true },
      drains: { mayInterruptService: false },
      paused: false,
    });
  });

  it("shows that no operator has observed it yet", async () => {
    await kubectl.apply(store("unseen", {}));
    const { status } = await kubectl.get<{ status: { conditions: object[] } }>("rstore", "unseen");
    expect(status.conditions[0]).toMatchObject({
      type: "Available",
      status: "Unknown",
      reason: "NotObserved",
      message: expect.stringContaining("watchNamespaces"),
    });
    expect(await kubectl.run("get", "rstore", "unseen")).toMatch(/^unseen +NotObserved /m);
    await kubectl.run("delete", "rstore", "unseen");
  });

  it.each<[what: string, spec: object, message: RegExp]>([
    ["no replicas", { replicas: 0 }, /spec\.replicas.*greater than or equal to 1/],
    ["more replicas than nine", { replicas: 10 }, /spec\.replicas.*less than or equal to 9/],
    ["a fraction of a replica", { replicas: 2.5 }, /spec\.replicas/],
    ["a version and an image", { version: "1.0.0", image: "x" }, /give version or image, not both/],
    ["a version that is none", { version: "newest" }, /spec\.version/],
    ["a size that is none", { storage: { size: "large" } }, /spec\.storage\.size.*quantity above 0/],
    ["a size of nothing", { storage: { size: 0 } }, /spec\.storage\.size.*quantity above 0/],
    ["a volume too small for a replica", { storage: { size: "1Mi" } }, /storage\.size.*at least 2Mi/],
    ["requests too large to be written", { limits: { requestMax: "65Mi" } }, /requestMax.*at most 64Mi/],
    ["requests that hold no key", { limits: { requestMax: 1024 } }, /requestMax.*at least 4Ki/],
    [
      "a store larger than its volume",
      { storage: { size: "1Gi" }, limits: { storeQuota: "2Gi" } },
      /spec\.limits.*storeQuota must not be greater than storage\.size/,
    ],
    [
      "a request above its limit",
      { resources: { requests: { cpu: "500m", memory: "1Gi" }, limits: { memory: "512Mi" } } },
      /spec\.resources.*request must not be greater than the limit/,
    ],
    [
      "heartbeats that come too late",
      { raft: { heartbeatIntervalSeconds: 4, electionTimeoutSeconds: 30 } },
      /heartbeatIntervalSeconds.*less than or equal to 3/,
    ],
    ["no processor at all", { resources: { limits: { cpu: 0 } } }, /limits\.cpu.*greater than 0/],
    ["a part of a processor that is none", { resources: { requests: { cpu: "half" } } }, /requests\.cpu/],
    ["a negative amount", { resources: { requests: { memory: "-1Gi" } } }, /requests.*quantity above 0/],
    ["a policy that is none", { storage: { whenDeleted: "Keep" } }, /supported values: "Retain", "Delete"/],
    [
      "an election within five heartbeats",
      { raft: { electionTimeoutSeconds: 0.4 } },
      /electionTimeoutSeconds must be at least five times heartbeatIntervalSeconds/,
    ],
    ["a field that does not exist", { replicaz: 3 }, /spec\.replicaz: field not declared in schema/],
    [
      "a toleration with a wrong effect",
      { scheduling: { tolerations: [{ effect: "Never" }] } },
      /tolerations\[0\]\.effect/,
    ],
    [
      "a label of the operator's own",
      { pod: { labels: { "app.kubernetes.io/name": "x" } } },
      /set by the operator/,
    ],
    [
      "a certificate of one's own with names for the operator's",
      { tls: { serverCertificate: { secretName: "mine", hosts: ["a.example"] } } },
      /give hosts or secretName, not both/,
    ],
    ["backups without a place", { backup: { everySeconds: 10 } }, /spec\.backup.*give s3 or volume/],
    [
      "a restore to a time and a revision",
      { restoreFrom: { s3: { url: "s3://b/x" }, time: "2026-05-04T10:00:00Z", revision: 5 } },
      /spec\.restoreFrom.*give time or revision, not both/,
    ],
    [
      "tokens that could be read on the way",
      { access: { serviceAccounts: [] } },
      /spec\.access.*access needs tls\.clients/,
    ],
    [
      "rights without keys",
      {
        tls: { clients: "Required" },
        access: { serviceAccounts: [{ namespace: "a", name: "b", keys: [{ right: "Read" }] }] },
      },
      /give prefix or key/,
    ],
    ["a deadline of years", { catchUpDeadlineSeconds: 1e9 }, /catchUpDeadlineSeconds/],
  ])("is refused with %s, with a reason", async (_what, spec, message) => {
    await expect(kubectl.apply(store("refused", spec))).rejects.toThrow(message);
  });

  it.each<[what: string, spec: object]>([
    ["a request as large as its limit", { resources: { requests: { cpu: "1" }, limits: { cpu: "1000m" } } }],
    [
      "a request without a limit, and a limit without a request",
      { resources: { requests: { cpu: 1 }, limits: { memory: "1Gi" } } },
    ],
    ["a fraction of a processor, without quotes", { resources: { requests: { cpu: 0.1 } } }],
    ["a processor with a sign", { resources: { requests: { cpu: "+1" } } }],
    ["a resource of a device", { resources: { limits: { "example.com/device": 1 } } }],
    [
      "service accounts and their keys",
      {
        tls: { clients: "Optional", serverCertificate: { hosts: ["*.example", "2001:db8::1"] } },
        access: {
          serviceAccounts: [
            {
              namespace: "a",
              name: "b",
              keys: [
                { right: "Read", prefix: "" },
                { right: "ReadWrite", key: "a", end: "b" },
              ],
            },
          ],
        },
      },
    ],
    ["access control that is off, without TLS", { access: { enabled: false } }],
    ["the largest and the smallest of its limits", { limits: { requestMax: "64Mi", storeQuota: "1Mi" } }],
  ])("is accepted with %s", async (_what, spec) => {
    await kubectl.apply(store("accepted", spec));
    await kubectl.run("delete", "rstore", "accepted");
  });

  it.each([
    ["a digit at its beginning", "1store"],
    ["a dot", "a.b"],
    ["more than 50 characters", "a".repeat(51)],
  ])("is refused with a name of %s", async (_what, name) => {
    await expect(kubectl.apply(store(name, {}))).rejects.toThrow(/pods and Services are named after it/);
  });

  it("allows volumes to grow but not to shrink, and keeps their storage class", async () => {
    await kubectl.apply(store("volumes", { storage: { size: "1Gi" } }));
    await kubectl.apply(store("volumes", { storage: { size: "2Gi" } }));
    await expect(kubectl.apply(store("volumes", { storage: { size: "1Gi" } }))).rejects.toThrow(
      "volumes can't shrink: the size can go back to status.volumeSize at the least. " +
        "If a new store has no claims or only Pending ones, delete the store and these claims, and create it again",
    );
    const status = JSON.stringify({ status: { volumeSize: "1Gi" } });
    await kubectl.run("patch", "rstore", "volumes", "--subresource=status", "--type=merge", "-p", status);
    await kubectl.apply(store("volumes", { storage: { size: "1024Mi" } }));
    const withClass = store("volumes", { storage: { size: "1Gi", storageClassName: "fast" } });
    await expect(kubectl.apply(withClass)).rejects.toThrow(/storage class can't be changed yet/);
    await kubectl.apply(store("volumes", { replicas: 5, storage: { size: "1Gi" } }));
  });

  it("refuses the way back to 0.1.0 once the cluster version has risen", async () => {
    const report = (clusterVersion: number) => {
      const status = JSON.stringify({ status: { clusterVersion } });
      return kubectl.run("patch", "rstore", "back", "--subresource=status", "--type=merge", "-p", status);
    };
    await kubectl.apply(store("back", { version: "0.2.0" }));
    await report(1);
    await kubectl.apply(store("back", { version: "0.1.0" }));
    // The version rose just before that edit. The store can still be observed and changed.
    await report(2);
    await kubectl.apply(store("back", { version: "0.1.0", paused: true }));
    await kubectl.apply(store("back", { version: "0.2.0" }));
    for (const spec of [
      { version: "0.1.0" },
      { image: "rstore-replica:0.1.0" },
      { image: `registry.example:5000/team/rstore-replica:0.1.0@sha256:${"0".repeat(64)}` },
    ]) {
      await expect(kubectl.apply(store("back", spec))).rejects.toThrow(/0\.1\.0 can't read the data/);
    }
    await kubectl.apply(store("back", { image: "registry.example/own-build:0.1.0" }));
  });

  it("refuses to remove access together with TLS, because access control would stay on", async () => {
    const tls = { clients: "Required" };
    await kubectl.apply(store("reverted", { tls, access: {} }));
    await expect(kubectl.apply(store("reverted", {}))).rejects.toThrow(/does not switch access control off/);
    await kubectl.apply(store("reverted", { access: { enabled: false } }));
    await kubectl.apply(store("reverted", {}));
    await kubectl.apply(store("reverted", { tls, access: {} }));
    await kubectl.apply(store("reverted", { tls }));
  });

  it("is scaled by kubectl scale, and has the selector of the pods for autoscalers", async () => {
    await kubectl.apply(store("scaled", {}));
    await kubectl.run("scale", "rstore/scaled", "--replicas=5");
    const { spec } = await kubectl.get<{ spec: { replicas: number } }>("rstore", "scaled");
    expect(spec.replicas).toBe(5);
    const scale = JSON.parse(
      await kubectl.run(
        "get",
        "--raw",
        "/apis/rstore.dev/v1alpha1/namespaces/default/replicatedstores/scaled/scale",
      ),
    ) as { spec: object };
    expect(scale.spec).toEqual({ replicas: 5 });
    await expect(kubectl.run("scale", "rstore/scaled", "--replicas=11")).rejects.toThrow(
      /less than or equal to 9/,
    );
  });

  it("has the most important fields in a line of kubectl get", async () => {
    const [header] = (await kubectl.run("get", "rstore")).split("\n");
    expect(header?.trim().split(/\s+/)).toEqual([
      "NAME",
      "READY",
      "LEADER",
      "VERSION",
      "STATUS",
      "AGE",
      "OBSERVED",
    ]);
  });

  it("has a description of each field", async () => {
    const text = await kubectl.run("explain", "rstore.spec.storage.whenDeleted");
    expect(text).toContain("What becomes of all claims when the resource is deleted");
  });
});

describe("a patch with the uid of an earlier object of the same name", () => {
  const labels = { app: "replaced" };
  const pod = { containers: [{ name: "replica", image: "none" }] };

  beforeAll(async () => {
    await kubectl.apply({ apiVersion: "v1", kind: "ServiceAccount", metadata: { name: "default" } });
  });

  it.each([
    ["Pod", "v1", pod],
    [
      "PersistentVolumeClaim",
      "v1",
      { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } },
    ],
    [
      "StatefulSet",
      "apps/v1",
      { selector: { matchLabels: labels }, template: { metadata: { labels }, spec: pod } },
    ],
  ])("is a conflict for a %s", async (kind, apiVersion, spec) => {
    const client = createKubeClient(kubeConfigFromFile(api.kubeconfig), {
      fieldManager: "test",
      plurals: {},
    });
    const metadata = { namespace: "default", name: "replaced" };
    await client.create({ apiVersion, kind, metadata, spec });
    const patch = (fields: object) =>
      client.mergePatch({ apiVersion, kind, ...metadata }, { metadata: fields });
    await expect(patch({ uid: "earlier", labels })).rejects.toMatchObject({ code: "conflict" });
    await expect(patch({ labels: { app: "not valid" } })).rejects.toMatchObject({ code: "invalid" });
  });
});
