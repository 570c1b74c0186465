import { expect, test } from "vitest";
import { bytesFromText } from "../mvcc/bytes.ts";
import { Store } from "../mvcc/store.ts";
import { MemoryBackend } from "../mvcc/testing/memory-backend.ts";
import { historyFingerprints } from "./history-fingerprints.ts";

/** A store with a revision for each value, from revision 2 on. */
function storeWith(values: readonly string[]): Store {
  const store = new Store(new MemoryBackend());
  const put = { key: bytesFromText("k"), lease: 0n, previous: false, expectedModRevision: undefined };
  for (const value of values) store.put({ ...put, value: bytesFromText(value) });
  return store;
}

const countsOf = (store: Store) =>
  historyFingerprints(store, Number(store.revision)).map(({ count }) => count);

test("fingerprints keep their values, because stored backups are compared with them", () => {
  expect(historyFingerprints(storeWith(["a", "b", "c"]), 3)).toMatchInlineSnapshot(`
    [
      {
        "checksum": 1878754226,
        "count": 1,
        "revision": 3,
      },
      {
        "checksum": 3666033071,
        "count": 2,
        "revision": 3,
      },
    ]
  `);
});

test("a member that has compacted its history has fewer fingerprints, but the same ones", () => {
  const store = storeWith([..."abcdefghijklmnopqrst"]);
  const before = historyFingerprints(store, 20);
  store.compact(15n, true);
  store.compactStep({ maxRecords: 1000, maxBytes: 1_000_000 });
  expect(historyFingerprints(store, 20)).toEqual(before.slice(0, 3));
  expect(historyFingerprints(store, 14)).toEqual([]);
});

test("fingerprints cover 64 revisions, and fewer if the values are large", () => {
  expect(countsOf(storeWith(Array(200).fill("v")))).toEqual([1, 2, 4, 8, 16, 32, 64]);
  expect(countsOf(storeWith(Array(10).fill("v".repeat(300_000))))).toEqual([1, 2, 4]);
});
