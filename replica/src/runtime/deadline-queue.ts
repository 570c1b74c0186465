interface Waiter<Item> {
  readonly item: Item;
  /** At this time, the item has waited for half of the time that it had left. */
  readonly lateMs: number;
}

/**
 * Work that waits. The queue returns the oldest item that is not late, or else the newest. Under overload, the oldest of
 * all is always close to its deadline, so no work would finish in the order of arrival.
 */
export class DeadlineQueue<Item extends { readonly deadlineMs: number }> {
  readonly #timely = new Set<Waiter<Item>>();
  #late: Item[] = [];

  get size(): number {
    return this.#timely.size + this.#late.length;
  }

  add(item: Item, nowMs: number): void {
    this.#timely.add({ item, lateMs: (nowMs + item.deadlineMs) / 2 });
  }

  /** The item may have expired. */
  take(nowMs: number): Item | undefined {
    for (const waiter of this.#timely) {
      this.#timely.delete(waiter);
      if (waiter.lateMs > nowMs) return waiter.item;
      this.#late.push(waiter.item);
    }
    return this.#late.pop();
  }

  takeExpired(nowMs: number): Item[] {
    const expired = this.#late.filter(({ deadlineMs }) => deadlineMs <= nowMs);
    this.#late = this.#late.filter(({ deadlineMs }) => deadlineMs > nowMs);
    for (const waiter of this.#timely) {
      if (waiter.item.deadlineMs > nowMs) continue;
      this.#timely.delete(waiter);
      expired.push(waiter.item);
    }
    return expired;
  }
}
