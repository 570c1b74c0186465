import type { MemberId } from "../raft/types.ts";

/** Followers stall one after the other, as clients turn to them. */
const REMEMBERED_MS = 300_000;

/**
 * Notices a leader that does not receive forwarded writes, as behind a link that drops large packets. Its own appends are then
 * small and arrive, so it would lead for ever (A19). If only a minority stalls, the fault may be theirs.
 */
export class StalledForwards {
  readonly #stalledAtMs = new Map<MemberId, number>();

  /** Notes that the connection for a peer's writes has stalled. Returns whether that peer should lead instead. */
  add(peer: MemberId, voters: readonly MemberId[], nowMs: number): boolean {
    const stalled = this.#stalledAtMs.set(peer, nowMs);
    for (const [id, atMs] of stalled) {
      if (!voters.includes(id) || nowMs - atMs > REMEMBERED_MS) stalled.delete(id);
    }
    if (2 * stalled.size <= voters.length) return false;
    stalled.clear();
    return true;
  }
}
