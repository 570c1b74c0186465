import type { KubernetesObject, V1NetworkPolicy, V1Service } from "../../kube/objects.ts";
import { StepOutdatedError } from "../step-outdated-error.ts";
import type { ActContext } from "./act-context.ts";
import { applyOwn } from "./apply-own.ts";
import { applyStatefulSet, nextStatefulSet, workingStatefulSet } from "./apply-stateful-set.ts";
import { endOfRestore, needsEndOfRestore } from "./backup/restore-container.ts";
import { budgetNumber } from "./budget-number.ts";
import {
  buildBudget,
  buildClientService,
  buildNetworkPolicy,
  buildPeerService,
  buildServiceAccount,
} from "./build-objects.ts";
import { growVolume, isRenewalDue, renewStatefulSet } from "./grow-volume.ts";
import { keepClaim, missingMarks } from "./keep-claims.ts";
import { names, objectKey, podRef, voterLabel } from "./names.ts";
import { letsIn } from "./operator-peer.ts";
import { isBeingRecreated, podsToRelease, releasePods } from "./pod-owners.ts";
import { applyBudget } from "./set-budget.ts";

/** An object of the store that differs from what the spec asks for. */
export interface Drift {
  /** Kind and name. */
  readonly object: string;
  /** Rejects with a KubeError or a StepOutdatedError. */
  readonly correct: (context: ActContext) => Promise<void>;
}

export type DriftParts = Pick<
  ActContext,
  "store" | "objects" | "wanted" | "operator" | "applied" | "statefulSet"
>;

/**
 * Objects of other owners that have the store's names are ignored. In a paused store only these are corrected: the budget,
 * since drains continue; a StatefulSet that is being recreated; and a NetworkPolicy of another release of the operator, which
 * does not let this one in.
 */
export function findDrift(parts: DriftParts): readonly Drift[] {
  const { objects, store } = parts;
  if (objects.resource.metadata.deletionTimestamp !== undefined) return [];
  if (store.spec.paused) return [...closedPolicyDrift(parts), ...budgetDrift(parts), ...renewalDrift(parts)];
  return [
    ...objectDrift(parts),
    ...policyToRemove(parts),
    ...budgetDrift(parts),
    ...claimDrift(parts),
    ...restoreDrift(parts),
    ...statefulSetDrift(parts),
    ...volumeDrift(parts),
  ];
}

function objectDrift({ store, operator, objects, applied }: DriftParts): readonly Drift[] {
  const { enabled } = store.spec.networkPolicy;
  const wanted: readonly KubernetesObject[] = [
    buildServiceAccount(store),
    withFamilies(buildPeerService(store), objects),
    withFamilies(buildClientService(store), objects),
    ...(enabled ? [buildNetworkPolicy(store, operator)] : []),
  ];
  const taken = new Set(objects.obstacles.map(({ kind, name }) => objectKey({ kind, metadata: { name } })));
  return wanted.flatMap((object): Drift[] => {
    const key = objectKey(object);
    const observed = objects.others.get(key);
    if (taken.has(key) || (observed !== undefined && applied.isSame(object, observed))) return [];
    return [{ object: key, correct: async (context) => void (await applyOwn(context, object, observed)) }];
  });
}

/**
 * New Services get addresses of every family that the cluster has. An existing one keeps its families: replicas of an
 * older image listen on IPv4 only.
 */
function withFamilies(service: V1Service, { others }: ActContext["objects"]): V1Service {
  const observed: V1Service | undefined = others.get(objectKey(service));
  const ipFamilyPolicy = observed?.spec?.ipFamilyPolicy ?? "PreferDualStack";
  return { ...service, spec: { ...service.spec, ipFamilyPolicy } };
}

function closedPolicyDrift(parts: DriftParts): readonly Drift[] {
  const key = objectKey({ kind: "NetworkPolicy", metadata: { name: names.networkPolicy(parts.store) } });
  const found: V1NetworkPolicy | undefined = parts.objects.others.get(key);
  if (found === undefined || letsIn(found, parts.operator)) return [];
  return objectDrift(parts).filter(({ object }) => object === key);
}

function policyToRemove({ store, objects }: DriftParts): readonly Drift[] {
  const name = names.networkPolicy(store);
  const object = objectKey({ kind: "NetworkPolicy", metadata: { name } });
  const found = objects.others.get(object);
  if (store.spec.networkPolicy.enabled || found === undefined) return [];
  const ref = { apiVersion: "networking.k8s.io/v1", kind: "NetworkPolicy", namespace: store.namespace, name };
  const uid = found.metadata?.uid ?? "";
  return [{ object, correct: async ({ client }) => void (await client.delete(ref, { uid })) }];
}

/**
 * Corrects edits of the budget, but keeps its number, which the plan sets. If somebody wrote a percentage instead, no voter
 * may be evicted until the plan sets a number again.
 */
function budgetDrift({ store, objects, applied }: DriftParts): readonly Drift[] {
  const { budget, pods } = objects;
  if (budget === undefined) return [];
  const voters = [...pods.values()].filter(({ metadata }) => metadata?.labels?.[voterLabel] === "true");
  const number = budgetNumber(budget);
  const wanted = number ?? voters.length;
  if (number !== undefined && applied.isSame(buildBudget(store, wanted), budget)) return [];
  return [{ object: objectKey(budget), correct: (context) => applyBudget(wanted, context) }];
}

function claimDrift({ store, objects }: DriftParts): readonly Drift[] {
  return [...objects.claims].flatMap(([slot, claim]) =>
    missingMarks(store, claim) === undefined
      ? []
      : [{ object: objectKey(claim), correct: (context: ActContext) => keepClaim(context, slot, claim) }],
  );
}

function restoreDrift({ store, objects }: DriftParts): readonly Drift[] {
  return [...objects.pods].flatMap(([slot, pod]) => {
    if (!needsEndOfRestore(objects.resource.status, pod)) return [];
    const ref = podRef(store, slot);
    const metadata = { uid: pod.metadata?.uid, annotations: endOfRestore };
    const correct = async ({ client }: ActContext) => void (await client.mergePatch(ref, { metadata }));
    return [{ object: `Pod ${ref.name}`, correct }];
  });
}

function statefulSetDrift(parts: DriftParts): readonly Drift[] {
  const current = workingStatefulSet(parts);
  if (current === undefined) return renewalDrift(parts);
  if (!isRenewalDue(parts) && parts.applied.isSame(nextStatefulSet(parts, current), current))
    return renewalDrift(parts);
  const correct = async (context: ActContext): Promise<void> => {
    if (await renewStatefulSet(context))
      throw new StepOutdatedError("the StatefulSet has to be replaced first");
    await applyStatefulSet(context);
    await finishRenewal(context);
  };
  return [{ object: objectKey(current), correct }];
}

/** Without a StatefulSet nothing replaces ended pods, so a recreation that has begun is always finished. */
function renewalDrift(parts: DriftParts): readonly Drift[] {
  const { store, objects } = parts;
  const current = workingStatefulSet(parts);
  const isTaken = objects.obstacles.some(({ kind }) => kind === "StatefulSet");
  const isDue =
    current === undefined
      ? !isTaken && isBeingRecreated(store, objects)
      : podsToRelease(parts, current).length > 0;
  if (!isDue) return [];
  return [{ object: `StatefulSet ${names.statefulSet(store)}`, correct: finishRenewal }];
}

async function finishRenewal(context: ActContext): Promise<void> {
  const current = workingStatefulSet(context);
  if (current === undefined) await applyStatefulSet(context);
  else await releasePods(context, current);
}

function volumeDrift({ objects }: DriftParts): readonly Drift[] {
  const claim = objects.claims.get(objects.growth.next ?? -1);
  return claim === undefined ? [] : [{ object: `size of ${objectKey(claim)}`, correct: growVolume }];
}
