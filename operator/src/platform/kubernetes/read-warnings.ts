import { shortened } from "@rstore/proto/words/shortened";
import type { KubeClient } from "../../kube/kube-client.ts";
import { KubeError } from "../../kube/kube-error.ts";
import type { EventsV1Event, KubernetesObject, V1Pod } from "../../kube/objects.ts";
import type { Slot } from "../../plan/observation.ts";
import { names } from "./names.ts";
import { isSetUp } from "./observe-pod.ts";
import { restReadMs } from "./read-places.ts";
import type { StoreObjects } from "./read-store-objects.ts";
import type { Store } from "./store.ts";

/** The last Events of each object, by its UID. Kept between reconciles. */
export type ReadEvents = Map<string, { readonly events: readonly EventsV1Event[]; readonly readMs: number }>;

interface WarningParts {
  readonly client: KubeClient;
  readonly store: Store;
  readonly objects: StoreObjects;
  readonly readEvents: ReadEvents;
  readonly nowMs: number;
  readonly isResting: boolean;
}

/** Most pods have started by then, and need no explanation. */
const patienceMs = 5_000;
const readAgainMs = 10_000;
/** The StatefulSet controller retries with delays of up to 1,000 s, and reports ever fewer of them. */
const refusalLastsMs = 25 * 60_000;
/** A kubelet retries every two minutes, and reports every five. */
const complaintLastsMs = 6 * 60_000;
const wordsMaxCharacters = 400;

/** Reasons why a pod is not set up. Their Events outlast the failure. Other causes are in the pod's status. */
const complaints: readonly string[] = [
  "FailedAttachVolume",
  "FailedBinding",
  "FailedCreatePodSandBox",
  "FailedMapVolume",
  "FailedMount",
  "ProvisioningFailed",
];

/**
 * Reads from Events why pods are not created or do not start, by slot. Nothing else reports it: a StatefulSet has no
 * condition for pods that a quota or an admission policy refuses. Without the right to list Events, no reason is
 * known.
 */
export async function readWarnings(
  parts: WarningParts,
  slots: readonly Slot[],
): Promise<ReadonlyMap<number, string>> {
  const warnings = new Map<number, string>();
  const behind = new Map(slots.map((slot) => [slot, objectsBehind(parts, slot)]));
  const objects = new Map([...behind.values()].flat().map((object) => [object.metadata?.uid ?? "", object]));
  // In parallel, so that lists that hang cost only one timeout.
  await Promise.all([...objects.values()].map((object) => refreshEvents(parts, object)));
  for (const [slot, regarding] of behind) {
    const events = regarding.flatMap(
      ({ metadata }) => parts.readEvents.get(metadata?.uid ?? "")?.events ?? [],
    );
    const warning = newestWords(parts, slot, events);
    if (warning !== undefined) warnings.set(slot.index, warning);
  }
  for (const uid of parts.readEvents.keys()) if (!objects.has(uid)) parts.readEvents.delete(uid);
  return warnings;
}

/** Objects whose Events may explain why the slot has no replica that answers. */
function objectsBehind({ objects, nowMs }: WarningParts, slot: Slot): readonly KubernetesObject[] {
  const { report, replica, kept, index } = slot;
  if (report.kind !== "silent" || nowMs - report.since < patienceMs) return [];
  if (replica === undefined) return kept && objects.statefulSet !== undefined ? [objects.statefulSet] : [];
  if (replica.waiting !== "Starting" || replica.deleting) return [];
  const pod = objects.pods.get(index);
  if (pod !== undefined && isSetUp(pod)) return [];
  const claim = objects.claims.get(index);
  const isBound = claim?.status?.phase === "Bound";
  return [pod, isBound ? undefined : claim].flatMap((object) => object ?? []);
}

async function refreshEvents(
  { client, store, readEvents, nowMs, isResting }: WarningParts,
  { metadata }: KubernetesObject,
): Promise<void> {
  const uid = metadata?.uid ?? "";
  const before = readEvents.get(uid);
  if (before !== undefined && nowMs - before.readMs < (isResting ? restReadMs : readAgainMs)) return;
  const events = (await readEventsOf(client, store, uid)) ?? before?.events ?? [];
  readEvents.set(uid, { events, readMs: nowMs });
}

/** undefined: they can't be read. Events only explain, and nothing depends on them. */
async function readEventsOf(
  client: KubeClient,
  { namespace }: Store,
  uid: string,
): Promise<readonly EventsV1Event[] | undefined> {
  const kind = { apiVersion: "events.k8s.io/v1", kind: "Event" };
  try {
    const { items } = await client.list<EventsV1Event>(kind, {
      namespace,
      fieldSelector: `regarding.uid=${uid}`,
    });
    return items;
  } catch (error) {
    if (!(error instanceof KubeError)) throw error;
    return undefined;
  }
}

/** Why a pod that is not one of the replicas does not start, such as a missing Secret; undefined: it is not known. */
export async function readStartWarning(
  { client, store, nowMs }: Pick<WarningParts, "client" | "store" | "nowMs">,
  pod: V1Pod,
): Promise<string | undefined> {
  if (isSetUp(pod)) return undefined;
  const events = (await readEventsOf(client, store, pod.metadata?.uid ?? "")) ?? [];
  return newestOf(
    events.filter(({ reason = "" }) => complaints.includes(reason)),
    nowMs - complaintLastsMs,
  );
}

function newestWords(
  { store, nowMs }: WarningParts,
  { index, replica }: Slot,
  events: readonly EventsV1Event[],
): string | undefined {
  const isMeant = ({ reason = "", note = "" }: EventsV1Event): boolean =>
    replica === undefined
      ? reason === "FailedCreate" && note.includes(` Pod ${names.pod(store, index)} in StatefulSet `)
      : complaints.includes(reason);
  const lastsMs = replica === undefined ? refusalLastsMs : complaintLastsMs;
  return newestOf(events.filter(isMeant), nowMs - lastsMs);
}

/** The message of the newest Event after `sinceMs`. */
function newestOf(events: readonly EventsV1Event[], sinceMs: number): string | undefined {
  const [newest] = events.filter((event) => timeOf(event) > sinceMs).sort((a, b) => timeOf(b) - timeOf(a));
  const words = newest?.note?.replace(/^create .* in StatefulSet \S+ failed error: /, "");
  return words && shortened(words.replace(/\s+/g, " "), wordsMaxCharacters);
}

/** In milliseconds since the epoch. Kubernetes' own controllers still use the fields from before version 1.19. */
function timeOf({ metadata, eventTime, series, deprecatedLastTimestamp }: EventsV1Event): number {
  const times = [series?.lastObservedTime, deprecatedLastTimestamp, eventTime, metadata?.creationTimestamp];
  return Math.max(
    0,
    ...times.flatMap((time) => (time === undefined || time === null ? [] : [Date.parse(String(time))])),
  );
}
