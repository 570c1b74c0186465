import { setTimeout as pause } from "node:timers/promises";
import {
  type AnswerHeader,
  RstoreError,
  type TxnDelete,
  type TxnGet,
  type TxnOperationResult,
  type TxnPut,
} from "@rstore/client";
import type { Place, ShardMap } from "./shard-map.ts";
import { shardOf } from "./shards.ts";
import { hasState, howToGiveUp, type Stores } from "./stores.ts";

const timeoutMs = 5_000;
/** With only the rest of `timeoutMs`, the last attempt could time out at a healthy store, with an unknown outcome. */
const attemptMinMs = 2_000;
const retryMs = 20;

/** Reads and writes each key in the store of its shard. */
export class ShardedKeys {
  readonly #map: ShardMap;
  readonly #stores: Stores;

  constructor(map: ShardMap, stores: Stores) {
    this.#map = map;
    this.#stores = stores;
  }

  /** Waits while the shard is being moved. */
  async run<const Operation extends TxnGet | TxnPut | TxnDelete>(
    key: Uint8Array,
    operationOn: (storedKey: Uint8Array) => Operation,
  ): Promise<{ readonly header: AnswerHeader; readonly result: TxnOperationResult<Operation> }> {
    const shard = shardOf(key);
    const operation = operationOn(Buffer.concat([Buffer.from(`keys/${shard}/`), key]));
    const deadlineMs = performance.now() + timeoutMs;
    for (let attempt = 0; ; attempt++) {
      const place = this.#map.place(shard);
      const leftMs = deadlineMs - performance.now();
      if (leftMs <= 0) throw new RstoreError("unavailable", whyUnavailable(shard, place));
      if (place !== undefined) {
        // The source of a move serves the shard until it closes it, which a full store can't.
        const { store, epoch } =
          place.from && attempt % 2 === 1 ? { store: place.from, epoch: place.epoch - 1 } : place;
        // If the map is outdated, the store has the shard in another state, and does nothing.
        const compares = [hasState(shard, "open", epoch)];
        const answer = await this.#stores
          .at(store)
          .txn({ compares, success: [operation] }, { timeoutMs: Math.max(leftMs, attemptMinMs) });
        if (answer.succeeded) return { header: answer.header, result: answer.results[0] };
      }
      await pause(retryMs);
    }
  }
}

function whyUnavailable(shard: string, place: Place | undefined): string {
  if (place === undefined) return "there is no store for this key yet: see GET /status";
  const { store, from } = place;
  if (from !== undefined) return `the key waits for the move of shard ${shard} to ${store}: see GET /status`;
  return `the map has shard ${shard} in ${store}, which does not serve it. This gateway's copy of the map is outdated if it can't reach the map's store. If ${store} has lost its data, restore it, or ${howToGiveUp}`;
}
