import { expect, onTestFinished, test, vi } from "vitest";
import { anyPut, openLoneMember, soon } from "./lone-member-harness.ts";
import type { RequestContext } from "./request-context.ts";

test("a member with a stalled disk ends the wait for a revision only if the caller can ask another member (B12)", async () => {
  const { member, close } = await openLoneMember();
  onTestFinished(close);
  const minRevision = member.machine.store.revision + 1n;
  const read = (canFailOver: boolean) => {
    const requests = [{ canFailOver } as RequestContext];
    const options = { consistency: "serializable", minRevision, deadlineMs: soon(), requests } as const;
    return member.read(options, () => "served").catch((error: Error) => error.message);
  };
  let answer: string | undefined;
  void read(true).then((text) => {
    answer = text;
  });
  const patient = read(false);
  const isStalled = vi.spyOn(member, "isDiskStalled", "get").mockReturnValue(true);
  await expect.poll(() => answer, { timeout: 10_000 }).toMatch("did not arrive at this member");
  isStalled.mockRestore();
  await member.writes.write([anyPut()], { deadlineMs: soon(), forward: false });
  expect(await patient).toBe("served");
});
