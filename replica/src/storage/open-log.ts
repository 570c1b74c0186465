import { FatalError } from "../errors.ts";
import { flushFile } from "./layout.ts";
import type { LogMedium } from "./log-medium.types.ts";
import { isLaterState } from "./log-state.ts";
import { setRaftAside } from "./move-log.ts";
import {
  begin,
  corrupt,
  type KnownSuperblock,
  type LogState,
  type OpenContext,
  type OpenedLog,
  openRaft,
  readRaft,
  unknownFormat,
} from "./open-raft.ts";
import { createSegments, openSegments } from "./segments/open-segments.ts";
import { type DirectoryFormat, readSuperblock, type SuperblockPlace } from "./superblock.ts";

export interface FoundLog extends OpenedLog {
  /** The last slot of the superblock, and the format of the next one. */
  readonly superblock: SuperblockPlace;
}

/**
 * Opens the log in either format, or creates it in a blank directory. The new incarnation is durable when this
 * resolves.
 */
export async function openLog(context: OpenContext): Promise<FoundLog> {
  const { layout, machine } = context;
  const found = await readSuperblock(machine.files, layout.superblock);
  if (found.kind === "unknownFormat") throw unknownFormat("the data directory", found.version);
  // Otherwise a power failure could bring back the slot that names raft/, after raft/ was set aside (B9).
  if (found.kind === "found") await flushFile(machine.files, layout.superblock);
  const format = found.kind === "found" ? found.format : await guessFormat(context);
  // The log was being moved when the replica stopped. The move starts again later.
  if (found.kind === "found" && format === 1) await machine.files.remove(layout.log);
  const opened = format === 1 ? await openRaft(context, found) : await openSegmentLog(context, found);
  return { ...opened, superblock: { sequence: found.kind === "found" ? found.sequence : 0n, format } };
}

/** The format of a directory without a superblock. */
async function guessFormat(context: OpenContext): Promise<DirectoryFormat> {
  const { layout, machine, options } = context;
  const { files } = machine;
  if (await files.stat(layout.raftFile)) return (await isRaftOutdated(context)) ? 2 : 1;
  if (await files.stat(layout.log)) return 2;
  return options.segmentLog ? 2 : 1;
}

/**
 * Returns true if `log/` is newer than `raft/`. After an interrupted move, `raft/` is the complete log. After a repair of the
 * file system, it may be an old log that a person copied from `lost+found`. Throws if the folders belong to different
 * members, because the older folder is deleted later.
 */
async function isRaftOutdated(context: OpenContext): Promise<boolean> {
  const segments = await openSegments(context, { mayBeCopy: true });
  if (!segments) return false;
  await segments.log.close();
  const { identity, bounds } = segments.state;
  const raft = await readRaft(context);
  if (raft?.identity.memberId !== identity.memberId) {
    throw new FatalError(
      "wrongDirectory",
      "raft/ and log/ are not logs of the same member: move the folder that was added out of the data directory",
    );
  }
  return identity.incarnation > raft.identity.incarnation || isLaterState(bounds, raft.bounds);
}

async function openSegmentLog(context: OpenContext, found: KnownSuperblock): Promise<OpenedLog> {
  const existing = await openSegments(context);
  if (!existing) await refuseLostLog(context, found.kind !== "missing");
  let log = existing?.log;
  try {
    const state = begin(context, existing?.state, found);
    log ??= await createSegments(context, state);
    await setRaftAside(context);
    await commitState(log, state);
    return { ...state, medium: log };
  } catch (error) {
    await log?.close();
    throw error;
  }
}

async function commitState(log: LogMedium, { identity, bounds }: LogState): Promise<void> {
  const pending = { entries: [], identity, baseConfiguration: undefined, resetTo: undefined };
  const change = { pending, before: bounds, next: bounds };
  await log.commit(change);
  log.adopt(change);
}

/** Throws corruptLog if the directory is not blank (B1, B10). */
async function refuseLostLog({ layout, machine }: OpenContext, hasSuperblock: boolean): Promise<void> {
  if (hasSuperblock) throw corrupt("it is missing or empty", undefined, "log/");
  const store = await machine.files.stat(layout.storeFile);
  if (store && store.sizeBytes > 0)
    throw corrupt("it is missing or empty, but store/ has data", undefined, "log/");
}
