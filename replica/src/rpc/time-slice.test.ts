import { expect, test, vi } from "vitest";
import { limits } from "../runtime/limits.ts";
import { FakeReplica } from "./fake-replica.ts";
import { TimeSlice } from "./time-slice.ts";

test("no slice begins after the deadline", async () => {
  await expect(new TimeSlice(new FakeReplica(), { deadlineMs: 0 }).renew(0)).rejects.toMatchObject({
    reason: "deadline-exceeded",
  });
});

test("only a large response waits for a place, and leaves it before the next read", async () => {
  const state = new FakeReplica();
  const leave = vi.fn();
  const take = vi.spyOn(state, "takeRangePlace").mockResolvedValue(leave);
  const slice = new TimeSlice(state, { deadlineMs: Number.POSITIVE_INFINITY });
  await slice.renew(limits.smallReadMaxBytes);
  expect(take).not.toHaveBeenCalled();
  await slice.renew(limits.smallReadMaxBytes + 1);
  expect(leave).toHaveBeenCalledOnce();
});
