import { ByteReader, ByteWriter, bytesFromText, compareBytes } from "./bytes.ts";
import type { DetachedKeys } from "./detached-keys.ts";
import type { Overlay } from "./overlay.ts";

/** Records in table `meta`: prefix, the lease's id (8 bytes, big-endian) and an attached key → empty. */
const PREFIX = bytesFromText("leased/");
const END = bytesFromText("leased0");
const HEAD_BYTES = PREFIX.length + 8;
const NOTHING = new Uint8Array(0);

/** A successful check is remembered if it took more lookups than this. Most take two, and need no memory. */
const CHEAP_CHECK_MAX_LOOKUPS = 8;
/** After this many checks were remembered, all of them are forgotten. */
const REMEMBERED_MAX_CHECKS = 10_000;

/** A set of keys that never changes, such as those that a user may write. */
export interface KeyIntervals {
  /** The end of the interval with this key: undefined if the key is missing, "none" if all later keys are in the set. */
  endAround(key: Uint8Array): Uint8Array | "none" | undefined;
}

/** The keys that are attached to each lease. */
export class LeaseKeys {
  readonly #overlay: Overlay;
  readonly #detached: DetachedKeys;
  readonly #writer = new ByteWriter();
  /** A cache of the successful checks of `areWithin`, by lease. `moved` removes the entries that a new key makes wrong. */
  readonly #within = new Map<bigint, Set<KeyIntervals>>();
  #rememberedChecks = 0;

  constructor(overlay: Overlay, detached: DetachedKeys) {
    this.#detached = detached;
    this.#overlay = overlay;
  }

  /** The lease of a key has changed. 0n stands for no lease. */
  moved(key: Uint8Array, from: bigint, to: bigint): void {
    if (from === to) return;
    if (from !== 0n) this.#overlay.delete("meta", this.#record(from, key));
    if (to === 0n) return;
    this.#overlay.set("meta", this.#record(to, key), NOTHING);
    const sets = this.#within.get(to);
    if (sets === undefined) return;
    for (const keys of sets) if (keys.endAround(key) === undefined) sets.delete(keys);
  }

  /**
   * Whether the set has every key of the lease. Takes one lookup for each interval and not for each key, because a lease
   * may have a million keys. Each put with the lease asks again, so the result of many lookups is remembered.
   */
  areWithin(lease: bigint, keys: KeyIntervals): boolean {
    if (this.#within.get(lease)?.has(keys)) return true;
    let lookups = 0;
    let from: Uint8Array | "none" | undefined = NOTHING;
    while (from !== "none") {
      lookups++;
      const key = this.#firstFrom(lease, from);
      if (key === undefined) break;
      from = keys.endAround(key);
      if (from === undefined) return false;
    }
    if (lookups > CHEAP_CHECK_MAX_LOOKUPS) this.#remember(lease, keys);
    return true;
  }

  /** Frees the memory of the sets that were given to `areWithin`. */
  forgetChecks(): void {
    this.#within.clear();
    this.#rememberedChecks = 0;
  }

  #remember(lease: bigint, keys: KeyIntervals): void {
    if (this.#rememberedChecks >= REMEMBERED_MAX_CHECKS) this.forgetChecks();
    this.#rememberedChecks++;
    this.#within.set(lease, (this.#within.get(lease) ?? new Set()).add(keys));
  }

  /** The first attached key that is not below `from`. */
  #firstFrom(lease: bigint, from: Uint8Array): Uint8Array | undefined {
    const range = { start: this.#record(lease, from), end: this.#endOf(lease) };
    for (const [record] of this.#overlay.scan("meta", range)) return record.subarray(HEAD_BYTES);
    return undefined;
  }

  /** At most `limit` keys after `after`, ascending. Like other reads, it does not see an unfinished long delete. */
  first(lease: bigint, limit: number, after: Uint8Array = NOTHING): Uint8Array[] {
    const remaining = this.remaining(lease, limit, after);
    const detached = this.#detached.first(lease, limit, after);
    return detached.length === 0 ? remaining : [...detached, ...remaining].sort(compareBytes).slice(0, limit);
  }

  /** Like `first`, but without the keys that an unfinished long delete has removed. */
  remaining(lease: bigint, limit: number, after: Uint8Array = NOTHING): Uint8Array[] {
    const keys: Uint8Array[] = [];
    const range = {
      start: this.#record(lease, after.length === 0 ? after : Buffer.concat([after, Buffer.of(0)])),
      end: this.#endOf(lease),
    };
    for (const [record] of this.#overlay.scan("meta", range)) {
      if (keys.length >= limit) break;
      keys.push(record.subarray(HEAD_BYTES));
    }
    return keys;
  }

  /** The first lease after `lease` that has keys; undefined if there is none. */
  leaseAfter(lease: bigint): bigint | undefined {
    if (lease === 0xffff_ffff_ffff_ffffn) return undefined;
    for (const [record] of this.#overlay.scan("meta", {
      start: this.#record(lease + 1n, NOTHING),
      end: END,
    })) {
      return new ByteReader(record.subarray(PREFIX.length)).big64();
    }
    return undefined;
  }

  #endOf(lease: bigint): Uint8Array {
    return lease === 0xffff_ffff_ffff_ffffn ? END : this.#record(lease + 1n, NOTHING);
  }

  #record(lease: bigint, key: Uint8Array): Uint8Array {
    const writer = this.#writer;
    writer.begin(HEAD_BYTES + key.length);
    writer.bytes(PREFIX);
    writer.big64(lease);
    writer.bytes(key);
    return writer.end();
  }
}
