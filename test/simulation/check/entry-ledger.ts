import { xxh32 } from "@rstore/replica/internal/mvcc/hash";
import { decodeConfiguration } from "@rstore/replica/internal/raft/confchange/codec";
import type { Configuration, Entry, MemberId } from "@rstore/replica/internal/raft/types";

/** A configuration, and the previous one in the same log. */
export interface ConfigurationRecord {
  readonly index: number;
  readonly configuration: Configuration;
  readonly previous: ConfigurationRecord | undefined;
}

/**
 * An entry in some log, with the entry before it. All logs together form a tree of these records. Two logs with the
 * same record are equal up to it, which is the log matching property (Raft §5.3).
 */
export interface EntryRecord {
  readonly index: number;
  readonly term: number;
  readonly digest: number;
  /** Undefined at the beginning of all logs. */
  readonly previous: EntryRecord | undefined;
  /**
   * A link to an earlier record, so that every record can be reached in logarithmic time (Myers, "An applicative
   * random-access stack").
   */
  readonly jump: EntryRecord | undefined;
  /** The configuration in force in a log that ends here. */
  readonly configuration: ConfigurationRecord | undefined;
  /** Members on which the entry, or a snapshot that contains it, was durable at some time. */
  readonly durableOn: MemberId[];
}

/** How an entry differs from the one that other members have. */
export type EntryConflict = "other-content" | "other-prefix";

export type SeenEntry =
  { readonly record: EntryRecord; readonly isNew: boolean } | { readonly conflict: EntryConflict };

/** All entries that were in any log, by index and term. */
export class EntryLedger {
  readonly root: EntryRecord = {
    index: 0,
    term: 0,
    digest: 0,
    previous: undefined,
    jump: undefined,
    configuration: undefined,
    durableOn: [],
  };
  readonly #byIndex: EntryRecord[][] = [[this.root]];

  find(index: number, term: number): EntryRecord | undefined {
    const records = this.#byIndex[index];
    if (records === undefined) return undefined;
    for (let i = records.length - 1; i >= 0; i--) if (records[i]!.term === term) return records[i];
    return undefined;
  }

  /** Records that an entry follows `previous` in some log. */
  see(previous: EntryRecord, entry: Entry): SeenEntry {
    const index = previous.index + 1;
    const term = Number(entry.term);
    const digest = digestOf(entry);
    const known = this.find(index, term);
    if (known !== undefined) {
      if (known.previous !== previous) return { conflict: "other-prefix" };
      return known.digest === digest ? { record: known, isNew: false } : { conflict: "other-content" };
    }
    const configuration =
      entry.type === "configuration"
        ? { index, configuration: decodeConfiguration(entry.data), previous: previous.configuration }
        : previous.configuration;
    const jump = jumpAfter(previous);
    const record: EntryRecord = { index, term, digest, previous, jump, configuration, durableOn: [] };
    let records = this.#byIndex[index];
    if (records === undefined) {
      records = [];
      this.#byIndex[index] = records;
    }
    records.push(record);
    return { record, isNew: true };
  }
}

export function digestOf({ type, data }: Entry): number {
  return xxh32(data, 0, data.length, type === "configuration" ? 1 : 0);
}

/** The record at an index in the log that ends with `tip`. Undefined if the log is shorter. */
export function recordAt(tip: EntryRecord, index: number): EntryRecord | undefined {
  if (tip.index < index) return undefined;
  let at: EntryRecord | undefined = tip;
  while (at !== undefined && at.index > index) {
    at = at.jump !== undefined && at.jump.index >= index ? at.jump : at.previous;
  }
  return at;
}

/** If the last two jumps have the same length, the new jump covers both. */
function jumpAfter(previous: EntryRecord): EntryRecord {
  const { jump } = previous;
  if (jump?.jump === undefined) return previous;
  return previous.index - jump.index === jump.index - jump.jump.index ? jump.jump : previous;
}

export function isConfiguration(record: EntryRecord): boolean {
  return record.configuration?.index === record.index;
}

/** Records that a log is durable on a member. */
export function markDurable(tip: EntryRecord, member: MemberId): void {
  for (let at: EntryRecord | undefined = tip; at !== undefined; at = at.previous) {
    if (at.durableOn.includes(member)) return;
    at.durableOn.push(member);
  }
}

/**
 * The last entry of an earlier term that is durable on a member, in the log that ends with `tip`. Entries that arrived
 * in the same step are not durable yet.
 */
export function lastDurable(
  tip: EntryRecord | undefined,
  member: MemberId,
  beforeTerm: number,
): EntryRecord | undefined {
  let at = tip;
  while (at !== undefined && (at.term >= beforeTerm || !at.durableOn.includes(member))) at = at.previous;
  return at;
}
