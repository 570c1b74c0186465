import {
  FINGERPRINT_MAX_REVISIONS,
  fingerprintsOf,
  RevisionChecksum,
} from "@rstore/proto/backup/fingerprints";
import type { Fingerprint } from "@rstore/proto/backup/sections";
import { contentOffsetOf } from "../mvcc/records.ts";
import type { Store } from "../mvcc/store.ts";

/** No further revision is read after these totals, because the event loop waits meanwhile. */
const MAX_CHANGES = 1024;
const MAX_BYTES = 1024 * 1024;

/** The fingerprints of a revision, as far as its history is not compacted. */
export function historyFingerprints(
  store: Pick<Store, "changesKeptFrom" | "visitChanges">,
  revision: number,
): Fingerprint[] {
  const checksums: RevisionChecksum[] = [];
  const oldest = Math.max(1, store.changesKeptFrom, revision - FINGERPRINT_MAX_REVISIONS + 1);
  let [changes, bytes] = [0, 0];
  for (let main = revision; main >= oldest && changes < MAX_CHANGES && bytes < MAX_BYTES; main--) {
    const checksum = new RevisionChecksum();
    store.visitChanges(
      { main, sub: 0 },
      (found, _sub, record) => found === main && checksum.add(record.subarray(contentOffsetOf(record))),
    );
    checksums.push(checksum);
    changes += checksum.changes;
    bytes += checksum.bytes;
  }
  return fingerprintsOf(revision, checksums);
}
