import { contradict, type Landmark } from "@rstore/proto/backup/landmarks";
import { chooseSurvivor } from "@rstore/proto/backup/recovery-plan";
import type { SurvivorReport } from "@rstore/proto/backup/restore-stream";

/** Committed entries of `owner` could be lost if these disks are started or recovered together. */
export interface HistoryConflict {
  /**
   * - `different`: `owner` and `others` have committed entries that contradict each other.
   * - `missing`: `others` lack committed entries of `owner`.
   * - `unproven`: `owner` has the mark `ahead`, and the logs of `others` are compacted too far to compare.
   */
  readonly kind: "different" | "missing" | "unproven";
  readonly owner: SurvivorReport;
  readonly others: readonly SurvivorReport[];
}

/** Returns the most certain conflict among disks of one cluster, such as after a restore of old copies (B2). */
export function findHistoryConflict(disks: readonly SurvivorReport[]): HistoryConflict | undefined {
  const chosen = chooseSurvivor(disks);
  // Lagging disks are normal. They endanger entries only if a recovery chooses one, or if they can elect a leader.
  const couldWin = (others: readonly SurvivorReport[]) => others.includes(chosen) || canElect(others);
  const checks = { different: hasOtherHistory, missing: lacksCommitted, unproven: mayLackCommitted };
  for (const kind of ["different", "missing", "unproven"] as const) {
    for (const owner of disks) {
      const others = disks.filter((disk) => checks[kind](disk, owner));
      if (others.length > 0 && (kind === "different" || couldWin(others))) return { kind, owner, others };
    }
  }
  return undefined;
}

/** Whether the disks belong to a majority of the voters. The disk with the newest log says who the voters are. */
export function canElect(disks: readonly SurvivorReport[]): boolean {
  const { voters, outgoing = voters } = chooseSurvivor(disks);
  const here = new Set(disks.map(({ memberId }) => memberId));
  return [voters, outgoing].every((half) => half.filter((voter) => here.has(voter)).length > half.length / 2);
}

function hasOtherHistory(a: SurvivorReport, b: SurvivorReport): boolean {
  return contradict(committedLandmarks(a), committedLandmarks(b));
}

/**
 * Returns the stored landmarks, and the first and last committed entry of each term in the log. The log is needed because
 * stores below cluster version 3 keep no landmarks.
 */
function committedLandmarks({ history }: SurvivorReport): Landmark<number>[] {
  const { terms, commitIndex, landmarks } = history;
  const ofLog = terms.flatMap(({ index: first, term }, at) => {
    const last = Math.min((terms[at + 1]?.index ?? Number.POSITIVE_INFINITY) - 1, commitIndex);
    return first > last ? [] : [first, last].map((index) => ({ index, term, timeMs: 0 }));
  });
  return [...landmarks, ...ofLog];
}

function lacksCommitted(disk: SurvivorReport, owner: SurvivorReport): boolean {
  const { commitIndex } = owner.history;
  if (disk.lastIndex < commitIndex) return true;
  const term = termAt(disk, commitIndex);
  return term !== undefined && term !== termAt(owner, commitIndex);
}

function mayLackCommitted(disk: SurvivorReport, owner: SurvivorReport): boolean {
  const { isAhead, commitIndex } = owner.history;
  return lacksCommitted(disk, owner) || (isAhead && termAt(disk, commitIndex) === undefined);
}

/** Returns the term of the entry at `index`, or undefined if compaction has removed that term. */
function termAt({ history }: SurvivorReport, index: number): number | undefined {
  return history.terms.findLast((start) => start.index <= index)?.term;
}
