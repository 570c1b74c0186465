import { anySignal } from "../any-signal.ts";
import { bytesFrom, mapKeyFrom } from "../bytes.ts";
import { revisionField, storeField, taskField } from "../call-fields.ts";
import { asyncDispose, dispose } from "../disposal.ts";
import { RstoreError, withCallerStack } from "../errors.ts";
import type { Keyspace } from "../keyspace.ts";
import { checkNames } from "../known-names.ts";
import type { BytesLike, KeyValue, WatchEvent } from "../types.ts";

export interface CacheOptions {
  readonly signal?: AbortSignal;
  /**
   * Receives the first keys, and then the changes, after the cache contains them. An error for the first keys makes
   * `open` fail. A later error is an uncaught exception, as that of an event listener is, and the cache goes on.
   */
  readonly onChange?: (events: readonly WatchEvent[]) => void;
}

/**
 * A copy of all keys of a store or prefix in memory, which a watch updates. It contains only complete revisions, and
 * may lag behind the store for a moment: see {@link PrefixCache.reached}.
 *
 *     const flags = await PrefixCache.open(client.prefix("flags/"));
 *     if (flags.getText("dark-mode") === "on") …
 */
export class PrefixCache {
  readonly #store: Keyspace;
  readonly #options: CacheOptions;
  readonly #closing = new AbortController();
  #keyValues = new Map<string, KeyValue>();
  #revision = 0n;
  /** The present watch has not delivered all keys yet. */
  #isReading = true;
  #failure: unknown;
  /** Called after each update, and when the watch fails. */
  readonly #waiting = new Set<() => void>();

  private constructor(store: Keyspace, options: CacheOptions) {
    this.#store = store;
    this.#options = { ...options };
  }

  /** Resolves when the cache contains all keys. */
  static async open(store: Keyspace, options: CacheOptions = {}): Promise<PrefixCache> {
    storeField(store);
    checkNames(options, "the options of a cache");
    if (options.onChange !== undefined && options.onChange !== null) taskField(options.onChange, "onChange");
    const cache = new PrefixCache(store, options);
    cache.#run().catch((error: unknown) => {
      cache.#failure = error;
      cache.close();
      cache.#wake();
    });
    await cache.reached(1n);
    return cache;
  }

  /** The cache contains all changes up to this revision. */
  get revision(): bigint {
    this.#check();
    return this.#revision;
  }

  get size(): number {
    this.#check();
    return this.#keyValues.size;
  }

  get(key: BytesLike): KeyValue | undefined {
    this.#check();
    return this.#keyValues.get(mapKeyFrom(bytesFrom(key, "key")));
  }

  getText(key: BytesLike): string | undefined {
    const keyValue = this.get(key);
    return keyValue === undefined ? undefined : new TextDecoder().decode(keyValue.value);
  }

  /** Returns the cached key-values, in no particular order. Changes that arrive after this call are not included. */
  values(): IterableIterator<KeyValue> {
    this.#check();
    return [...this.#keyValues.values()].values();
  }

  /**
   * Waits until the cache has reached this revision. After `const { revision } = await client.put(…)` it then contains
   * that write. If the store has not reached the revision yet, this waits until a key of the cache changes.
   */
  async reached(revision: bigint): Promise<void> {
    const wanted = revisionField(revision, "revision");
    while (this.revision < wanted) await this.nextUpdate();
  }

  /** @internal Resolves after the next update, or when the watch fails. */
  nextUpdate(): Promise<void> {
    return new Promise((resolve) => this.#waiting.add(resolve));
  }

  close(): void {
    this.#closing.abort(new RstoreError("closed", "the cache is closed"));
  }

  /** For `using`: the same as `close()`. */
  [dispose](): void {
    this.close();
  }

  /** For `await using`: the same as `close()`. */
  async [asyncDispose](): Promise<void> {
    this.close();
  }

  /** If the watch has failed, the cache throws its error instead of returning old values. */
  #check(): void {
    if (this.#failure === undefined) return;
    // Don't copy the abort reason: callers such as `leaders` compare the error with `signal.reason`.
    throw this.#failure === this.#options.signal?.reason ? this.#failure : withCallerStack(this.#failure);
  }

  async #run(): Promise<never> {
    const { signal = this.#closing.signal } = this.#options;
    const either = anySignal([signal, this.#closing.signal]);
    const { outages } = this.#store.calls;
    try {
      for (;;) {
        this.#isReading = true;
        try {
          await this.#follow(either);
        } catch (error) {
          // The connection was lost for longer than the history is kept, or another cluster answers.
          if (!(error instanceof RstoreError && error.reason === "compacted")) throw error;
          if (!this.#isReading) continue;
          // If the read of all keys takes longer than the history is kept, each attempt fails.
          const message =
            "a cache can't read its keys, because the history is compacted during each read: keep more history, or cache fewer keys";
          outages?.attemptFailed(this, new RstoreError("compacted", message, { cause: error }));
        }
      }
    } finally {
      outages?.forget(this);
    }
  }

  async #follow(signal: AbortSignal): Promise<void> {
    const watch = this.#store.watch({ prefix: "" }, { current: true, signal });
    // After a long outage all clients return at once, and may fill the first replica that is back.
    watch.waitsForPlace = this.#revision !== 0n;
    let events: WatchEvent[] = [];
    for await (const { events: some, isState, partial, revision } of watch.changes()) {
      events.push(...some);
      if (partial) continue;
      if (isState) this.#replace(events, revision);
      else this.#apply(events);
      events = [];
      this.#revision = revision;
      this.#isReading = false;
      if (isState) this.#store.calls.outages?.served(this);
      this.#wake();
    }
  }

  /** The revisions of deletes are unknown. They get that of the state, which is later than any put in the same history. */
  #replace(events: readonly WatchEvent[], revision: bigint): void {
    const before = this.#keyValues;
    this.#keyValues = new Map();
    const changed = events.filter((event) => {
      const id = mapKeyFrom(event.key);
      this.#keyValues.set(id, event.keyValue!);
      const isSame = isUnchanged(before.get(id), event.keyValue!);
      before.delete(id);
      return !isSame;
    });
    const gone = [...before.values()].map(({ key }): WatchEvent => {
      const nothing = { value: new Uint8Array(0), keyValue: undefined, previous: undefined };
      return { type: "delete", key, revision, ...nothing };
    });
    this.#tell([...gone, ...changed]);
  }

  #apply(events: readonly WatchEvent[]): void {
    for (const { key, keyValue } of events) {
      if (keyValue === undefined) this.#keyValues.delete(mapKeyFrom(key));
      else this.#keyValues.set(mapKeyFrom(key), keyValue);
    }
    this.#tell(events);
  }

  #tell(events: readonly WatchEvent[]): void {
    try {
      if (events.length > 0) this.#options.onChange?.(events);
    } catch (error) {
      if (this.#revision === 0n) throw error;
      // The error must not end the cache: a program that uses only onChange would never notice.
      queueMicrotask(() => {
        throw error;
      });
    }
  }

  #wake(): void {
    for (const wake of this.#waiting) wake();
    this.#waiting.clear();
  }
}

/** The revision is not enough, because another cluster may have another value at the same revision. */
function isUnchanged(before: KeyValue | undefined, { modRevision, value }: KeyValue): boolean {
  if (before?.modRevision !== modRevision || before.value.length !== value.length) return false;
  return before.value.every((byte, at) => byte === value[at]);
}
