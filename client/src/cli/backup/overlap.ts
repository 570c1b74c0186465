import { encodeContent, readChanges } from "@rstore/proto/backup/changes";
import {
  FINGERPRINT_MAX_REVISIONS,
  fingerprintsOf,
  RevisionChecksum,
} from "@rstore/proto/backup/fingerprints";
import type { Fingerprint } from "@rstore/proto/backup/sections";

/** Computes the fingerprints of a revision within an increment, whose sections have only those of its two ends. */
export class Overlap {
  readonly #revision: number;
  /** The newest revision first. */
  readonly #checksums: readonly RevisionChecksum[];

  constructor(afterRevision: number, revision: number) {
    this.#revision = revision;
    const length = Math.min(FINGERPRINT_MAX_REVISIONS, revision - afterRevision);
    this.#checksums = Array.from({ length }, () => new RevisionChecksum());
  }

  /** Takes each block of changes of the increment. */
  add(data: Uint8Array): void {
    for (const change of readChanges(data)) {
      if (change.revision > this.#revision) return;
      this.#checksums[this.#revision - change.revision]?.add(encodeContent(change));
    }
  }

  get fingerprints(): readonly Fingerprint[] {
    return fingerprintsOf(this.#revision, this.#checksums);
  }
}
