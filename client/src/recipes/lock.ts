import { asyncDispose, dispose } from "../disposal.ts";
import type { Keyspace } from "../keyspace.ts";
import { checkNames } from "../known-names.ts";
import { type LockOptions, type Turn, takeTurn } from "./line.ts";

/**
 * Runs the task while this client holds the lock of this name. Waiting clients get the lock in the order of their
 * requests. The lock is lost if this process is suspended or cut off for longer than `ttlMs`. Therefore write through
 * the lock, which makes the store check it, and send its token to every other system that the task changes.
 *
 *     await withLock(client, "locks/report", async (lock) => {
 *       await lock.put("report", await makeReport(lock.signal));
 *       await archive.store(report, { fencingToken: lock.token });
 *     });
 */
export async function withLock<T>(
  store: Keyspace,
  name: string,
  task: (lock: Turn) => Promise<T> | T,
  options: LockOptions = {},
): Promise<T> {
  checkNames(options, "the options of withLock");
  return takeTurn(store, { name, value: "" }, task, options);
}

/** A lock that this client holds and renews until it is released. It keeps the process running. */
export interface HeldLock extends Turn {
  /** Gives the lock to the next client. It never fails: if the store does not answer, the lock ends after its TTL. */
  release(): Promise<void>;
  /** For `await using`: the same as `release()`. */
  [asyncDispose](): Promise<void>;
}

/**
 * Waits for the lock of this name, as {@link withLock} does, and returns it. The signal in the options ends the wait.
 * Later it aborts `lock.signal`, but does not release the lock.
 *
 *     await using lock = await acquireLock(client, "locks/report");
 *     await lock.put("report", await makeReport(lock.signal));
 */
export async function acquireLock(
  store: Keyspace,
  name: string,
  options: LockOptions = {},
): Promise<HeldLock> {
  checkNames(options, "the options of acquireLock");
  const acquired = Promise.withResolvers<Turn>();
  const released = Promise.withResolvers<void>();
  const hold = (turn: Turn): Promise<void> => {
    acquired.resolve(turn);
    return released.promise;
  };
  const ended = takeTurn(store, { name, value: "" }, hold, options).catch(acquired.reject);
  const release = (): Promise<void> => {
    released.resolve();
    return ended;
  };
  // Without `dispose`, a `using` that lacks `await` would throw in JavaScript, and the lock would be held for ever.
  return Object.assign(await acquired.promise, { release, [asyncDispose]: release, [dispose]: release });
}
