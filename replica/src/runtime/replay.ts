import type { MemberId } from "../raft/types.ts";
import type { DataDirectory } from "../storage/types.ts";
import type { StateMachine } from "./state-machine.ts";

type Machine = Pick<StateMachine, "appliedIndex" | "applier">;

/** Whether a member passes through old states, whose rules of access may have ended long ago. */
export class Replay {
  readonly #id: MemberId;
  readonly #machine: Machine;
  /** The commit index at the start, if the store was lost. Otherwise 0, so that a member on a full disk serves what it has. */
  readonly #rebuiltIndex: bigint;

  constructor({ identity, start, log }: Pick<DataDirectory, "identity" | "start" | "log">, machine: Machine) {
    this.#id = identity.memberId;
    this.#machine = machine;
    // A store that was fetched from a peer can be older than the lost one.
    const wasLost = machine.appliedIndex === 0n || start.kind === "needsSnapshot";
    this.#rebuiltIndex = wasLost ? log.initialState().hardState.commit : 0n;
  }

  /** Whether the state is from before this member was added, or before it lost its store. */
  get isUnderWay(): boolean {
    const { appliedIndex, applier } = this.#machine;
    if (appliedIndex < this.#rebuiltIndex) return true;
    const { members } = applier;
    return !members.records.some(({ id }) => id === this.#id) && members.removedIndex(this.#id) === undefined;
  }
}
