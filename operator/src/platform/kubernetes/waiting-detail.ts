import { shortened } from "@rstore/proto/words/shortened";
import { usageHint } from "@rstore/proto/words/usage-hint";
import { bytesOf } from "../../api/v1alpha1/quantity.ts";
import type {
  V1Container,
  V1ContainerState,
  V1ContainerStatus,
  V1PersistentVolumeClaim,
  V1Pod,
} from "../../kube/objects.ts";
import type { WaitingReason } from "../../plan/observation.ts";
import { restoreContainerName } from "./backup/restore-container.ts";

/** Status and Events may hold several of these texts. */
const wordsMaxCharacters = 400;

const replicaName = "replica";
/** Of the pod that writes backups. It has no replica. */
const backupName = "backup";

/** What the StatefulSet would ask for in a new claim. */
export interface NewClaim {
  readonly storageClassName?: string | undefined;
  readonly size?: string | undefined;
}

/** Why a pod's process does not run, in Kubernetes' words if possible. */
export function waitingDetail(
  pod: V1Pod,
  waiting: WaitingReason,
  claim?: V1PersistentVolumeClaim,
  newClaim: NewClaim = {},
): string | undefined {
  const init = blockingInitStatus(pod);
  if (init !== undefined) return initWords(init, waiting);
  switch (waiting) {
    case "Unschedulable":
      return schedulerWords(pod, claim, newClaim);
    case "ImagePull":
      return imageWords(replicaStatus(pod)?.state, containerOf(pod)?.image);
    case "CrashLoop":
      return crashWords(pod);
    case "ConfigurationError":
      return configurationWords(replicaStatus(pod)?.state);
    case "Starting":
      return undefined;
  }
}

/**
 * Why a restore that runs has failed before. An attempt that waits for a timeout takes longer than the pause after it, so
 * Kubernetes seldom shows a crash loop.
 */
export function lastRestoreFailure(pod: V1Pod): string | undefined {
  const { name, state, lastState } = replicaStatus(pod) ?? {};
  const hasFailed = (lastState?.terminated?.exitCode ?? 0) !== 0;
  if (name !== restoreContainerName || state?.running === undefined || !hasFailed) return undefined;
  return `the last attempt failed: ${crashWords(pod)}`;
}

function initWords({ name, image, state, lastState }: V1ContainerStatus, waiting: WaitingReason): string {
  const what = `the pod waits for the injected init container ${name}`;
  const ended = waiting === "CrashLoop" ? (state?.terminated ?? lastState?.terminated) : undefined;
  if (ended !== undefined) return `${what}, which ended with exit code ${ended.exitCode}`;
  const said = waiting === "ImagePull" ? imageWords(state, image) : cut(state?.waiting?.message);
  return said === undefined ? what : `${what}: ${said}`;
}

/** The kubelet does not say which variable is not text. Only those from a Secret can be binary. */
function configurationWords(state: V1ContainerState | undefined): string | undefined {
  const said = cut(state?.waiting?.message);
  if (said?.includes("invalid UTF-8") !== true) return said;
  return `${said}. An entry of the pod's Secret is not text: under \`data\`, a manifest needs values in base64`;
}

/** Explains an `isOutOfMemory` container, and what to change. */
export function memoryWords(pod: V1Pod): string {
  const { name, resources } = containerOf(pod) ?? {};
  const field = name === backupName ? "spec.backup.resources" : "spec.resources";
  const limit = resources?.limits?.memory;
  return limit === undefined
    ? `killed because its node ran out of memory (OOMKilled): set ${field}.requests.memory`
    : `killed because it needed more than its memory limit of ${limit} (OOMKilled): raise ${field}.limits.memory`;
}

export function isOutOfMemory(state: V1ContainerState | undefined): boolean {
  return state?.terminated?.reason === "OOMKilled";
}

/**
 * "0/3 nodes are available: 3 Insufficient memory.", without the part about preemption. Adds the claim that has no
 * volume, which the scheduler does not name.
 */
function schedulerWords(
  { status }: V1Pod,
  claim: V1PersistentVolumeClaim | undefined,
  newClaim: NewClaim,
): string | undefined {
  const message = status?.conditions?.find(({ type }) => type === "PodScheduled")?.message;
  const words = cut(message?.replace(/\s*(?:preemption: .*|no new claims to deallocate.*)$/s, ""));
  if (claim === undefined || claim.status?.phase === "Bound" || !/volume/i.test(words ?? "")) return words;
  const { storageClassName = "", volumeName = "", resources } = claim.spec ?? {};
  const size = resources?.requests?.storage;
  const asked = size === undefined ? classWords(storageClassName) : `${size} ${classWords(storageClassName)}`;
  const advice = volumeName === "" ? adviceOn(newClaim, claim.spec?.storageClassName, size) : "";
  return `${words} (no volume for claim ${claim.metadata?.name}, ${asked}${advice})`;
}

/** Kubernetes gives the default class to a claim whose class is absent, but never to one whose class is "". */
function adviceOn(
  newClaim: NewClaim,
  storageClassName: string | undefined,
  size: string | undefined,
): string {
  const isEmpty = storageClassName === "";
  const other =
    isEmpty && newClaim.storageClassName === undefined
      ? "of the default storage class"
      : differenceOf(newClaim, storageClassName ?? "", size);
  if (other !== undefined) return `: delete this empty claim to get one ${other}`;
  return isEmpty ? ": an empty storageClassName does not select the default class" : "";
}

/** A claim without a volume keeps its class and its size when the spec is corrected or the store is created again. */
function differenceOf(
  newClaim: NewClaim,
  storageClassName: string,
  size: string | undefined,
): string | undefined {
  if (newClaim.storageClassName !== undefined && newClaim.storageClassName !== storageClassName)
    return classWords(newClaim.storageClassName);
  if (newClaim.size === undefined || size === undefined) return undefined;
  return bytesOf(newClaim.size) === bytesOf(size) ? undefined : `of ${newClaim.size}`;
}

function classWords(name: string): string {
  return name === "" ? "without a storage class" : `of storage class ${name}`;
}

/**
 * The kubelet alternates between the error and a message about its retry. The cause comes last, after repetitions of the
 * image's name that would leave no room for it.
 */
function imageWords(state: V1ContainerState | undefined, image = "?"): string {
  const why = (state?.waiting?.message ?? "")
    .replace(/^Back-off pulling image "[^"]*"(?:: )?/, "")
    .replace(/^ErrImagePull: /, "")
    .replace(/^rpc error: code = \w+ desc = /, "")
    .replace(/failed to (?:pull and unpack image|resolve reference) "[^"]*": /g, "")
    .replace(/(sha256:[0-9a-f]{12})[0-9a-f]{52}/g, "$1…");
  return why === "" ? image : `${image}: ${cut(why)}`;
}

/** The exit code of a process that a signal has ended is this number plus that of the signal. */
const signalExitBase = 128;
/** Runtimes also report 255, for a container whose end they did not see. */
const signalMax = 64;
const killedExitCode = signalExitBase + 9;

function crashWords(pod: V1Pod): string | undefined {
  const { name, state, lastState } = replicaStatus(pod) ?? {};
  const ended = state?.terminated === undefined ? lastState : state;
  if (ended?.terminated === undefined) return undefined;
  if (isOutOfMemory(ended)) return memoryWords(pod);
  const { exitCode, message } = ended.terminated;
  const missing = message?.match(/^error: unknown command '(backup|restore|recover)'/m)?.[1];
  if (missing !== undefined) return oldImageWords(missing);
  const said = lastWords(message);
  if (exitCode > signalExitBase && exitCode <= signalExitBase + signalMax) return signalWords(exitCode, said);
  return `it ended with exit code ${exitCode}${said === undefined ? "" : `: ${said}${optionAdvice(said, name)}`}`;
}

/** A process that a signal ends logs no cause, so its last line is usually about something else. */
function signalWords(exitCode: number, said: string | undefined): string {
  if (exitCode === killedExitCode) {
    return `it was killed (exit code ${exitCode}), such as after a failed probe: see the events of the pod`;
  }
  const ended = `it was ended by a signal (exit code ${exitCode})`;
  return said === undefined ? ended : `${ended}, after this log line: ${said}`;
}

/** Backups, restores and recoveries run in the image of the replicas, and that of 0.1.0 has none of these commands. */
function oldImageWords(command: string): string {
  const otherwise = command === "backup" ? ", or remove spec.backup" : "";
  return `its image is too old for \`rstore ${command}\`: set spec.version or spec.image to a newer version${otherwise}`;
}

/** `rstore` asks for other arguments, which a user can't give to the containers that write and restore backups. */
function optionAdvice(said: string, container: string | undefined): string {
  if (said.includes("choose one with --cluster")) return ". On Kubernetes, set spec.restoreFrom.cluster";
  if (/leave this folder out/i.test(said))
    return ". On Kubernetes, if status.recovery lists another disk: copy this volume, delete its claim and pod, and confirm the next plan";
  if (said.includes("or restore as root"))
    return ". On Kubernetes, restores don't run as root: give the files to the pod's user, by default with chown 65532";
  if (said.includes("Restore a snapshot by its own path"))
    return ". On Kubernetes, set spec.restoreFrom.volume.folder to the snapshot's path in the volume";
  if (!said.includes("with --encryption-key-file")) return "";
  const field = container === backupName ? "spec.backup" : "spec.restoreFrom";
  return `. On Kubernetes, set RSTORE_ENCRYPTION_KEY_FILE in the Secret that ${field}.secretName names`;
}

/**
 * The last message of the log, as text or from JSON. Indented lines continue the line before them. Kubernetes keeps the end of the
 * log of a failed container.
 */
function lastWords(log: string | undefined): string | undefined {
  const lines = log?.trim().replace(/\n +/g, "; ").split("\n");
  const line = lines?.findLast((text) => text !== usageHint);
  if (line === undefined || line === "") return undefined;
  try {
    const { message, msg } = JSON.parse(line) as { readonly message?: unknown; readonly msg?: unknown };
    const said = message ?? msg;
    return typeof said === "string" ? cut(said) : undefined;
  } catch {
    return cut(line);
  }
}

function cut(text: string | undefined): string | undefined {
  const line = text?.replace(/\s+/g, " ").trim();
  if (line === undefined || line === "") return undefined;
  return shortened(line, wordsMaxCharacters);
}

export function containerOf({ spec }: V1Pod): V1Container | undefined {
  return spec?.containers.find(isMain);
}

function isMain({ name }: { readonly name: string }): boolean {
  return name === replicaName || name === backupName;
}

/** Status of the restore container until it has succeeded, then of the replica's, or of the one that writes backups. */
export function replicaStatus({ status }: V1Pod) {
  const restore = status?.initContainerStatuses?.find(({ name }) => name === restoreContainerName);
  if (restore !== undefined && restore.state?.terminated?.exitCode !== 0) return restore;
  return status?.containerStatuses?.find(isMain);
}

/** The injected init container for which the pod's own containers wait, such as that of a service mesh. */
export function blockingInitStatus(pod: V1Pod): V1ContainerStatus | undefined {
  if (replicaStatus(pod)?.state?.waiting?.reason !== "PodInitializing") return undefined;
  // Init containers start in order. One that has started is a sidecar, or still works.
  const next = pod.status?.initContainerStatuses?.find(
    ({ state, started }) => state?.terminated?.exitCode !== 0 && started !== true,
  );
  const isInjected = next !== undefined && next.name !== restoreContainerName;
  return isInjected && next.state?.waiting?.reason !== "PodInitializing" && next.state?.running === undefined
    ? next
    : undefined;
}
