import type { KubeClient } from "../../kube/kube-client.ts";
import { isKubeError } from "../../kube/kube-error.ts";
import type { V1Node, V1PersistentVolume, V1Pod } from "../../kube/objects.ts";
import type { NodeState } from "../../plan/observation.ts";
import { nodeState } from "./observe-node.ts";
import type { StoreObjects } from "./read-store-objects.ts";
import { fits, isLocal, namesOf, selectorOf, termsOf } from "./volume-nodes.ts";

/** The node and the volume of a slot. */
export interface Place {
  readonly node: NodeState;
  /** The volume is a network disk, or another live node can use it. */
  readonly attachableElsewhere: boolean;
  /** Node labels that a network disk requires and that no live node has. */
  readonly missingLabels?: string;
  /** The volume of the claim does not exist. */
  readonly isVolumeGone: boolean;
}

/** The place of a replica that answers and is ready. Its node and volume need not be read. */
export const servingPlace: Place = { node: { state: "ok" }, attachableElsewhere: true, isVolumeGone: false };

/** The operator may not read nodes and volumes. */
const unknownPlace: Place = { ...servingPlace, node: { state: "unknown" } };

/** By slot, and when they were read. */
export interface ReadPlaces {
  readonly places: ReadonlyMap<number, Place>;
  readonly readMs: number;
}

/**
 * The operator does not watch nodes and volumes. It reads them again before it plans a step, and at this interval while
 * the store is at rest.
 */
export const restReadMs = 60_000;

interface PlaceParts {
  readonly client: KubeClient;
  readonly objects: StoreObjects;
  readonly nowMs: number;
  readonly isResting: boolean;
  /** From the last reconcile. */
  readonly readPlaces: ReadPlaces | undefined;
}

export async function readPlaces(
  { client, objects, nowMs, isResting, readPlaces: before }: PlaceParts,
  slots: readonly number[],
): Promise<ReadPlaces> {
  const isFresh = isResting && before !== undefined && nowMs - before.readMs < restReadMs;
  const known = isFresh ? before.places : new Map<number, Place>();
  const read = async (slot: number) =>
    [slot, known.get(slot) ?? (await readPlace(client, objects, slot))] as const;
  return { places: new Map(await Promise.all(slots.map(read))), readMs: isFresh ? before.readMs : nowMs };
}

async function readPlace(client: KubeClient, objects: StoreObjects, slot: number): Promise<Place> {
  const volumeName = objects.claims.get(slot)?.spec?.volumeName || undefined;
  try {
    const volume = volumeName === undefined ? undefined : await readVolume(client, volumeName);
    const nodeName = objects.pods.get(slot)?.spec?.nodeName || undefined;
    if (volume !== undefined && !isLocal(volume) && nodeName !== undefined) {
      const node = nodeState(await readNode(client, nodeName));
      // A zone may have many nodes. They matter only to a disk that has to move.
      if (node.state === "ok") return { ...servingPlace, node };
    }
    const fitting = volume === undefined ? undefined : await readFitting(client, volume);
    const isVolumeGone = volumeName !== undefined && volume === undefined;
    const place = await placeFrom(client, objects.pods.get(slot), fitting);
    if (volume === undefined || isLocal(volume)) return { ...place, isVolumeGone };
    const isStranded = fitting?.every((node) => nodeState(node).state !== "ok") === true;
    return {
      ...place,
      attachableElsewhere: true,
      ...(isStranded ? { missingLabels: (termsOf(volume) ?? []).map(selectorOf).join(" or ") } : {}),
      isVolumeGone,
    };
  } catch (error) {
    if (isKubeError(error, "forbidden")) return unknownPlace;
    throw error;
  }
}

/** @param fitting nodes that can use the volume; undefined: all */
async function placeFrom(
  client: KubeClient,
  pod: V1Pod | undefined,
  fitting: readonly V1Node[] | undefined,
): Promise<Omit<Place, "isVolumeGone">> {
  const name = pod?.spec?.nodeName || undefined;
  const isHere = (node: V1Node): boolean => node.metadata?.name === name;
  const attachableElsewhere =
    fitting === undefined || fitting.some((node) => !isHere(node) && nodeState(node).state === "ok");
  if (name === undefined) return { node: stateOfAny(fitting), attachableElsewhere };
  const node = fitting?.find(isHere) ?? (await readNode(client, name));
  return { node: nodeState(node, pod), attachableElsewhere };
}

/** Without a process: the state of the best node that can use the volume. */
function stateOfAny(fitting: readonly V1Node[] | undefined): NodeState {
  if (fitting === undefined) return { state: "ok" };
  const states = fitting.map((node) => nodeState(node));
  const order = ["ok", "unreachable", "out-of-service"] as const;
  const best = order.flatMap((state) => states.filter((one) => one.state === state));
  return best[0] ?? { state: "gone" };
}

async function readFitting(
  client: KubeClient,
  volume: V1PersistentVolume,
): Promise<readonly V1Node[] | undefined> {
  const terms = termsOf(volume);
  if (terms === undefined) return undefined;
  const found = new Map<string, V1Node>();
  for (const term of terms) {
    const names = namesOf(term);
    const nodes =
      names === undefined ? await listNodes(client, selectorOf(term)) : await readAll(client, names);
    for (const node of nodes) if (fits(volume, node)) found.set(node.metadata?.name ?? "", node);
  }
  return [...found.values()];
}

async function listNodes(client: KubeClient, labelSelector: string): Promise<readonly V1Node[]> {
  const { items } = await client.list<V1Node>({ apiVersion: "v1", kind: "Node" }, { labelSelector });
  return items;
}

async function readAll(client: KubeClient, names: readonly string[]): Promise<readonly V1Node[]> {
  const nodes = await Promise.all(names.map((name) => readNode(client, name)));
  return nodes.flatMap((node) => node ?? []);
}

function readNode(client: KubeClient, name: string): Promise<V1Node | undefined> {
  return client.read<V1Node>({ apiVersion: "v1", kind: "Node", name });
}

function readVolume(client: KubeClient, name: string): Promise<V1PersistentVolume | undefined> {
  return client.read<V1PersistentVolume>({ apiVersion: "v1", kind: "PersistentVolume", name });
}
