import type { ReplicatedStore } from "../api/v1alpha1/types.ts";
import { isKubeError } from "../kube/kube-error.ts";
import { type Plan, plan } from "../plan/plan.ts";
import type { ActContext } from "../platform/kubernetes/act-context.ts";
import { backupStatus } from "../platform/kubernetes/backup/keep-backup.ts";
import { endCopiedPods } from "../platform/kubernetes/end-copied-pods.ts";
import { labelSelectorOf, selectorLabels } from "../platform/kubernetes/names.ts";
import { hasUnowned } from "../platform/kubernetes/read-owned.ts";
import { readStoreObjects } from "../platform/kubernetes/read-store-objects.ts";
import { ignoredRestart } from "../platform/kubernetes/restart-request.ts";
import { lacksPods, retryPods } from "../platform/kubernetes/retry-pods.ts";
import { StatusWriter } from "../platform/kubernetes/status-writer.ts";
import { type Store, storeFrom } from "../platform/kubernetes/store.ts";
import { isDeleted } from "../platform/kubernetes/take-over.ts";
import { smallestVolumeSize } from "../platform/kubernetes/volume-growth.ts";
import type { StatusChange } from "../platform/status-change.ts";
import { notObservedStatus } from "../status/not-observed.ts";
import { statusFrom } from "../status/status.ts";
import { keepFinalizer } from "./finalizer.ts";
import { HiddenFieldsError, isWholeSpec } from "./hidden-fields.ts";
import { ignoredOriginsEvent } from "./ignored-origins.ts";
import { ignoredTracingEvent } from "./ignored-tracing.ts";
import { logConditions } from "./log-conditions.ts";
import { type Observed, observeStore } from "./observe-store.ts";
import { reachedEvents } from "./reached-events.ts";
import type { ReconcilerParts } from "./reconciler-parts.ts";
import { lastingFailureFrom, refusalFrom } from "./refusal.ts";
import { objectOf, refOf } from "./resource-ref.ts";
import { allObjects, waitsForUnwatched } from "./resting-store.ts";
import { nameOf, StoreMemories, type StoreName } from "./store-memories.ts";
import { takeSteps } from "./take-steps.ts";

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
    if (!(await this.#isWholeSpec(resource))) return 0;
    const store = await this.#orNotObserved(resource, () => storeFrom(resource, this.#parts.runAs));
    const ready = await keepFinalizer(client, store, resource);
    // The finalizer was written, and that event starts the next reconcile.
    if (ready === undefined) return 0;
    return this.#turn(store, ready);
  }

  /** Rejects, with an Event, while an older definition hides a part of the spec. Then nothing may be written. */
  async #isWholeSpec(resource: ReplicatedStore): Promise<boolean> {
    // What is left to do for a deleted store needs no hidden field.
    if (resource.metadata.deletionTimestamp !== undefined) return true;
    try {
      return await isWholeSpec(this.#parts.client, resource);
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
    const context = await observeStore(this.#parts, memory, store, {
      objects,
      plannedMs: this.#parts.nowMs(),
      isResting: true,
    });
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
    const memory = this.#memories.of(store);
    const plannedMs = this.#parts.nowMs();
    const objects = await this.#orNotObserved(resource, () =>
      readStoreObjects(this.#parts.client, store, resource),
    );
    // To take the objects over would undo a deletion with `--cascade=orphan` that came after the resource was read.
    const mayTakeOver = resource.metadata.deletionTimestamp === undefined && hasUnowned(objects);
    if (mayTakeOver && (await isDeleted(this.#parts.client, store))) return 0;
    const context = await this.#orNotObserved(resource, () =>
      observeStore(this.#parts, memory, store, { objects, plannedMs, isResting: false }),
    );
    const { input, status } = context;
    const planned = plan(input);
    const failure = await takeSteps(this.#parts, memory, planned, context);
    await this.#writeStatus(await this.#withRefusal(planned, failure, context), context);
    this.#parts.observed(store, input);
    if (isKubeError(failure, "namespace-terminating")) {
      this.#parts.log.record("namespace.terminating", { store: nameOf(store) });
      return terminatingRetryMs;
    }
    await endCopiedPods(context);
    await retryPods(context);
    if (failure !== undefined) throw failure;
    const isSettled = planned.steps.every(({ kind }) => kind === "correctObject");
    const isDone = isSettled && !input.deleting && !lacksPods(input) && !waitsForUnwatched(objects);
    if (isDone) memory.rest = { ...objects, resource: status.resource };
    return planned.requeueAfterSeconds * 1000;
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

  async #writeStatus(planned: Plan, context: Observed): Promise<void> {
    const { store, status, input } = context;
    const before = status.current;
    await this.#writeIfSame(status, this.#nextStatus(planned, context));
    logConditions(this.#parts.log, nameOf(store), before, status.current);
    for (const event of reachedEvents(before, status.current, input.now)) void context.event(event);
    if (status.current.observedGeneration === before.observedGeneration) return;
    const warnings = [
      ignoredOriginsEvent(store.spec.allowedOrigins),
      ignoredTracingEvent(store.spec.tracing),
    ];
    for (const warning of warnings) if (warning !== undefined) void context.event(warning);
  }

  #nextStatus(planned: Plan, observed: Observed): StatusChange {
    const { store, objects, status, input, image, version: running, lostFields } = observed;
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
      clusterVersion: observed.clusterVersion,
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

  /** For a store in the operator's own namespace, which may be deleted together with the operator. */
  async leave({ namespace, name }: StoreName): Promise<void> {
    const { client, runAs } = this.#parts;
    const found = (await client.read(refOf(namespace, name))) as ReplicatedStore | undefined;
    if (found !== undefined) await keepFinalizer(client, storeFrom(found, runAs), found);
  }
}
