import { type Compare, type Keyspace, PrefixCache } from "@rstore/client";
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

/** A shard with its place. */
export interface Resident extends Place {
  readonly shard: string;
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

  /** Any shard that has arrived in the store. */
  residentOf(store: string): Resident | undefined {
    for (const shard of shards) {
      const place = this.place(shard);
      if (place?.store === store && place.from === undefined) return { ...place, shard };
    }
    return undefined;
  }

  /** Asks the store, because the copy may be outdated. */
  async hasChanged(shard: string, before: Place | undefined): Promise<boolean> {
    return (await this.#store.getText(`shards/${shard}`)) !== JSON.stringify(before);
  }

  /** Returns false if another gateway has changed the place, or if the list no longer asks for a new move. */
  async changePlace(shard: string, before: Place | undefined, after: Place): Promise<boolean> {
    const key = `shards/${shard}`;
    const compares: Compare[] = [
      before === undefined ? { key, exists: false } : { key, value: JSON.stringify(before) },
    ];
    if (after.from !== undefined) {
      // A removed store may be deleted as soon as it has no shards, so no move to it may begin later.
      const list = this.#cache.get("stores");
      if (list === undefined || chooseStore(shard, this.stores) !== after.store) return false;
      compares.push({ key: "stores", value: list.value });
    }
    const { succeeded } = await this.#store.txn({
      compares,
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
