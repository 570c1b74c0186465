import { join } from "node:path";
import { measureSpace } from "../disk-space.ts";
import { raiseWriteFailure } from "../guard-write.ts";
import type { FileSystem, LogFile } from "../machine.types.ts";
import { corrupt, corruptLogMessage, type LogState, type OpenContext, unknownFormat } from "../open-raft.ts";
import { systemAfter } from "../system/system-machine.ts";
import { isCutOff } from "./frame.ts";
import { LogReplay } from "./replay.ts";
import { type PlacedSegment, SegmentLog, type SegmentLogState } from "./segment-log.ts";
import { parseSegmentName, type Segment, SegmentMaker, unfinishedName } from "./segment-maker.ts";

const defaultMaxBytes = 16 * 1024 * 1024;
/** A segment takes at most this fraction of the disk. */
const diskPart = 256;
const smallestMaxBytes = 64 * 1024;

export interface FoundLog {
  readonly log: SegmentLog;
  readonly state: LogState;
}

/**
 * Replays `log/`. Returns undefined if nothing was ever written to it. Throws a FatalError if it is damaged.
 * With `mayBeCopy`, an unfinished copy of `raft/` counts as empty instead of damaged.
 */
export async function openSegments(
  context: OpenContext,
  { mayBeCopy = false } = {},
): Promise<FoundLog | undefined> {
  const { files } = context.machine;
  const { log: folder } = context.layout;
  if (!(await files.stat(folder))) return undefined;
  // After a crash, names and contents must be flushed before anything relies on them.
  await files.syncFolder(folder);
  await files.remove(join(folder, unfinishedName));
  const replay = new LogReplay();
  const opened: PlacedSegment[] = [];
  try {
    const { kept, left } = segmentsIn(await files.list(folder));
    let isEndLost = false;
    for (const { number, salt, name } of kept) {
      const path = join(folder, name);
      const file = await files.openLogFile(path);
      const last = opened.at(-1);
      const segment = {
        number,
        salt,
        path,
        file,
        start: last ? last.start + last.sizeBytes : 0,
        sizeBytes: 0,
      };
      opened.push(segment);
      const bytes = await readWhole(file, (await files.stat(path))!.sizeBytes);
      segment.sizeBytes = bytes.byteLength;
      replay.read({ ...segment, bytes });
      if (replay.segment === number) isEndLost = !replay.isSealed && isCutOff(bytes, salt, replay);
    }
    if (mayBeCopy && replay.fault?.isUnfinishedCopy) {
      for (const { file } of opened) await file.close();
      return undefined;
    }
    if (isEndLost && !replay.fault) throw corrupt(`segment ${replay.segment} is cut off`, undefined, "log/");
    const log = await found(context, replay, opened);
    for (const { name } of left) await files.remove(join(folder, name));
    return log;
  } catch (error) {
    for (const { file } of opened) await file.close().catch(() => undefined);
    throw error;
  }
}

type NamedSegment = Pick<Segment, "number" | "salt"> & { readonly name: string };

/** The segments among these file names, oldest first. */
export function sortedSegments(names: readonly string[]): NamedSegment[] {
  return names
    .flatMap((name) => {
      const parsed = parseSegmentName(name);
      return parsed ? [{ ...parsed, name }] : [];
    })
    .sort((a, b) => a.number - b.number);
}

/** Returns false if the folder is missing, or has only the files of another program. */
export async function hasSegments(files: FileSystem, folder: string): Promise<boolean> {
  return (await files.stat(folder))?.isFolder === true && sortedSegments(await files.list(folder)).length > 0;
}

/**
 * The newest segments without a gap. Those before a gap are left over: they were removed, and their names were not flushed
 * yet, or they waited to be reused.
 */
function segmentsIn(names: readonly string[]): Readonly<Record<"kept" | "left", readonly NamedSegment[]>> {
  const all = sortedSegments(names);
  const gap = all.findLastIndex(({ number }, i) => i > 0 && all[i - 1]!.number !== number - 1);
  const first = Math.max(0, gap);
  return { kept: all.slice(first), left: all.slice(0, first) };
}

async function readWhole(file: LogFile, sizeBytes: number): Promise<Buffer> {
  const bytes = Buffer.allocUnsafeSlow(sizeBytes);
  return bytes.subarray(0, await file.read(bytes, sizeBytes, 0));
}

async function found(
  context: OpenContext,
  replay: LogReplay,
  opened: readonly PlacedSegment[],
): Promise<FoundLog | undefined> {
  const { fault, identity, segment: newest } = replay;
  if (fault?.reason === "unknownFormat") throw unknownFormat("log/", undefined);
  if (fault) throw corrupt(fault.what, undefined, "log/");
  if (newest === undefined || !identity) {
    for (const { file } of opened) await file.close();
    return undefined;
  }
  const current = replay.isSealed ? newest + 1 : newest;
  const segments = opened.filter(({ number }) => number <= current);
  if (segments.at(-1)!.number !== current) throw corrupt(`segment ${current} is missing`, undefined, "log/");
  // A segment has its full size before it gets its name, so a crash can't leave it without contents.
  if (segments.at(-1)!.sizeBytes === 0) throw corrupt(`segment ${current} is empty`, undefined, "log/");
  try {
    await writeAgain(opened.find(({ number }) => number === newest)!.file, replay);
    // An unfinished first frame may have made the file grow. `isCutOff` needs that size to be durable.
    if (replay.isSealed) await segments.at(-1)!.file.sync();
  } catch (cause) {
    throw raiseWriteFailure(context.gate, cause);
  }
  const next = opened.find(({ number }) => number === current + 1);
  const state = { identity, bounds: replay.bounds, baseConfiguration: replay.baseConfiguration };
  const { index, checksum } = replay;
  const end = replay.isSealed ? 0 : replay.end;
  const log = assemble(context, await makerOf(context, next), { ...state, segments, index, checksum, end });
  return { log, state };
}

/**
 * Makes the last frame durable; a killed process may have left it in the page cache. A flush alone is not enough: after a write
 * that failed, the kernel may count the bytes as written. Earlier frames are durable, since only one write is in progress at a time.
 */
async function writeAgain(file: LogFile, { begin, end }: LogReplay): Promise<void> {
  const frame = Buffer.allocUnsafeSlow(end - begin);
  await file.read(frame, frame.byteLength, begin);
  await file.write(frame, begin);
  await file.sync();
}

/** Creates an empty log with this state in a new folder. Nothing is durable before the first commit. */
export async function createSegments(context: OpenContext, state: LogState): Promise<SegmentLog> {
  const { files } = context.machine;
  const { log: folder, directory } = context.layout;
  await files.remove(folder);
  await files.makeFolder(folder);
  await files.syncFolder(directory);
  const maker = await makerOf(context, undefined);
  const first = { ...(await maker.take(1, 0)), start: 0 };
  const { index } = new LogReplay();
  index.keep(state.bounds.lastIndex + 1n, state.bounds.lastIndex);
  return assemble(context, maker, { ...state, segments: [first], index, checksum: 0, end: 0 });
}

async function makerOf(context: OpenContext, next: Segment | undefined): Promise<SegmentMaker> {
  const { layout, machine, options, gate } = context;
  const { totalBytes } = await measureSpace(machine.files, layout.directory, options.faults);
  const ofDisk = Math.max(smallestMaxBytes, Math.floor(totalBytes / diskPart));
  const makerOptions = {
    files: machine.files,
    folder: layout.log,
    randomBytes: options.randomBytes,
    maxBytes: options.logSegmentMaxBytes ?? Math.min(defaultMaxBytes, ofDisk),
    onFailure: (error: unknown) => void raiseWriteFailure(gate, error),
  };
  return new SegmentMaker(makerOptions, next);
}

function assemble({ options, gate }: OpenContext, maker: SegmentMaker, state: SegmentLogState): SegmentLog {
  const parts = {
    maker,
    gate,
    faults: options.faults ?? {},
    commitDeadlineMs: options.commitDeadlineMs ?? 30_000,
    after: options.after ?? systemAfter,
    damaged: (what: string) => gate.raise("corruptLog", corruptLogMessage("log/", what)),
  };
  return new SegmentLog(parts, state);
}
