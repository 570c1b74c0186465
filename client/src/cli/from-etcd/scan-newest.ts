import { keyAfter } from "../../bytes.ts";
import { RstoreError } from "../../errors.ts";
import type { Keyspace } from "../../keyspace.ts";
import type { KeyValue } from "../../types.ts";

const silenceMs = 10_000;

/**
 * Yields all keys in ascending order. If rstore compacts the revision of the scan, the rest is read at the newest one.
 * A scan has no deadline, so `onSilence` is called at intervals while rstore sends no key.
 */
export async function* scanNewest(
  keyspace: Keyspace,
  keysOnly: boolean,
  onSilence: () => void,
): AsyncGenerator<KeyValue, void, undefined> {
  let last: Uint8Array | undefined;
  for (;;) {
    let isWaiting = true;
    const timer = setInterval(() => isWaiting && onSilence(), silenceMs);
    try {
      for await (const keyValue of keyspace.scan({ keysOnly, ...(last && { key: keyAfter(last) }) })) {
        last = keyValue.key;
        isWaiting = false;
        yield keyValue;
        isWaiting = true;
        timer.refresh();
      }
      return;
    } catch (error) {
      if (!(error instanceof RstoreError && error.reason === "compacted")) throw error;
    } finally {
      clearInterval(timer);
    }
  }
}
