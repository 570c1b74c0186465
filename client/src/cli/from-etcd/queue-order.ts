import { mapKeyFrom } from "../../bytes.ts";
import { type StoredKey, withOwnBytes } from "./etcd-range.ts";

interface Place {
  readonly original: StoredKey;
  /** The create revision of the copy in rstore. */
  readonly copiedAt: bigint;
}

/**
 * Finds keys of locks and elections that rstore has created in another order than etcd. The oldest key of a queue holds
 * the lock. Clients of etcd name each key by the queue and the id of its lease, in hexadecimal or decimal digits.
 */
export class QueueOrder {
  readonly #queues = new Map<string, Place[]>();

  /** Ignores keys that belong to no queue. */
  add(original: StoredKey, copiedAt: bigint): void {
    const { key, lease } = original;
    if (lease === 0n) return;
    const name = Buffer.from(key).toString("latin1");
    // Go prints a negative id with its sign, and Rust as an unsigned number.
    const id = [BigInt.asIntN(64, lease), lease]
      .flatMap((number) => [number.toString(16), number.toString(10)])
      .find((digits) => name.endsWith(digits));
    if (id === undefined) return;
    const queue = mapKeyFrom(key.subarray(0, -id.length));
    const places = this.#queues.get(queue) ?? [];
    places.push({ original: withOwnBytes(original), copiedAt });
    this.#queues.set(queue, places);
  }

  /** Yields the keys that must be created again, in the order in which to create them. */
  *misplaced(): Generator<StoredKey, void, undefined> {
    for (const places of this.#outermostQueues()) {
      places.sort((a, b) => Number(a.original.createRevision - b.original.createRevision));
      const first = places.findIndex(({ copiedAt }, at) => at > 0 && copiedAt <= places[at - 1]!.copiedAt);
      if (first > 0) for (const { original } of places.slice(first)) yield original;
    }
  }

  /** A caller waits for all older keys under the name of its lock, so the queue of `db/` includes that of `db/users/`. */
  #outermostQueues(): Place[][] {
    const groups: string[][] = [];
    for (const name of [...this.#queues.keys()].sort()) {
      const group = groups.at(-1);
      if (group !== undefined && name.startsWith(group[0]!)) group.push(name);
      else groups.push([name]);
    }
    return groups.map((names) => names.flatMap((name) => this.#queues.get(name)!));
  }
}
