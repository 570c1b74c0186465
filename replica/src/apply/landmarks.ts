import { ByteReader, ByteWriter, bytesFromText } from "../mvcc/bytes.ts";
import type { Overlay } from "../mvcc/overlay.ts";
import { UnknownFormatError } from "../mvcc/records.ts";
import type { Entry, Landmark } from "../raft/types.ts";

/** Record in table `meta`: format (1 byte), then index, term and time of each landmark (8 bytes each), oldest first. */
const KEY = bytesFromText("landmarks");
const FORMAT = 1;
const LANDMARK_BYTES = 24;

/** Stands for the time of a configuration entry, which has none. */
const CONFIGURATION_TIME_MS = 1;

/** Enough for about 50 terms. */
export const LANDMARKS_MAX = 150;

/**
 * The first entry, the first command and the last entry of each of the latest terms (ADR 28). No result or hash depends on them.
 * A landmark does not depend on the others, so it does no harm if a program without landmarks has applied entries in between.
 */
export class Landmarks {
  readonly #overlay: Overlay;
  #all: readonly Landmark[];

  constructor(overlay: Overlay) {
    this.#overlay = overlay;
    const record = overlay.get("meta", KEY);
    this.#all = record === undefined ? [] : decode(record);
  }

  get all(): readonly Landmark[] {
    return this.#all;
  }

  /** Call before each entry is applied. `termBefore` is the term of the previous one. */
  entry(entry: Entry, termBefore: bigint): void {
    const { index, term } = entry;
    if (term !== termBefore)
      this.#add({ index: index - 1n, term: termBefore, timeMs: 0 }, { index, term, timeMs: 0 });
    // Recorded so that it contradicts another history that has its first command at this index.
    if (entry.type === "configuration") this.command(entry, CONFIGURATION_TIME_MS);
  }

  /** Two histories can have the same term at the same indexes. Then only the time of its first command tells them apart. */
  command({ index, term }: Entry, timeMs: number): void {
    const newest = this.#all.at(-1);
    const hasCommand = newest?.term === term && newest.timeMs > CONFIGURATION_TIME_MS;
    if (!hasCommand && timeMs !== 0) this.#add({ index, term, timeMs });
  }

  #add(...landmarks: Landmark[]): void {
    this.#all = [...this.#all, ...landmarks].slice(-LANDMARKS_MAX);
    this.#overlay.set("meta", KEY, encode(this.#all));
  }
}

function encode(landmarks: readonly Landmark[]): Uint8Array {
  const sizeBytes = 1 + landmarks.length * LANDMARK_BYTES;
  const writer = new ByteWriter(sizeBytes);
  writer.begin(sizeBytes);
  writer.u8(FORMAT);
  for (const { index, term, timeMs } of landmarks) {
    writer.big64(index);
    writer.big64(term);
    writer.u64(timeMs);
  }
  return writer.end();
}

function decode(record: Uint8Array): Landmark[] {
  const reader = new ByteReader(record);
  const format = reader.u8();
  if (format !== FORMAT) throw new UnknownFormatError("record of the landmarks", format);
  const length = Math.floor(record.length / LANDMARK_BYTES);
  const landmarks = Array.from({ length }, () => ({
    index: reader.big64(),
    term: reader.big64(),
    timeMs: reader.u64(),
  }));
  reader.finish();
  return landmarks;
}
