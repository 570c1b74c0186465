import type { Exit, Slot } from "../cluster/types.ts";
import type { SimNode } from "./sim-node.ts";
import type { SlotObjects } from "./types.ts";

/** The pod of a slot. It survives restarts of its process. */
export interface Pod {
  readonly uid: string;
  readonly templateHash: string;
  /** How the previous process of the slot ended. */
  readonly exitBefore: Exit | undefined;
  deleting: boolean;
  /** Undefined if it is not scheduled yet. */
  node: SimNode | undefined;
  /** Marked as a voter's pod, for the budget. */
  marked: boolean;
}

export interface VolumeClaim {
  readonly uid: string;
  deleting: boolean;
  /** When its deletion was first requested, on the operator's clock. */
  deletedAt?: number;
  /** The only node on which it can be used. Undefined: any node, or not bound yet. */
  boundTo: SimNode | undefined;
}

/** The objects of one slot. */
export interface Place {
  readonly slot: Slot;
  pod: Pod | undefined;
  claim: VolumeClaim | undefined;
}

const damages: Readonly<Record<string, string>> = {
  wrongDirectory: "exit code 71",
  corruptLog: "exit code 73",
};

/** Whether the template prevents every process from running. */
export function isBad(templateHash: string): boolean {
  return templateHash.startsWith("bad");
}

export function isReady({ slot, pod }: Place): boolean {
  if (pod?.node?.isOk !== true || slot.life === undefined || slot.life.isPaused) return false;
  return slot.replica !== undefined && slot.replica.readiness().length === 0;
}

/** Why a restart of its process does not help. */
export function damageOf({ slot, pod }: Place): string | undefined {
  if (pod?.node?.isOk !== true || slot.life !== undefined) return undefined;
  const { lastExit } = slot;
  if (lastExit === pod.exitBefore || lastExit?.kind !== "fatal") return undefined;
  return damages[lastExit.error.reason];
}

function waitingOf({ slot, pod }: Place) {
  if (pod!.node === undefined) return { waiting: "Unschedulable" } as const;
  if (isBad(pod!.templateHash)) return { waiting: "CrashLoop" } as const;
  if (slot.life !== undefined) return {};
  return { waiting: slot.lastExit === pod!.exitBefore ? "Starting" : "CrashLoop" } as const;
}

export function objectsOf(
  place: Place,
  { kept, isAttachable }: { readonly kept: number; readonly isAttachable: boolean },
): SlotObjects {
  const { pod, claim, slot } = place;
  const node = pod?.node ?? claim?.boundTo;
  return {
    index: slot.index,
    node: node?.state ?? { state: "ok" },
    marked: pod?.marked === true,
    damage: damageOf(place),
    kept: slot.index < kept,
    ...(claim === undefined
      ? {}
      : {
          claim: {
            uid: claim.uid,
            deleting: claim.deleting,
            ...(claim.deletedAt === undefined ? {} : { deletedAt: claim.deletedAt }),
            lost: false,
            attachableElsewhere: isAttachable,
          },
        }),
    ...(pod === undefined
      ? {}
      : {
          replica: {
            uid: pod.uid,
            ready: isReady(place),
            deleting: pod.deleting,
            templateHash: pod.templateHash,
            ...waitingOf(place),
          },
        }),
  };
}
