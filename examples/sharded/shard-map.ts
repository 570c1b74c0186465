import { type Keyspace, PrefixCache } from "@rstore/client";
import { chooseStore, shards } from "./shards.ts";

/** Where a shard is. */
export interface Place {
  /** The address of its store. */
  readonly store: string;
  /** How often the shard has been given to a store. */
  readonly epoch: number;
  /** While the shard is moved: the store that it comes from, or "" if it is new. */
  readonly from?: string;
}

/**
 * The stores and the places of all shards. The map is in one store, and each gateway keeps a copy by a watch:
 *
 *     stores       the addresses of the stores, separated by spaces
 *     shards/7f    the place of a shard
 */
export class ShardMap {
  readonly #store: Keyspace;
  readonly #cache: PrefixCache;

  private constructor(store: Keyspace, cache: PrefixCache) {
    this.#store = store;
    this.#cache = cache;
  }

  static async open(store: Keyspace): Promise<ShardMap> {
    return new ShardMap(store, await PrefixCache.open(store));
  }

  get stores(): string[] {
    const text = this.#cache.getText("stores") ?? "";
    return [...new Set(text.split(/\s+/).filter((address) => address !== ""))];
  }

  async setStores(addresses: readonly string[]): Promise<void> {
    await this.#store.put("stores", addresses.join(" "));
  }

  /** May be outdated for a moment. */
  place(shard: string): Place | undefined {
    const text = this.#cache.getText(`shards/${shard}`);
    return text === undefined ? undefined : (JSON.parse(text) as Place);
  }

  /** Asks the store, because the copy may be outdated. */
  async hasChanged(shard: string, before: Place | undefined): Promise<boolean> {
    return (await this.#store.getText(`shards/${shard}`)) !== JSON.stringify(before);
  }

  /** Returns false if another gateway has changed the place. */
  async changePlace(shard: string, before: Place | undefined, after: Place): Promise<boolean> {
    const key = `shards/${shard}`;
    const { succeeded } = await this.#store.txn({
      compares: [before === undefined ? { key, exists: false } : { key, value: JSON.stringify(before) }],
      success: [{ type: "put", key, value: JSON.stringify(after) }],
    });
    return succeeded;
  }

  /** The number of shards in each store, and of those that still have to be moved. */
  describe(): { readonly stores: Record<string, number>; readonly toMove: number } {
    const wanted = this.stores;
    const stores = Object.fromEntries(wanted.map((store) => [store, 0]));
    let toMove = 0;
    for (const shard of shards) {
      const place = this.place(shard);
      if (place?.from !== undefined || place?.store !== chooseStore(shard, wanted)) toMove++;
      // During a move, either store may have the only copy of the keys.
      for (const at of [place?.from, place?.store]) if (at) stores[at] = (stores[at] ?? 0) + 1;
    }
    return { stores, toMove };
  }
}
