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
