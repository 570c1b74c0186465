import { keyAfter } from "../../bytes.ts";
import { RstoreError } from "../../errors.ts";
import type { Keyspace } from "../../keyspace.ts";
import type { KeyValue } from "../../types.ts";
import type { SilenceTimer } from "./silence-timer.ts";

/** Yields all keys in ascending order. If rstore compacts the revision of the scan, the rest is read at the newest one. */
export async function* scanNewest(
  keyspace: Keyspace,
  keysOnly: boolean,
  silence: SilenceTimer,
): AsyncGenerator<KeyValue, void, undefined> {
  let last: Uint8Array | undefined;
  for (;;) {
    const keys = keyspace.scan({ keysOnly, ...(last && { key: keyAfter(last) }) });
    try {
      for (;;) {
        const { done, value } = await silence.during(keys.next());
        if (done) return;
        last = value.key;
        yield value;
      }
    } catch (error) {
      if (!(error instanceof RstoreError && error.reason === "compacted")) throw error;
      if (error.facts.subject === "cluster") throw error;
    } finally {
      await keys.return();
    }
  }
}
