import { randomUUID } from "node:crypto";
import { Client, type Compare, type Keyspace } from "@rstore/client";
import type { Resident } from "./shard-map.ts";

/** Whether a store serves a shard. It is open in at most one store. */
export type State = "arriving" | "open" | "closed";

/**
 * Connections to the stores. Each of them contains
 *
 *     states/7f       the state of a shard, with the epoch of the move that led to it, such as "open 3"
 *     keys/7f/name    a key
 *     id              a random text, which changes when the store loses its data
 *     given-up        put by a person who accepts that loss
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

/**
 * Throws if the URLs of an address lead to several stores. A client would use any of them, and so spread the keys and
 * states of one shard over all. Replicas that don't answer are not checked.
 */
export async function expectOneStore(address: string): Promise<void> {
  const urls = address.split(",");
  if (urls.length === 1) return;
  const answers = await Promise.allSettled(urls.map(async (url) => ({ url, cluster: await clusterAt(url) })));
  const [first, ...others] = answers.flatMap((answer) => (answer.status === "fulfilled" ? answer.value : []));
  const other = others.find(({ cluster }) => cluster !== first?.cluster);
  if (other === undefined) return;
  throw new Error(
    `${first?.url} and ${other.url} belong to different stores: in the list, separate stores by a space, not a comma`,
  );
}

async function clusterAt(url: string): Promise<bigint> {
  const client = new Client({ endpoints: [url], discover: false });
  const { header } = await client
    .get("sharded/id", { consistency: "serializable" })
    .finally(() => client.close());
  return header.clusterId;
}

export function hasState(shard: string, state: State, epoch: number): Compare {
  return { key: `states/${shard}`, value: `${state} ${epoch}` };
}

/** A condition that holds until the store loses the data that it has now. */
export async function keepsData(store: Keyspace): Promise<Compare> {
  const value = await store.getText("id");
  return value === undefined ? { key: "id", exists: false } : { key: "id", value };
}

export function lostShard(address: string, shard: string): Error {
  return new Error(`${address} has lost shard ${shard}: start it with its data, or ${howToGiveUp}`);
}

export const howToGiveUp = "give its keys up: take it off the list, and put the key sharded/given-up into it";

function parseState(text = "closed 0"): { readonly state: State; readonly epoch: number } {
  const [state, epoch] = text.split(" ");
  return { state: state as State, epoch: Number(epoch) };
}

/** Whether the shard has this state, or a later epoch. */
export async function hasReached(
  store: Keyspace,
  shard: string,
  state: State,
  epoch: number,
): Promise<boolean> {
  const found = parseState(await store.getText(`states/${shard}`));
  return found.epoch > epoch || (found.epoch === epoch && found.state === state);
}

/**
 * Sets the state `arriving`. Returns false if the shard is open in the store, has left it in this epoch, or has a later
 * epoch. Throws if the store lacks `resident`, a shard that the map has there.
 */
export function acceptShard(
  store: Keyspace,
  shard: string,
  epoch: number,
  resident?: Resident,
): Promise<boolean> {
  return store.transact(async (tx) => {
    if (
      resident !== undefined &&
      parseState(await tx.getText(`states/${resident.shard}`)).epoch < resident.epoch
    ) {
      throw lostShard(resident.store, resident.shard);
    }
    const found = parseState(await tx.getText(`states/${shard}`));
    if (found.state === "open" || found.epoch > epoch) return false;
    // The shard is leaving this store. The store appears as the target only if the list has two addresses for it.
    if (found.state === "closed" && found.epoch === epoch) return false;
    if ((await tx.getText("id")) === undefined) tx.put("id", randomUUID());
    tx.put(`states/${shard}`, `arriving ${epoch}`);
    return true;
  });
}

/** Does nothing if the shard has another state than `from`, or if one of the `conditions` does not hold. */
export async function changeState(
  store: Keyspace,
  shard: string,
  [from, fromEpoch]: readonly [State, number],
  [to, toEpoch]: readonly [State, number],
  ...conditions: readonly Compare[]
): Promise<void> {
  await store.txn({
    compares: [hasState(shard, from, fromEpoch), ...conditions],
    success: [{ type: "put", key: `states/${shard}`, value: `${to} ${toEpoch}` }],
  });
}
