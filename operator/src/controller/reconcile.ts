import { group, kind, version } from "../api/v1alpha1/custom-resource-definition.ts";
import type { ReplicatedStore, RunAs } from "../api/v1alpha1/types.ts";
import type { EventRecorder } from "../kube/event-recorder.ts";
import type { KubeClient, ObjectRef } from "../kube/kube-client.ts";
import { isKubeError, KubeError } from "../kube/kube-error.ts";
import type { KubernetesObject } from "../kube/objects.ts";
import type { Logger } from "../log.ts";
import { drawClusterId } from "../member/member-id.ts";
import type { ReplicaAddress } from "../member/replica-client.ts";
import type { PlanInput } from "../plan/observation.ts";
import { type Plan, plan } from "../plan/plan.ts";
import type { Step } from "../plan/step.ts";
import { act } from "../platform/kubernetes/act.ts";
import type { ActContext } from "../platform/kubernetes/act-context.ts";
import { backupStatus, keepBackup } from "../platform/kubernetes/backup/keep-backup.ts";
import { withRestore } from "../platform/kubernetes/backup/restore-container.ts";
import { findDrift } from "../platform/kubernetes/find-drift.ts";
import { LiveObject } from "../platform/kubernetes/live-object.ts";
import { labelSelectorOf, memberIn, selectorLabels } from "../platform/kubernetes/names.ts";
import { observe, replicaAddress } from "../platform/kubernetes/observe.ts";
import type { OperatorPeer } from "../platform/kubernetes/operator-peer.ts";
import { buildPodTemplate } from "../platform/kubernetes/pod-template.ts";
import { readStoreObjects, type StoreObjects } from "../platform/kubernetes/read-store-objects.ts";
import { ignoredRestart, restartRequest } from "../platform/kubernetes/restart-request.ts";
import { lacksPods, retryPods } from "../platform/kubernetes/retry-pods.ts";
import { StatusWriter } from "../platform/kubernetes/status-writer.ts";
import { type Store, storeFrom } from "../platform/kubernetes/store.ts";
import { withRoomForQuota } from "../platform/kubernetes/store-quota.ts";
import { smallestVolumeSize } from "../platform/kubernetes/volume-growth.ts";
import type { StatusChange } from "../platform/status-change.ts";
import { StepOutdatedError } from "../platform/step-outdated-error.ts";
import { notObservedStatus } from "../status/not-observed.ts";
import { statusFrom } from "../status/status.ts";
import { hasFinalizer, isNamespaceEnding, withFinalizer, withoutFinalizer } from "./finalizer.ts";
import { grantAccess } from "./grant-access.ts";
import { assertWholeSpec, HiddenFieldsError } from "./hidden-fields.ts";
import { logConditions } from "./log-conditions.ts";
import { findLostFields, findOldDefinition, type LostFields } from "./lost-fields.ts";
import { reachedEvents } from "./reached-events.ts";
import { isExpected, lastingFailureFrom, refusalFrom } from "./refusal.ts";
import { isChangeRefused } from "./refused-change.ts";
import { type ImageSource, resolvedImage } from "./resolved-image.ts";
import { allObjects, waitsForUnwatched } from "./resting-store.ts";
import { secureStore } from "./secure-store.ts";
import { stepEvent } from "./step-event.ts";
import { nameOf, StoreMemories, type StoreName } from "./store-memories.ts";
import type { StoreWatches } from "./store-watches.ts";

export interface ReconcilerParts {
  readonly client: KubeClient;
  readonly events: EventRecorder;
  readonly log: Logger;
  readonly images: ImageSource;
  readonly operator: OperatorPeer;
  /** Who sets the user of pods, for stores without that setting; absent: the operator. */
  readonly runAs?: RunAs;
  /** The address of the replica whose pod has this IP; absent: the IP with the replica's own ports. */
  readonly addressOf?: (ip: string) => ReplicaAddress;
  readonly nowMs: () => number;
  /** False once another operator may lead. Then nothing is written any more (E17). */
  readonly mayAct: () => boolean;
  /** Absent: all objects are read at each reconcile. */
  readonly watches?: Pick<StoreWatches, "isCurrent" | "othersBudgets">;
  /** Called after each step, for metrics. */
  readonly stepTaken: (store: StoreName, step: Step, ok: boolean) => void;
  /** A store was observed, and its status is written. */
  readonly observed: (store: Store, input: PlanInput) => void;
  /** There is no store with this name and UID any more. */
  readonly gone: (store: StoreName, uid: string) => void;
}

type Observed = ActContext & {
  /** Of the replicas, if all have the same. */
  readonly version: string | undefined;
  readonly lostFields: LostFields | undefined;
};

/**
 * A later step needs a new plan. Together with the longest duration of a call, this is well below the time after
 * which a latched step without an effect counts as not taken.
 */
const planLivesMs = 60_000;
const terminatingRetryMs = 10_000;
/** Observes one store, plans and takes the steps. Rejects with the error that prevented it, and the queue retries. */
export class Reconciler {
  readonly #parts: ReconcilerParts;
  readonly #memories: StoreMemories;

  constructor(parts: ReconcilerParts) {
    this.#parts = parts;
    this.#memories = new StoreMemories(parts.gone);
  }

  /** Returns the milliseconds until the next reconcile; undefined: the store is gone. */
  async reconcile(namespace: string, name: string): Promise<number | undefined> {
    const { client, mayAct } = this.#parts;
    if (!mayAct()) return undefined;
    const againMs = await this.#rest({ namespace, name });
    if (againMs !== undefined) return againMs;
    const resource = (await client.read(refOf(namespace, name))) as ReplicatedStore | undefined;
    if (resource === undefined) {
      this.#memories.forget({ namespace, name });
      return undefined;
    }
    await this.#assertWholeSpec(resource);
    const store = await this.#orNotObserved(resource, () => storeFrom(resource, this.#parts.runAs));
    const ready = await this.#withFinalizer(store, resource);
    // The finalizer was written, and that event starts the next reconcile.
    if (ready === undefined) return 0;
    return this.#turn(store, ready);
  }

  /** Rejects, with an Event, while an older definition hides a part of the spec. Then nothing may be written. */
  async #assertWholeSpec(resource: ReplicatedStore): Promise<void> {
    // What is left to do for a deleted store needs no hidden field.
    if (resource.metadata.deletionTimestamp !== undefined) return;
    try {
      await assertWholeSpec(this.#parts.client, resource);
    } catch (error) {
      if (error instanceof HiddenFieldsError) {
        const [reason, note] = ["OldDefinition", error.message];
        await this.#parts.events.record(objectOf(resource), {
          type: "Warning",
          reason,
          action: reason,
          note,
        });
      }
      throw error;
    }
  }

  /**
   * Asks only the members while the watches report no change. undefined: there may be something to do or to write,
   * which has to be decided on objects from the API server (E1, E2).
   */
  async #rest(name: StoreName): Promise<number | undefined> {
    const memory = this.#memories.find(name);
    const objects = memory?.rest;
    if (memory === undefined || objects === undefined) return undefined;
    memory.rest = undefined;
    if (this.#parts.watches?.isCurrent(name, allObjects(objects)) !== true) return undefined;
    const store = storeFrom(objects.resource, this.#parts.runAs);
    const context = await this.#observe(store, objects.resource, objects);
    const planned = plan(context.input);
    const next = this.#nextStatus(planned, context);
    const isLed = context.input.configuration?.isLeaderSilent !== true;
    if (planned.steps.length > 0 || !isLed || context.status.isNews(next)) return undefined;
    await this.#writeIfSame(context.status, next);
    memory.rest = { ...objects, resource: context.status.resource };
    this.#parts.observed(store, context.input);
    return planned.requeueAfterSeconds * 1000;
  }

  /** Sets the conditions to Unknown, with the reason, when a store can't be observed. Rejects like `observe`. */
  async #orNotObserved<T>(resource: ReplicatedStore, observe: () => T | Promise<T>): Promise<T> {
    try {
      return await observe();
    } catch (error) {
      const { client, log, nowMs } = this.#parts;
      const status = new StatusWriter(client, resource);
      const before = status.current;
      const why = error instanceof Error ? error.message : String(error);
      const generation = resource.metadata.generation ?? 0;
      const next = notObservedStatus(before, { generation, nowMs: nowMs(), why });
      // A failure of this write would hide the error that caused it.
      await this.#writeIfSame(status, next).catch(() => {});
      const { namespace = "default", name } = resource.metadata;
      logConditions(log, nameOf({ namespace, name }), before, status.current);
      throw error;
    }
  }

  async #turn(store: Store, resource: ReplicatedStore): Promise<number> {
    const context = await this.#orNotObserved(resource, () => this.#observe(store, resource));
    const { input, objects, status } = context;
    const planned = plan(input);
    const failure = await this.#takeSteps(planned, context);
    await this.#writeStatus(await this.#withRefusal(planned, failure, context), context);
    this.#parts.observed(store, input);
    if (isKubeError(failure, "namespace-terminating")) {
      this.#parts.log.record("namespace.terminating", { store: nameOf(store) });
      return terminatingRetryMs;
    }
    await retryPods(context);
    if (failure !== undefined) throw failure;
    const isSettled = planned.steps.every(({ kind }) => kind === "correctObject");
    const isDone = isSettled && !input.deleting && !lacksPods(input) && !waitsForUnwatched(objects);
    if (isDone) this.#memories.of(store).rest = { ...objects, resource: status.resource };
    return planned.requeueAfterSeconds * 1000;
  }

  /** @param read objects from an earlier reconcile that are still current; absent: they are read now */
  async #observe(of: Store, resource: ReplicatedStore, read?: StoreObjects): Promise<Observed> {
    const { client, images, operator, nowMs, events, log, addressOf = replicaAddress } = this.#parts;
    const memory = this.#memories.of(of);
    const { outages, readEvents, removed, handovers, applied } = memory;
    const plannedMs = nowMs();
    const status = new StatusWriter(client, resource, (field) => {
      memory.droppedField = field;
    });
    const image = resolvedImage(of.spec, status.current.image, images);
    const objects = read ?? (await readStoreObjects(client, of, resource));
    const assertMayAct = (): void => this.#assertMayAct(plannedMs);
    const acting = { client, nowMs: plannedMs, assertMayAct };
    const lostFields = findLostFields(of, objects);
    const { store, findings } = await secureStore(
      { ...acting, store: lostFields === undefined ? of : { ...of, spec: { ...of.spec, paused: true } } },
      { objects, isResting: read !== undefined, addressOf, image: image.resolved },
      memory,
    );
    const { template, hash } = buildPodTemplate(
      withRoomForQuota(store, objects),
      image.resolved,
      // While the StatefulSet is recreated, its pods have its template.
      objects.statefulSet?.spec?.template ?? [...objects.pods.values()][0],
      restartRequest(objects),
    );
    const { authority } = memory;
    const backup = await keepBackup(
      { ...acting, store, operator, applied, status, template, authority, isResting: read !== undefined },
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
    const {
      version: running,
      securePods,
      readPlaces,
      ...observation
    } = await observe({
      client,
      store,
      objects,
      wantedHash: hash,
      drift: drift.map(({ object }) => object),
      outages,
      readEvents,
      readPlaces: memory.readPlaces,
      isResting: read !== undefined,
      othersBudgets: this.#parts.watches?.othersBudgets(store.namespace) ?? [],
      removed,
      handovers,
      isChangeRefused: memory.isChangeRefused,
      nowMs: plannedMs,
      drawnClusterId: drawClusterId(),
      addressOf,
      administrator: memory.certificates?.administrator,
      findings: [...findOldDefinition(lostFields, memory.droppedField), ...findings, ...backup.findings],
      strangerMet: (slot, { name, peerUrl }) => {
        log.record("replica.stranger", { store: nameOf(store), slot, name, peerUrl });
      },
    });
    memory.securePods = securePods;
    memory.readPlaces = readPlaces;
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
      version: running,
      lostFields,
      removed,
      handovers,
      memberIn: (slot) => memberIn(store, slot),
      assertMayAct,
      event: (event) => events.record(objectOf(resource), { ...event, action: event.reason }),
      removeFinalizer: () => this.#removeFinalizer(store, resource),
    };
  }

  #assertMayAct(plannedMs: number): void {
    const { mayAct, nowMs } = this.#parts;
    if (!mayAct()) throw new StepOutdatedError("another operator may be the leader by now");
    if (nowMs() - plannedMs > planLivesMs) throw new StepOutdatedError("the plan is too old");
  }

  /** Reports a lasting refusal in status, and once as an Event. */
  async #withRefusal(planned: Plan, failure: Error | undefined, context: ActContext): Promise<Plan> {
    const memory = this.#memories.of(context.store);
    const lasting = lastingFailureFrom(failure, memory.failure);
    memory.failure = failure?.message;
    const finding = refusalFrom(failure) ?? lasting;
    if (finding === undefined) return planned;
    const degraded = context.status.current.conditions?.find(({ type }) => type === "Degraded");
    if (degraded?.reason !== finding.reason) {
      await context.event({ type: "Warning", reason: finding.reason, note: finding.message });
    }
    // The plan may know better why the server fails.
    const findings = lasting === undefined ? [finding, ...planned.findings] : [...planned.findings, finding];
    return { ...planned, findings };
  }

  /**
   * Corrects objects first, all at once: a refusal concerns one object alone. The other steps follow in order, and end
   * at the first failure, since later steps were planned on the success of earlier ones. Returns why not all were
   * taken, a lasting refusal first.
   */
  async #takeSteps({ steps }: Plan, context: ActContext): Promise<Error | undefined> {
    const memory = this.#memories.of(context.store);
    const before = memory.steps;
    const taken = new Set<string>();
    memory.steps = taken;
    const isCorrection = ({ kind }: Step): boolean => kind === "correctObject";
    const corrections = await Promise.allSettled(
      steps.filter(isCorrection).map((step) => this.#takeStep(step, context, before)),
    );
    const failures = corrections.flatMap((result) => {
      if (result.status === "rejected") throw result.reason;
      return result.value ?? [];
    });
    const end = failures.find((failure) => !concernsOneObject(failure));
    if (end !== undefined) return end;
    for (const step of steps.filter((one) => !isCorrection(one))) {
      const failure = await this.#takeStep(step, context, before);
      memory.isChangeRefused = isChangeRefused(memory.isChangeRefused, step, failure);
      if (failure !== undefined) {
        return [...failures, failure].find((one) => refusalFrom(one) !== undefined) ?? failure;
      }
      taken.add(describe(step));
    }
    return failures.find((failure) => refusalFrom(failure) !== undefined) ?? failures[0];
  }

  /** @param before steps of the last reconcile, which are not reported again */
  async #takeStep(step: Step, context: ActContext, before: ReadonlySet<string>): Promise<Error | undefined> {
    const { log, stepTaken } = this.#parts;
    const { store } = context;
    const fields = { store: nameOf(store), step: step.kind, reason: step.reason };
    try {
      await act(step, context);
    } catch (error) {
      stepTaken(store, step, false);
      if (!isExpected(error)) throw error;
      log.record("step.refused", { ...fields, why: error.message });
      return error;
    }
    stepTaken(store, step, true);
    if (step.kind === "event" || step.kind === "correctObject" || before.has(describe(step)))
      return undefined;
    const event = stepEvent(step);
    // Events are for people: nothing waits for them.
    if (event !== undefined) void context.event(event);
    log.record("step.taken", fields);
    return undefined;
  }

  async #writeStatus(planned: Plan, context: Observed): Promise<void> {
    const { store, status, input } = context;
    const before = status.current;
    await this.#writeIfSame(status, this.#nextStatus(planned, context));
    logConditions(this.#parts.log, nameOf(store), before, status.current);
    for (const event of reachedEvents(before, status.current, input.now)) void context.event(event);
  }

  #nextStatus(planned: Plan, observed: Observed): StatusChange {
    const { store, objects, status, input, version: running, lostFields } = observed;
    const image = resolvedImage(store.spec, status.current.image, this.#parts.images);
    const volumeSize = smallestVolumeSize(objects) ?? status.current.volumeSize;
    const next = statusFrom(input, planned, status.current);
    // `backup` is written together with `lastObservedTime`, at most once a minute.
    // It is lost together with `spec.backup`, and without it the pod for backups would never be removed.
    const { backup = lostFields?.names.includes("spec.backup") ? {} : undefined, lastObservedTime } =
      status.current;
    const isObservedAnew = next.lastObservedTime !== lastObservedTime || backup?.newestTime === undefined;
    return {
      ...next,
      backup: isObservedAnew ? backupStatus(backup, this.#memories.of(store).backup) : backup,
      image,
      selector: labelSelectorOf(selectorLabels(store)),
      version: running,
      volumeSize,
      ignoredRestart: ignoredRestart(objects),
      lostFields,
    };
  }

  async #writeIfSame(status: StatusWriter, next: StatusChange): Promise<void> {
    if (!this.#parts.mayAct()) return;
    try {
      await status.replace(next);
    } catch (error) {
      // The resource was deleted or edited since. The next reconcile writes status.
      if (!isKubeError(error, "conflict") && !isKubeError(error, "not-found")) throw error;
    }
  }

  /** Keeps the finalizer only while a deletion has to delete claims. undefined: the resource was changed. */
  async #withFinalizer(store: Store, resource: ReplicatedStore): Promise<ReplicatedStore | undefined> {
    const { client } = this.#parts;
    const isHeld = hasFinalizer(resource);
    const mayBeHeld = store.spec.storage.whenDeleted === "Delete";
    if (!isHeld && !mayBeHeld) return resource;
    const isEnding = await isNamespaceEnding(client, store.namespace);
    const isDeleted = resource.metadata.deletionTimestamp !== undefined;
    const isWanted = !isEnding && (isDeleted ? isHeld : mayBeHeld);
    if (isWanted === isHeld) return resource;
    const patch = isWanted ? withFinalizer(resource) : withoutFinalizer(resource);
    await client.mergePatch(refOf(store.namespace, store.name), patch);
    return undefined;
  }

  /** A store that waits for another finalizer may be gone at any moment, and is not patched. */
  async #removeFinalizer({ namespace, name }: Store, resource: ReplicatedStore): Promise<void> {
    if (!hasFinalizer(resource)) return;
    await this.#parts.client.mergePatch(refOf(namespace, name), withoutFinalizer(resource));
  }

  /** For a store in the operator's own namespace, which may be deleted together with the operator. */
  async leave({ namespace, name }: StoreName): Promise<void> {
    const found = (await this.#parts.client.read(refOf(namespace, name))) as ReplicatedStore | undefined;
    if (found !== undefined) await this.#withFinalizer(storeFrom(found, this.#parts.runAs), found);
  }
}

function describe({ kind, reason }: Step): string {
  return `${kind} ${reason}`;
}

/**
 * Whether the steps for members can go on. A conflict shows that the observation is outdated, and in a terminating
 * namespace nothing can be created.
 */
function concernsOneObject(failure: Error): boolean {
  const isOver = isKubeError(failure, "conflict") || isKubeError(failure, "namespace-terminating");
  return failure instanceof KubeError && !isOver;
}

function refOf(namespace: string, name: string): ObjectRef {
  return { apiVersion: `${group}/${version}`, kind, namespace, name };
}

function objectOf(resource: ReplicatedStore): KubernetesObject {
  return { apiVersion: resource.apiVersion, kind: resource.kind, metadata: resource.metadata as never };
}
