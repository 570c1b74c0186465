import { setTimeout as pause } from "node:timers/promises";
import type { Place, ShardMap } from "./shard-map.ts";
import { chooseStore, shards } from "./shards.ts";
import {
  acceptShard,
  changeState,
  expectOneStore,
  hasReached,
  hasState,
  keepsData,
  lostShard,
  type State,
  type Stores,
} from "./stores.ts";

const intervalMs = 1_000;
/** The shards whose keys have to wait at the same time. */
const movesAtOnce = 8;
const deletesAtOnce = 100;

/**
 * Moves shards to the stores that {@link chooseStore} wants. All gateways do this, without a leader. Each step has an
 * effect only in the state that the step before it has left, so steps can be repeated, and a gateway that stood still
 * for an hour does no harm when it goes on.
 */
export class Mover {
  readonly #map: ShardMap;
  readonly #stores: Stores;
  /** The address of each target is checked once in a round. */
  readonly #addressChecks = new Map<string, Promise<void>>();
  /** Why shards could not be moved in the last round, or else in the current one. */
  problem: string | undefined;

  constructor(map: ShardMap, stores: Stores) {
    this.#map = map;
    this.#stores = stores;
  }

  async run(): Promise<never> {
    for (;;) {
      await this.settleAll();
      if (this.problem !== undefined) console.error(this.problem);
      await pause(intervalMs);
    }
  }

  /** One round: tries to move each shard that is not in its store. */
  async settleAll(): Promise<void> {
    const failures: unknown[] = [];
    this.#addressChecks.clear();
    // The shards are shuffled, so that two gateways rarely move the same shard at once.
    const waiting = [...shards].sort(() => Math.random() - 0.5).values();
    const work = async () => {
      for (const shard of waiting) {
        await this.#settle(shard).catch((error: unknown) => {
          failures.push(error);
          // A round with a store that does not answer takes minutes, so its end is too late to report that.
          this.problem ??= `shard ${shard} was not moved: ${error}`;
        });
      }
    };
    await Promise.all(Array.from({ length: movesAtOnce }, work));
    this.problem =
      failures.length > 0
        ? `${failures.length} of ${shards.length} shards were not moved: ${failures[0]}`
        : undefined;
  }

  async #settle(shard: string): Promise<void> {
    let place = this.#map.place(shard);
    const store = chooseStore(shard, this.#map.stores);
    if (place?.from === undefined && store !== undefined && store !== place?.store) {
      place = await this.#begin(shard, place, store);
    }
    // Perhaps another gateway began the move, and was killed.
    if (place?.from !== undefined) await this.#finish(shard, { ...place, from: place.from });
  }

  async #begin(shard: string, before: Place | undefined, store: string): Promise<Place | undefined> {
    // Throws if any address is malformed. The list "a, b" would give shards to the name "b", which can't be corrected.
    for (const address of this.#map.stores) this.#stores.at(address);
    if (!this.#addressChecks.has(store)) this.#addressChecks.set(store, expectOneStore(store));
    await this.#addressChecks.get(store);
    const place = { store, epoch: (before?.epoch ?? 0) + 1, from: before?.store ?? "" };
    // If the new store does not answer, this fails, and the shard stays where it is.
    if (!(await acceptShard(this.#stores.at(store), shard, place.epoch, this.#map.residentOf(store)))) {
      // A changed entry in the map means that another gateway has begun to move the shard.
      if (await this.#map.hasChanged(shard, before)) return undefined;
      throw new Error(`${store} refuses shards: it belongs to another map, or has two addresses in the list`);
    }
    return (await this.#map.changePlace(shard, before, place)) ? place : undefined;
  }

  async #finish(shard: string, place: Required<Place>): Promise<void> {
    const { epoch, from } = place;
    const target = this.#stores.at(place.store);
    const source = from === "" ? undefined : this.#stores.at(from);
    // If the target was given up, the keys that the source still has are copied again.
    if ((await this.#isGivenUp(place.store)) && !(await this.#map.hasChanged(shard, place))) {
      await acceptShard(target, shard, epoch);
    }
    // A repeated copy has the same epoch, so the state does not show whether the target still has this one.
    const keepsCopy = await keepsData(target);
    if (source !== undefined) {
      await changeState(source, shard, ["open", epoch - 1], ["closed", epoch]);
      // The check after the copy is not enough: the source may get its data back just before that one.
      await this.#checkSource(from, shard, epoch);
      // Nobody can change the keys in the source any more.
      for await (const { keyValues } of source.rangePages({ prefix: `keys/${shard}/` })) {
        const compares = [hasState(shard, "arriving", epoch)];
        const copies = await Promise.all(
          keyValues.map(({ key, value }) => target.txn({ compares, success: [{ type: "put", key, value }] })),
        );
        if (copies.some(({ succeeded }) => !succeeded)) await this.#check(place.store, shard, "open", epoch);
      }
      await this.#checkSource(from, shard, epoch);
    }
    await changeState(target, shard, ["arriving", epoch], ["open", epoch], keepsCopy);
    await this.#check(place.store, shard, "open", epoch);
    if (source !== undefined) {
      const page = { prefix: `keys/${shard}/`, keysOnly: true, pageSize: deletesAtOnce };
      for await (const { keyValues } of source.rangePages(page)) {
        const success = keyValues.map(({ key }) => ({ type: "delete", key }) as const);
        await source.txn({ compares: [hasState(shard, "closed", epoch)], success });
      }
    }
    await this.#map.changePlace(shard, place, { store: place.store, epoch });
  }

  /** The mark is in the empty store, not in the map, so that it does not apply to a later loss at the same address. */
  async #isGivenUp(store: string): Promise<boolean> {
    if (this.#map.stores.includes(store)) return false;
    return (await this.#stores.at(store).getText("given-up")) !== undefined;
  }

  async #checkSource(store: string, shard: string, epoch: number): Promise<void> {
    if (!(await this.#isGivenUp(store))) await this.#check(store, shard, "closed", epoch);
  }

  /** A step does nothing if another gateway was faster, but also if the store has lost its data. */
  async #check(store: string, shard: string, state: State, epoch: number): Promise<void> {
    if (!(await hasReached(this.#stores.at(store), shard, state, epoch))) throw lostShard(store, shard);
  }
}
