import { existsSync } from "node:fs";
import {
  checkPortRanges,
  isSettled,
  keeperFilePath,
  LocalError,
  localCommand,
  readKeeperFile,
  readStatusFile,
  readStoreFile,
  type StoredResource,
  slotAddresses,
  storeFilePath,
  storeFolder,
  writeReplicas,
  writingInto,
} from "@rstore/operator/local";
import type { CliIo } from "../context.ts";
import { plural } from "../plural.ts";
import { noClusterError } from "./no-cluster.ts";
import { isUnlocked } from "./run-file.ts";

export interface ScaleOptions {
  readonly data: string;
  readonly waitMs: number;
  /** Receives one line per step. */
  readonly onProgress: (line: string) => void;
}

export interface Scaled {
  readonly replicas: number;
  /** False if the cluster does not run, so the next start changes the number. */
  readonly settled: boolean;
}

const pollMs = 200;

/** Writes the wanted number of replicas to store.yaml, and waits until the running cluster has reached it. */
export async function scale(replicas: number, options: ScaleOptions, io: CliIo): Promise<Scaled> {
  const folder = storeFolder(io.cwd, options.data);
  if (!existsSync(keeperFilePath(folder))) throw noClusterError(folder);
  checkPortRanges(slotAddresses(replicas, readKeeperFile(folder)!, folder));
  await writingInto(folder, () => writeReplicas(folder, replicas), { mayChoose: false });
  if (isUnlocked(folder)) return { replicas, settled: false };
  const deadlineMs = performance.now() + options.waitMs;
  let told = "";
  for (;;) {
    const resource = readStatusFile(folder);
    expectWanted(folder, replicas);
    const line = progressLine(resource, replicas);
    if (line !== told && line !== "") options.onProgress(line);
    told = line;
    if (resource?.spec.replicas === replicas) {
      if (isSettled(resource)) return { replicas, settled: true };
      expectGoingOn(resource);
    }
    if (isUnlocked(folder))
      throw new LocalError(`the cluster in ${folder} was stopped; its next start continues the change`);
    if (performance.now() > deadlineMs) {
      const why = told === "" ? "the process that runs it has not read the file" : told;
      throw new LocalError(
        `the change takes longer than ${options.waitMs / 1_000} s and continues in the background: ${why}`,
      );
    }
    await new Promise((wake) => setTimeout(wake, pollMs));
  }
}

export function scaledText({ replicas, settled }: Scaled, data: string, io: CliIo): string {
  const count = `${replicas} ${plural(replicas, "replica")}`;
  if (settled) return `${count}: all voters, alive and caught up`;
  const start = localCommand("up", storeFolder(io.cwd, data));
  return `${count} from the next start on: the cluster is not running; "${start}" starts it`;
}

/** Another process may have edited the file in the meantime. */
function expectWanted(folder: string, replicas: number): void {
  const file = readStoreFile(folder);
  if (file.kind === "refused") {
    throw new LocalError(`${storeFilePath(folder)} is refused: ${file.problems.join("; ")}`);
  }
  if (file.kind === "valid" && file.spec.replicas !== replicas) {
    const now = `${file.spec.replicas} ${plural(file.spec.replicas, "replica")}`;
    throw new LocalError(`${storeFilePath(folder)} was edited in the meantime: it now has ${now}`);
  }
}

/** Fails if the operator waits for a person or for a long time. */
function expectGoingOn({ status, metadata }: StoredResource): void {
  if (status.observedGeneration !== metadata.generation) return;
  for (const { reason, message } of status.conditions ?? []) {
    if (reason === "ScaleOutGivenUp" || reason === "Paused") throw new LocalError(message);
  }
}

function progressLine(resource: StoredResource | undefined, replicas: number): string {
  // The running process writes the file only when the spec or the status changes.
  if (resource === undefined)
    return "status.json is missing. If it stays missing, stop the store and start it again";
  return resource.spec.replicas === replicas ? progressOf(resource) || whyNotObserved(resource) : "";
}

export function progressOf({ status, metadata }: StoredResource): string {
  if (status.observedGeneration !== metadata.generation) return "";
  const shown = (status.conditions ?? []).filter(
    ({ type, status: is }) => type !== "Available" && is === "True",
  );
  return [...new Set(shown.map(({ message }) => message))].join("; ");
}

function whyNotObserved({ status, metadata }: StoredResource): string {
  const unknown = status.conditions?.find(
    ({ reason, observedGeneration }) =>
      reason === "NotObserved" && observedGeneration === metadata.generation,
  );
  return unknown?.message ?? "";
}
