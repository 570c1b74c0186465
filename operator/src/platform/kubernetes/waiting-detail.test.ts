import { describe, expect, it } from "vitest";
import type { V1ContainerState, V1PersistentVolumeClaim, V1Pod } from "../../kube/objects.ts";
import { damageOf, replicaFromPod } from "./observe-pod.ts";
import { waitingDetail } from "./waiting-detail.ts";

interface Waiting {
  readonly state?: V1ContainerState;
  readonly lastState?: V1ContainerState;
  readonly unscheduled?: string;
  readonly limits?: Record<string, string>;
  readonly image?: string;
}

function podWith({ state, lastState, unscheduled, limits }: Waiting): V1Pod {
  const resources = limits === undefined ? {} : { limits };
  const container = { name: "replica", image: "", imageID: "", ready: false, restartCount: 1 };
  return {
    spec: { containers: [{ name: "replica", image: "registry.example/rstore:9", resources }] },
    status: {
      ...(unscheduled === undefined
        ? {}
        : { conditions: [{ type: "PodScheduled", status: "False", message: unscheduled }] }),
      containerStatuses: [
        { ...container, ...(state && { state }), ...(lastState && { lastState }) },
        { ...container, name: "sidecar", state: { running: {} } },
      ],
    },
  };
}

const detailOf = (waiting: Waiting, claim?: V1PersistentVolumeClaim) =>
  replicaFromPod(podWith(waiting), claim).detail;

it.each([
  [
    "where the key goes when a restore asks for an option",
    "rstore: a.backup is encrypted: give the key with --encryption-key-file",
    "set RSTORE_ENCRYPTION_KEY_FILE in the Secret that spec.restoreFrom.secretName names",
  ],
  [
    "how to leave out a disk that a recovery refuses",
    "rstore: /var/lib/rstore/data: store/ is damaged: a table has 9 records instead of 10. Leave this folder out, and restore a backup if no other is left",
    "delete its claim and pod",
  ],
])("says %s", (_, message, advice) => {
  const restore = {
    name: "restore",
    state: { waiting: { reason: "CrashLoopBackOff" } },
    lastState: { terminated: { exitCode: 2, message } },
  };
  const pod = { ...podWith({}), status: { initContainerStatuses: [restore] } } as V1Pod;
  expect(replicaFromPod(pod).detail).toMatch(advice);
});

it.each([
  ["backup", "backup", ", or remove spec.backup"],
  ["restore", "restore", ""],
  ["restore", "recover", ""],
])("names spec.version when container %s has an image without `rstore %s`", (name, command, otherwise) => {
  // The words of 0.1.0.
  const message = `error: unknown command '${command}'\n(add --help for how to use it)\n`;
  const container = {
    name,
    state: { waiting: { reason: "CrashLoopBackOff" } },
    lastState: { terminated: { exitCode: 2, message } },
  };
  const status = { [name === "backup" ? "containerStatuses" : "initContainerStatuses"]: [container] };
  expect(replicaFromPod({ ...podWith({}), status }).detail).toBe(
    `its image is too old for \`rstore ${command}\`: set spec.version or spec.image to a newer version${otherwise}`,
  );
});

it("a restore that runs again says why its last attempt failed", () => {
  const after = (exitCode: number) => {
    const lastState = { terminated: { exitCode, message: "rstore: can't list s3://b" } };
    const restore = { name: "restore", state: { running: {} }, started: true, lastState };
    return replicaFromPod({ ...podWith({}), status: { initContainerStatuses: [restore] } } as V1Pod);
  };
  expect(after(1).detail).toBe(
    "the last attempt failed: it ended with exit code 1: rstore: can't list s3://b",
  );
  expect(after(1).waiting).toBeUndefined();
  expect(after(0).detail).toBeUndefined();
});

const backOff = { waiting: { reason: "CrashLoopBackOff", message: "back-off 10s restarting failed" } };

describe("the message for a process that does not run", () => {
  it("has the scheduler's reason, without preemption", () => {
    const unscheduled =
      "0/3 nodes are available: 3 Insufficient memory. preemption: 0/3 nodes are available: 3 No preemption victims found for incoming pod.";
    expect(detailOf({ unscheduled })).toBe("0/3 nodes are available: 3 Insufficient memory.");
  });

  it("points to the Secret when the kubelet can't pass a variable to the runtime", () => {
    const message = "grpc: error while marshaling: string field contains invalid UTF-8";
    const state = { waiting: { reason: "CreateContainerError", message } };
    expect(detailOf({ state })).toMatch(/invalid UTF-8\. .*Secret.*base64/);
  });

  it("names the claim without a volume, its size and its storage class", () => {
    const spec = { storageClassName: "fast", resources: { requests: { storage: "100Gi" } } };
    const claim = { metadata: { name: "data-demo-0" }, spec };
    const unscheduled = "pod has unbound immediate PersistentVolumeClaims";
    expect(detailOf({ unscheduled }, claim)).toBe(
      `${unscheduled} (no volume for claim data-demo-0, 100Gi of storage class fast)`,
    );
    expect(detailOf({ unscheduled }, { ...claim, spec: {} })).toContain("without a storage class");
    expect(detailOf({ unscheduled: "0/1 nodes: 1 Insufficient cpu" }, claim)).not.toContain("claim");
  });

  it("explains a claim whose storage class is the empty string, which never gets the default class", () => {
    const message = "pod has unbound immediate PersistentVolumeClaims";
    const pod = { status: { conditions: [{ type: "PodScheduled", status: "False", message }] } };
    const detail = (spec: object, storageClassName?: string) =>
      waitingDetail(pod, "Unschedulable", { spec }, { storageClassName });
    const empty = { storageClassName: "" };
    expect(detail(empty, "")).toContain("an empty storageClassName does not select the default class");
    expect(detail(empty)).toContain("delete this empty claim to get one of the default storage class");
    expect(detail({ ...empty, volumeName: "pv" })).not.toContain("default");
    expect(detail({})).not.toContain("default");
  });

  it("names the image, and stays the same during the kubelet's retries", () => {
    const why = 'failed to pull image "registry.example/rstore:9": not found';
    const failed = { waiting: { reason: "ErrImagePull", message: why } };
    const message = `Back-off pulling image "registry.example/rstore:9": ErrImagePull: ${why}`;
    const pauses = { waiting: { reason: "ImagePullBackOff", message } };
    expect(detailOf({ state: failed })).toBe(`registry.example/rstore:9: ${why}`);
    expect(detailOf({ state: pauses })).toBe(`registry.example/rstore:9: ${why}`);
  });

  it("has the cause of a failed pull, which containerd names after several copies of the image's name", () => {
    const digest = `sha256:${"3549ed469096".padEnd(64, "0")}`;
    const name = `"registry.example/rstore@${digest}"`;
    const message =
      `rpc error: code = Unknown desc = failed to pull and unpack image ${name}: failed to resolve reference ${name}: ` +
      `pulling from host registry.example failed with status code [manifests ${digest}]: 401 Unauthorized`;
    expect(detailOf({ state: { waiting: { reason: "ErrImagePull", message } } })).toBe(
      "registry.example/rstore:9: pulling from host registry.example failed with status code " +
        "[manifests sha256:3549ed469096…]: 401 Unauthorized",
    );
  });

  it("has the memory limit that was exceeded", () => {
    const lastState = { terminated: { exitCode: 137, reason: "OOMKilled" } };
    expect(detailOf({ state: backOff, lastState, limits: { memory: "64Mi" } })).toMatch(
      /memory limit of 64Mi \(OOMKilled\): raise spec.resources.limits.memory/,
    );
    expect(detailOf({ state: lastState })).toMatch(/its node ran out of memory/);
  });

  it.each<[what: string, log: string | undefined, said: string]>([
    ["nothing", undefined, ""],
    ["lines of JSON", '{"msg":"starts"}\n{"msg":"ends","message":"no room"}\n', ": no room"],
    ["text", "rstore-replica: --name is wrong\n", ": rstore-replica: --name is wrong"],
    [
      "an error of usage",
      "error: --time is invalid\n(add --help for the usage)\n",
      ": error: --time is invalid",
    ],
    [
      "a message with a list of clusters",
      "reading\nrstore: choose one with --cluster\n  9a95, last at noon\n  8a9e, last at night\n",
      ": rstore: choose one with --cluster; 9a95, last at noon; 8a9e, last at night. On Kubernetes, set spec.restoreFrom.cluster",
    ],
    [
      "a backup that the pod may not read",
      "rstore: permission denied; let this user read it, or restore as root\n",
      ": rstore: permission denied; let this user read it, or restore as root. On Kubernetes, restores don't run as root: give the files to the pod's user, by default with chown 65532",
    ],
    [
      "a snapshot of etcd that was named by its folder",
      "rstore: Restore a snapshot by its own path, not by its folder\n",
      ": rstore: Restore a snapshot by its own path, not by its folder. On Kubernetes, set spec.restoreFrom.volume.folder to the snapshot's path in the volume",
    ],
  ])("has the exit code and the last words, for a log of %s", (_what, log, said) => {
    const terminated = { exitCode: 64, ...(log === undefined ? {} : { message: log }) };
    expect(detailOf({ state: backOff, lastState: { terminated } })).toBe(`it ended with exit code 64${said}`);
  });

  it.each([
    [137, "it was killed (exit code 137), such as after a failed probe: see the events of the pod"],
    [139, "it was ended by a signal (exit code 139), after this log line: is follower in term 6"],
  ])("does not give the last log line as the cause of exit code %i", (exitCode, detail) => {
    const terminated = { exitCode, message: '{"msg":"is follower in term 6"}' };
    expect(detailOf({ state: backOff, lastState: { terminated } })).toBe(detail);
  });

  it("has the kubelet's reason, cut at a limit", () => {
    const message = `secret "x" not found ${"y".repeat(1000)}`;
    const state = { waiting: { reason: "CreateContainerConfigError", message } };
    expect(detailOf({ state })).toMatch(/^secret "x" not found y+…$/);
    expect(detailOf({ state })?.length).toBeLessThan(420);
  });

  it("keeps the whole advice of a replica whose log is damaged", () => {
    const message =
      "rstore-replica: log/ is damaged: segment 5 is damaged at 1048576. Entries that this member acknowledged may be lost, so it must not vote again. If the others are a majority, replace it with an empty member. Otherwise keep its data, and recover from an intact disk, restore a backup or salvage its keys (docs/guide/salvage.md)";
    expect(detailOf({ state: backOff, lastState: { terminated: { exitCode: 73, message } } })).toContain(
      message,
    );
  });
});

describe("an injected init container", () => {
  const initializing = { waiting: { reason: "PodInitializing" } };
  const failed = { terminated: { exitCode: 71 } };
  const waits = "the pod waits for the injected init container mesh";

  function podAfter(init: Waiting, state: V1ContainerState = initializing): V1Pod {
    const { spec, status } = podWith({ state });
    const initContainerStatuses = [
      { name: "setup", state: { terminated: { exitCode: 0 } } },
      { name: "proxy", state: { running: {} }, started: true },
      { name: "mesh", ...init },
    ];
    return { spec, status: { ...status, initContainerStatuses } } as V1Pod;
  }

  it.each<[what: string, init: Waiting, waiting: string, detail: string | undefined]>([
    ["that has failed", { state: failed }, "CrashLoop", `${waits}, which ended with exit code 71`],
    [
      "that fails repeatedly",
      { state: backOff, lastState: failed },
      "CrashLoop",
      `${waits}, which ended with exit code 71`,
    ],
    [
      "without an image",
      {
        image: "mesh:1",
        state: {
          waiting: { reason: "ErrImagePull", message: 'failed to pull and unpack image "mesh:1": 401' },
        },
      },
      "ImagePull",
      `${waits}: mesh:1: 401`,
    ],
    ["that runs", { state: { running: {} } }, "Starting", undefined],
    ["that waits for the volumes", { state: initializing }, "Starting", undefined],
  ])("%s is reported, and is no damage of the disk", (_, init, waiting, detail) => {
    const pod = podAfter(init);
    const replica = replicaFromPod(pod);
    expect([replica.waiting, replica.detail, damageOf(pod)]).toEqual([waiting, detail, undefined]);
  });

  it("that fails beside a running replica is ignored", () => {
    expect(replicaFromPod(podAfter({ state: failed }, { running: {} })).waiting).toBeUndefined();
  });
});
