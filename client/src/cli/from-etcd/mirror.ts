import { mapKeyFrom } from "../../bytes.ts";
import type { Client } from "../../client.ts";
import { RstoreError } from "../../errors.ts";
import type { Keyspace } from "../../keyspace.ts";
import type { KeyValue } from "../../types.ts";
import { PutWindow } from "../copy/put-window.ts";
import { printable } from "../encoding.ts";
import { KeyError } from "../exit-codes.ts";
import { type EtcdKey, type EtcdRange, type StoredKey, withOwnBytes } from "./etcd-range.ts";
import { KeyList } from "./key-list.ts";
import type { LeaseCopies } from "./lease-copies.ts";
import { mergeSides, type Sides } from "./merge-sides.ts";
import { OwnRevisions } from "./own-revisions.ts";
import { QueueOrder } from "./queue-order.ts";
import { scanNewest } from "./scan-newest.ts";
import { SilenceTimer } from "./silence-timer.ts";

/** Limit of rstore. */
const keyMaxBytes = 1_024;
/** The default of `--request-max-bytes`. */
const putUsualMaxBytes = 1_536 * 1_024;
/** Keys whose last write a follower remembers. */
const rememberedMax = 10_000;
/** Keys of queues that are deleted and created again together. */
const reorderedMax = 100;

/** A write to rstore. */
export type Change = EtcdKey & { readonly isDeleted: boolean };

/** The state of a key in rstore. */
interface KeyState {
  /** 0n: the key does not exist. */
  readonly modRevision: bigint;
  readonly hasLease: boolean;
}

/** A write of a copy. */
interface Replacement extends Change {
  /** The state of the key when the copy read it. */
  readonly found: KeyState;
  /** The key had the value and the lease of the write. */
  readonly wasSame: boolean;
}

type KeySides = Sides<StoredKey, KeyValue>;
/** Whether a key has a lease that etcd does not have. */
type HasEnded = (one: { readonly lease?: bigint } | undefined) => Promise<boolean>;

export interface Counts {
  /** Keys in etcd. */
  keys: number;
  written: number;
  deleted: number;
}

export interface Check {
  /** Keys in etcd. */
  readonly keys: number;
  readonly tooLong: KeyList;
  /** Whether a key would be empty in rstore. */
  readonly hasEmpty: boolean;
  /** Keys of rstore alone, without a lease. */
  readonly extra: KeyList;
  /** Whether rstore has any key where the import writes. */
  readonly isUsed: boolean;
}

export interface Comparison {
  /** Keys in etcd. */
  readonly keys: number;
  readonly different: KeyList;
  /** Keys of rstore alone, whose lease etcd does not have. */
  readonly kept: KeyList;
  /** Keys of etcd alone, whose lease has expired there. */
  readonly expired: KeyList;
  readonly queues: QueueOrder;
  /** The leases of the keys that both sides have. */
  readonly leaseIds: ReadonlySet<bigint>;
}

export interface MirrorOptions {
  readonly range: EtcdRange;
  readonly client: Client;
  /** Prefix of the keys in rstore. */
  readonly destination: Uint8Array;
  readonly leases: LeaseCopies;
  /** Also deletes keys whose lease etcd does not have. */
  readonly deleteExtra: boolean;
  /** Deadline of each write, with its retries. */
  readonly patienceMs: number;
  /** Called repeatedly while reads or writes of keys wait for rstore. */
  readonly onSilence: () => void;
}

/** Makes the keys of rstore equal to those of etcd, and compares them. */
export class Mirror {
  readonly #options: MirrorOptions;
  readonly #rstore: Keyspace;
  readonly #silence: SilenceTimer;
  readonly #own = new OwnRevisions();
  /** This import has copied all changes of etcd up to this revision. */
  #reached = 0n;

  constructor(options: MirrorOptions) {
    this.#options = options;
    this.#rstore = options.client.prefix(options.destination);
    this.#silence = new SilenceTimer(options.onSilence);
  }

  /** Writes the changes of a follower, except to keys that another program has written in rstore. */
  window(): PutWindow<Change> {
    // Saves the read before each write of a key that changes often.
    const written = new Map<string, KeyState>();
    return new PutWindow(async (change) => {
      const id = mapKeyFrom(change.key);
      const known = written.get(id);
      const state = (known && (await this.#replace(change, known))) ?? (await this.#replaceOwn(change));
      if (written.size >= rememberedMax) written.clear();
      if (state !== undefined) written.set(id, state);
    });
  }

  /** Records that a follower has written all changes of etcd up to a revision. */
  reach(revision: bigint): void {
    this.#reached = revision;
  }

  /** Finds keys that prevent an import, and records which keys a copy may replace. Reads no values. */
  async check(revision: bigint): Promise<Check> {
    const { range, destination } = this.#options;
    const [tooLong, extra] = [new KeyList(), new KeyList()];
    let keys = 0;
    let hasEmpty = false;
    let isUsed = false;
    for await (const { key, left, right } of this.#sides(revision, { keysOnly: true })) {
      if (right !== undefined) this.#own.addFound(right.modRevision);
      isUsed ||= right !== undefined;
      if (left !== undefined) keys++;
      // The copy of a lease may outlive the original, and its keys with it.
      else if (right?.lease === undefined) extra.add(destination, key);
      if (destination.length + key.length > keyMaxBytes) tooLong.add(range.prefix, key);
      hasEmpty ||= destination.length + key.length === 0;
    }
    return { keys, tooLong, hasEmpty, extra, isUsed };
  }

  /**
   * Finds keys that an import would change, except those that `deleteExtra` decides on. It is unknown which
   * side is newer.
   */
  async conflicts(revision: bigint): Promise<KeyList> {
    const { destination, deleteExtra } = this.#options;
    const [found, queues] = [new KeyList(), new QueueOrder()];
    const hasEnded = this.#endedLeases();
    for await (const sides of this.#sides(revision, {})) {
      const { key, left, right } = sides;
      if (isSame(sides)) queues.add(left!, right!.createRevision);
      else if (left === undefined && (deleteExtra || right?.lease === undefined)) continue;
      else if (await differs(sides, hasEnded)) found.add(destination, key);
    }
    for (const { key } of queues.misplaced()) found.add(destination, key);
    return found;
  }

  /** Finds keys that a store with the default limit refuses for the size of their values. */
  async tooLarge(revision: bigint): Promise<KeyList> {
    const { range, destination } = this.#options;
    const found = new KeyList();
    for await (const { key, value } of range.keys(revision, {})) {
      if (destination.length + key.length + value.length > putUsualMaxBytes) found.add(range.prefix, key);
    }
    return found;
  }

  /** Writes keys that differ from etcd at a revision, and deletes keys that etcd does not have. */
  async copy(revision: bigint, shown: (keys: number, total: number) => void): Promise<Counts> {
    const counts: Counts = { keys: 0, written: 0, deleted: 0 };
    const beganMs = performance.now();
    const window = new PutWindow<Replacement>(async (replacement) => {
      if (replacement.wasSame && (await this.#keepLease(replacement.lease, beganMs))) return;
      const state = await this.#replace(replacement, replacement.found);
      if (state === undefined) return;
      // A key whose lease has expired in etcd is not written.
      if (state.modRevision !== 0n) counts.written++;
      else if (replacement.found.modRevision !== 0n) counts.deleted++;
    });
    const hasEnded = this.#endedLeases();
    let total = 0;
    try {
      for await (const sides of this.#sides(revision, { counted: (keys) => (total = keys) })) {
        if (sides.left !== undefined) counts.keys++;
        shown(counts.keys, total);
        if (!(await this.#stays(sides, hasEnded))) await window.add(counts.keys, replacementOf(sides));
      }
    } finally {
      await window.settled();
    }
    this.#reached = revision;
    return counts;
  }

  /** Finds keys that differ from etcd at a revision. Ignores keys of one side whose lease etcd does not have now. */
  async compare(revision: bigint, shown: (keys: number, total: number) => void): Promise<Comparison> {
    const { range, destination } = this.#options;
    const [different, kept, expired] = [new KeyList(), new KeyList(), new KeyList()];
    const queues = new QueueOrder();
    const leaseIds = new Set<bigint>();
    const hasEnded = this.#endedLeases();
    let keys = 0;
    let total = 0;
    for await (const sides of this.#sides(revision, { counted: (count) => (total = count) })) {
      shown(keys, total);
      const { key, left, right } = sides;
      if (isSame(sides)) {
        keys++;
        queues.add(left!, right!.createRevision);
        if (right!.lease !== undefined) leaseIds.add(right!.lease);
      } else if (await differs(sides, hasEnded)) {
        if (left !== undefined) keys++;
        different.add(destination, key);
      } else if (left === undefined) kept.add(destination, key);
      else expired.add(range.prefix, key);
    }
    return { keys, different, kept, expired, queues, leaseIds };
  }

  /**
   * Creates keys again, so that each lock and election has the same holder and order as in etcd. Registries of services
   * name their keys in the same way, and may have thousands.
   */
  async reorder(queues: QueueOrder, shown: (keys: number, total: number) => void): Promise<void> {
    const keys = [...queues.misplaced()];
    for (let at = 0, count = 1; at < keys.length;) {
      shown(at, keys.length);
      const ordered = await this.#createAgain(keys.slice(at, at + count));
      at += ordered;
      count = Math.min(2 * ordered, reorderedMax);
    }
  }

  /**
   * Concurrent puts are usually applied in their order, but not always. Resolves to the number of keys before the first
   * one that was created too early, which is at least 1.
   */
  async #createAgain(keys: readonly StoredKey[]): Promise<number> {
    await Promise.all(keys.map((key) => this.#write({ ...key, isDeleted: true })));
    const states = await Promise.all(keys.map((key) => this.#write({ ...key, isDeleted: false })));
    let newest = 0n;
    for (const [at, { modRevision }] of states.entries()) {
      // A key whose lease has expired in etcd is not written.
      if (modRevision === 0n) continue;
      if (modRevision < newest) return at;
      newest = modRevision;
    }
    return keys.length;
  }

  /** Finds keys that programs have changed in etcd after a revision. Ignores keys that ended with their leases. */
  async changedAfter(revision: bigint): Promise<KeyList> {
    const { range } = this.#options;
    const changed = new KeyList();
    const hasEnded = this.#endedLeases();
    for await (const { key, left, right } of range.changes(revision, await range.revision())) {
      if (right !== undefined || !(await hasEnded(left))) changed.add(range.prefix, key);
    }
    return changed;
  }

  /** The returned function asks etcd once for each lease. */
  #endedLeases(): HasEnded {
    const ended = new Map<bigint, boolean>();
    return async ({ lease = 0n } = {}) => {
      if (lease === 0n) return false;
      if (!ended.has(lease)) ended.set(lease, !(await this.#options.leases.exists(lease)));
      return ended.get(lease)!;
    };
  }

  #sides(
    revision: bigint,
    options: { readonly keysOnly?: boolean; readonly counted?: (keys: number) => void },
  ): AsyncGenerator<KeySides, void, undefined> {
    const { keysOnly = false } = options;
    const { range } = this.#options;
    return mergeSides(range.keys(revision, options), scanNewest(this.#rstore, keysOnly, this.#silence));
  }

  /** Whether a copy leaves the key in rstore as it is. */
  async #stays(sides: KeySides, hasEnded: HasEnded): Promise<boolean> {
    const { deleteExtra, leases } = this.#options;
    const { left, right } = sides;
    // An equal key with a lease needs renewals.
    if (isSame(sides)) return left?.lease === 0n;
    if (this.#isChangedByOthers(sides)) return true;
    if (left !== undefined || deleteExtra || leases.hasCopied(right?.lease ?? 0n)) return false;
    // If only rstore has the lease, the key belongs to another program or expires soon.
    return hasEnded(right);
  }

  /** Starts the renewals of a lease. Resolves to false if it has expired in rstore since `sinceMs`, with its keys. */
  async #keepLease(id: bigint, sinceMs: number): Promise<boolean> {
    const { leases } = this.#options;
    await leases.ensure(id);
    return !leases.wasMissingSince(id, sinceMs);
  }

  /** Whether another program has written or deleted the key in rstore. A missing key with a lease may have expired. */
  #isChangedByOthers({ left, right }: KeySides): boolean {
    if (right !== undefined) return !this.#own.has(right.modRevision);
    return left?.lease === 0n && left.modRevision <= this.#reached;
  }

  /** Resolves to the new state of the key. Writes nothing, and resolves to undefined, if it has another state than expected. */
  async #replace(change: Change, { modRevision, hasLease }: KeyState): Promise<KeyState | undefined> {
    // The key may have ended with its lease.
    for (const expectedModRevision of hasLease ? [modRevision, 0n] : [modRevision]) {
      try {
        return await this.#write(change, { expectedModRevision });
      } catch (error) {
        if (!(error instanceof RstoreError && error.reason === "compare-failed")) throw error;
      }
    }
    return undefined;
  }

  /** Like `#replace`, but finds the state of the key first, and leaves it if another program has written it. */
  async #replaceOwn(change: Change): Promise<KeyState | undefined> {
    if (change.isDeleted) return this.#deleteOwn(change);
    const { keyValue } = await this.#silence
      .during(this.#rstore.get(change.key, { timeoutMs: this.#options.patienceMs }))
      .catch((error: unknown) => {
        throw error instanceof RstoreError ? this.#errorOfKey(change.key, error) : error;
      });
    if (keyValue !== undefined && !this.#own.has(keyValue.modRevision)) return undefined;
    return this.#replace(change, stateOf(keyValue));
  }

  /**
   * Gets the revision of the key from a condition that fails. A read would also fetch the value, which the window does not
   * count in its limit of bytes.
   */
  async #deleteOwn(change: Change): Promise<KeyState | undefined> {
    try {
      return await this.#write(change, { expectedModRevision: 0n });
    } catch (error) {
      if (!(error instanceof RstoreError && error.reason === "compare-failed")) throw error;
      const modRevision = error.facts.revision ?? 0n;
      return this.#own.has(modRevision) ? this.#replace(change, { modRevision, hasLease: false }) : undefined;
    }
  }

  async #write(change: Change, condition: { readonly expectedModRevision?: bigint } = {}): Promise<KeyState> {
    const { key, value, lease, isDeleted } = change;
    const { leases, patienceMs } = this.#options;
    const options = { timeoutMs: patienceMs, ...condition };
    try {
      // etcd has deleted the keys of an expired lease.
      const isGone = isDeleted || (lease !== 0n && !(await leases.ensure(lease)));
      if (isGone) {
        await this.#silence.during(this.#rstore.delete(key, options));
        return stateOf(undefined);
      }
      const put = this.#rstore.put(key, value, { ...options, ...(lease !== 0n && { lease }) });
      const { revision } = await this.#silence.during(put);
      this.#own.addWritten(revision);
      return { modRevision: revision, hasLease: lease !== 0n };
    } catch (error) {
      if (!(error instanceof RstoreError) || error.reason === "compare-failed") throw error;
      if (error.reason !== "lease-not-found") throw this.#errorOfKey(key, error);
      leases.lose(lease);
      return this.#write(change, condition);
    }
  }

  #errorOfKey(key: Uint8Array, error: RstoreError): KeyError {
    const name = printable(Buffer.concat([this.#options.range.prefix, key]), "utf8");
    return new KeyError(`key ${name}: ${error.message}`, error);
  }
}

const noBytes = new Uint8Array(0);

/** Omits the value in rstore, which the window does not count in its limit of bytes. */
function replacementOf(sides: KeySides): Replacement {
  const { key, left, right } = sides;
  return {
    ...withOwnBytes(left ?? { key, value: noBytes, lease: 0n }),
    isDeleted: left === undefined,
    found: stateOf(right),
    wasSame: isSame(sides),
  };
}

function stateOf(found: KeyValue | undefined): KeyState {
  return { modRevision: found?.modRevision ?? 0n, hasLease: found?.lease !== undefined };
}

function isSame({ left, right }: Sides<EtcdKey, KeyValue>): boolean {
  if (left === undefined || right === undefined) return false;
  return left.lease === (right.lease ?? 0n) && Buffer.compare(left.value, right.value) === 0;
}

/**
 * Whether a key that fails `isSame` counts as a difference. It does not count if only one side has the key and etcd does
 * not have the key's lease.
 */
async function differs({ left, right }: KeySides, hasEnded: HasEnded): Promise<boolean> {
  return (left !== undefined && right !== undefined) || !(await hasEnded(left ?? right));
}
