import { ByteReader, ByteWriter, bytesFromText, numberedKey } from "../mvcc/bytes.ts";
import type { Overlay } from "../mvcc/overlay.ts";
import { UnknownFormatError } from "../mvcc/records.ts";
import type { Configuration, IndexedConfiguration, MemberId } from "../raft/types.ts";
import { decodeMemberRecords, type MemberRecord } from "./member-records.ts";

/** Records in table `meta`: prefix and member id (8 bytes, big-endian) → format (1 byte), index (8 bytes). */
const REMOVED_PREFIX = bytesFromText("removed/");
const REMOVED_FORMAT = 1;

/**
 * The members according to the applied entries, and the tombstones of removed members. Tombstones are kept forever
 * (A7), so any member can inform a removed one long after the log was compacted.
 */
export class Members {
  readonly #overlay: Overlay;
  #configuration: IndexedConfiguration | undefined;
  #records: readonly MemberRecord[];

  /** `configuration` is the one in force at the applied index; undefined if none was applied yet. */
  constructor(overlay: Overlay, configuration: IndexedConfiguration | undefined) {
    this.#overlay = overlay;
    this.#configuration = configuration;
    this.#records = recordsOf(configuration);
  }

  get configuration(): IndexedConfiguration | undefined {
    return this.#configuration;
  }

  /** Ascending by id. */
  get records(): readonly MemberRecord[] {
    return this.#records;
  }

  /** Index of the committed configuration that removed the member; undefined if it was not removed. */
  removedIndex(id: MemberId): bigint | undefined {
    if (this.#configuration !== undefined && idsOf(this.#configuration.configuration).has(id))
      return undefined;
    const record = this.#overlay.get("meta", removedKey(id));
    if (record === undefined) return undefined;
    const reader = new ByteReader(record);
    const format = reader.u8();
    if (format !== REMOVED_FORMAT) throw new UnknownFormatError("record of a removed member", format);
    return reader.big64();
  }

  /** Whether an applied entry has added the member. It may have been removed since. */
  wasAdded(id: MemberId): boolean {
    return this.#records.some((record) => record.id === id) || this.removedIndex(id) !== undefined;
  }

  /** Applies a committed configuration. Members of the previous one that are missing in it are removed. */
  apply(next: IndexedConfiguration): void {
    if (this.#configuration !== undefined) {
      const staying = idsOf(next.configuration);
      for (const id of idsOf(this.#configuration.configuration)) {
        if (!staying.has(id)) this.#overlay.set("meta", removedKey(id), encodeRemoved(next.index));
      }
    }
    this.#configuration = next;
    this.#records = recordsOf(next);
  }
}

function recordsOf(configuration: IndexedConfiguration | undefined): MemberRecord[] {
  return configuration === undefined ? [] : decodeMemberRecords(configuration.configuration.context);
}

/** The members of both halves, with and without a vote. */
function idsOf({ voters, outgoing, learners, learnersNext }: Configuration): Set<MemberId> {
  return new Set([...voters, ...outgoing, ...learners, ...learnersNext]);
}

function removedKey(id: MemberId): Uint8Array {
  return numberedKey(REMOVED_PREFIX, id);
}

function encodeRemoved(index: bigint): Uint8Array {
  const writer = new ByteWriter(9);
  writer.begin(9);
  writer.u8(REMOVED_FORMAT);
  writer.big64(index);
  return writer.end();
}
