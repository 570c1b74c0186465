import type { DiskPart } from "./types.ts";

/** A longer flush may exceed the deadline of a waiting process. */
const longFlushUs = 1_000_000;

/**
 * The injected faults of a disk: those that have not occurred yet, and the reasons for which a process may exit because
 * of them. A reason is valid for one process. If the fault is on the disk, it is valid until the disk is replaced.
 */
export class DiskFaults {
  readonly #flushes = new Set<DiskPart>();
  readonly #reads = new Set<DiskPart>();
  readonly #ofLife = new Set<string>();
  readonly #ofDisk = new Set<string>();

  failNextFlush(part: DiskPart): void {
    this.#flushes.add(part);
  }

  failNextRead(part: DiskPart): void {
    this.#reads.add(part);
  }

  get hasFlushes(): boolean {
    return this.#flushes.size > 0;
  }

  get hasReads(): boolean {
    return this.#reads.size > 0;
  }

  /** Whether this flush fails. Each injected failure occurs once. */
  takeFlush(part: DiskPart | undefined): boolean {
    if (part === undefined || !this.#flushes.delete(part)) return false;
    this.#explain(this.#ofLife, ["diskFailed"]);
    return true;
  }

  takeRead(part: DiskPart | undefined): boolean {
    if (part === undefined || this.#reads.size === 0 || !this.#reads.delete(part)) return false;
    this.#explain(this.#ofLife, ["diskFailed", ...damageOf[part]]);
    return true;
  }

  flipped(part: DiskPart): void {
    this.#explain(this.#ofDisk, damageOf[part]);
  }

  flushTakes(durationUs: number): void {
    if (durationUs >= longFlushUs) this.#ofLife.add("diskFailed");
  }

  full(): void {
    this.#ofLife.add("diskFull");
  }

  /**
   * A full disk has shortened a write, which is reported as EIO. When the process checks, there may be free space
   * again.
   */
  cutShort(): void {
    this.#ofLife.add("diskFailed");
  }

  /** The reasons that a copy of this disk takes with it. */
  get damage(): readonly string[] {
    return [...this.#ofDisk];
  }

  /** A copy has replaced this disk, with the damage that it had. */
  restored(damage: readonly string[]): void {
    this.#explain(this.#ofDisk, damage);
  }

  /** A process starts. */
  begin(): void {
    this.#ofLife.clear();
  }

  /** Another disk replaces this one. An old copy lacks the last acknowledged data (B2). */
  forget({ isOldCopy }: { readonly isOldCopy: boolean }): void {
    this.#ofLife.clear();
    this.#ofDisk.clear();
    if (isOldCopy) this.#ofDisk.add("corruptLog");
  }

  explains(reason: string): boolean {
    return this.#ofLife.has(reason) || this.#ofDisk.has(reason);
  }

  #explain(to: Set<string>, reasons: readonly string[]): void {
    for (const reason of reasons) to.add(reason);
  }
}

/** The reasons with which a process may exit if this part of its disk is damaged. */
const damageOf: Readonly<Record<DiskPart, readonly string[]>> = {
  raft: ["corruptLog"],
  store: ["corruptStore"],
  // The process reads the other copy, or the superblock is written again.
  superblock: [],
  // A damaged copy of the store has the same effect as a damaged store.
  snapshot: ["corruptStore"],
};
