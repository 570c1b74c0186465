import { idText } from "../bytes.ts";

/** The warning for a copy that was read with `--serializable` from a member without a leader. */
export function staleNote(memberId: bigint, revision: bigint): string {
  return `member ${idText(memberId)} has no leader, so its revision ${revision} may be old: if a majority is up, leave out --serializable`;
}
