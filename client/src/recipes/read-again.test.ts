import { expect, onTestFinished, test, vi } from "vitest";
import { RstoreError } from "../errors.ts";
import { failure } from "../testing/client-harness.ts";
import { readAgainIfCompacted } from "./read-again.ts";

const compacted = new RstoreError("compacted", "revision 3 is compacted");

test("a read that is compacted each time ends with an error that says so", async () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  let calls = 0;
  const read = async () => (++calls > 100 ? "read" : Promise.reject(compacted));
  const [error] = await Promise.all([failure(readAgainIfCompacted(read)), vi.runAllTimersAsync()]);
  expect(error).toMatchObject({ reason: "compacted", outcome: "not-applied" });
  expect(error.message).toContain("20 times in a row");
});

test("a signal ends the wait for the next attempt", async () => {
  const read = vi.fn().mockRejectedValueOnce(compacted).mockResolvedValue("read");
  expect(await failure(readAgainIfCompacted(read, AbortSignal.abort()))).toMatchObject({
    reason: "canceled",
  });
});
