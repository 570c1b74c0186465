import type { MemberId, ReplicatedStoreStatus } from "../../api/v1alpha1/types.ts";
import type { KubeClient } from "../../kube/kube-client.ts";
import type { V1Pod, V1PodDisruptionBudget } from "../../kube/objects.ts";
import {
  type ExpectedMember,
  type ObservedReplica,
  observeConfiguration,
  observeReplica,
} from "../../member/observe-members.ts";
import type { ReplicaAddress } from "../../member/replica-client.ts";
import type {
  Budget,
  Claim,
  Configuration,
  Handover,
  Obstacle,
  PlanInput,
  Replica,
  Report,
  Slot,
} from "../../plan/observation.ts";
import type { Finding } from "../../plan/outcome.ts";
import { forgetHandedOver } from "../handovers.ts";
import { type Outages, reportOf } from "../outages.ts";
import { planSpec } from "../plan-spec.ts";
import { restoresData } from "./backup/restore-container.ts";
import { budgetNumber } from "./budget-number.ts";
import { findPlainPorts } from "./find-plain-ports.ts";
import { findTroubles } from "./find-troubles.ts";
import { needsMount } from "./grow-volume.ts";
import { memberIn, names, ports, slotOf, templateHashLabel, voterLabel } from "./names.ts";
import { sizeOfTemplate } from "./new-volume-size.ts";
import { damageOf, isReady, replicaFromPod, unreadySince } from "./observe-pod.ts";
import type { Obstacle as OwnObstacle } from "./ownership.ts";
import { isBeingRecreated, slotsKept } from "./pod-owners.ts";
import { hasUnowned } from "./read-owned.ts";
import { type Place, type ReadPlaces, readPlaces, servingPlace } from "./read-places.ts";
import type { StoreObjects } from "./read-store-objects.ts";
import { type ReadEvents, readWarnings } from "./read-warnings.ts";
import { type AddressParts, replicaAddresses } from "./replica-addresses.ts";
import { isRestartDue } from "./restart-request.ts";
import type { Store } from "./store.ts";

export interface InputParts extends AddressParts {
  readonly client: KubeClient;
  readonly objects: StoreObjects;
  readonly wantedHash: string;
  /** Objects that differ from the spec, by kind and name. */
  readonly drift: readonly string[];
  readonly outages: Outages;
  readonly readEvents: ReadEvents;
  readonly readPlaces: ReadPlaces | undefined;
  /** The objects are kept from an earlier reconcile. */
  readonly isResting: boolean;
  /** PodDisruptionBudgets of others in the store's namespace. */
  readonly othersBudgets: readonly V1PodDisruptionBudget[];
  /** Removed ids, with the index of their removal, from refused changes. */
  readonly removed: ReadonlyMap<MemberId, bigint>;
  /** Recent requests to hand over leadership. */
  readonly handovers: Handover[];
  /** Every attempt of the latched step was refused. */
  readonly isChangeRefused: boolean;
  readonly nowMs: number;
  readonly drawnClusterId: string;
  /** Problems from earlier stages of this reconcile. */
  readonly findings?: readonly Finding[];
  /** Another replica answers at the address of the slot's pod. The slot counts as silent. */
  readonly strangerMet: (slot: number, stranger: ExpectedMember) => void;
}

export interface Observation {
  readonly input: PlanInput;
  /** Addresses of the replicas, by slot. */
  readonly addresses: ReadonlyMap<number, ReplicaAddress>;
  /** Version of the replicas, if all have the same. */
  readonly version: string | undefined;
  readonly clusterVersion: number | undefined;
  /** Pods whose peer port speaks TLS, by uid. */
  readonly securePods: ReadonlySet<string>;
  readonly readPlaces: ReadPlaces;
}

/** Asks the replicas, and combines their answers with the objects. */
export async function observe(parts: InputParts): Promise<Observation> {
  const { store, objects, wantedHash, nowMs, drawnClusterId } = parts;
  const { resource } = objects;
  const addresses = replicaAddresses(parts);
  const replicas = new Map<number, ObservedReplica>();
  await Promise.all(
    [...addresses].map(async ([slot, address]) => {
      const observed = await observeReplica(address, memberIn(store, slot));
      replicas.set(slot, observed);
      if (observed.stranger !== undefined) parts.strangerMet(slot, observed.stranger);
    }),
  );
  const [configuration, read] = await Promise.all([
    configurationOf(parts, addresses, replicas),
    readPlaces(parts, inQuestion(objects, replicas)),
  ]);
  forgetOthers(parts);
  forgetHandedOver(parts.handovers, configuration?.leader);
  const slots = await withWarnings(parts, slotsOf({ ...parts, places: read.places }, replicas));
  const input: PlanInput = {
    now: nowMs,
    generation: resource.metadata.generation ?? 0,
    namespace: store.namespace,
    deleting: resource.metadata.deletionTimestamp !== undefined,
    // A missing finalizer does not rule out a deletion with `--cascade=orphan`. The garbage collector removes the owner
    // references first and its finalizer afterwards, so objects without an owner count, too.
    isOrphaning: resource.metadata.finalizers?.includes("orphan") === true || hasUnowned(objects),
    spec: {
      ...planSpec(store.spec),
      restores: store.spec.restoreFrom !== undefined,
      recover: store.spec.recover ?? {},
    },
    status: resource.status ?? ({} as ReplicatedStoreStatus),
    slots,
    configuration,
    template: {
      wanted: wantedHash,
      current: isBeingRecreated(store, objects)
        ? wantedHash
        : objects.statefulSet?.spec?.template.metadata?.labels?.[templateHashLabel],
    },
    budget: budgetOf(objects),
    obstacles: objects.obstacles.map((obstacle) => ({ ...obstacle, blocks: blockedBy(store, obstacle) })),
    drift: parts.drift,
    handovers: parts.handovers,
    isChangeRefused: parts.isChangeRefused,
    drawnClusterId,
    findings: [
      ...(parts.findings ?? []),
      ...findPlainPorts(store, objects, replicas),
      ...findTroubles(store, objects, parts),
      ...objects.growth.findings,
    ],
  };
  const versions = new Set([...replicas.values()].flatMap(({ status }) => status?.version ?? []));
  const secure = [...replicas].filter(([, { isSecure }]) => isSecure === true);
  return {
    input,
    addresses,
    version: versions.size === 1 ? [...versions][0] : undefined,
    clusterVersion: highestClusterVersion(input.status, replicas),
    securePods: new Set(secure.flatMap(([slot]) => objects.pods.get(slot)?.metadata?.uid ?? [])),
    readPlaces: read,
  };
}

/** The known version stays while replicas are silent or behind. A volume of another cluster does not count. */
function highestClusterVersion(
  { clusterId, clusterVersion = 0 }: ReplicatedStoreStatus,
  replicas: ReadonlyMap<number, ObservedReplica>,
): number | undefined {
  const reported = [...replicas.values()]
    .filter(({ answer }) => answer?.kind === "member" && answer.clusterId === clusterId)
    .map(({ status }) => status?.clusterVersion ?? 0);
  return Math.max(clusterVersion, ...reported) || undefined;
}

/** Members find each other by the names that the peer Service gives them. */
function blockedBy(store: Store, { kind, name }: OwnObstacle): Obstacle["blocks"] {
  if (kind === "StatefulSet") return "processes";
  if (kind === "PodDisruptionBudget") return "budget";
  return kind === "Service" && name === names.peerService(store) ? "bootstrap" : "nothing";
}

async function configurationOf(
  { store, objects, removed }: InputParts,
  addresses: ReadonlyMap<number, ReplicaAddress>,
  replicas: ReadonlyMap<number, ObservedReplica>,
): Promise<Configuration | undefined> {
  const asked = [...replicas].flatMap(([slot, replica]) => {
    const address = addresses.get(slot);
    return address === undefined ? [] : [{ ...replica, address }];
  });
  const configuration = await observeConfiguration(
    asked,
    (name) => slotOf(store, name),
    objects.resource.status,
  );
  if (configuration === undefined) return undefined;
  // The status names each member after its present pod. The name in the configuration may be that of an earlier slot.
  const remembered = objects.resource.status?.members ?? [];
  const members = configuration.members.map((member) => {
    const slot =
      [...replicas].find(([, { answer }]) => answer?.memberId === member.id)?.[0] ??
      remembered.find(({ id }) => id === member.id)?.slot;
    return slot === undefined ? member : { ...member, name: names.pod(store, slot) };
  });
  return { ...configuration, members, removed: [...removed].map(([id, index]) => ({ id, index })) };
}

export function replicaAddress(ip: string): ReplicaAddress {
  const host = ip.includes(":") ? `[${ip}]` : ip;
  return { clientUrl: `http://${host}:${ports.client}`, peerUrl: `http://${host}:${ports.peer}` };
}

/** Slots whose node and volume have to be read. A replica that answers and is ready does not need that. */
function inQuestion(
  objects: StoreObjects,
  replicas: ReadonlyMap<number, ObservedReplica>,
): readonly number[] {
  return slotIndices(objects).filter((index) => {
    const pod = objects.pods.get(index);
    const isServing = pod !== undefined && isReady(pod) && pod.metadata?.deletionTimestamp === undefined;
    return !isServing || replicas.get(index)?.answer === undefined;
  });
}

function slotIndices({ statefulSet, pods, claims }: StoreObjects): readonly number[] {
  const kept = statefulSet?.spec?.replicas ?? 0;
  return [...new Set([...pods.keys(), ...claims.keys(), ...Array(kept).keys()])];
}

async function withWarnings(parts: InputParts, slots: readonly Slot[]): Promise<readonly Slot[]> {
  const warnings = await readWarnings(parts, slots);
  return slots.map((slot) => {
    const warning = warnings.get(slot.index);
    return warning === undefined ? slot : { ...slot, warning };
  });
}

type SlotParts = InputParts & { readonly places: ReadonlyMap<number, Place> };

function slotsOf(parts: SlotParts, replicas: ReadonlyMap<number, ObservedReplica>): Slot[] {
  return slotIndices(parts.objects).map((index) => slotFrom(parts, index, replicas.get(index)));
}

function slotFrom(parts: SlotParts, index: number, replica: ObservedReplica | undefined): Slot {
  const { objects } = parts;
  const pod = objects.pods.get(index);
  const place = parts.places.get(index) ?? servingPlace;
  const nodeName = pod?.spec?.nodeName;
  const claim = claimOf(objects, index, place);
  return {
    index,
    kept: index < slotsKept(parts.store, objects),
    ...(claim === undefined ? {} : { claim }),
    ...(pod === undefined ? {} : { replica: replicaIn(parts, index, pod) }),
    node: place.node,
    ...(nodeName === undefined ? {} : { nodeName }),
    report: reportAt(parts, index, replica),
  };
}

function replicaIn({ store, objects, nowMs }: InputParts, index: number, pod: V1Pod): Replica {
  const claim = objects.claims.get(index);
  const restores = restoresData(store, objects.resource.status, pod);
  const { storageClassName } = store.spec.storage;
  const size = objects.statefulSet && sizeOfTemplate(objects.statefulSet);
  const seen = {
    ...replicaFromPod(pod, claim, { storageClassName, size }),
    ...(restores !== undefined && { restores }),
  };
  const replica = isRestartDue(objects, pod) ? { ...seen, isRestartDue: true } : seen;
  // An empty hash restarts the pod as part of a rolling change.
  return needsMount(pod, claim, nowMs) ? { ...replica, templateHash: "" } : replica;
}

function reportAt(
  { objects, outages, nowMs }: InputParts,
  index: number,
  observed: ObservedReplica | undefined,
): Report {
  const pod = objects.pods.get(index);
  return reportOf(outages, {
    uid: outageKey(objects, index),
    observed,
    damage: pod && damageOf(pod),
    unreadySince: pod && unreadySince(pod),
    nowMs,
  });
}

function outageKey({ pods, resource }: StoreObjects, index: number): string {
  return pods.get(index)?.metadata?.uid ?? `${resource.metadata.uid}/${index}`;
}

/** Forgets pods that are gone. The silence of a slot begins again with each pod. */
function forgetOthers({ objects, outages }: InputParts): void {
  const known = new Set(slotIndices(objects).map((index) => outageKey(objects, index)));
  for (const key of outages.keys()) if (!known.has(key)) outages.delete(key);
}

function claimOf({ claims, missingClass }: StoreObjects, index: number, place: Place): Claim | undefined {
  const claim = claims.get(index);
  if (claim === undefined) return undefined;
  const isBound = claim.spec?.volumeName !== undefined && claim.spec.volumeName !== "";
  // Tools that restore a volume name a snapshot, or select the volume that they are filling.
  const awaitsData =
    (claim.spec?.dataSource ?? claim.spec?.dataSourceRef ?? claim.spec?.selector) !== undefined;
  const deletedAt = claim.metadata?.deletionTimestamp;
  return {
    uid: claim.metadata?.uid ?? "",
    deleting: deletedAt !== undefined,
    ...(deletedAt === undefined ? {} : { deletedAt: new Date(deletedAt).getTime() }),
    lost: claim.status?.phase === "Lost" || place.isVolumeGone,
    attachableElsewhere: place.attachableElsewhere,
    ...(place.missingLabels === undefined ? {} : { missingLabels: place.missingLabels }),
    ...(isBound || awaitsData ? {} : { isEmpty: true }),
    ...(isBound || missingClass === undefined ? {} : { missingClass }),
  };
}

function budgetOf({ budget, pods }: StoreObjects): Budget | undefined {
  if (budget === undefined) return undefined;
  const voters = [...pods]
    .filter(([, pod]) => pod.metadata?.labels?.[voterLabel] === "true")
    .map(([slot]) => slot);
  const granted = Object.keys(budget.status?.disruptedPods ?? {});
  const isEvicting = [...pods.values()].some(
    ({ metadata }) => granted.includes(metadata?.name ?? "") && metadata?.deletionTimestamp === undefined,
  );
  return { minAvailable: budgetNumber(budget) ?? 0, voters: voters.sort((a, b) => a - b), isEvicting };
}
