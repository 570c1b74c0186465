import type { Reason } from "../api/v1alpha1/reasons.ts";
import type { ChangeKind, MemberId } from "../api/v1alpha1/types.ts";
import type { Step } from "./step.ts";

/** A reason why the store differs from the spec. */
export interface Finding {
  /**
   * `progress`: the operator works on it. `trouble`: something is broken, or a person has to act. `notice`: nothing
   * is wrong, but the store tolerates fewer failures than it should. `hint`: nothing is wrong, and no Event reports it.
   */
  readonly level: "progress" | "trouble" | "notice" | "hint";
  readonly reason: Reason;
  readonly message: string;
  /** The operator reconciles again soon, because no event reports the end of this state. Only for `PlanInput.findings`. */
  readonly isBrief?: boolean;
  /** A replica that restarts now may fail to start, so rolling changes wait. Read only from `PlanInput.findings`. */
  readonly endangersRestart?: boolean;
}

/** Names a part of a message that advises steps on claims, pods or resources. */
export type AdviceCode =
  | "majority-lost"
  | "no-leader"
  | "first-member-lost"
  | "keep-damaged-disks"
  | "choose-cluster"
  | "keep-other-cluster"
  | "choose-copy"
  | "choose-old-or-new"
  | "keep-process"
  | "inspect-process"
  | "enlarge-disk";

export function progress(reason: Reason, message: string): Finding {
  return { level: "progress", reason, message };
}

export function trouble(reason: Reason, message: string): Finding {
  return { level: "trouble", reason, message };
}

/** One disruptive step, with the latch that has to be written before it. */
export interface Proposal {
  /** Absent: the step is harmless when it comes late or twice. */
  readonly latch?: Latch;
  readonly steps: readonly Step[];
}

export interface Latch {
  readonly kind: ChangeKind;
  readonly reason: string;
  readonly slot?: number;
  readonly uid?: string;
  readonly voters?: readonly MemberId[];
}

/** The result of one planner. */
export interface Outcome {
  /** Harmless at any time, late or twice. */
  readonly steps?: readonly Step[];
  readonly proposal?: Proposal | undefined;
  readonly findings?: readonly Finding[];
  /** When a deadline ends, in milliseconds since the epoch. */
  readonly wakeAt?: number | undefined;
}

/** Combines all steps and findings, in order, with the first proposal. */
export function mergeOutcomes(outcomes: readonly Outcome[]): Outcome {
  return {
    steps: outcomes.flatMap(({ steps }) => steps ?? []),
    proposal: outcomes.find(({ proposal }) => proposal !== undefined)?.proposal,
    findings: outcomes.flatMap(({ findings }) => findings ?? []),
    wakeAt: Math.min(...outcomes.map(({ wakeAt }) => wakeAt ?? Number.POSITIVE_INFINITY)),
  };
}
