import { expect, it } from "vitest";
import { FakeKubeClient } from "../../../testing/fake-kube-client.ts";
import { KubeError } from "../../kube/kube-error.ts";
import type { EventsV1Event, KubernetesObject, V1Pod } from "../../kube/objects.ts";
import type { Slot } from "../../plan/observation.ts";
import type { StoreObjects } from "./read-store-objects.ts";
import { readStartWarning, readWarnings } from "./read-warnings.ts";
import { storeFrom } from "./store.ts";

const resource = { metadata: { name: "demo", namespace: "shop", uid: "u-1" }, spec: {} } as never;
const nowMs = Date.parse("2026-01-01T12:00:00Z");

const objects = {
  resource,
  statefulSet: { metadata: { name: "demo", uid: "set" } },
  pods: new Map([[1, { metadata: { name: "demo-1", uid: "pod-1" } }]]),
  claims: new Map([[1, { metadata: { name: "data-demo-1", uid: "claim-1" }, status: { phase: "Pending" } }]]),
} as unknown as StoreObjects;

const silent = { kind: "silent", since: nowMs - 60_000 } as const;
const base = { kept: true, node: { state: "ok" }, report: silent } as const;
const missing: Slot = { ...base, index: 0 };
const replica = {
  uid: "pod-1",
  ready: false,
  deleting: false,
  templateHash: "h",
  waiting: "Starting",
} as const;
const starting: Slot = { ...base, index: 1, replica };

function eventOf(regarding: string, reason: string, note: string, minutesAgo: number): EventsV1Event {
  return {
    apiVersion: "events.k8s.io/v1",
    kind: "Event",
    metadata: { name: `${regarding}.${reason}.${minutesAgo}`, namespace: "shop" },
    regarding: { uid: regarding },
    reason,
    note,
    eventTime: null as never,
    deprecatedLastTimestamp: new Date(nowMs - minutesAgo * 60_000),
  };
}

const refused = (pod: string, why: string) =>
  `create Pod ${pod} in StatefulSet demo failed error: pods "${pod}" is forbidden: ${why}`;

/** Supports the field selector of the API server. */
class Events extends FakeKubeClient {
  readonly asked: string[] = [];

  override async list<T extends KubernetesObject>(kind: never, options: { fieldSelector?: string }) {
    const { fieldSelector = "" } = options;
    this.asked.push(fieldSelector);
    const { items, resourceVersion } = await super.list<T>(kind, options);
    const isMeant = (event: unknown) =>
      fieldSelector === `regarding.uid=${(event as EventsV1Event).regarding?.uid}`;
    return { items: items.filter(isMeant), resourceVersion };
  }
}

async function worldOf(...events: readonly EventsV1Event[]) {
  const client = new Events();
  for (const event of events) await client.create(event);
  const readEvents = new Map();
  const read = (slots: readonly Slot[], afterMs = 0) =>
    readWarnings(
      {
        client,
        store: storeFrom(resource),
        objects,
        readEvents,
        nowMs: nowMs + afterMs,
        isResting: false,
      },
      slots,
    );
  return { client, read };
}

it("reports the newest Event that explains why a pod is not created", async () => {
  const { read } = await worldOf(
    eventOf("set", "FailedCreate", refused("demo-0", "of old"), 9),
    eventOf("set", "FailedCreate", refused("demo-0", "exceeded quota: small"), 2),
    eventOf("set", "FailedCreate", refused("demo-2", "of another"), 1),
    eventOf("set", "SuccessfulCreate", "create Pod demo-0 in StatefulSet demo successful", 0),
  );
  expect((await read([missing])).get(0)).toBe('pods "demo-0" is forbidden: exceeded quota: small');
});

it("reports why a pod does not start, unless its status has the reason", async () => {
  const { read } = await worldOf(
    eventOf("claim-1", "ProvisioningFailed", "no room in the pool", 1),
    eventOf("pod-1", "Unhealthy", "Startup probe failed", 0),
    eventOf("pod-1", "FailedMount", "of an hour ago", 60),
  );
  expect((await read([starting])).get(1)).toBe("no room in the pool");
});

it.each([
  ["its sandbox is ready", { conditions: [{ type: "PodReadyToStartContainers", status: "True" }] }],
  ["its container runs", { containerStatuses: [{ name: "replica", state: { running: {} } }] }],
])("does not report an earlier failure to mount a volume once %s", async (_when, status) => {
  const { client } = await worldOf(eventOf("pod-1", "FailedMount", "path does not exist", 1));
  const pod = { ...objects.pods.get(1), status } as V1Pod;
  const parts = { client, store: storeFrom(resource), readEvents: new Map(), nowMs, isResting: false };
  const pods = new Map([[1, pod]]);
  expect(await readWarnings({ ...parts, objects: { ...objects, pods } }, [starting])).toEqual(new Map());
  expect(await readStartWarning(parts, pod)).toBeUndefined();
});

it("reads no Events for slots that answer, may still start or are not kept", async () => {
  const { client, read } = await worldOf();
  const answers = { kind: "blank", memberId: "m" } as const;
  const justNow = { kind: "silent", since: nowMs - 1_000 } as const;
  await read([
    { ...missing, report: answers },
    { ...missing, report: justNow },
    { ...missing, kept: false },
  ]);
  expect(client.asked).toEqual([]);
});

it("reads the Events of each object once in ten seconds", async () => {
  const { client, read } = await worldOf();
  for (const afterMs of [0, 2_000, 9_000]) await read([missing, { ...missing, index: 2 }], afterMs);
  expect(client.asked).toEqual(["regarding.uid=set"]);
  await read([missing], 10_000);
  expect(client.asked).toHaveLength(2);
});

it.each(["forbidden", "unavailable"] as const)("knows nothing when Events are %s", async (code) => {
  const { client, read } = await worldOf();
  client.before = () => {
    throw new KubeError(code, "no");
  };
  expect(await read([missing])).toEqual(new Map());
});
