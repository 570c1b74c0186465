import { jsonFrom, mapKeyFrom, textFrom } from "./bytes.ts";
import { countField, invalidField, jsonField } from "./call-fields.ts";
import { refuseOptions, timeoutField } from "./call-options.ts";
import { timeoutText, withWholeTime } from "./error-texts.ts";
import { RstoreError, withCallerStack } from "./errors.ts";
import { ownBytes } from "./key-scope.ts";
import type { Keyspace } from "./keyspace.ts";
import { checkNames } from "./known-names.ts";
import { pause } from "./pause.ts";
import { backoffMs } from "./retry.ts";
import { inCluster, isOtherCluster, SameCluster } from "./same-cluster.ts";
import type {
  AnswerHeader,
  BytesLike,
  Compare,
  KeyValue,
  LeaseLike,
  TransactOptions,
  TxnGet,
  TxnOperation,
} from "./types.ts";

type Store = Pick<Keyspace, "get" | "range" | "txn">;

const attemptsUsualMax = 50;

/** The reads and writes of one call of the function in `transact`. */
export class Transaction {
  readonly #store: Store;
  readonly #options: { readonly timeoutMs: number; readonly signal?: AbortSignal };
  /** The compares by key. */
  readonly #compares = new Map<string, Compare>();
  readonly #ofPrefixes: Compare[] = [];
  /**
   * Set by `list`. A restore can bring back a key with an old revision, which the compare of a prefix does not notice. But it
   * also compacts the history, so this read at the revision of the list makes the commit fail.
   */
  #readOfHistory: TxnGet | undefined;
  readonly #writes = new Map<string, TxnOperation>();
  /** The revision of the first read, which all later reads use. */
  #snapshot: Promise<bigint> | undefined;
  /** In another cluster, a key may have the same revision and another value. */
  readonly #cluster = new SameCluster("transaction");
  /** The number of reads in progress. */
  #reading = 0;
  /** Whether the commit has begun. Later writes can't be part of it. */
  #isClosed = false;
  #compacted: RstoreError | undefined;
  /** The first read that failed. The function may have caught its error. */
  #failedRead: { readonly error: unknown } | undefined;

  /** @internal */
  constructor(store: Store, options: { readonly timeoutMs: number; readonly signal?: AbortSignal }) {
    this.#store = store;
    this.#options = options;
  }

  /** The value, including this transaction's own writes; undefined if the key does not exist. */
  async get(key: BytesLike, options?: never): Promise<Uint8Array | undefined> {
    try {
      refuseOptions(options, "tx.get", "it reads one key, at the revision of the transaction");
      const own = ownBytes(key, "key");
      const written = this.#writes.get(mapKeyFrom(own));
      if (written?.type === "put") return ownBytes(written.value ?? "", "value");
      if (written !== undefined) return undefined;
      const { keyValue } = await this.#read((at) => this.#store.get(own, { ...this.#options, ...at }));
      this.#remember(own, keyValue);
      return keyValue?.value;
    } catch (error) {
      throw this.#failed(error);
    }
  }

  async getText(key: BytesLike, options?: never): Promise<string | undefined> {
    const value = await this.get(key, options);
    return value === undefined ? undefined : textFrom(value);
  }

  async getJson<T = unknown>(key: BytesLike, options?: never): Promise<T | undefined> {
    const value = await this.get(key, options);
    return value === undefined ? undefined : jsonFrom<T>(value);
  }

  /**
   * Reads the keys with a prefix, without this transaction's own writes. All of them are compared at the end, so their
   * number is limited by the replicas' setting txn_max_operations, 128 by default.
   */
  async list(prefix: BytesLike, options?: never): Promise<readonly KeyValue[]> {
    try {
      refuseOptions(options, "tx.list", "it reads all keys with the prefix, in ascending order");
      const own = ownBytes(prefix, "prefix");
      const { keyValues, more, revision } = await this.#read((at) =>
        this.#store.range({ prefix: own, ...this.#options, ...at }),
      );
      if (more) throw invalidField("prefix", "has more keys than a transaction can compare");
      for (const keyValue of keyValues) this.#remember(keyValue.key, keyValue);
      // A key that was created since the read has a later revision.
      this.#ofPrefixes.push({ prefix: own, modRevision: revision + 1n, is: "<" });
      this.#readOfHistory = { type: "get", key: own.length > 0 ? own : "\0", revision };
      return keyValues;
    } catch (error) {
      throw this.#failed(error);
    }
  }

  /** Adds a write. All writes are applied together when the function has returned. */
  put(key: BytesLike, value: BytesLike, options: { readonly lease?: LeaseLike } = {}): void {
    checkNames(options, "the options of tx.put");
    const own = ownBytes(key, "key");
    const put = { ...options, type: "put", key: own, value: ownBytes(value, "value") } as const;
    this.#write(own, put);
  }

  putJson(key: BytesLike, value: unknown, options: { readonly lease?: LeaseLike } = {}): void {
    this.put(key, jsonField(value), options);
  }

  /** Deletes one key. */
  delete(key: BytesLike, options?: never): void {
    refuseOptions(options, "tx.delete", "delete each key that tx.list returns");
    const own = ownBytes(key, "key");
    this.#write(own, { type: "delete", key: own });
  }

  /**
   * @internal Returns false if another client has changed a value that was read, or if a list can no longer be checked.
   * Without writes it need not check, because all reads used one revision.
   */
  async commit(): Promise<boolean> {
    if (this.#reading > 0) {
      // A write may contain the text of a promise, or follow the read and come too late. The value would not be compared.
      const message =
        "a read of the transaction is not complete, so nothing was written: use `await tx.get(…)`";
      throw new RstoreError("invalid-argument", message);
    }
    this.#isClosed = true;
    if (this.#writes.size === 0) return true;
    // A key that could not be read has no compare, so a write of a default would replace its value unnoticed.
    if (this.#failedRead !== undefined) throw this.#failedRead.error;
    const compares = [...this.#compares.values(), ...this.#ofPrefixes];
    const success = [...(this.#readOfHistory ? [this.#readOfHistory] : []), ...this.#writes.values()];
    const options = { ...this.#options, [inCluster]: this.#cluster };
    try {
      return (await this.#store.txn({ compares, success }, options)).succeeded;
    } catch (error) {
      const isCompacted = error instanceof RstoreError && error.reason === "compacted";
      if (!isCompacted || error.outcome !== "not-applied") throw error;
      this.#compacted = error;
      return false;
    }
  }

  /** @internal The error of a read or the commit, if the revision of the first read was compacted or is of another cluster. */
  get compacted(): RstoreError | undefined {
    return this.#compacted;
  }

  #write(key: Uint8Array, operation: TxnOperation): void {
    if (this.#isClosed) {
      const message =
        "this write is not part of the transaction, because its function has returned: await everything in that function";
      throw new RstoreError("invalid-argument", message);
    }
    this.#writes.set(mapKeyFrom(key), operation);
  }

  #remember(key: BytesLike, keyValue: KeyValue | undefined): void {
    const own = ownBytes(key, "key");
    this.#compares.set(mapKeyFrom(own), { key: own, modRevision: keyValue?.modRevision ?? 0n });
  }

  async #read<Answer extends { readonly header: AnswerHeader }>(
    ask: (at: { readonly revision?: bigint }) => Promise<Answer>,
  ): Promise<Answer> {
    const checked = (answer: Answer): Answer => {
      this.#cluster.expect(answer.header.clusterId);
      return answer;
    };
    this.#reading++;
    try {
      if (this.#snapshot !== undefined) return checked(await ask({ revision: await this.#snapshot }));
      const first = ask({}).then(checked);
      this.#snapshot = first.then(({ header }) => header.revision);
      // The error of a read that fails goes to its caller.
      this.#snapshot.catch(() => {});
      return await first;
    } finally {
      this.#reading--;
    }
  }

  /** Records the error of a read, and returns the error to throw. */
  #failed(error: unknown): unknown {
    this.#failedRead ??= { error };
    // Once the commit has begun, a compacted read must not repeat the transaction: its writes could be applied twice.
    if (!this.#isClosed && error instanceof RstoreError && error.reason === "compacted")
      this.#compacted ??= error;
    // The error may come from the transaction's first read, which all later reads await. Add the stack of this read's caller.
    return withCallerStack(error);
  }
}

/** @internal Calls the function again until no other client has changed the values that it read. */
export async function transact<T>(
  store: Store,
  work: (tx: Transaction) => Promise<T> | T,
  options: TransactOptions & { readonly timeoutMs: number },
): Promise<T> {
  const { signal } = options;
  const timeoutMs = timeoutField(options.timeoutMs, "timeoutMs");
  const attemptsMax = countField(options.attemptsMax ?? attemptsUsualMax, "attemptsMax", 1);
  const deadlineMs = performance.now() + timeoutMs;
  let isOnlyCompacted = true;
  for (let attempts = 1; ; attempts++) {
    const leftMs = Math.max(1, deadlineMs - performance.now());
    const tx = new Transaction(store, { timeoutMs: leftMs, ...(signal !== undefined && { signal }) });
    try {
      const result = await work(tx);
      if (await tx.commit()) return result;
    } catch (error) {
      if (error instanceof RstoreError && error.reason === "deadline-exceeded" && attempts > 1)
        throw withWholeTimeout(error, attempts, timeoutMs);
      // The next attempt reads a newer revision. The error does not show whether that helps: the function may have
      // wrapped the error of a read, or made another call that needs a compacted revision.
      if (tx.compacted === undefined) throw error;
    }
    isOnlyCompacted &&= tx.compacted !== undefined;
    const afterMs = backoffMs(attempts, Math.random());
    if (attempts >= attemptsMax || performance.now() + afterMs >= deadlineMs) {
      if (tx.compacted !== undefined && isOtherCluster(tx.compacted)) {
        throw new RstoreError("compare-failed", `${tx.compacted.message}. Nothing was written`);
      }
      const how =
        attempts === 1 && attemptsMax > 1
          ? `and its timeout of ${timeoutMs} ms leaves no time for a second attempt`
          : `${attempts} times in a row`;
      const remedy = attempts >= attemptsMax ? "raise attemptsMax" : "use a longer timeout";
      const message = isOnlyCompacted
        ? `the history was compacted while the transaction ran, ${how}. Nothing was written: keep more revisions, or make the function faster`
        : `other clients changed the values that the transaction had read, ${how}. Nothing was written: read fewer keys or ${remedy}`;
      throw new RstoreError("compare-failed", message);
    }
    await pause(afterMs, signal);
  }
}

/** A call of a later attempt has only the rest of the time. Its message alone would name a timeout that nobody has set. */
function withWholeTimeout(error: RstoreError, attempts: number, timeoutMs: number): RstoreError {
  const { reason, outcome, facts } = error;
  const message = `${withWholeTime(error, timeoutText(timeoutMs)).message}; this was attempt ${attempts} of a transaction`;
  return new RstoreError(reason, message, { outcome, facts, cause: error });
}
