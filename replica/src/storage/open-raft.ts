import { assert } from "../assert.ts";
import { type Advised, FatalError } from "../errors.ts";
import type { MemberId } from "../raft/types.ts";
import { Environment, type EnvironmentName } from "./environment.ts";
import type { FatalGate } from "./fatal-gate.ts";
import { isDamage, isOfLmdb } from "./io-error.ts";
import { type Layout, markDamaged } from "./layout.ts";
import { LmdbLog } from "./lmdb-log.ts";
import type { LogMedium } from "./log-medium.types.ts";
import { indexOfKey } from "./log-record.ts";
import {
  type BaseConfiguration,
  baseConfigurationKey,
  boundsKey,
  type Decoded,
  decodeBaseConfiguration,
  decodeBounds,
  decodeIdentity,
  emptyBounds,
  encodeBounds,
  encodeIdentity,
  identityKey,
  type LogBounds,
} from "./log-state.ts";
import type { Machine } from "./machine.types.ts";
import { tables as storeTables } from "./store-backend.ts";
import type { DirectoryFormat, Superblock, SuperblockRead } from "./superblock.ts";
import { systemAfter } from "./system/system-machine.ts";
import type { OpenOptions, StorageIdentity } from "./types.ts";

export interface OpenContext {
  readonly layout: Layout;
  readonly machine: Machine;
  readonly options: OpenOptions;
  readonly gate: FatalGate;
  readonly notes: string[];
}

/** The member's state as stored in the log. */
export interface LogState {
  readonly identity: StorageIdentity;
  readonly bounds: LogBounds;
  readonly baseConfiguration: BaseConfiguration | undefined;
}

export interface OpenedLog extends LogState {
  readonly medium: LogMedium;
}

export type KnownSuperblock = Exclude<SuperblockRead, { kind: "unknownFormat" }>;

export function openEnvironment(
  { layout, machine, options, gate }: OpenContext,
  name: EnvironmentName,
  file: string,
): Environment {
  return new Environment({
    name,
    machine,
    file,
    tables: name === "raft" ? ["meta", "log"] : storeTables,
    gate,
    damaged: (what, cause) => {
      if (name === "raft") return gate.raise("corruptLog", corruptLogMessage("raft/", what), cause);
      // A damaged copy is refused by its reader. The store itself is intact.
      if (name === "copy")
        return new FatalError("corruptStore", `a copy of store/ is damaged: ${what}`, { cause });
      if (options.keepsDamaged === true)
        return gate.raise("corruptStore", `store/ is damaged: ${what}`, cause);
      markDamaged(machine.files, layout, what);
      return gate.raise("corruptStore", corruptStoreMessage(what), cause);
    },
    commitDeadlineMs: options.commitDeadlineMs ?? 30_000,
    after: options.after ?? systemAfter,
    faults: options.faults ?? {},
  });
}

/** A damaged log may lack acknowledged entries, so this member must not continue (B7). */
const CORRUPT_LOG_ADVICE =
  "Entries that this member acknowledged may be lost, so it must not vote again. If the others are a " +
  "majority, replace it with an empty member. Otherwise keep its data, and recover from an intact disk, " +
  "restore a backup or salvage its keys (docs/guide/salvage.md)";

export function corruptLogMessage(folder: string, what: string): Advised {
  return { problem: `${folder} is damaged: ${what}`, advice: CORRUPT_LOG_ADVICE };
}

function corruptStoreMessage(what: string): string {
  return `store/ is damaged: ${what}. Start again: the replica sets it aside, and rebuilds it or fetches it from another member`;
}

export function corrupt(what: string, cause?: unknown, folder = "raft/"): FatalError {
  return new FatalError("corruptLog", corruptLogMessage(folder, what), { cause });
}

function folderOf(format: DirectoryFormat): string {
  return format === 1 ? "raft/" : "log/";
}

/** Opens `raft/`, or creates it in a blank directory. The new incarnation is durable when this resolves. */
export async function openRaft(context: OpenContext, found: KnownSuperblock): Promise<OpenedLog> {
  const { layout, machine } = context;
  const { files } = machine;
  const fresh = await isBlank(context, found.kind !== "missing");
  await files.makeFolder(layout.raft);
  const environment = openRaftFile(context, fresh);
  try {
    const old = readState(environment);
    if (!old && !fresh && found.kind !== "missing") throw corrupt("it contains no identity");
    // Must be durable before store/ is created: a disk with store/ and without raft/ is refused forever (B9).
    await files.syncFolder(layout.raft);
    await files.syncFolder(layout.directory);
    const state = begin(context, old, found);
    await writeFirst(environment, state);
    return { ...state, medium: new LmdbLog(environment) };
  } catch (error) {
    await environment.close();
    throw isDamage(error) ? corrupt((error as Error).message, error) : error;
  }
}

/** The state in an existing `raft/`, without a new incarnation. Undefined if it has none. */
export async function readRaft(context: OpenContext): Promise<LogState | undefined> {
  if (await isBlank(context, false)) return undefined;
  const environment = openRaftFile(context, false);
  try {
    return readState(environment);
  } catch (error) {
    throw isDamage(error) ? corrupt((error as Error).message, error) : error;
  } finally {
    await environment.close();
  }
}

function openRaftFile(context: OpenContext, fresh: boolean): Environment {
  try {
    return openEnvironment(context, "raft", context.layout.raftFile);
  } catch (cause) {
    if (fresh || !isOfLmdb(cause)) throw cause;
    throw corrupt(`the data file cannot be opened (${(cause as Error).message})`, cause);
  }
}

/** This transaction is so small that any LMDB error means a damaged file. */
async function writeFirst(environment: Environment, { identity, bounds }: LogState): Promise<void> {
  try {
    await environment.commit(() => {
      const meta = environment.table("meta");
      meta.put(identityKey, encodeIdentity(identity));
      meta.put(boundsKey, encodeBounds(bounds));
    });
  } catch (error) {
    const { cause } = error as FatalError;
    throw isOfLmdb(cause) ? corrupt((cause as Error).message, error) : error;
  }
}

/** Whether the directory is blank. Throws corruptLog if `raft/` was lost or is damaged (B1, B10). */
async function isBlank({ layout, machine }: OpenContext, hasSuperblock: boolean): Promise<boolean> {
  const check = await machine.checkDataFile(layout.raftFile, { walk: true });
  if (check.kind === "damaged") throw corrupt(check.what);
  if (check.kind === "good") return false;
  if (hasSuperblock) throw corrupt(`the data file is ${check.kind}`);
  const store = await machine.files.stat(layout.storeFile);
  if (!store || store.sizeBytes === 0) return true;
  if (check.kind !== "missing") throw corrupt(`the data file is ${check.kind}, but store/ has data`);
  // Without a superblock, nothing tells which of the two folders had the log.
  throw corrupt("log/ and raft/ are missing or empty, but store/ has data", undefined, "the log");
}

/**
 * The state of this start, with a new incarnation that must be written before anything is sent. `old` is the stored
 * state.
 */
export function begin(context: OpenContext, old: LogState | undefined, found: KnownSuperblock): LogState {
  const state = old ?? blankState(context);
  if (found.kind === "found") checkFloor(found.superblock, state, folderOf(found.format));
  else if (old) context.notes.push("the superblock was missing or damaged and was written again");
  return { ...state, identity: { ...state.identity, incarnation: state.identity.incarnation + 1n } };
}

function blankState({ options }: OpenContext): LogState {
  const identity = {
    memberId: drawMemberId(options.randomBytes),
    clusterId: undefined,
    incarnation: 0n,
    joinedIndex: undefined,
    removedIndex: undefined,
  };
  return { identity, bounds: emptyBounds, baseConfiguration: undefined };
}

function drawMemberId(randomBytes: OpenOptions["randomBytes"]): MemberId {
  for (let i = 0; i < 16; i++) {
    const bytes = randomBytes(8);
    const id = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).readBigUInt64LE();
    if (id !== 0n) return id;
  }
  throw new FatalError("internal", "the random source returned only zeros");
}

/** Undefined if the first start ended before its first commit. */
function readState(environment: Environment): LogState | undefined {
  const meta = environment.table("meta");
  const identity = meta.get(identityKey);
  const bounds = meta.get(boundsKey);
  if (!identity && !bounds && environment.table("log").entryCount === 0) return undefined;
  if (!identity || !bounds) throw corrupt("the record of the identity or of the hard state is missing");
  const base = meta.get(baseConfigurationKey);
  const state = {
    identity: known("the identity", decodeIdentity(identity)),
    bounds: known("the hard state", decodeBounds(bounds)),
    baseConfiguration: base && known("the configuration", decodeBaseConfiguration(base)),
  };
  checkExtent(environment, state.bounds);
  return state;
}

function known<T>(what: string, decoded: Decoded<T>): T {
  if ("value" in decoded) return decoded.value;
  if (decoded.fault === "format") throw unknownFormat("raft/", undefined);
  throw corrupt(`the record of ${what} does not match its checksum`);
}

export function unknownFormat(what: string, version: number | undefined): FatalError {
  const which = version === undefined ? "a format" : `format ${version}`;
  return new FatalError(
    "unknownFormat",
    `${what} has ${which}, which this version of rstore does not know: use the version that wrote it, or a newer one`,
  );
}

/** The log must contain exactly the entries that were made durable (B10). */
function checkExtent(environment: Environment, bounds: LogBounds): void {
  const log = environment.table("log");
  const { baseIndex, lastIndex, hardState } = bounds;
  const count = BigInt(log.entryCount);
  const [[first] = []] = log.range({ limit: 1 });
  const [[last] = []] = log.range({ limit: 1, reverse: true });
  const isWhole =
    count === lastIndex - baseIndex &&
    (count === 0n ||
      (first && last && indexOfKey(first) === baseIndex + 1n && indexOfKey(last) === lastIndex));
  if (!isWhole) {
    throw corrupt(`it has ${count} entries, but those from ${baseIndex + 1n} to ${lastIndex} were written`);
  }
  if (hardState.commit > lastIndex) {
    throw corrupt(`the log ends at ${lastIndex}, before the commit index ${hardState.commit}`);
  }
}

/** Compares the log with the superblock, which records the values that must never decrease. */
function checkFloor(floor: Superblock, { identity, bounds }: LogState, folder: string): void {
  const { hardState } = bounds;
  const clusterId = identity.clusterId ?? 0n;
  if (floor.memberId !== identity.memberId || (floor.clusterId !== 0n && floor.clusterId !== clusterId)) {
    throw new FatalError(
      "wrongDirectory",
      "the log and the superblock belong to different members: restore folders that belong together",
    );
  }
  assert(identity.incarnation >= 0n, "an incarnation below 0");
  const wentBack =
    identity.incarnation < floor.incarnation ||
    hardState.term < floor.term ||
    hardState.commit < floor.commit;
  if (wentBack) {
    throw corrupt(
      `it went back to term ${hardState.term}, commit ${hardState.commit}, start ${identity.incarnation}, from ` +
        `term ${floor.term}, commit ${floor.commit}, start ${floor.incarnation}: it may be an old copy`,
      undefined,
      folder,
    );
  }
}
