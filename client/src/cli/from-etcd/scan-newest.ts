import { keyAfter } from "../../bytes.ts";
import { RstoreError } from "../../errors.ts";
import type { Keyspace } from "../../keyspace.ts";
import type { KeyValue } from "../../types.ts";

/** Yields all keys in ascending order. If rstore compacts the revision of the scan, the rest is read at the newest one. */
export async function* scanNewest(
  keyspace: Keyspace,
  keysOnly: boolean,
): AsyncGenerator<KeyValue, void, undefined> {
  let last: Uint8Array | undefined;
  for (;;) {
    try {
      for await (const keyValue of keyspace.scan({ keysOnly, ...(last && { key: keyAfter(last) }) })) {
        last = keyValue.key;
        yield keyValue;
      }
      return;
    } catch (error) {
      if (!(error instanceof RstoreError && error.reason === "compacted")) throw error;
    }
  }
}
