import type { Landmark } from "./landmarks.ts";

/**
 * The input of `rstore-replica restore`, to which `rstore restore` writes a backup that it has verified. Each frame has
 * a type (1 byte), the kind of a section (1 byte), the length of the data (4 bytes, big-endian), and the data.
 * `end` is the last one. Its data is a RestoreEnd in JSON.
 */
export const frameTypes = { section: 1, changes: 2, end: 3 } as const;

export const FRAME_HEAD_BYTES = 6;

export interface RestoreEnd {
  /** The revision of the restored store, as a decimal number. */
  readonly revision: string;
}

/** The output of `rstore-replica restore`: one line of JSON. */
export interface RestoreResult {
  readonly clusterId: string;
  readonly memberId: string;
  readonly revision: string;
  readonly keys: number;
  readonly leases: number;
  /** Of a restore: the directory by the settings, which may be those of a file or the default. */
  readonly dataDir?: string;
}

/** The input of `rstore-replica recover`, in JSON. */
export interface RecoverRequest {
  /** The data directory of the member that is left. It is not changed. */
  readonly from: string;
  readonly raiseRevision: string;
  /** The member that is left. Its directory then moves into the new one, which takes its place. Absent: both stay apart. */
  readonly replaces?: string;
}

/** The input of `rstore-replica replaced`, in JSON. */
export interface ReplacedRequest {
  /** The new directory, as long as it is beside the old one. */
  readonly recovered: string;
  readonly memberId: string;
}

/** The output of `rstore-replica replaced`. */
export interface ReplacedResult {
  /** Whether the directory has no data of the member any more. */
  readonly isReplaced: boolean;
}

/** What is left on the disk of a member: the output of `rstore-replica inspect`. */
export interface SurvivorReport {
  readonly dataDir: string;
  readonly clusterId: string;
  readonly memberId: string;
  readonly voters: readonly string[];
  /** The voters before an unfinished change of membership, of which a majority is needed, too. */
  readonly outgoing?: readonly string[];
  /** The log ends before the entry that added this member. So the disk lacks committed entries, and `voters` may be outdated. */
  readonly isCatchingUp?: true;
  /** The position of the last entry in its log. */
  readonly lastTerm: number;
  readonly lastIndex: number;
  /** The store has only a part of this entry, from a snapshot. Entries of the log from here on were never committed. */
  readonly unfinishedIndex?: number;
  /** The revision and the keys that a recovery gives. */
  readonly revision: number;
  readonly keys: number;
  /** When the last write was proposed. Undefined if the log has none. */
  readonly time?: string;
  readonly history: LogHistory;
}

/** A summary of a disk's log. `rstore recover` compares these to find committed entries that a disk lacks. */
export interface LogHistory {
  readonly commitIndex: number;
  /** The first known index of each term, ascending from the last compacted entry. */
  readonly terms: readonly { readonly index: number; readonly term: number }[];
  /** Committed entries of the store, which reach further back than the log. */
  readonly landmarks: readonly Landmark<number>[];
  /** Whether a leader lacked committed entries of this member, and the member has committed nothing since. */
  readonly isAhead: boolean;
}

export function frameHead(type: number, kind: number, length: number): Uint8Array {
  const head = new Uint8Array(FRAME_HEAD_BYTES);
  head[0] = type;
  head[1] = kind;
  new DataView(head.buffer).setUint32(2, length);
  return head;
}
