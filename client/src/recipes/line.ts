import { anySignal } from "../any-signal.ts";
import { textFromUtf8 } from "../bytes.ts";
import { nameField, storeField, taskField } from "../call-fields.ts";
import { timeoutField } from "../call-options.ts";
import { RstoreError, withCallerStack } from "../errors.ts";
import type { Keyspace } from "../keyspace.ts";
import { checkNames, checkOperationNames } from "../known-names.ts";
import type { Lease } from "../leases.ts";
import { LongTimer } from "../long-timer.ts";
import type { BytesLike, CallOptions, Txn, TxnDelete, TxnOperation, TxnPut, TxnRun } from "../types.ts";
import { readAgainIfCompacted } from "./read-again.ts";
import { SharedReads } from "./shared-reads.ts";
import { untilChange } from "./until-change.ts";
import { Wait } from "./wait.ts";
import { whileHeld } from "./while-held.ts";

export interface TurnOptions {
  /** The turn ends if the cluster has not heard from this process for this time. 10 s by default. */
  readonly ttlMs?: number;
  /** Stops waiting for the turn, and also aborts the signal of the task. */
  readonly signal?: AbortSignal;
}

export interface LockOptions extends TurnOptions {
  /**
   * Fail with the reason "deadline-exceeded" if the turn has not come after this time. The task may take longer. With 0,
   * fail only if another client is first in the line.
   */
  readonly waitMs?: number;
}

interface TurnParts extends Pick<Turn, "token" | "signal"> {
  readonly key: string;
  /** The lease of the key. Its signal is aborted when the turn is lost or has ended. */
  readonly lease: Lease;
}

/**
 * The right to do something that only one process may do at a time. It can be lost at any moment, even while this
 * process is suspended and can't notice. Let the store check it: write with {@link Turn.put}, {@link Turn.delete} and
 * {@link Turn.txn}. Other systems have to check the token.
 */
export class Turn {
  /**
   * Greater than the token of every previous holder. Send it with each request to other systems. They must refuse a
   * token that is less than one that they have seen.
   */
  readonly token: bigint;
  readonly #signal: AbortSignal;
  readonly #store: Keyspace;
  readonly #key: string;
  readonly #lease: Lease;

  /** @internal */
  constructor(store: Keyspace, { key, token, signal, lease }: TurnParts) {
    this.#store = store;
    this.#key = key;
    this.#lease = lease;
    this.token = token;
    this.#signal = signal;
  }

  /** Aborted when the turn is lost, or by the signal in the options. */
  get signal(): AbortSignal {
    this.#lease.loseIfLate();
    return this.#signal;
  }

  /** Puts a key while the turn is held. Throws an RstoreError if it is lost. */
  async put(key: BytesLike, value: BytesLike, options: Pick<TxnPut, "lease"> = {}): Promise<void> {
    checkNames(options, "the options of a turn's put");
    await this.txn({ success: [{ ...options, type: "put", key, value }] });
  }

  /** Deletes a key or a range while the turn is held. Throws an RstoreError if it is lost. */
  async delete(
    key: BytesLike,
    options: Pick<TxnDelete, "prefix" | "rangeEnd" | "toEnd"> = {},
  ): Promise<void> {
    checkNames(options, "the options of a turn's delete");
    await this.txn({ success: [{ ...options, type: "delete", key }] });
  }

  /** Runs a transaction while the turn is held. Throws an RstoreError if it is lost. */
  async txn<
    const Success extends readonly TxnOperation[] = readonly [],
    const Failure extends readonly TxnOperation[] = readonly [],
  >(txn: Txn<Success, Failure>, options: CallOptions = {}): Promise<TxnRun<Success, Failure>> {
    checkOperationNames(txn, "txn");
    // The store's check is not enough: a restore can bring back the key of a turn that has passed to another process.
    // If the lease ended because the client was closed, the call below reports that.
    const end: RstoreError | undefined = this.#lease.signal.reason;
    if (end?.reason === "lease-not-found") throw this.#lost();
    const { succeeded, results } = await this.#store.txn(
      {
        compares: [{ key: this.#key, createRevision: this.token }],
        success: [{ type: "txn", ...txn }],
      },
      options,
    );
    if (succeeded) return results[0] as unknown as TxnRun<Success, Failure>;
    const lost = this.#lost();
    this.#lease.lose(lost);
    throw lost;
  }

  #lost(): RstoreError {
    const message = `the turn at ${this.#key} is lost, so nothing was written; another process may have it`;
    return new RstoreError("lease-not-found", message);
  }
}

/**
 * Waits for a turn under a name, and runs the task during the turn. Each waiting client has a key that is attached to
 * its lease. The client whose key was created first has the turn.
 */
export async function takeTurn<T>(
  store: Keyspace,
  place: Place,
  task: (turn: Turn) => Promise<T> | T,
  { waitMs, signal, ...options }: LockOptions,
): Promise<T> {
  storeField(store);
  nameField(place.name);
  taskField(task);
  const late = new AbortController();
  const giveUp = (): void => {
    const message = `the turn at ${place.name} did not come within ${waitMs} ms; the task was not run`;
    late.abort(new RstoreError("deadline-exceeded", message, { facts: { subject: "waitMs" } }));
  };
  const timer = new LongTimer(giveUp);
  if (waitMs !== undefined && timeoutField(waitMs, "waitMs") !== 0) timer.set(waitMs);
  const wait = new Wait(store.calls);
  let isWaiting = place.retriesFromStart === true;
  let hasRun = false;
  const beforeWait = (): void => {
    if (waitMs === 0) giveUp();
    late.signal.throwIfAborted();
    isWaiting = true;
    wait.served();
  };
  const run = (turn: Turn): Promise<T> | T => {
    isWaiting = false;
    hasRun = true;
    wait.served();
    timer.clear();
    return task(turn);
  };
  const either = signal === undefined ? late.signal : anySignal([late.signal, signal]);
  const attempt = () => waitAndRun(store, place, run, { ...options, signal: either, beforeWait, wait });
  try {
    // A waiting client retries during an outage, because the holder may be gone when the store is back.
    return await wait.run(attempt, () => isWaiting, either);
  } catch (error) {
    if (late.signal.aborted) throw withCallerStack(late.signal.reason);
    if (hasRun || !(error instanceof RstoreError) || error.outcome !== "unknown") throw error;
    // The uncertain write is the lease or the place in the line. Without this hint it looks like a write of the task.
    const { reason, outcome, facts } = error;
    const message = `the task was not run, because the request for the turn at ${place.name} failed: ${error.message}`;
    throw new RstoreError(reason, message, { outcome, facts, cause: error });
  } finally {
    timer.clear();
    // Releases the caller's signal.
    late.abort();
  }
}

/** A place in the line under this name, with a value that others see. */
interface Place {
  readonly name: string;
  readonly value: string;
  /** Whether the client waits out an outage even before it has seen another client ahead in the line. */
  readonly retriesFromStart?: boolean;
}

async function waitAndRun<T>(
  store: Keyspace,
  { name, value }: Place,
  task: (turn: Turn) => Promise<T> | T,
  { ttlMs, signal, beforeWait, wait }: TurnOptions & { readonly beforeWait: () => void; readonly wait: Wait },
): Promise<T> {
  for (;;) {
    const lease = await store.lease({
      ...(ttlMs !== undefined && { ttlMs }),
      ...(signal !== undefined && { signal }),
    });
    const either = signal === undefined ? lease.signal : anySignal([lease.signal, signal]);
    const key = `${linePrefix(name)}${lease.id.toString(16).padStart(16, "0")}`;
    let isTurn = false;
    try {
      const { revision } = await store.put(key, value, { lease, expectedModRevision: 0n, signal: either });
      const own = { lease: lease.id, createRevision: revision };
      if (!(await waitForTurn(store, name, own, either, beforeWait))) {
        lease.lose(new RstoreError("lease-not-found", `${key} was deleted while it waited for its turn`));
        continue;
      }
      isTurn = true;
      const turn = new Turn(store, { key, token: revision, signal: either, lease });
      return await whileHeld(store, { key, token: revision, lease }, () => task(turn));
    } catch (error) {
      // If the lease was lost while waiting, for example because the process was suspended, the client waits again at
      // the end of the line.
      if (isTurn || !lease.signal.aborted || signal?.aborted === true) throw error;
      wait.attemptOutdated(lease.signal.reason);
    } finally {
      // The next client gets its turn immediately. If this call fails, it gets the turn when the lease ends.
      await lease.revoke().catch(() => {});
    }
  }
}

export function linePrefix(name: string): string {
  return `${name}/`;
}

/**
 * Whether a client waits with this key, which is named after its lease, as those of etcd's clients are. The name of a line
 * may also be the prefix of other keys, or of longer names.
 */
export function isOfLine(keyWithoutPrefix: string, lease: bigint | undefined): boolean {
  return /^[0-9a-f]{1,16}$/.test(keyWithoutPrefix) && BigInt(`0x${keyWithoutPrefix}`) === lease;
}

/** Returns false if the key of this client is gone. `beforeWait` throws if the caller does not want to wait. */
async function waitForTurn(
  store: Keyspace,
  name: string,
  own: Omit<Waiter, "key">,
  signal: AbortSignal,
  beforeWait: () => void,
): Promise<boolean> {
  const lines = linesOf(store);
  for (;;) {
    const { waiters, at } = await lines.read(name, signal);
    // In a store that was created anew, the key of another client may have the same revision.
    const position = waiters.findIndex(
      ({ lease, createRevision }) => lease === own.lease && createRevision === own.createRevision,
    );
    const before = waiters[position - 1];
    if (before === undefined) return position === 0;
    beforeWait();
    // Each client watches only its predecessor, so that a change wakes one client.
    const deletes = store.watch({ key: before.key }, { startRevision: at + 1n, only: "deletes", signal });
    await untilChange(deletes, signal);
  }
}

interface Waiter {
  readonly key: string;
  readonly lease: bigint | undefined;
  readonly createRevision: bigint;
}

interface Line {
  /** In the order of their turns. */
  readonly waiters: readonly Waiter[];
  /** The revision of the read. */
  readonly at: bigint;
}

const linesByStore = new WeakMap<Keyspace, SharedReads<Line>>();

function linesOf(store: Keyspace): SharedReads<Line> {
  const lines =
    linesByStore.get(store) ?? new SharedReads((name) => readAgainIfCompacted(() => readLine(store, name)));
  linesByStore.set(store, lines);
  return lines;
}

async function readLine(store: Keyspace, name: string): Promise<Line> {
  const prefix = linePrefix(name);
  const waiters: Waiter[] = [];
  let at = 0n;
  for await (const page of store.rangePages({ prefix, keysOnly: true })) {
    at = page.revision;
    for (const { key: bytes, createRevision, lease } of page.keyValues) {
      // `textFrom` would drop a byte-order mark at the start of the name.
      const key = textFromUtf8(bytes) ?? "";
      if (isOfLine(key.slice(prefix.length), lease)) waiters.push({ key, lease, createRevision });
    }
  }
  return { waiters: waiters.sort((a, b) => Number(a.createRevision - b.createRevision)), at };
}
