import { STARTED_BY_OPERATOR } from "@rstore/proto/words/started-by-operator";
import type { ReplicatedStoreStatus } from "../../../api/v1alpha1/types.ts";
import type { V1Container, V1Pod, V1PodTemplateSpec } from "../../../kube/objects.ts";
import type { Store } from "../store.ts";
import { type PlaceSettings, placeSettings } from "./place.ts";

/** Annotation of pods that restore data: what they restore, or `ended`. */
const restoreAnnotation = "rstore.dev/restore-from";
const ended = "ended";

/** The kubelet reads the annotation again at each start of the container. */
const markVariable = {
  name: "RESTORE_FROM",
  valueFrom: { fieldRef: { apiVersion: "v1", fieldPath: `metadata.annotations['${restoreAnnotation}']` } },
};

const operatorVariable = { name: STARTED_BY_OPERATOR, value: "true" };

/**
 * The annotation that switches the restore container off. The kubelet runs that container again after each restart of the
 * node. If the volume has lost its files, the container would then create a second cluster.
 */
export const endOfRestore = { [restoreAnnotation]: ended };

export const restoreContainerName = "restore";

/** What the pod of one slot does before its replica starts. */
interface Restore {
  readonly slot: number;
  /** Arguments of `rstore`. */
  readonly args: readonly string[];
  readonly container?: Partial<V1Container>;
  readonly volumes?: PlaceSettings["volumes"];
}

/**
 * While a store is being restored or recovered, one pod makes the data of the first member before its replica starts. The
 * others end this container at once. Data that is complete stays as it is. The hash of the template is the same with and
 * without this container, so that its end restarts nothing.
 */
export function withRestore(
  store: Store,
  status: ReplicatedStoreStatus,
  template: V1PodTemplateSpec,
): V1PodTemplateSpec {
  const [replica] = template.spec?.containers ?? [];
  const restore = recoveryOf(status) ?? backupOf(store, status);
  if (restore === undefined || replica === undefined) return template;
  const { slot, args, container = {}, volumes = [] } = restore;
  const { ports: _ports, startupProbe: _s, livenessProbe: _l, readinessProbe: _r, ...shared } = replica;
  const script = `case $RSTORE_NAME in *-${slot}) [ "$${markVariable.name}" = ${ended} ] || exec "$@" ;; esac`;
  const first = {
    ...shared,
    ...container,
    name: restoreContainerName,
    command: ["/bin/sh", "-c", script, "restore"],
    args: ["rstore", ...args],
    env: [...(replica.env ?? []), ...(container.env ?? []), markVariable, operatorVariable],
    volumeMounts: [...(replica.volumeMounts ?? []), ...(container.volumeMounts ?? [])],
  };
  const annotations = { ...template.metadata?.annotations, [restoreAnnotation]: markOf(store, status)! };
  return {
    metadata: { ...template.metadata, annotations },
    spec: {
      ...template.spec!,
      initContainers: [first],
      volumes: [...(template.spec?.volumes ?? []), ...volumes],
    },
  };
}

/** After the loss of the majority, a person has confirmed the plan. */
function recoveryOf({ recovery }: ReplicatedStoreStatus): Restore | undefined {
  if (recovery?.startedTime === undefined) return undefined;
  const { slot, plan, raiseRevision } = recovery;
  const flags = flagsOf({ confirm: plan, "raise-revision": raiseRevision });
  return { slot, args: ["recover", "--in-place", "--if-needed", ...flags] };
}

/** A new store begins with a backup. */
function backupOf({ spec }: Store, status: ReplicatedStoreStatus): Restore | undefined {
  const { restoreFrom } = spec;
  const isFounded = status.clusterId !== undefined || status.bootstrap !== undefined;
  if (restoreFrom === undefined || status.restore === undefined || isFounded) return undefined;
  const { cluster, time, revision, raiseRevision, without } = restoreFrom;
  const { place, env, container, volumes } = placeSettings(restoreFrom);
  const flags = flagsOf({ cluster, time, revision, "raise-revision": raiseRevision, without });
  return {
    slot: 0,
    args: ["restore", place, "--if-needed", ...flags],
    container: { ...container, env: [...env] },
    volumes,
  };
}

function flagsOf(
  options: Record<string, string | number | readonly string[] | undefined>,
): readonly string[] {
  return Object.entries(options).flatMap(([name, value]) =>
    [value ?? []].flat().flatMap((one) => [`--${name}`, String(one)]),
  );
}

/** Whether the pod restores the backup that spec and status name now. Undefined if it restores no backup. */
export function restoresData(
  store: Store,
  status: ReplicatedStoreStatus = {},
  { metadata }: V1Pod,
): boolean | undefined {
  const mark = metadata?.annotations?.[restoreAnnotation];
  return mark === undefined ? undefined : mark === markOf(store, status);
}

/** Whether the pod would restore or recover data at its next start, although the store has its cluster. */
export function needsEndOfRestore(status: ReplicatedStoreStatus = {}, { metadata }: V1Pod): boolean {
  if (status.clusterId === undefined || recoveryOf(status) !== undefined) return false;
  const mark = metadata?.annotations?.[restoreAnnotation];
  return mark !== undefined && mark !== ended && metadata?.deletionTimestamp === undefined;
}

function markOf({ spec }: Store, { recovery }: ReplicatedStoreStatus): string | undefined {
  return recovery?.startedTime === undefined ? JSON.stringify(spec.restoreFrom) : recovery.plan;
}
