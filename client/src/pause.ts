import { RstoreError } from "./errors.ts";
import { LongTimer } from "./long-timer.ts";

/** Waits, or rejects when the signal is aborted. */
export function pause(durationMs: number, signal?: AbortSignal): Promise<void> {
  return new Promise((resolve, reject) => {
    const end = () => {
      timer.clear();
      signal?.removeEventListener("abort", abort);
    };
    const abort = () => {
      end();
      reject(canceled(signal));
    };
    const timer = new LongTimer(() => {
      end();
      resolve();
    });
    timer.set(durationMs);
    if (signal?.aborted === true) abort();
    else signal?.addEventListener("abort", abort, { once: true });
  });
}

/** The error of a call that was canceled before it had written anything. */
export function canceled(signal: AbortSignal | undefined): RstoreError {
  const { reason } = signal ?? {};
  if (reason instanceof RstoreError) return reason;
  return new RstoreError("canceled", "the call was canceled by the caller", { cause: reason });
}

/** Rejects when the signal is aborted. The request itself continues, and its result is ignored. */
export async function unlessAborted<T>(call: Promise<T>, signal: AbortSignal | undefined): Promise<T> {
  if (signal === undefined) return call;
  const aborted = Promise.withResolvers<never>();
  const abort = () => aborted.reject(signal.reason);
  signal.addEventListener("abort", abort, { once: true });
  try {
    return await Promise.race([call, aborted.promise]);
  } finally {
    signal.removeEventListener("abort", abort);
    call.catch(() => {});
  }
}
