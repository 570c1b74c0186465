import { existsSync, readdirSync } from "node:fs";
import { join } from "node:path";
import type { Entry } from "../raft/types.ts";
import type { Layout } from "../storage/layout.ts";
import { decodeLogRecord } from "../storage/log-record.ts";
import {
  boundsKey,
  type Decoded,
  decodeBounds,
  decodeIdentity,
  identityKey,
  isLaterState,
  type LogBounds,
} from "../storage/log-state.ts";
import { unknownFormat } from "../storage/open-raft.ts";
import { decodeFrame, type FoundFrame, isCutOff } from "../storage/segments/frame.ts";
import { sortedSegments } from "../storage/segments/open-segments.ts";
import { readSuperblock } from "../storage/superblock.ts";
import { systemMachine } from "../storage/system/system-machine.ts";
import type { StorageIdentity } from "../storage/types.ts";
import { DamagedFile } from "./damaged-file.ts";
import { DamagedLmdb, type Tables } from "./damaged-lmdb.ts";

export interface SalvagedLog {
  readonly identity: StorageIdentity | undefined;
  /** The newest bounds that are readable. */
  readonly bounds: LogBounds;
  /** In order. Lost entries are left out. */
  readonly entries: readonly Entry[];
  /** Whether the log shows that it had further writes. Without such a sign, a lost end looks like an unfinished write. */
  readonly isEndLost: boolean;
}

/** Reads the intact entries from an index on; none without `from`. Returns undefined if nothing of the log is readable. */
export async function readLog(layout: Layout, from?: bigint): Promise<SalvagedLog | undefined> {
  const floor = await readSuperblock(systemMachine.files, layout.superblock).catch(
    (error: NodeJS.ErrnoException) => {
      if (error.code !== "EIO") throw error;
      return { kind: "damaged" } as const;
    },
  );
  if (floor.kind === "unknownFormat") throw unknownFormat("the data directory", floor.version);
  const isWanted = ({ index }: Entry): boolean => from !== undefined && index >= from;
  const log = readNewest(layout, floor.kind === "found" && floor.format === 2, isWanted);
  if (log === undefined) return undefined;
  const { baseIndex, lastIndex } = log.bounds;
  return {
    ...log,
    // Entries up to the base may have been discarded for a snapshot.
    entries: log.entries.filter(({ index }) => index > baseIndex && index <= lastIndex),
    isEndLost: log.isEndLost || (floor.kind === "found" && floor.superblock.commit > lastIndex),
  };
}

type Filter = (entry: Entry) => boolean;

/** `raft/` exists beside `log/` after an interrupted move, or if a person has put an outdated one back. */
function readNewest(layout: Layout, isMoved: boolean, isWanted: Filter): SalvagedLog | undefined {
  const segments = readSegments(layout.log, isWanted);
  if (!existsSync(layout.raftFile) || (isMoved && segments)) return segments;
  const raft = readLmdbLog(layout.raftFile, isWanted);
  // These segments may be an unfinished copy.
  if (!raft) return segments && { ...segments, isEndLost: true };
  if (segments && isLaterState(segments.bounds, raft.bounds)) return segments;
  return { ...raft, isEndLost: raft.isEndLost || isMoved };
}

function readSegments(folder: string, isWanted: Filter): SalvagedLog | undefined {
  const segments = sortedSegments(existsSync(folder) ? readdirSync(folder) : []);
  const entries: Entry[] = [];
  let last: FoundFrame | undefined;
  let identity: StorageIdentity | undefined;
  let isEndLost = false;
  let current = 0;
  for (const { name, salt, number } of segments) {
    const file = new DamagedFile(join(folder, name));
    const bytes = file.read(0, file.sizeBytes);
    file.close();
    if (number === current) isEndLost = file.sizeBytes === 0 || file.unreadableTo > 0;
    for (const { frame, end } of framesIn(bytes, salt)) {
      const kept = lastIndexKept(last, frame);
      while (entries.length > 0 && entries.at(-1)!.index > kept) entries.pop();
      for (const entry of frame.entries) if (isWanted(entry)) entries.push(entry);
      identity = frame.identity ?? identity;
      last = frame;
      current = frame.isSeal ? number + 1 : number;
      const place = {
        begin: end - frame.byteLength,
        end,
        checksum: frame.checksum,
        hasEntries: frame.entries.length > 0,
      };
      isEndLost = frame.isSeal || file.unreadableTo > end || isCutOff(bytes, salt, place);
    }
  }
  return last && { identity, bounds: last.bounds, entries, isEndLost };
}

/** Continues after damage with the next frame that relied on the damaged bytes. Other frames are left from unfinished writes. */
function* framesIn(
  segment: Buffer,
  salt: Uint8Array,
): Generator<{ readonly frame: FoundFrame; readonly end: number }> {
  let end = 0;
  let checksum: number | undefined;
  for (let at = 0; at >= 0; at = segment.indexOf(salt, Math.max(at + 1, end))) {
    const frame = decodeFrame(segment, at, salt);
    if (frame === "format") throw unknownFormat("log/", undefined);
    if (frame === "bad" || !(at === 0 || frame.previous === checksum || frame.durableOffset > end)) continue;
    end = at + frame.byteLength;
    checksum = frame.checksum;
    yield { frame, end };
  }
}

/** A lost frame may have replaced uncommitted entries, unless these are from the leader that is still in office. */
function lastIndexKept(last: FoundFrame | undefined, { previous, bounds, entries }: FoundFrame): bigint {
  const before = bounds.lastIndex - BigInt(entries.length);
  if (last === undefined || previous === last.checksum || last.bounds.lastTerm === bounds.hardState.term)
    return before;
  const { commit } = last.bounds.hardState;
  return commit < before ? commit : before;
}

function readLmdbLog(path: string, isWanted: Filter): SalvagedLog | undefined {
  const file = new DamagedLmdb(path);
  const readMeta = <T>(
    tables: Tables,
    key: Uint8Array,
    decode: (record: Buffer) => Decoded<T>,
  ): T | undefined => {
    const raw = file.walk(tables.get("meta")).find((found) => found?.key.equals(key));
    const decoded = raw && decode(raw.record);
    return decoded && "value" in decoded ? decoded.value : undefined;
  };
  try {
    const transactions = file.transactions();
    for (const [age, tables] of transactions.entries()) {
      const bounds = readMeta(tables, boundsKey, decodeBounds);
      if (bounds === undefined) continue;
      const entries = file.walk(tables.get("log")).flatMap((raw) => {
        const record = raw && decodeLogRecord(raw.key, raw.record);
        return typeof record === "object" && isWanted(record.entry) ? [record.entry] : [];
      });
      const identity = readMeta(tables, identityKey, decodeIdentity);
      return { identity, bounds, entries: [...entries], isEndLost: age > 0 || transactions.length < 2 };
    }
    return undefined;
  } finally {
    file.close();
  }
}
