interface Item {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
}

/** The client sends concurrent puts in batches. */
const keysMax = 2_000;
const bytesMax = 8 * 1024 * 1024;

interface Pending {
  readonly line: number;
  isDone: boolean;
}

/**
 * Puts many keys concurrently, but several values of one key in their order. It knows up to which line all puts are
 * done. Lines are ascending numbers, such as revisions.
 */
export class PutWindow<T extends Item = Item> {
  readonly #put: (item: T) => Promise<void>;
  readonly #byKey = new Map<string, Promise<void>>();
  /** For each key with a put in progress, the newest item to put next. It keeps the line of the first item that waited. */
  readonly #waiting = new Map<string, { item: T; readonly pending: Pending }>();
  /** Ordered by line. */
  #pending: Pending[] = [];
  #bytes = 0;
  #doneLine = 0;
  #failure: { readonly error: unknown; readonly line: number; readonly key: Uint8Array } | undefined;
  /**
   * Until the first put succeeds, keys are put one at a time. An error that affects all of them is then reported only
   * once.
   */
  #hasPut = false;
  #wake = Promise.withResolvers<void>();

  constructor(put: (item: T) => Promise<void>) {
    this.#put = put;
  }

  /** All lines up to this one are imported. */
  get doneLine(): number {
    // Several puts may have the same line. A put that has failed stays pending.
    return Math.min(this.#doneLine, (this.#pending[0]?.line ?? Number.POSITIVE_INFINITY) - 1);
  }

  get failedLine(): number | undefined {
    return this.#failure?.line;
  }

  get failedKey(): Uint8Array | undefined {
    return this.#failure?.key;
  }

  /** True if no put is pending. */
  get isIdle(): boolean {
    return this.#byKey.size === 0;
  }

  /** Resolves when another put may start. */
  async add(line: number, item: T): Promise<void> {
    const id = idOf(item);
    while (this.#isFull(sizeOf(item)) || this.#byKey.has(id)) await this.#change();
    this.#throwFailure();
    this.#start(id, item, this.#admit(line, item));
  }

  /**
   * Like `add`, but does not wait for a put of the same key. The newest item that was added during that put follows it,
   * and the others are skipped.
   */
  async addNewest(line: number, item: T): Promise<void> {
    const id = idOf(item);
    while (this.#isFull(sizeOf(item))) await this.#change();
    this.#throwFailure();
    const skipped = this.#waiting.get(id);
    if (skipped !== undefined) {
      this.#bytes += sizeOf(item) - sizeOf(skipped.item);
      skipped.item = item;
    } else if (this.#byKey.has(id)) this.#waiting.set(id, { item, pending: this.#admit(line, item) });
    else this.#start(id, item, this.#admit(line, item));
  }

  #admit(line: number, item: T): Pending {
    const pending: Pending = { line, isDone: false };
    this.#pending.push(pending);
    this.#bytes += sizeOf(item);
    return pending;
  }

  #start(id: string, item: T, pending: Pending): void {
    const { line } = pending;
    const { key } = item;
    const done = this.#put(item)
      .then(
        () => {
          pending.isDone = true;
          this.#hasPut = true;
        },
        (error: unknown) => {
          // An import continues at the first line that failed.
          if (this.#failure === undefined || line < this.#failure.line) this.#failure = { error, line, key };
        },
      )
      .then(() => {
        this.#byKey.delete(id);
        this.#bytes -= sizeOf(item);
        const next = this.#waiting.get(id);
        this.#waiting.delete(id);
        if (next !== undefined && this.#failure === undefined) this.#start(id, next.item, next.pending);
        this.#advance();
        this.#wake.resolve();
        this.#wake = Promise.withResolvers();
      });
    this.#byKey.set(id, done);
  }

  /** Resolves when no put is in progress. Rejects if one has failed. */
  async settled(): Promise<void> {
    while (this.#byKey.size > 0) await this.#wake.promise;
    this.#throwFailure();
  }

  #isFull(size: number): boolean {
    if (!this.#hasPut) return this.#byKey.size > 0;
    return this.#byKey.size >= keysMax || (this.#byKey.size > 0 && this.#bytes + size > bytesMax);
  }

  async #change(): Promise<void> {
    this.#throwFailure();
    await this.#wake.promise;
  }

  #advance(): void {
    const left = this.#pending.findIndex(({ isDone }) => !isDone);
    const done = left < 0 ? this.#pending.length : left;
    if (done === 0) return;
    this.#doneLine = this.#pending[done - 1]!.line;
    this.#pending = this.#pending.slice(done);
  }

  #throwFailure(): void {
    if (this.#failure !== undefined) throw this.#failure.error;
  }
}

function idOf({ key }: Item): string {
  return Buffer.from(key.buffer, key.byteOffset, key.length).toString("latin1");
}

function sizeOf({ key, value }: Item): number {
  return key.length + value.length;
}
