import { Client, type Compare, type Keyspace } from "@rstore/client";

/** Whether a store serves a shard. It is open in at most one store. */
export type State = "arriving" | "open" | "closed";

/**
 * Connections to the stores. Each of them contains
 *
 *     states/7f       the state of a shard, with the epoch of the move that led to it, such as "open 3"
 *     keys/7f/name    a key
 *
 * Every read and write of a key compares the state in the same transaction.
 */
export class Stores {
  readonly #stores = new Map<string, Keyspace>();

  /** An address is a client URL of the store, or several that are separated by commas. */
  at(address: string): Keyspace {
    let store = this.#stores.get(address);
    if (store === undefined) {
      const endpoints = address.split(",");
      if (endpoints.includes("")) {
        throw new Error(`"${address}" lacks a URL beside a comma: remove the space or the comma in the list`);
      }
      store = new Client({ endpoints }).prefix("sharded/");
      this.#stores.set(address, store);
    }
    return store;
  }
}

export function hasState(shard: string, state: State, epoch: number): Compare {
  return { key: `states/${shard}`, value: `${state} ${epoch}` };
}

/** Does nothing if the shard has another state than `from`: then another gateway was faster. */
export async function changeState(
  store: Keyspace,
  shard: string,
  [from, fromEpoch]: readonly [State, number],
  [to, toEpoch]: readonly [State, number],
): Promise<void> {
  await store.txn({
    compares: [hasState(shard, from, fromEpoch)],
    success: [{ type: "put", key: `states/${shard}`, value: `${to} ${toEpoch}` }],
  });
}
