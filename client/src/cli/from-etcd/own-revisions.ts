/** Revisions in one number of the bit set. */
const groupSize = 32n;

/** Tells the revisions of rstore that an import may replace from those that other programs have written since it began. */
export class OwnRevisions {
  /** The newest revision of the keys that rstore had before the import. */
  #before = 0n;
  readonly #groups = new Map<bigint, number>();

  /** Records the revision of a key that rstore had before the import. */
  addFound(revision: bigint): void {
    if (revision > this.#before) this.#before = revision;
  }

  /** Records the revision of a put of the import. */
  addWritten(revision: bigint): void {
    const group = revision / groupSize;
    this.#groups.set(group, (this.#groups.get(group) ?? 0) | bitOf(revision));
  }

  has(revision: bigint): boolean {
    return (
      revision <= this.#before || ((this.#groups.get(revision / groupSize) ?? 0) & bitOf(revision)) !== 0
    );
  }
}

function bitOf(revision: bigint): number {
  return 1 << Number(revision % groupSize);
}
