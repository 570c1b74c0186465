import { compareBytes } from "../mvcc/bytes.ts";
import type { KeyRange } from "../mvcc/types.ts";

/** A small number is sufficient, because clients request the next page soon. */
const COUNTS_MAX = 1024;

interface RangeCount {
  readonly start: Uint8Array;
  /** The number of keys from `start` to the end of the range. */
  readonly count: number;
}

/**
 * Caches the number of keys in ranges at old revisions. Every page of a range contains the number of keys from its
 * start to the end of the range. Without the cache, reading a long range in pages would take quadratic time.
 *
 * Clients of etcd request each page from another member, so a member has seen only some of the earlier pages.
 *
 * Users share no counts. To use a count, a caller counts the keys before its own range, and needs the right to read them.
 */
export class RangeCounts {
  /** By revision, end of the range and user, the least recently used ones first. */
  readonly #counts = new Map<string, RangeCount[]>();
  #size = 0;

  /** Returns the known count that begins closest before the start of `range`, or at it. */
  nearest(range: KeyRange, revision: bigint, user: string): RangeCount | undefined {
    let nearest: RangeCount | undefined;
    for (const known of this.#counts.get(nameOf(range, revision, user)) ?? []) {
      if (compareBytes(known.start, range.start) > 0) continue;
      if (nearest === undefined || compareBytes(known.start, nearest.start) > 0) nearest = known;
    }
    return nearest;
  }

  set(range: KeyRange, revision: bigint, user: string, count: number): void {
    const name = nameOf(range, revision, user);
    const others = (this.#counts.get(name) ?? []).filter(
      ({ start }) => compareBytes(start, range.start) !== 0,
    );
    this.#size += others.length + 1 - (this.#counts.get(name)?.length ?? 0);
    this.#counts.delete(name);
    this.#counts.set(name, [...others, { start: range.start, count }]);
    if (this.#size > COUNTS_MAX) this.#removeOldest();
  }

  #removeOldest(): void {
    for (const [name, counts] of this.#counts) {
      counts.shift();
      this.#size--;
      if (counts.length === 0) this.#counts.delete(name);
      break;
    }
  }
}

function nameOf({ end }: KeyRange, revision: bigint, user: string): string {
  return `${revision} ${end === undefined ? "" : Buffer.from(end).toString("base64")} ${user}`;
}
