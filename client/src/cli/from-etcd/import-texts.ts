import { numberText } from "../copy/progress-bar.ts";
import { printable } from "../encoding.ts";
import { plural } from "../plural.ts";
import { type KeyList, keysText } from "./key-list.ts";
import type { Counts } from "./mirror.ts";

/** The options of the import on which its advice depends. */
interface Selection {
  readonly prefix: Uint8Array;
  readonly destination: Uint8Array;
  readonly untilRevision: bigint | undefined;
}

export const stoppedAdvice =
  "the import has stopped, and the keys that it has written stay in rstore. Fix the error below. Then, if no program writes to rstore yet, run the import again with --overwrite. It writes only what differs";
export const lostLeaseHint =
  "a lease expired in rstore but not in etcd, and rstore deleted its keys. If this happens again, rstore writes too slowly for the TTL of the lease: look for flush.slow in the logs of the replicas";
export const largeMessageNote =
  "etcd has sent too many changes in one message: comparing all keys again. If this repeats behind etcd's gRPC proxy, which does not split messages, import from the members directly";
export const corruptWarning =
  'warning: etcd has the alarm CORRUPT: its members have different data, and the import copies and compares the data of the member that answers. Run "etcdctl endpoint hashkv --cluster", and import only from the members that have the hash of the majority';
export const silenceNote = "waiting for rstore: is it down, without a leader, or behind a slow link?";
export const lostLeaseNote = "a lease expired in rstore but not in etcd: comparing all keys again";
export const lostLeaseError =
  "a lease expired in rstore but not in etcd, and its keys are missing: if no program writes to rstore yet, run the import again with --overwrite";

export function sameStoreRefusal(endpoints: string): string {
  return `--from-etcd: ${endpoints} is the store that the keys would be imported into: give the address of the etcd`;
}

export function tooLongRefusal(tooLong: KeyList): string {
  return `etcd has ${keysText(tooLong)}, longer than 1,024 bytes, the limit of rstore. Nothing was written: delete them, or select other keys with --prefix`;
}

export function emptyKeyRefusal(prefix: Uint8Array): string {
  return `etcd has the key "${printable(prefix, "utf8")}", which is empty without its prefix. Nothing was written: delete it, or give a --dest-prefix that is not empty`;
}

export function conflictsRefusal(keys: KeyList, options: Selection): string {
  return `etcd and rstore differ in ${keysText(keys)}. Nothing was written, because rstore may have the newer data. If programs write to rstore already, ${selectionText(options)} that they don't use. If none does, as after an interrupted import, add --overwrite for this run`;
}

export function extraRefusal(keys: KeyList, options: Selection): string {
  return `${missingText(keys, options)}, which rstore has: deleted in etcd after an earlier import, or written by other programs. Nothing was written. Other programs keep their keys if you ${selectionText(options)} that they don't use; --delete-extra deletes what etcd does not have`;
}

export function noKeysNote(prefix: Uint8Array): string {
  const which = prefix.length === 0 ? "" : ` that begin with "${printable(prefix, "utf8")}"`;
  return `etcd has no keys${which}. Keys of its v2 API are separate, and can't be imported`;
}

export function tooLargeWarning(tooLarge: KeyList): string {
  return `etcd has ${keysText(tooLarge)}, too large for the default limit of rstore, 1.5 MiB: raise --request-max-bytes of the replicas before the import`;
}

export function dryRunResult(keys: number): string {
  return `can import ${numberText(keys)} ${plural(keys, "key")}`;
}

export function untilCompactedError(revision: bigint): string {
  return `etcd has compacted revision ${revision}: give a newer --until-revision`;
}

export function alwaysCompactedError(revision: bigint): string {
  return `etcd has compacted revision ${revision} before it was read: stop the programs that write to etcd or let it keep a longer history, and run the import again with the flags that it asks for`;
}

export function compactedNote(compacted: bigint, revision: bigint): string {
  return `etcd has compacted revision ${compacted}: continuing with revision ${revision}`;
}

export function copiedNote(revision: bigint, { keys, written, deleted }: Counts): string {
  return `copied revision ${revision} of etcd: ${numberText(keys)} ${plural(keys, "key")}, ${numberText(written)} of them written, ${numberText(deleted)} ${plural(deleted, "other")} deleted`;
}

export function followingNote(untilRevision: bigint | undefined): string {
  return untilRevision === undefined
    ? "following etcd. Stop the programs that write to it, then press Ctrl-C"
    : `following etcd until revision ${untilRevision}`;
}

export function changesCompactedNote(revision: bigint): string {
  return `etcd has compacted revision ${revision}: comparing all keys again`;
}

export function signalNote(signal: string): string {
  return `${signal}: copying the last changes, then comparing both sides`;
}

export function differenceError(revision: bigint, different: KeyList): string {
  return `etcd at revision ${revision} and rstore differ in ${keysText(different)}: if no program writes to rstore yet, run the import again with --overwrite`;
}

export function stillWritingError(revision: bigint, changed: KeyList): string {
  return `a program still writes to etcd: rstore lacks the changes of ${keysText(changed)} after revision ${revision}. Stop the program, and run the import again with --overwrite before any program writes to rstore`;
}

export function expiredNote(expired: KeyList): string {
  return `left out ${keysText(expired)}: the attached lease has expired in etcd`;
}

export function keptNote(kept: KeyList, options: Selection): string {
  return `${missingText(kept, options)}, nor the attached lease: written to rstore by other programs, or ended in etcd after it was copied. Such a key stays until its lease expires in rstore; if no program writes to rstore yet, an import with --delete-extra deletes it`;
}

export function endedLeasesWarning(revision: bigint, ended: number): string {
  return `warning: ${numberText(ended)} ${plural(ended, "lease")} ended in etcd after revision ${revision}. The result counts the attached keys, but both stores delete them: programs must write them again`;
}

interface Outcome {
  readonly revision: bigint;
  readonly keys: number;
  /** True after Ctrl-C, which the guide says to press only when no program writes to etcd any more. */
  readonly areProgramsStopped: boolean;
  /** The shortest TTL of the copied leases; undefined if there are none. */
  readonly leaseMs: number | undefined;
}

export function result(outcome: Outcome, options: Selection, endpoints: readonly string[]): string {
  const { revision, keys, areProgramsStopped, leaseMs } = outcome;
  const switchAdvice = `start the programs with ${addressText(endpoints)} instead of etcd. Do not import again after that: etcd lacks what they write.`;
  return [
    `etcd and rstore have the same ${keys === 1 ? "key" : `${numberText(keys)} keys`} at revision ${revision} of etcd`,
    areProgramsStopped ? `Next: ${switchAdvice}` : `Next: ${followAdvice(options)} Otherwise ${switchAdvice}`,
    ...(leaseMs === undefined
      ? []
      : [
          `Leases were copied. The first expires in ${leaseMs / 1_000} s unless a program renews it in rstore.`,
        ]),
  ].join("\n");
}

function isRenaming({ prefix, destination }: Selection): boolean {
  return Buffer.compare(prefix, destination) !== 0;
}

/** Advice after an import that no signal has ended. Such an import does not check whether programs still write to etcd. */
function followAdvice({ untilRevision }: Selection): string {
  const flag = untilRevision === undefined ? "--follow" : "--follow instead of --until-revision";
  return `if programs have written to etcd after this revision, or still do, run the import again with ${flag}, and add the flags that it asks for.`;
}

function selectionText(options: Selection): string {
  return isRenaming(options) ? "give a --dest-prefix" : "import only a --prefix";
}

/** The keys have their names in rstore. If the import renames keys, etcd may have unrelated keys of these names. */
function missingText(keys: KeyList, options: Selection): string {
  return `etcd does not have ${isRenaming(options) ? "the source of " : ""}${keysText(keys)}`;
}

/** A loopback address, such as that in a pod, leads to rstore only on this machine. */
function addressText(endpoints: readonly string[]): string {
  const isLoopback = (url: string): boolean =>
    /^(localhost|127(\.\d+){3}|\[::1\])$/.test(new URL(url).hostname);
  return endpoints.some(isLoopback) ? "the address of rstore" : endpoints.join(",");
}
