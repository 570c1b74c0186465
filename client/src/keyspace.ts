import { KvService } from "@rstore/proto/rstore/v1/kv";
import { runBatch } from "./batch.ts";
import { jsonFrom, keyAfter, prefixEnd, textFrom } from "./bytes.ts";
import { countField, invalidField, jsonField, nameOf, taskField } from "./call-fields.ts";
import { refuseNullOptions } from "./call-options.ts";
import type { Calls } from "./calls.ts";
import { checkRange } from "./check-range.ts";
import { deletePages } from "./delete-pages.ts";
import { RstoreError } from "./errors.ts";
import { type KeyScope, ownBytes } from "./key-scope.ts";
import { checkNames, checkRangeNames, checkWriteNames } from "./known-names.ts";
import type { Lease } from "./leases.ts";
import {
  deleteOperation,
  deleteResult,
  getOperation,
  getResult,
  putOperation,
  putResult,
  rangeRequest,
  rangeResult,
} from "./operations.ts";
import { SameCluster } from "./same-cluster.ts";
import { scan } from "./scan.ts";
import { type Transaction, transact } from "./transact.ts";
import { txnOperation, txnResult } from "./txn.ts";
import type {
  BatchOperation,
  BatchResult,
  BytesLike,
  CallOptions,
  DeleteOptions,
  DeletePagesOptions,
  DeleteResult,
  GetResult,
  KeyTarget,
  KeyValue,
  LeaseOptions,
  PutOptions,
  PutResult,
  RangeOptions,
  RangePagesOptions,
  RangeResult,
  ReadOptions,
  ScanOptions,
  TransactOptions,
  Txn,
  TxnOperation,
  TxnResult,
  WatchOptions,
} from "./types.ts";
import { Watch } from "./watch.ts";

/** The keys of a store, or the keys with a prefix. In the latter case, all methods use keys without the prefix. */
export class Keyspace {
  readonly #calls: Calls;
  readonly #scope: KeyScope;

  /** @internal Made by {@link Keyspace.prefix}. */
  constructor(calls: Calls, scope: KeyScope) {
    this.#calls = calls;
    this.#scope = scope;
  }

  /** @internal For recipes, and for modules that are loaded only when they are needed. */
  get calls(): Calls {
    return this.#calls;
  }

  /**
   * Returns a keyspace for the keys with a prefix. Its methods take and return keys without the prefix:
   *
   *     const app = client.prefix("app/");
   *     await app.put("color", "green"); // "app/color"
   */
  prefix(prefix: BytesLike): Keyspace {
    return new Keyspace(this.#calls, this.#scope.within(prefix));
  }

  async put(key: BytesLike, value: BytesLike, options: PutOptions = {}): Promise<PutResult> {
    checkWriteNames(options, "put");
    const operation = putOperation(this.#scope.outer(key), value, options);
    const answer = await this.#calls.operate("writes", "put", operation, options);
    return putResult(answer.value, answer.header, this.#cut);
  }

  /** Stores a value as JSON. */
  async putJson(key: BytesLike, value: unknown, options: PutOptions = {}): Promise<PutResult> {
    return this.put(key, jsonField(value), options);
  }

  async get(key: BytesLike, options: ReadOptions = {}): Promise<GetResult> {
    refuseNullOptions(options, "get");
    const kind = options.consistency === "serializable" ? "serializable" : "reads";
    const lane = options.minRevision ? (`${kind}Waiting` as const) : kind;
    const operation = getOperation(this.#scope.outer(key), options);
    const answer = await this.#calls.operate(lane, "get", operation, options);
    return getResult(answer.value, answer.header, this.#cut);
  }

  /** The value as text; undefined if the key does not exist. */
  async getText(key: BytesLike, options: ReadOptions = {}): Promise<string | undefined> {
    const { keyValue } = await this.get(key, options);
    return keyValue === undefined ? undefined : textFrom(keyValue.value);
  }

  /**
   * The value that {@link putJson} stored; undefined if the key does not exist. It is not checked against the type `T`.
   */
  async getJson<T = unknown>(key: BytesLike, options: ReadOptions = {}): Promise<T | undefined> {
    const { keyValue } = await this.get(key, options);
    return keyValue === undefined ? undefined : jsonFrom<T>(keyValue.value);
  }

  /** Deletes all keys in one change. With `previous`, at most 10,000 keys and 4 MiB. */
  async delete(key: BytesLike, options: DeleteOptions = {}): Promise<DeleteResult> {
    checkWriteNames(options, "delete");
    const operation = deleteOperation(this.#scope, key, options);
    const answer = await this.#calls.operate("writes", "delete", operation, options);
    return deleteResult(answer.value, answer.header, this.#cut);
  }

  /**
   * Runs many operations. An operation waits for earlier operations on the same key, and its `timeoutMs` begins after that wait.
   * This is not a transaction: each may fail on its own. A failure is not thrown, so check each result for the type "failed".
   */
  async batch(operations: readonly BatchOperation[], options: CallOptions = {}): Promise<BatchResult[]> {
    if (!Array.isArray(operations))
      throw invalidField("operations", `must be a list, not ${nameOf(operations)}`);
    const shared = { ...options };
    return runBatch(operations, async (operation) => {
      const all = { ...operation, ...shared };
      if (all.type === "put") return { type: "put", ...(await this.put(all.key, all.value, all)) };
      if (all.type === "get") return { type: "get", ...(await this.get(all.key, all)) };
      if (all.type === "delete") return { type: "delete", ...(await this.delete(all.key, all)) };
      throw invalidField("type", "of an operation must be put, get or delete");
    });
  }

  /** Reads one page of keys, in order. */
  async range(options: RangeOptions = {}): Promise<RangeResult> {
    checkRangeNames(options);
    const request = rangeRequest(this.#scope, options);
    const response = await this.#calls.unary(KvService.method.range, request, {
      ...options,
      write: false,
      mayBeLarge: true,
      pick: this.#calls.pickRead(options),
      header: ({ header }) => header,
    });
    this.#calls.observeCluster(response.header?.clusterId ?? 0n);
    checkRange(request, response.keyValues);
    return rangeResult(response, this.#cut);
  }

  /** Reads all keys of a range page by page. All pages are read at the revision of the first one. */
  async *rangePages(options: RangePagesOptions = {}): AsyncGenerator<RangeResult, void, undefined> {
    checkRangeNames(options);
    const { prefix, pageSize, limit, ...rest } = options;
    if (prefix !== undefined) rangeRequest(this.#scope, options);
    const start = ownBytes(prefix ?? rest.key ?? "", "key");
    let key = start;
    let rangeEnd = prefix === undefined ? ownBytes(rest.rangeEnd ?? "", "rangeEnd") : prefixEnd(start);
    let revision = rest.revision;
    let reached = rest.minRevision;
    let left = Number(limit ?? 0);
    if (Number.isNaN(left)) throw invalidField("limit", `must be a number, not ${nameOf(limit)}`);
    if (left === 0) left = Number.POSITIVE_INFINITY;
    const pageKeys = Number(pageSize) || Number.POSITIVE_INFINITY;
    const cluster = new SameCluster("read");
    while (left > 0) {
      const count = Math.min(left, pageKeys);
      const page = await this.range({
        ...rest,
        key,
        rangeEnd,
        limit: Number.isFinite(count) ? countField(count, count === left ? "limit" : "pageSize") : 0,
        ...(revision !== undefined && { revision }),
        // Another member may answer, which has not reached the revision of the first page yet.
        ...(reached !== undefined && { minRevision: reached }),
      });
      cluster.expect(page.header.clusterId);
      // The caller may sort, empty or change the page, so nothing of it is used after the `yield`.
      const last = page.keyValues.at(-1);
      if (!page.more || last === undefined) {
        yield page;
        return;
      }
      revision = page.revision;
      reached = rest.minRevision === undefined || rest.minRevision < revision ? revision : rest.minRevision;
      left -= page.keyValues.length;
      if (rest.reverse === true) rangeEnd = last.key.slice();
      else key = keyAfter(last.key);
      yield page;
    }
  }

  /**
   * Reads all keys of a range at one revision, however many there are. Memory stays small, because keys are requested
   * only as fast as the loop takes them. After a failure it continues with the next key:
   *
   *     for await (const { key, value } of client.scan({ prefix: "users/" })) …
   */
  scan(options: ScanOptions = {}): AsyncGenerator<KeyValue, void, undefined> {
    return scan(this.#calls, this.#scope, options);
  }

  /**
   * Deletes any number of keys in several steps, each a separate change. In the meantime other clients see the range
   * partly deleted, and a key that they write may remain. Yields the result of each step.
   */
  deletePages(options: DeletePagesOptions): AsyncGenerator<DeleteResult, void, undefined> {
    return deletePages(this, options);
  }

  /**
   * Evaluates `compares`, then runs `success` if all of them hold, and `failure` otherwise. All changes get one
   * revision, or nothing is changed.
   *
   *     const { succeeded } = await client.txn({
   *       compares: [{ key: "owner", exists: false }],
   *       success: [{ type: "put", key: "owner", value: "me" }, { type: "delete", key: "free" }],
   *     });
   */
  async txn<
    const Success extends readonly TxnOperation[] = readonly [],
    const Failure extends readonly TxnOperation[] = readonly [],
  >(txn: Txn<Success, Failure>, options: CallOptions = {}): Promise<TxnResult<Success, Failure>> {
    checkNames(options, "the options of txn");
    const operation = txnOperation(this.#scope, txn);
    const answer = await this.#calls.operate("writes", "txn", operation, options).catch(explainOldReplica);
    return txnResult(answer.value, answer.header, this.#cut) as TxnResult<Success, Failure>;
  }

  /**
   * Runs a function that reads and writes as if it had the store to itself. The writes are applied only if no other
   * client has changed what the function read. Otherwise the function is called again after a pause, so it must have no
   * other side effects.
   *
   *     await client.transact(async (tx) => {
   *       const left = Number(await tx.getText("left"));
   *       if (left === 0) throw new Error("sold out");
   *       tx.put("left", String(left - 1));
   *     });
   */
  async transact<T>(work: (tx: Transaction) => Promise<T> | T, options: TransactOptions = {}): Promise<T> {
    taskField(work);
    checkNames(options, "the options of transact");
    return transact(this, work, { ...options, timeoutMs: options.timeoutMs ?? this.#calls.limits.timeoutMs });
  }

  /**
   * Returns the changes of a key, a range or a prefix, in order. Each change is returned exactly once, even if a
   * replica fails:
   *
   *     for await (const { type, key, value } of client.watch({ prefix: "config/" }, { current: true })) …
   *
   * The watch runs until the loop ends or `signal` is aborted. It fails with the reason "compacted" if changes were
   * compacted before it returned them. Then read the keys again, as `current` does.
   */
  watch(target: KeyTarget, options: WatchOptions = {}): Watch {
    return new Watch(this.#calls, this.#scope, target, options);
  }

  /**
   * Grants a lease and keeps it alive. Keys that are put with the lease are deleted when it ends. It ends when it is
   * revoked, or when the cluster has not heard from this client for the lease's TTL.
   *
   *     const lease = await client.lease({ ttlMs: 10_000 });
   *     await client.put("workers/7", "http://…", { lease });
   *     lease.signal.addEventListener("abort", () => …); // it was lost
   *     await lease.revoke();
   */
  lease(options: LeaseOptions = {}): Promise<Lease> {
    return this.#calls.leases.grant(options);
  }

  get #cut(): number {
    return this.#scope.prefix.length;
  }
}

/** A replica without transactions receives an operation without a kind. */
function explainOldReplica(error: unknown): never {
  if (error instanceof RstoreError && error.facts.subject === "operation") {
    const message = "the replica does not support transactions, so nothing was changed: update it";
    throw new RstoreError("unimplemented", message, { facts: error.facts, cause: error });
  }
  throw error;
}
