import type { MemberId } from "../raft/types.ts";
import type { DataDirectory } from "../storage/types.ts";
import type { StateMachine } from "./state-machine.ts";

type Machine = Pick<StateMachine, "appliedIndex" | "applier">;

/** Detects that a member is applying old log entries. Its users and rights may be long outdated during that time. */
export class Replay {
  readonly #id: MemberId;
  readonly #machine: Machine;
  /**
   * The index up to which a lost store must be rebuilt: the commit index at the start. It is 0 after an ordinary restart,
   * because a member that can't apply entries on a full disk must still serve serializable reads.
   */
  readonly #rebuiltIndex: bigint;

  constructor({ identity, start, log }: Pick<DataDirectory, "identity" | "start" | "log">, machine: Machine) {
    this.#id = identity.memberId;
    this.#machine = machine;
    // A peer's snapshot that replaces a lost store may end before this member's commit index.
    const wasLost = machine.appliedIndex === 0n || start.kind === "needsSnapshot";
    this.#rebuiltIndex = wasLost ? log.initialState().hardState.commit : 0n;
  }

  /** True until the member has applied the entry that added it to the cluster, and has rebuilt a lost store. */
  get isUnderWay(): boolean {
    const { appliedIndex, applier } = this.#machine;
    return appliedIndex < this.#rebuiltIndex || !applier.members.wasAdded(this.#id);
  }
}
