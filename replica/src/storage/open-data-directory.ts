import { dirname, join, resolve } from "node:path";
import { formatId } from "@rstore/proto/words/ids";
import { isRemovedName, REMOVED_PREFIX } from "@rstore/proto/words/removed-prefix";
import { FatalError } from "../errors.ts";
import { readAheadMark } from "./ahead-mark.ts";
import { appliedOf, initialConfiguration, LocalDirectory } from "./data-directory.ts";
import { releaseReserveIfFull } from "./disk-space.ts";
import { FatalGate } from "./fatal-gate.ts";
import { refuseForeignFiles, removeSnapshots } from "./foreign-files.ts";
import { flushFile, type Layout, layoutOf, unmappable, unusable } from "./layout.ts";
import type { FileSystem, Machine } from "./machine.types.ts";
import { type FoundLog, openLog } from "./open-log.ts";
import type { OpenContext } from "./open-raft.ts";
import { openStore } from "./open-store.ts";
import { RaftLog } from "./raft-log.ts";
import type { StoreBackend } from "./store-backend.ts";
import { SuperblockWriter } from "./superblock.ts";
import { systemMachine } from "./system/system-machine.ts";
import type { DataDirectory, OpenOptions } from "./types.ts";

const mebibyte = 1024 * 1024;

/** Bytes of entries that are read and verified when the directory is opened. They fill the cache. */
const warmMaxBytes = 8 * mebibyte;

/**
 * Opens the data of one member, or creates it in a blank directory. The order matters: lock the directory, finish
 * interrupted operations, flush and check each file before it is mapped, write the new incarnation, compare the values
 * that must never decrease, and make the log fit the store. Nothing may be sent before this resolves. Throws a
 * FatalError with the exit code of the process.
 */
export async function openDataDirectory(path: string, options: OpenOptions): Promise<DataDirectory> {
  const layout = layoutOf(resolve(path));
  const machine = options.machine ?? systemMachine;
  await makeDirectory(machine.files, layout.directory);
  let unlock: (() => void) | undefined;
  try {
    unlock = machine.lockDirectory(layout);
    await refuseForeignFiles(machine.files, layout);
    if (machine.refusesMappings(layout.directory)) throw unmappable(layout.directory);
    return await openLocked({ layout, machine, options }, unlock);
  } catch (error) {
    unlock?.();
    throw unusable(layout.directory, error);
  }
}

/** Creates a data directory and the missing folders above it, and flushes their names. */
export async function makeDirectory(files: FileSystem, path: string): Promise<void> {
  try {
    const first = await files.makeFolder(path);
    for (let made = path; first !== undefined && made !== first; made = dirname(made)) {
      await files.syncFolder(dirname(made));
    }
    // Also if the folder exists: an earlier start may have ended before this flush (B9).
    await files.syncFolder(dirname(first ?? path)).catch(ignoreForeignParent);
    if (!(await files.stat(path))?.isFolder)
      throw Object.assign(new Error("it is not a directory"), { code: "ENOTDIR" });
  } catch (error) {
    throw unusable(path, error);
  }
}

/**
 * The parent folder can't be flushed if it belongs to another user, or is in a read-only image such as SquashFS. Then this
 * process has created nothing in it, so no flush is needed. The data directory itself is flushed later.
 */
function ignoreForeignParent(error: unknown): void {
  const { code = "" } = error as NodeJS.ErrnoException;
  if (!["EACCES", "EPERM", "EINVAL", "EROFS"].includes(code)) throw error;
}

interface Place {
  readonly layout: Layout;
  readonly machine: Machine;
  readonly options: OpenOptions;
}

async function openLocked(place: Place, unlock: () => void): Promise<LocalDirectory> {
  const { layout, machine, options } = place;
  const context: OpenContext = { ...place, gate: new FatalGate(options.onFatal), notes: [] };
  if (await releaseReserveIfFull(machine.files, layout.reserve, options.faults)) {
    context.notes.push("the disk is full: the reserve was released to start");
  }
  await finishReset(context);
  await removeSnapshots(machine.files, layout);
  const found = await openLog(context);
  try {
    const { store, lost } = await openStore(context);
    try {
      return await assemble(context, { found, store, lost, unlock });
    } catch (error) {
      await store.environment.close();
      throw error;
    }
  } catch (error) {
    await found.medium.close();
    throw error;
  }
}

interface Opened {
  readonly found: FoundLog;
  readonly store: StoreBackend;
  readonly lost: string | undefined;
  readonly unlock: () => void;
}

async function assemble(
  context: OpenContext,
  { found, store, lost, unlock }: Opened,
): Promise<LocalDirectory> {
  const { layout, machine, options, gate } = context;
  const { files } = machine;
  checkCluster(found, store);
  const aheadIndex = await readAheadMark(files, layout, found.identity);
  const superblock = await SuperblockWriter.open(files, layout.superblock, found.superblock);
  await files.syncFolder(layout.directory);
  const log = new RaftLog({
    medium: found.medium,
    bounds: found.bounds,
    identity: found.identity,
    cacheMaxBytes: options.logCacheMaxBytes ?? 64 * mebibyte,
    durableApplied: durableAppliedOf(store, options),
    onFlushed: options.logFlushed,
    onCompacted: () => directory.writeSuperblock(),
  });
  const directory = new LocalDirectory({
    context,
    log,
    store,
    superblock,
    aheadIndex,
    unlock,
    baseConfiguration: found.baseConfiguration,
    reopen: async (left) => {
      await moveAway(context, left === "blank" ? blankMark : formatId(found.identity.memberId));
      return openLocked({ layout, machine, options }, unlock);
    },
  });
  try {
    log.warm(warmMaxBytes);
    await directory.align(lost);
    await directory.writeSuperblock();
    await files.syncFolder(layout.directory);
  } catch (error) {
    await superblock.close();
    throw error;
  }
  gate.arm();
  return directory;
}

function checkCluster({ identity }: FoundLog, store: StoreBackend): void {
  const clusterId = store.meta()?.clusterId ?? 0n;
  if (clusterId === 0n || clusterId === identity.clusterId) return;
  throw new FatalError(
    "wrongDirectory",
    `store/ belongs to cluster ${formatId(clusterId)}, but the log does not: restore folders that belong together`,
  );
}

function durableAppliedOf(store: StoreBackend, { decodeConfiguration }: OpenOptions) {
  return {
    initial: () => {
      const meta = store.meta();
      return {
        appliedIndex: appliedOf(meta).index,
        configuration: initialConfiguration(meta, decodeConfiguration),
      };
    },
    applied: () => {
      const meta = store.meta();
      return {
        index: appliedOf(meta).index,
        configurationIndex: meta?.configurationIndex ?? 0n,
        configuration: meta?.configuration ?? new Uint8Array(),
      };
    },
  };
}

/** Replaces the member id in the mark if there is no data to keep. Earlier data of a removed member then stays. */
const blankMark = "blank";

/** Writes the mark first, so that the next start finishes the move after a crash. */
async function moveAway(context: OpenContext, mark: string): Promise<void> {
  const { layout, machine } = context;
  await machine.files.writeFile(layout.resetMark, mark);
  await finishReset(context);
}

async function finishReset(context: OpenContext): Promise<void> {
  const { layout, machine, options } = context;
  const { files } = machine;
  // The process that created or removed the mark may have been killed before it was flushed (B9).
  await files.syncFolder(layout.directory);
  const mark = (await files.readFile(layout.resetMark))?.toString();
  if (mark === undefined) return;
  if (mark !== blankMark && !/^[0-9a-f]{16}$/.test(mark)) {
    // The mark is incomplete, so nothing was moved yet.
    await files.remove(layout.resetMark);
    return;
  }
  await flushFile(files, layout.resetMark);
  options.faults?.atStep?.("reset: marked");
  const target = mark === blankMark ? undefined : join(layout.directory, `${REMOVED_PREFIX}${mark}`);
  if (target !== undefined) await makeRoomFor(files, layout, target);
  const others = ["incoming", "damaged-store", "store", "superblock", "replaced-raft"];
  // The log is moved last: while it exists, no start takes the directory for a blank one.
  for (const name of [...others, "log", "raft"]) {
    const from = join(layout.directory, name);
    if (target === undefined) await files.remove(from);
    else if (await files.stat(from)) await files.rename(from, join(target, name));
    options.faults?.atStep?.(`reset: ${name}`);
  }
  if (target !== undefined) await files.syncFolder(target);
  await files.syncFolder(layout.directory);
  options.faults?.atStep?.("reset: moved");
  await files.remove(layout.resetMark);
  await files.syncFolder(layout.directory);
}

/** Only the data of one removed member is kept. */
async function makeRoomFor(files: FileSystem, { directory }: Layout, target: string): Promise<void> {
  for (const name of await files.list(directory)) {
    const path = join(directory, name);
    if (isRemovedName(name) && path !== target) await files.remove(path);
  }
  await files.makeFolder(target);
}
