import { setTimeout as pause } from "node:timers/promises";
import { RstoreError } from "../../errors.ts";
import type { LeaseCalls } from "../lease/lease-calls.ts";
import type { EtcdClient } from "./etcd-client.ts";

/** Renewals of a copy within one TTL. */
const renewalsPerTtl = 3;
const tendEveryMs = 500;
const renewalsMax = 100;
const grantsMax = 3;

interface Copy {
  readonly ttlMs: number;
  readonly renewedMs: number;
  /** The last renewal for which etcd was not asked. */
  bridgedMs?: number;
  /** When this import found the copy missing; undefined: it existed. */
  readonly missedMs: number | undefined;
}

/**
 * Copies leases of etcd to rstore under the same ids. A copy starts with the full TTL, as all leases do after a change of
 * etcd's leader. It is renewed while the original exists.
 */
export class LeaseCopies {
  readonly #etcd: EtcdClient;
  readonly #rstore: LeaseCalls;
  readonly #copies = new Map<bigint, Copy>();
  /** Copies whose originals have ended, until they have expired in rstore. */
  readonly #ended = new Map<bigint, Copy>();
  readonly #beginning = new Map<bigint, Promise<boolean>>();
  /** Both sides have the same leases. Renewing them would keep those of ended programs alive. */
  readonly #isSameStore: boolean;
  #hasLost = false;

  constructor(etcd: EtcdClient, rstore: LeaseCalls, { isSameStore }: { readonly isSameStore: boolean }) {
    this.#etcd = etcd;
    this.#rstore = rstore;
    this.#isSameStore = isSameStore;
  }

  /** The shortest TTL of a copy; undefined: there are none. */
  get ttlLeastMs(): number | undefined {
    const all = [...this.#copies.values()].map(({ ttlMs }) => ttlMs);
    return all.length === 0 ? undefined : all.reduce((least, ttlMs) => Math.min(least, ttlMs));
  }

  /** Creates the copy if it is missing. Resolves to false if the lease has ended in etcd. */
  async ensure(id: bigint): Promise<boolean> {
    if (this.#copies.has(id)) return true;
    const present = this.#beginning.get(id);
    if (present !== undefined) return present;
    const beginning = this.#begin(id).finally(() => this.#beginning.delete(id));
    this.#beginning.set(id, beginning);
    return beginning;
  }

  /** Whether this import has copied the lease. The original may have ended since. */
  hasCopied(id: bigint): boolean {
    return this.#copies.has(id) || this.#ended.has(id);
  }

  /** Counts those of the leases that have ended in etcd. Call `renewAll` first, which asks etcd about each. */
  countEnded(ids: ReadonlySet<bigint>): number {
    return this.#isSameStore ? 0 : [...ids].filter((id) => !this.#copies.has(id)).length;
  }

  /** Whether rstore lacked the copy after a moment. Keys that were attached to it before are gone. */
  wasMissingSince(id: bigint, sinceMs: number): boolean {
    const missedMs = this.#copies.get(id)?.missedMs;
    return missedMs !== undefined && missedMs >= sinceMs;
  }

  /** Records that the copy has expired in rstore, which deleted its keys. */
  lose(id: bigint): void {
    this.#copies.delete(id);
    this.#hasLost = true;
  }

  /** Whether a copy has expired since the last call. */
  takeLost(): boolean {
    const hasLost = this.#hasLost;
    this.#hasLost = false;
    return hasLost;
  }

  /** Whether the lease exists in etcd. */
  async exists(id: bigint): Promise<boolean> {
    return (await this.#ttlMs(id)) > 0;
  }

  /** Renews copies when they are due, until the signal aborts. */
  async tend(signal: AbortSignal): Promise<void> {
    await Promise.all([this.#renewDue(signal), this.#bridgeLateAnswers(signal)]);
  }

  async #renewDue(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      const nowMs = performance.now();
      for (const [id, { ttlMs, renewedMs, bridgedMs = renewedMs }] of this.#ended) {
        // Leases last longer than their TTL while rstore has no leader.
        if (nowMs - bridgedMs > 2 * ttlMs) this.#ended.delete(id);
      }
      await this.#renew(({ ttlMs, renewedMs }) => nowMs - renewedMs > ttlMs / renewalsPerTtl);
      await pause(tendEveryMs, undefined, { signal }).catch(() => {});
    }
  }

  /**
   * On a slow link, etcd's answer about a lease can wait behind large responses for longer than the TTL. This renews
   * overdue copies without that answer. The next regular renewal finds out if a copy or its original has ended.
   */
  async #bridgeLateAnswers(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      const nowMs = performance.now();
      const overdue = [...this.#copies].filter(
        ([, { ttlMs, renewedMs, bridgedMs = renewedMs }]) => nowMs - bridgedMs > ttlMs / 2,
      );
      for (const [, copy] of overdue) copy.bridgedMs = nowMs;
      await Promise.all(batchesOf(overdue.map(([id]) => id)).map((ids) => this.#rstore.keepAliveAll(ids)));
      await pause(tendEveryMs, undefined, { signal }).catch(() => {});
    }
  }

  /** Renews all copies now. */
  renewAll(): Promise<void> {
    return this.#renew(() => true);
  }

  /** Revokes copies without keys whose originals have ended. A program that starts may grant the same id again. */
  async revokeEnded(): Promise<void> {
    for (const ids of batchesOf([...this.#ended.keys()])) {
      await Promise.all(ids.map((id) => this.#revokeIfUnused(id)));
    }
  }

  async #revokeIfUnused(id: bigint): Promise<void> {
    try {
      if ((await this.#rstore.get(id, true)).keys.length === 0) await this.#rstore.revoke(id);
    } catch (error) {
      // The copy has expired, or will expire by itself.
      if (!(error instanceof RstoreError)) throw error;
    }
  }

  async #begin(id: bigint): Promise<boolean> {
    const wantedMs = await this.#ttlMs(id);
    if (wantedMs === 0) return false;
    if (this.#isSameStore) return true;
    const askedMs = performance.now();
    // The copy may exist: from an earlier import, or from a grant whose response was lost.
    let ttlMs = Number(await this.#rstore.keepAlive(id));
    const missedMs = ttlMs === 0 ? performance.now() : undefined;
    for (let attempt = 1; ttlMs === 0; attempt++) {
      try {
        ttlMs = Number((await this.#rstore.grant(wantedMs, id)).ttlMs);
      } catch (error) {
        const isThere = error instanceof RstoreError && error.reason === "lease-exists";
        const mayBeThere = error instanceof RstoreError && error.outcome === "unknown";
        if (!isThere && !(mayBeThere && attempt < grantsMax)) throw error;
        ttlMs = Number(await this.#rstore.keepAlive(id));
      }
    }
    this.#ended.delete(id);
    this.#copies.set(id, { ttlMs, renewedMs: askedMs, missedMs });
    return true;
  }

  /** A renewal is a write. If each batch waited for the one before, the last copies could expire meanwhile. */
  async #renew(isDue: (copy: Copy) => boolean): Promise<void> {
    const due = [...this.#copies].flatMap(([id, copy]) => (isDue(copy) ? [id] : []));
    const writes: Promise<void>[] = [];
    for (const ids of batchesOf(due)) {
      const areThere = await Promise.all(ids.map((id) => this.exists(id)));
      const alive = ids.filter((_, i) => areThere[i]);
      for (const id of ids) if (!alive.includes(id)) this.#end(id);
      if (alive.length === 0) continue;
      const write = this.#renewInRstore(alive);
      // Without a handler, a failure before the end of this loop would end the process.
      write.catch(() => {});
      writes.push(write);
    }
    await Promise.all(writes);
  }

  async #renewInRstore(ids: readonly bigint[]): Promise<void> {
    const renewedMs = performance.now();
    const ttls = await this.#rstore.keepAliveAll(ids);
    for (const [i, id] of ids.entries()) {
      const ttlMs = Number(ttls[i] ?? 0n);
      if (ttlMs === 0) this.lose(id);
      else this.#copies.set(id, { ttlMs, renewedMs, missedMs: this.#copies.get(id)?.missedMs });
    }
  }

  /** Stops the renewals of a copy. The watch reports the deletion of its keys. */
  #end(id: bigint): void {
    const copy = this.#copies.get(id);
    if (copy !== undefined) this.#ended.set(id, copy);
    this.#copies.delete(id);
  }

  /** The granted TTL; 0 if the lease does not exist in etcd. */
  async #ttlMs(id: bigint): Promise<number> {
    const { TTL, grantedTTL } = await this.#etcd.call((options) =>
      this.#etcd.lease.leaseTimeToLive({ ID: BigInt.asIntN(64, id) }, options),
    );
    return TTL < 0n ? 0 : Number(grantedTTL) * 1_000;
  }
}

function batchesOf(ids: readonly bigint[]): bigint[][] {
  const batches: bigint[][] = [];
  for (let at = 0; at < ids.length; at += renewalsMax) batches.push(ids.slice(at, at + renewalsMax));
  return batches;
}
