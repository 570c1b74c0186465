import type { Finding } from "./outcome.ts";
import { majority } from "./quorum-guard.ts";
import { describeSlots } from "./slots.ts";
import type { View } from "./view.ts";

/**
 * Reports a node whose loss would cost three or more voters their majority. Kubernetes does not spread pods again
 * after a drain (E19). One or two voters lose their majority with any node.
 */
export function findSharedNode(view: View): readonly Finding[] {
  const { voters } = view;
  if (voters.length <= 2) return [];
  const slotsByNode = new Map<string, number[]>();
  for (const { id } of voters) {
    const slot = view.slotHolding(id);
    if (slot?.nodeName === undefined) continue;
    slotsByNode.set(
      slot.nodeName,
      [...(slotsByNode.get(slot.nodeName) ?? []), slot.index].sort((a, b) => a - b),
    );
  }
  const spare = voters.length - majority(voters.length);
  const [crowded] = [...slotsByNode].filter(([, slots]) => slots.length > spare).sort();
  if (crowded === undefined) return [];
  const [node, slots] = crowded;
  const message = `node ${node} runs ${describeSlots(view, slots)} of ${voters.length} voters: its loss would cost the majority`;
  return [{ level: "notice", reason: "VotersShareNode", message }];
}
