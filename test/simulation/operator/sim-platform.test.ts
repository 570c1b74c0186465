import { expect, test } from "vitest";
import { drawPlan } from "../plan/draw-plan.ts";
import type { Plan } from "../plan/types.ts";
import { runPlan } from "../run.ts";
import { fromEventLoop } from "../world/microtasks.ts";
import { usFromOperatorSeconds } from "./operator-time.ts";

/** Three members without clients. The claim of slot 1 is deleted while its pod runs. */
function planOfDeletedClaim(): Plan {
  const { seed, shape } = drawPlan(1, { theme: "operator", isShort: true });
  return {
    seed,
    shape: { ...shape, members: 3, slots: 3, clients: 0, durationMs: 4000 },
    faults: [{ atMs: 3000, fault: { kind: "delete-claim", slot: 1, withPod: false } }],
  };
}

test("the operator sees when a claim was deleted, and waits ten seconds before it ends the pod", async () => {
  const lines: string[] = [];
  const transcript = (line: string): void => void lines.push(line);
  const { violation } = await fromEventLoop(() => runPlan(planOfDeletedClaim(), { transcript }));
  const usOf = (event: string): number =>
    Number.parseFloat(lines.find((line) => line.includes(event))!) * 1e6;
  expect(violation).toBeUndefined();
  const waitedUs = usOf("restart on a new volume") - usOf("delete-claim");
  expect(waitedUs).toBeGreaterThanOrEqual(usFromOperatorSeconds(10));
});
