import type { ReplicatedStore, ResolvedImage } from "../api/v1alpha1/types.ts";
import { drawClusterId } from "../member/member-id.ts";
import { membersAt, viewFromInput } from "../plan/view.ts";
import type { ActContext } from "../platform/kubernetes/act-context.ts";
import { keepBackup } from "../platform/kubernetes/backup/keep-backup.ts";
import { withRestore } from "../platform/kubernetes/backup/restore-container.ts";
import { findDrift } from "../platform/kubernetes/find-drift.ts";
import { findRenewal } from "../platform/kubernetes/grow-volume.ts";
import { LiveObject } from "../platform/kubernetes/live-object.ts";
import { nextMemberTls } from "../platform/kubernetes/member-tls.ts";
import { memberIn } from "../platform/kubernetes/names.ts";
import {
  type InputParts,
  type Observation,
  observe,
  replicaAddress,
} from "../platform/kubernetes/observe.ts";
import { buildPodTemplate } from "../platform/kubernetes/pod-template.ts";
import { presentImage, presentTemplate } from "../platform/kubernetes/present-template.ts";
import type { StoreObjects } from "../platform/kubernetes/read-store-objects.ts";
import { restartRequest } from "../platform/kubernetes/restart-request.ts";
import { StatusWriter } from "../platform/kubernetes/status-writer.ts";
import type { Store } from "../platform/kubernetes/store.ts";
import { withRoomForQuota } from "../platform/kubernetes/store-quota.ts";
import { StepOutdatedError } from "../platform/step-outdated-error.ts";
import { removeFinalizer } from "./finalizer.ts";
import { grantAccess } from "./grant-access.ts";
import { findLostFields, findOldDefinition, type LostFields } from "./lost-fields.ts";
import type { ReconcilerParts } from "./reconciler-parts.ts";
import { resolvedImage } from "./resolved-image.ts";
import { objectOf } from "./resource-ref.ts";
import { secureStore } from "./secure-store.ts";
import type { StoreMemory } from "./store-memories.ts";
import { nameOf } from "./store-memories.ts";

export type Observed = ActContext & {
  readonly image: ResolvedImage;
  /** The version of the replicas, if all have the same one. */
  readonly version: string | undefined;
  readonly clusterVersion: number | undefined;
  readonly lostFields: LostFields | undefined;
};

/**
 * A later step needs a new plan. Together with the longest duration of a call, this is well below the time after
 * which a latched step without an effect counts as not taken.
 */
const planLivesMs = 60_000;

interface Reading {
  readonly objects: StoreObjects;
  /** When the reconcile began, before the objects were read. */
  readonly plannedMs: number;
  /** The objects are from an earlier reconcile, and still current. */
  readonly isResting: boolean;
}

/** Collects the input of the plan. On the way it keeps the certificates, the pod for backups and `spec.access`. */
export async function observeStore(
  parts: ReconcilerParts,
  memory: StoreMemory,
  of: Store,
  reading: Reading,
): Promise<Observed> {
  const before = memory.securePods;
  const observed = await observeOnce(parts, memory, of, reading);
  const requiresTls = (securePods: ReadonlySet<string>): boolean =>
    nextMemberTls(of, reading.objects, observed.image.resolved, securePods) === "required";
  // The template is built before the members are asked. If the last one has just shown TLS, a plan with that template
  // would miss the second rolling change, and report the store as settled.
  const isOutdated = !requiresTls(before) && requiresTls(memory.securePods);
  return isOutdated ? observeOnce(parts, memory, of, reading) : observed;
}

async function observeOnce(
  parts: ReconcilerParts,
  memory: StoreMemory,
  of: Store,
  reading: Reading,
): Promise<Observed> {
  const { objects, plannedMs, isResting } = reading;
  const { client, images, operator, log, addressOf = replicaAddress } = parts;
  const { removed, handovers, applied } = memory;
  const status = new StatusWriter(client, objects.resource, (field) => {
    memory.droppedField = field;
  });
  const image = resolvedImage(of.spec, status.current, images, presentImage(objects));
  const assertMayAct = (): void => assertPlanIsValid(parts, plannedMs);
  const event = eventsAbout(objects.resource, parts);
  const acting = { client, nowMs: plannedMs, assertMayAct };
  const lostFields = findLostFields(of, objects);
  const { store, findings: tlsFindings } = await secureStore(
    { ...acting, store: lostFields === undefined ? of : { ...of, spec: { ...of.spec, paused: true } } },
    { objects, isResting, addressOf, image: image.resolved, event },
    memory,
  );
  const { template, hash } = buildPodTemplate(
    withRoomForQuota(store, objects),
    image.resolved,
    presentTemplate(objects),
    restartRequest(objects),
  );
  const backup = await keepBackup(
    { ...acting, store, operator, applied, status, template, authority: memory.authority, isResting },
    memory.backup,
  );
  memory.backup = backup.memory;
  const known = {
    store,
    objects,
    operator,
    applied,
    wanted: { template: withRestore(store, status.current, template), hash },
    statefulSet: new LiveObject(objects.statefulSet),
  };
  const drift = findDrift(known);
  const findings = [
    ...findOldDefinition(lostFields, memory.droppedField),
    ...tlsFindings,
    ...backup.findings,
    ...findRenewal(known),
  ];
  const observation = await observeReplicas(parts, memory, reading, {
    store,
    wantedHash: hash,
    drift: drift.map(({ object }) => object),
    addressOf,
    findings,
  });
  const input = await grantAccess(
    { ...acting, store, observation, log, pods: objects.pods.values() },
    memory,
  );
  return {
    ...known,
    ...observation,
    input,
    client,
    budget: new LiveObject(objects.budget),
    drift,
    status,
    image,
    lostFields,
    removed,
    handovers,
    memberIn: (slot) => memberIn(store, slot),
    membersAt: (slot) => membersAt(viewFromInput(input), slot),
    assertMayAct,
    event,
    removeFinalizer: () => removeFinalizer(client, store, objects.resource),
  };
}

/** Asks the replicas, with what earlier reconciles have learned of them, and updates that memory. */
async function observeReplicas(
  { client, log, watches }: ReconcilerParts,
  memory: StoreMemory,
  { objects, plannedMs, isResting }: Reading,
  prepared: Pick<InputParts, "store" | "wantedHash" | "drift" | "addressOf" | "findings">,
): Promise<Omit<Observation, "securePods" | "readPlaces">> {
  const { store } = prepared;
  const { securePods, readPlaces, ...observation } = await observe({
    ...prepared,
    client,
    objects,
    isResting,
    outages: memory.outages,
    readEvents: memory.readEvents,
    readPlaces: memory.readPlaces,
    removed: memory.removed,
    handovers: memory.handovers,
    isChangeRefused: memory.isChangeRefused,
    administrator: memory.certificates?.administrator,
    othersBudgets: watches?.othersBudgets(store.namespace) ?? [],
    nowMs: plannedMs,
    drawnClusterId: drawClusterId(),
    strangerMet: (slot, { name, peerUrl }) => {
      log.record("replica.stranger", { store: nameOf(store), slot, name, peerUrl });
    },
  });
  memory.securePods = securePods;
  memory.readPlaces = readPlaces;
  return observation;
}

function eventsAbout(resource: ReplicatedStore, { events }: ReconcilerParts): ActContext["event"] {
  return (event) => events.record(objectOf(resource), { ...event, action: event.reason });
}

function assertPlanIsValid({ mayAct, nowMs }: ReconcilerParts, plannedMs: number): void {
  if (!mayAct()) throw new StepOutdatedError("another operator may be the leader by now");
  if (nowMs() - plannedMs > planLivesMs) throw new StepOutdatedError("the plan is too old");
}
