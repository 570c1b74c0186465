import { expect, test } from "vitest";
import { encodeFrame } from "../transport/frame-codec.ts";
import { peerLimits } from "../transport/limits.ts";
import { limits } from "./limits.ts";
import { anyPut } from "./lone-member-harness.ts";
import { WriteQueue } from "./write-queue.ts";

const { frameMaxBytes, forwardMaxBytes } = peerLimits();

test("a write that no follower would accept is refused before it is proposed", async () => {
  const queue = new WriteQueue(limits);
  const put = { ...anyPut(), value: new Uint8Array(frameMaxBytes - 70) };
  const refusal = queue.add([put], { deadlineMs: 1 }).catch((error: unknown) => error);
  expect(queue.waiting).toBe(0);
  expect(await refusal).toMatchObject({ reason: "too-large", outcome: "not-applied" });
});

test("the largest entry fits into a frame", () => {
  const most = 2n ** 64n - 1n;
  const data = new Uint8Array(limits.entryMaxBytes);
  const { sizeBytes } = encodeFrame({
    messages: [
      {
        type: "AppendEntries",
        from: most,
        to: most,
        term: most,
        previousIndex: most - 1n,
        previousTerm: most,
        commit: most,
        entries: [{ type: "normal", index: most, term: most, data }],
      },
    ],
    snapshotOffers: [],
    snapshotRequests: [],
  });
  expect(sizeBytes).toBeLessThanOrEqual(frameMaxBytes);
});

test("the largest entry fits into the queue of writes, and a follower can forward it", () => {
  expect(limits.proposalQueueMaxBytes).toBeGreaterThanOrEqual(limits.entryMaxBytes);
  expect(forwardMaxBytes).toBeGreaterThanOrEqual(limits.entryMaxBytes);
});
