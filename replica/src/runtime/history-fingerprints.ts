import { crc32 } from "node:zlib";
import type { Fingerprint } from "@rstore/proto/backup/sections";
import { contentOffsetOf } from "../mvcc/records.ts";
import type { Store } from "../mvcc/store.ts";

/** Part of the backup format: checksums that were made with other limits would differ for the same history. */
const REVISION_MAX = { changes: 256, bytes: 256 * 1024 } as const;

/** No further revision is read after these totals, because the event loop waits meanwhile. */
const TOTAL_MAX = { revisions: 64, changes: 1024, bytes: 1024 * 1024 } as const;

/**
 * Checksums of the last 1, 2, 4, … revisions up to `revision`. The long ones tell more. The short ones can still be compared
 * after a compaction.
 */
export function historyFingerprints(
  store: Pick<Store, "changesKeptFrom" | "visitChanges">,
  revision: number,
): Fingerprint[] {
  const fingerprints: Fingerprint[] = [];
  const countMax = Math.min(TOTAL_MAX.revisions, revision - Math.max(1, store.changesKeptFrom) + 1);
  let [checksum, changes, bytes] = [0, 0, 0];
  for (let count = 1; count <= countMax && changes < TOTAL_MAX.changes && bytes < TOTAL_MAX.bytes; count++) {
    const wanted = revision - count + 1;
    const [changesEnd, bytesEnd] = [changes + REVISION_MAX.changes, bytes + REVISION_MAX.bytes];
    store.visitChanges({ main: wanted, sub: 0 }, (main, _sub, record) => {
      if (main !== wanted) return false;
      const content = record.subarray(contentOffsetOf(record));
      checksum = crc32(content, checksum);
      changes++;
      bytes += content.length;
      return changes < changesEnd && bytes < bytesEnd;
    });
    if (Number.isInteger(Math.log2(count))) fingerprints.push({ revision, count, checksum });
  }
  return fingerprints;
}
