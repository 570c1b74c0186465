import { type CallEnd, hasEnded } from "./call-end.ts";

interface Waiter<Item> {
  readonly item: Item;
  /** At this time, the item has waited for half of the time that it had left. */
  readonly lateMs: number;
}

/**
 * Work that waits. The queue returns the oldest item that is not late, or else the newest. Under overload, the oldest of
 * all is always close to its deadline, so no work would finish in the order of arrival.
 */
export class DeadlineQueue<Item extends { readonly call: CallEnd }> {
  readonly #timely = new Set<Waiter<Item>>();
  #late: Item[] = [];

  get size(): number {
    return this.#timely.size + this.#late.length;
  }

  add(item: Item, nowMs: number): void {
    this.#timely.add({ item, lateMs: (nowMs + item.call.deadlineMs) / 2 });
  }

  /** The call of the item may have ended. */
  take(nowMs: number): Item | undefined {
    for (const waiter of this.#timely) {
      this.#timely.delete(waiter);
      if (waiter.lateMs > nowMs) return waiter.item;
      this.#late.push(waiter.item);
    }
    return this.#late.pop();
  }

  takeEnded(nowMs: number): Item[] {
    const ended = this.#late.filter(({ call }) => hasEnded(call, nowMs));
    this.#late = this.#late.filter(({ call }) => !hasEnded(call, nowMs));
    for (const waiter of this.#timely) {
      if (!hasEnded(waiter.item.call, nowMs)) continue;
      this.#timely.delete(waiter);
      ended.push(waiter.item);
    }
    return ended;
  }
}
