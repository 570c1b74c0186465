/** The key or the prefix of an operation, with one character for each byte. */
export interface Target {
  readonly text: string;
  readonly isPrefix: boolean;
  readonly isRead: boolean;
}

/** The first step in which the next operation can have a key or a prefix. */
interface Lock {
  shared: number;
  exclusive: number;
}

/**
 * Orders the operations of a batch by the rules of locks: a write needs its key or prefix for itself. Reads share their key,
 * and all operations share the deleted prefixes that contain them.
 */
export class StepLocks {
  readonly #keys = new Map<string, Lock>();
  readonly #prefixes: Map<string, Lock>;
  readonly #prefixLengths: readonly number[];

  /** @param prefixes all that the batch deletes, because an operation also holds up the deletes after it */
  constructor(prefixes: readonly string[]) {
    this.#prefixes = new Map(prefixes.map((prefix) => [prefix, { shared: 0, exclusive: 0 }]));
    this.#prefixLengths = [...new Set(prefixes.map(({ length }) => length))];
  }

  /** Takes the locks of the next operation, and returns the first step in which it can have them. */
  take({ text, isPrefix, isRead }: Target): number {
    const locks = isPrefix ? this.#prefixes : this.#keys;
    const own = locks.get(text) ?? { shared: 0, exclusive: 0 };
    locks.set(text, own);
    const outer = this.#prefixLengths.flatMap((length) => this.#prefixes.get(text.slice(0, length)) ?? []);
    const step = Math.max(isRead ? own.shared : own.exclusive, ...outer.map(({ shared }) => shared));
    for (const lock of [own, ...outer]) lock.exclusive = Math.max(lock.exclusive, step + 1);
    if (!isRead) own.shared = step + 1;
    return step;
  }
}
