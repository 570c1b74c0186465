import { chooseSurvivor } from "@rstore/proto/backup/recovery-plan";
import type { SurvivorReport } from "@rstore/proto/backup/restore-stream";

/** Neither a recovery nor a start of the replicas is sure to keep the committed entries of `owner`. */
interface HistoryConflict {
  readonly owner: SurvivorReport;
  readonly lacking: readonly SurvivorReport[];
  /** One of `lacking` with committed entries that `owner` lacks. */
  readonly rival: SurvivorReport | undefined;
}

/**
 * A disk that lacks a committed entry is usually just behind. It is a conflict if a recovery would choose that disk, or if
 * such disks could elect a leader, which Raft rules out unless disks went back in time (B2).
 */
export function findHistoryConflict(disks: readonly SurvivorReport[]): HistoryConflict | undefined {
  const chosen = chooseSurvivor(disks);
  for (const owner of disks) {
    const lacking = disks.filter((disk) => disk !== owner && lacksCommitted(disk, owner));
    if (lacking.includes(chosen) || (lacking.length > 0 && canElect(lacking))) {
      return { owner, lacking, rival: lacking.find((disk) => lacksCommitted(owner, disk)) };
    }
  }
  return undefined;
}

/** Whether the disks are a majority for the one among them that has the longest log. */
export function canElect(disks: readonly SurvivorReport[]): boolean {
  const { voters, outgoing = voters } = chooseSurvivor(disks);
  const here = new Set(disks.map(({ memberId }) => memberId));
  return [voters, outgoing].every((half) => half.filter((voter) => here.has(voter)).length > half.length / 2);
}

function lacksCommitted(disk: SurvivorReport, owner: SurvivorReport): boolean {
  const { commitIndex, isAhead } = owner.history;
  if (disk.lastIndex < commitIndex) return true;
  const term = termAt(disk, commitIndex);
  // A compacted log does not show whether it had the entry.
  return term === undefined ? isAhead : term !== termAt(owner, commitIndex);
}

function termAt({ history }: SurvivorReport, index: number): number | undefined {
  return history.terms.findLast((start) => start.index <= index)?.term;
}
