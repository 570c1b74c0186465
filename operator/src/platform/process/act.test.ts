import { expect, test } from "vitest";
import { inputFromScenario } from "../../../testing/scenario.ts";
import type { PlanInput, Slot } from "../../plan/observation.ts";
import type { Step } from "../../plan/step.ts";
import type { StatusChange } from "../status-change.ts";
import { StepOutdatedError } from "../step-outdated-error.ts";
import { type ActContext, act } from "./act.ts";
import type { ReplicaSet } from "./replica-set.ts";

const reason = "why";

function slot(index: number, ready: boolean): Slot {
  return {
    index,
    kept: true,
    claim: { uid: `claim-${index}`, deleting: false, lost: false, attachableElsewhere: false },
    replica: { uid: `process-${index}`, ready, deleting: false, templateHash: "abc" },
    node: { state: "ok" },
    report: { kind: "silent", since: 0 },
  };
}

/** Slots 0 to 2 hold voters, two of which must stay. */
function contextWith(readiness: readonly boolean[]) {
  const calls: unknown[][] = [];
  const written: StatusChange[] = [];
  const replicas = new Proxy({} as ReplicaSet, {
    get:
      (_, name) =>
      (...args: unknown[]) =>
        void calls.push([name, ...args]),
  });
  const input = {
    slots: readiness.map((ready, index) => slot(index, ready)),
    budget: { minAvailable: 2, voters: [0, 1, 2] },
    configuration: undefined,
  } as Partial<PlanInput> as PlanInput;
  const context: ActContext = {
    input,
    addresses: new Map(),
    replicas,
    wanted: { flags: [], hash: "abc" },
    removed: new Map(),
    handovers: [],
    membersAt: () => [],
    memberIn: (index) => ({ name: `local-${index}`, peerUrl: "", clientUrl: "" }),
    writeStatus: (change) => written.push(change),
  };
  return { context, calls, written };
}

function restart(index: number, how: "evict" | "delete" | "force"): Step {
  return { kind: "restartSlot", slot: index, replicaUid: `process-${index}`, how, reason };
}

test("a restart respects the budget like a drain: a process that is not ready ends only while enough others are ready (E19)", async () => {
  const full = contextWith([true, true, true]);
  await act(restart(1, "evict"), full.context);
  expect(full.calls).toEqual([["restart", 1, "process-1", "evict"]]);
  const weak = contextWith([true, false, true]);
  await expect(act(restart(0, "evict"), weak.context)).rejects.toThrow(StepOutdatedError);
  await act(restart(1, "evict"), weak.context);
  await act(restart(0, "delete"), weak.context);
  const down = contextWith([true, false, false]);
  await expect(act(restart(1, "evict"), down.context)).rejects.toThrow(StepOutdatedError);
  expect(weak.calls).toEqual([
    ["restart", 1, "process-1", "evict"],
    ["restart", 0, "process-0", "delete"],
  ]);
});

test("a step for a replica without an address is refused without a call", async () => {
  const { context, calls } = contextWith([true, true, true]);
  const member = { memberId: "0000000000000001", clusterId: "0000000000000002" };
  const steps: Step[] = [
    { kind: "bootstrap", slot: 0, ...member, reason },
    { kind: "resetMember", slot: 0, ...member, removedIndex: 1n, reason },
    { kind: "transferLeadership", to: member.memberId, slot: 0, reason },
  ];
  for (const step of steps) await expect(act(step, context)).rejects.toThrow(StepOutdatedError);
  const change: Step = { kind: "changeMembership", expectedIndex: 1n, target: [], reason };
  await expect(act(change, context)).rejects.toThrow(StepOutdatedError);
  expect(calls).toEqual([]);
});

test("a volume is kept if no majority confirms the plan any more (E1)", async () => {
  const { context, calls } = contextWith([true, true, false]);
  const input = inputFromScenario({ configuration: { voters: "a b c", dead: "c" } });
  const step: Step = { kind: "deleteClaim", slot: 2, uid: "claim-2", reason };
  await expect(act(step, { ...context, input })).rejects.toThrow(/no member answered with a majority/);
  expect(calls).toEqual([]);
});

test("status steps write their field, and a cleared latch removes it", async () => {
  const { context, written } = contextWith([]);
  await act({ kind: "clearLatch", reason }, context);
  await act({ kind: "recordClusterId", clusterId: "0000000000000002", reason }, context);
  expect(written).toEqual([{ change: undefined }, { clusterId: "0000000000000002" }]);
});
