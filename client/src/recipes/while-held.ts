import { bytesFrom, textFrom } from "../bytes.ts";
import type { BackgroundOptions } from "../calls.ts";
import { RstoreError } from "../errors.ts";
import type { Keyspace } from "../keyspace.ts";
import type { Lease } from "../leases.ts";
import type { BytesLike, ReadOptions } from "../types.ts";

const checksPerTtl = 3;
const intervalMaxMs = 5_000;

/** The key that stands for a lock, a leadership or the claim of a job. */
interface Hold {
  readonly key: BytesLike;
  /** The create revision of the key. */
  readonly token: bigint;
  readonly lease: Lease;
}

/**
 * Runs the task, and gives up the lease if the key is deleted or replaced meanwhile, because another client then takes
 * over. It reads the key at intervals: a watch would cost a stream for each holder, and a connection in a browser.
 */
export async function whileHeld<T>(
  store: Keyspace,
  { key, token, lease }: Hold,
  task: () => Promise<T> | T,
): Promise<T> {
  const intervalMs = Math.min(lease.ttlMs / checksPerTtl, intervalMaxMs);
  const check = async (): Promise<void> => {
    const options: ReadOptions & BackgroundOptions = {
      timeoutMs: intervalMs,
      signal: lease.signal,
      isBackground: true,
    };
    const { keyValue } = await store.get(key, options);
    if (keyValue?.createRevision === token && keyValue.lease === lease.id) return;
    const message = `the key ${textFrom(bytesFrom(key))} was deleted or replaced: its lease has ended, or another client changed it`;
    lease.lose(new RstoreError("lease-not-found", message));
  };
  // If the store does not answer, the lease ends by itself.
  const timer = setInterval(() => check().catch(() => {}), intervalMs);
  // The task of `acquireLock` outlasts a closed client unless the lock is released. The timer would keep the process running.
  const stop = (): void => clearInterval(timer);
  if (lease.signal.aborted) stop();
  else lease.signal.addEventListener("abort", stop, { once: true });
  try {
    return await task();
  } finally {
    stop();
  }
}
