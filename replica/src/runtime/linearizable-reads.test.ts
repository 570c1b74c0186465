import { describe, expect, test } from "vitest";
import { limits } from "./limits.ts";
import { LinearizableReads } from "./linearizable-reads.ts";
import { ReplicaError } from "./replica-api.ts";

function requests(reads: LinearizableReads): bigint[] {
  const ids: bigint[] = [];
  reads.request((id) => ids.push(id));
  return ids;
}

async function state(promise: Promise<void>): Promise<"served" | "failed" | "waiting"> {
  const waiting = Symbol();
  const first = await Promise.race([
    promise.then(
      () => "served" as const,
      () => "failed" as const,
    ),
    Promise.resolve().then(() => Promise.resolve().then(() => Promise.resolve(waiting))),
  ]);
  return first === waiting ? "waiting" : (first as "served" | "failed");
}

describe("LinearizableReads", () => {
  test("a read is served once its read index is applied, not before (Raft dissertation §6.4)", async () => {
    const reads = new LinearizableReads(limits);
    const read = reads.add(100, () => {});
    const [requestId] = requests(reads);
    reads.confirmed([{ requestId: requestId!, index: 7n }]);
    reads.serve(6n);
    expect(await state(read)).toBe("waiting");
    reads.serve(7n);
    expect(await state(read)).toBe("served");
  });

  test("a read that has timed out is not settled again when its index is applied", async () => {
    const reads = new LinearizableReads(limits);
    const read = reads.add(100, () => {});
    reads.confirmed([{ requestId: requests(reads)[0]!, index: 7n }]);
    reads.expire(100);
    reads.serve(7n);
    expect([await state(read), reads.pending]).toEqual(["failed", 0]);
  });

  test("a member that stops fails all its reads: confirmed, sent, waiting and later ones", async () => {
    const reads = new LinearizableReads(limits);
    const add = () => reads.add(100, () => {});
    const confirmed = add();
    reads.confirmed([{ requestId: requests(reads)[0]!, index: 7n }]);
    const sent = add();
    requests(reads);
    const waiting = add();
    reads.close(new ReplicaError("not-ready", "the replica stops"));
    const states = await Promise.all([confirmed, sent, waiting, add()].map(state));
    expect(states).toEqual(["failed", "failed", "failed", "failed"]);
  });

  test("a read that arrives after a request was sent waits for the next one (A11)", async () => {
    const reads = new LinearizableReads(limits);
    const early = reads.add(100, () => {});
    const [first] = requests(reads);
    const late = reads.add(100, () => {});
    reads.confirmed([{ requestId: first!, index: 1n }]);
    reads.serve(1n);
    expect(await state(early)).toBe("served");
    expect(await state(late)).toBe("waiting");
    const [second] = requests(reads);
    expect(second).not.toBe(first);
  });

  test("a response to an unknown request confirms nothing (A11)", async () => {
    const reads = new LinearizableReads(limits);
    const read = reads.add(100, () => {});
    requests(reads);
    reads.confirmed([{ requestId: 99n, index: 1n }]);
    reads.serve(1n);
    expect(await state(read)).toBe("waiting");
  });

  test("a failed request is repeated until the deadline (A12)", async () => {
    const reads = new LinearizableReads(limits);
    const read = reads.add(100, () => {});
    const [first] = requests(reads);
    reads.failed([{ requestId: first!, reason: "leader-changed" }]);
    expect(requests(reads)).toHaveLength(1);
    reads.expire(100);
    expect(await state(read)).toBe("failed");
    expect(reads.pending).toBe(0);
  });

  test.each([
    [false, "has not caught up"],
    [true, "no leader confirmed"],
  ])("a read that expires behind confirmed reads (cut off: %s) says: %s", async (isCutOff, cause) => {
    const reads = new LinearizableReads({ ...limits, readRequestsMax: 1 });
    void reads.add(200, () => {});
    reads.confirmed([{ requestId: requests(reads)[0]!, index: 7n }]);
    const read = reads.add(100, () => {});
    reads.expire(100, isCutOff);
    await expect(read).rejects.toThrow(cause);
  });

  test("a new member refuses reads while it still receives the data, so that callers ask another member", async () => {
    let nowMs = 0;
    const reads = new LinearizableReads(limits, () => nowMs);
    const add = () => reads.add(1_000_000, () => {});
    const first = add();
    const [requestId] = requests(reads);
    nowMs = 5000;
    reads.expire(nowMs);
    // Without a leader no other member could answer either.
    expect(await state(first)).toBe("waiting");
    reads.confirmed([{ requestId: requestId!, index: 7n }]);
    nowMs += limits.catchUpAskMs;
    reads.expire(nowMs);
    await expect(first).rejects.toMatchObject({ reason: "not-ready" });
    expect(reads.pending).toBe(0);

    const second = add();
    reads.confirmed([{ requestId: requests(reads)[0]!, index: 8n }]);
    reads.serve(8n);
    expect(await state(second)).toBe("served");
    const third = add();
    reads.confirmed([{ requestId: requests(reads)[0]!, index: 9n }]);
    nowMs += limits.catchUpAskMs;
    reads.expire(nowMs);
    expect(await state(third)).toBe("waiting");
  });
});
