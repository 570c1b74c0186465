import { describe, expect, it } from "vitest";
import { inputFromScenario, type SlotScenario, slotOfId, subsets } from "../../testing/scenario.ts";
import { trouble } from "./outcome.ts";
import { plan } from "./plan.ts";
import type { Step } from "./step.ts";

const IDS = "abcde".split("");

interface State {
  readonly ids: readonly string[];
  readonly dead: readonly string[];
  readonly done: readonly string[];
  readonly leader: string;
}

function* states(size: number): Generator<State> {
  const ids = IDS.slice(0, size);
  for (const dead of subsets(ids)) {
    const alive = ids.filter((id) => !dead.includes(id));
    if (alive.length * 2 <= size) continue;
    for (const done of subsets(ids)) for (const leader of alive) yield { ids, dead, done, leader };
  }
}

function stepsOf({ ids, dead, done, leader }: State): readonly Step[] {
  const slots = ids.map((id): SlotScenario => {
    const hash = done.includes(id) ? "h2" : "h1";
    return dead.includes(id)
      ? { says: "silent 20", replica: "CrashLoop", hash }
      : { says: `member ${id}`, hash };
  });
  const configuration = { voters: ids.join(" "), dead: dead.join(" "), leader };
  return plan(inputFromScenario({ template: { wanted: "h2", current: "h1" }, configuration, slots })).steps;
}

describe("rolling change", () => {
  it.each([1, 2, 3, 4, 5])("takes the right step from every state of %i members (E8)", (size) => {
    for (const state of states(size)) {
      const { ids, dead, done, leader } = state;
      const steps = stepsOf(state);
      const restarted = steps.flatMap((step) => (step.kind === "restartSlot" ? [ids[step.slot]!] : []));
      const handedTo = steps.find(({ kind }) => kind === "transferLeadership");
      const due = ids.filter((id) => !done.includes(id));
      const followers = due.filter((id) => id !== leader);
      // Every process that serves nothing and has an old template is restarted at once.
      const idle = dead.filter((id) => due.includes(id));
      const serving = restarted.filter((id) => !dead.includes(id));
      expect({ ...state, idle: restarted.filter((id) => dead.includes(id)) }).toEqual({ ...state, idle });
      // Of those that serve, one follower is restarted, at full strength only. The leader is last and hands over.
      const isLeaderTurn = dead.length === 0 && followers.length === 0 && due.length > 0;
      const expected = dead.length > 0 ? [] : isLeaderTurn && size === 1 ? [leader] : followers.slice(0, 1);
      expect({ ...state, serving }).toEqual({ ...state, serving: expected });
      expect({ ...state, hands: handedTo !== undefined }).toEqual({
        ...state,
        hands: isLeaderTurn && size > 1,
      });
      if (handedTo?.kind === "transferLeadership") expect(slotOfId(handedTo.to)).not.toBe(slotOfId(leader));
    }
  });

  it.each([1, 3])("restarts none of %i serving members while a new process may fail to start", (size) => {
    const ids = IDS.slice(0, size);
    const input = inputFromScenario({
      template: { wanted: "h2", current: "h1" },
      configuration: { voters: ids.join(" "), leader: "a" },
      slots: ids.map((id): SlotScenario => ({ says: `member ${id}`, hash: "h1" })),
    });
    const finding = trouble("ServerCertificateMissing", "the key is damaged");
    const restart = expect.objectContaining({ kind: "restartSlot" });
    expect(plan({ ...input, findings: [finding] }).steps).toContainEqual(restart);
    const { steps, findings } = plan({ ...input, findings: [{ ...finding, endangersRestart: true }] });
    expect(steps).not.toContainEqual(restart);
    expect(findings).toContainEqual(expect.objectContaining({ reason: "RollingWaits" }));
  });
});
