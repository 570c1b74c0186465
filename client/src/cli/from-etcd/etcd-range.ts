import { Code, ConnectError } from "@connectrpc/connect";
import type { KeyValue } from "@rstore/proto/etcd/kv";
import type { RangeResponse } from "@rstore/proto/etcd/rpc";
import { keyAfter, prefixEnd } from "../../bytes.ts";
import { AnswerTooLargeError, type CallOptions, type EtcdClient } from "./etcd-client.ts";
import { mergeSides, type Sides } from "./merge-sides.ts";

/** Target size of a page. */
const pageUsualBytes = 4 * 1024 * 1024;
/** Target size after a page has timed out. */
const pageSlowBytes = 512 * 1024;
const pageFirstKeys = 100;
const pageMaxKeys = 10_000;
/** Encoded size of a key-value without its key and value. */
const keyOverheadBytes = 40;
const toEnd = Uint8Array.of(0);

/** A key-value of etcd. `key` lacks the imported prefix. */
export interface EtcdKey {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
  /** Unsigned, as in rstore. 0n: none. */
  readonly lease: bigint;
}

export interface StoredKey extends EtcdKey {
  readonly createRevision: bigint;
  readonly modRevision: bigint;
}

/** Copies the key and the value. They are views of a whole response, which they would keep in memory. */
export function withOwnBytes<T extends EtcdKey>(item: T): T {
  return { ...item, key: new Uint8Array(item.key), value: new Uint8Array(item.value) };
}

/** Adjacent keys, without the imported prefix. */
interface KeyRun {
  readonly first: Uint8Array;
  readonly last: Uint8Array;
}

/** Reads the keys of an etcd that begin with a prefix. */
export class EtcdRange {
  readonly client: EtcdClient;
  readonly prefix: Uint8Array;
  #pageBytes = pageUsualBytes;

  constructor(client: EtcdClient, prefix: Uint8Array) {
    this.client = client;
    this.prefix = prefix;
  }

  /** Fields of a request. A zero byte is the first key as `key`, and no upper bound as `rangeEnd`. */
  get bounds(): { readonly key: Uint8Array; readonly rangeEnd: Uint8Array } {
    const end = prefixEnd(this.prefix);
    return {
      key: this.prefix.length === 0 ? toEnd : this.prefix,
      rangeEnd: end.length === 0 ? toEnd : end,
    };
  }

  /** The current revision of etcd. */
  async revision(): Promise<bigint> {
    const { key } = this.bounds;
    const answer = await this.client.call((options) =>
      this.client.kv.range({ key, keysOnly: true }, options),
    );
    return answer.header!.revision;
  }

  /**
   * Yields all keys at a revision in ascending order. `counted` gets their number first. With `keysOnly`, etcd 3.7 leaves
   * out the leases, too. Throws CompactedError.
   */
  async *keys(
    revision: bigint,
    { keysOnly = false, counted }: { readonly keysOnly?: boolean; readonly counted?: (keys: number) => void },
    bounds = this.bounds,
  ): AsyncGenerator<StoredKey, void, undefined> {
    let { key, rangeEnd } = bounds;
    let limit = pageFirstKeys;
    let isFirst = true;
    for (;;) {
      const page = await this.#page({ key, rangeEnd, revision, keysOnly }, limit);
      if (isFirst) counted?.(Number(page.count));
      isFirst = false;
      for (const kv of page.kvs) yield this.name(kv);
      const last = page.kvs.at(-1);
      if (!page.more || last === undefined) return;
      key = keyAfter(last.key);
      limit = nextLimit(page.kvs, this.#pageBytes);
    }
  }

  /**
   * Yields the keys that differ between two revisions. Only the deleted keys are read with their values and leases, in one
   * range for adjacent keys. Throws CompactedError.
   */
  async *changes(from: bigint, to: bigint): AsyncGenerator<Sides<StoredKey, StoredKey>, void, undefined> {
    if (from === to) return;
    const options = { keysOnly: true };
    let deleted: KeyRun | undefined;
    for await (const sides of mergeSides(this.keys(from, options), this.keys(to, options))) {
      if (sides.right === undefined) {
        deleted = { first: deleted?.first ?? sides.key, last: sides.key };
        continue;
      }
      if (deleted !== undefined) yield* this.#deletedKeys(from, deleted);
      deleted = undefined;
      if (sides.left?.modRevision !== sides.right.modRevision) yield sides;
    }
    if (deleted !== undefined) yield* this.#deletedKeys(from, deleted);
  }

  async *#deletedKeys(
    revision: bigint,
    { first, last }: KeyRun,
  ): AsyncGenerator<Sides<StoredKey, StoredKey>, void, undefined> {
    const key = Buffer.concat([this.prefix, first]);
    const rangeEnd = keyAfter(Buffer.concat([this.prefix, last]));
    for await (const left of this.keys(revision, {}, { key, rangeEnd })) {
      yield { key: left.key, left, right: undefined };
    }
  }

  name({ key, value, lease, createRevision, modRevision }: KeyValue): StoredKey {
    const id = BigInt.asUintN(64, lease);
    return { key: key.subarray(this.prefix.length), value, lease: id, createRevision, modRevision };
  }

  async #page(
    range: { key: Uint8Array; rangeEnd: Uint8Array; revision: bigint; keysOnly: boolean },
    keysMax: number,
  ): Promise<RangeResponse> {
    let limit = keysMax;
    const read = async (options: CallOptions): Promise<RangeResponse> => {
      try {
        return await this.client.kv.range({ ...range, limit: BigInt(limit) }, options);
      } catch (error) {
        // etcd may be too slow for the page, and the deadline leaves time for only one retry.
        if (ConnectError.from(error).code === Code.DeadlineExceeded) {
          limit = 1;
          this.#pageBytes = pageSlowBytes;
        }
        throw error;
      }
    };
    for (; ; limit = Math.ceil(limit / 8)) {
      try {
        return await this.client.call(read);
      } catch (error) {
        if (!(error instanceof AnswerTooLargeError) || limit === 1) throw error;
      }
    }
  }
}

/** Grows at most fourfold, since later values may be much larger. */
function nextLimit(page: readonly KeyValue[], targetBytes: number): number {
  const bytes = page.reduce((sum, { key, value }) => sum + key.length + value.length + keyOverheadBytes, 0);
  const fitting = Math.ceil((page.length * targetBytes) / bytes);
  return Math.min(fitting, 4 * page.length, pageMaxKeys);
}
