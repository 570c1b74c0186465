/** A committed entry by which two histories of one cluster can be compared after their logs were compacted. */
export interface Landmark<Position extends number | bigint> {
  readonly index: Position;
  readonly term: Position;
  /** When the entry was proposed, in milliseconds since 1970. 0 if it is not known, and 1 for a configuration. */
  readonly timeMs: number;
}

/**
 * Returns true if the two lists come from different histories: they have different entries at one index, or a lower term at a
 * higher index. That happens after restored disks have elected a leader (B2). The lists may be incomplete and unsorted.
 */
export function contradict<Position extends number | bigint>(
  some: readonly Landmark<Position>[],
  others: readonly Landmark<Position>[],
): boolean {
  return some.some((one) =>
    others.some((other) => {
      if (one.index < other.index) return one.term > other.term;
      if (one.index > other.index) return one.term < other.term;
      return (
        one.term !== other.term || (one.timeMs !== 0 && other.timeMs !== 0 && one.timeMs !== other.timeMs)
      );
    }),
  );
}
