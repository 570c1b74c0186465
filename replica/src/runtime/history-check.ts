import { contradict } from "@rstore/proto/backup/landmarks";
import { AheadOfLeaderError } from "../raft/log.ts";
import type { RawNode } from "../raft/raw-node.ts";
import type { Landmark, Message } from "../raft/types.ts";

interface HistoryCheckParts {
  readonly node: Pick<RawNode, "term" | "log" | "awaitsFirstAgreement">;
  /** The landmarks of the applied entries. */
  readonly landmarks: () => readonly Landmark[];
}

/**
 * Detects a leader that was elected by restored disks and lacks committed entries of this member. Raft misses that if the leader
 * sends a snapshot, or repeats a term of the lost history (B2, ADR 28).
 */
export class HistoryCheck {
  readonly #parts: HistoryCheckParts;

  constructor(parts: HistoryCheckParts) {
    this.#parts = parts;
  }

  /** As leader: adds the landmarks to the appends for a follower until it has accepted one. */
  withLandmarks(messages: readonly Message[]): readonly Message[] {
    const { node, landmarks } = this.#parts;
    return messages.map((message) =>
      message.type === "AppendEntries" && node.awaitsFirstAgreement(message.to)
        ? { ...message, landmarks: landmarks() }
        : message,
    );
  }

  /** Returns the error that must end this member if the sender of an append or an offer has another history. */
  conflictWith(
    sender: Pick<Message, "term"> & { readonly landmarks?: readonly Landmark[] },
  ): Error | undefined {
    const { node, landmarks } = this.#parts;
    // The core refuses a leader of an earlier term. This member may still win the next election.
    if (sender.landmarks === undefined || sender.term < node.term) return undefined;
    const { committed } = node.log;
    const own = [...landmarks(), ...landmarkAt(node.log, committed)];
    return contradict(own, sender.landmarks) ? new AheadOfLeaderError(committed) : undefined;
  }
}

/** Empty if the log no longer has the entry. */
export function landmarkAt(log: { term(index: bigint): bigint | undefined }, index: bigint): Landmark[] {
  const term = log.term(index);
  return term === undefined ? [] : [{ index, term, timeMs: 0 }];
}
