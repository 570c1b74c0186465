import { describe, expect, test } from "vitest";
import { decodeCommandBatch } from "../apply/command.ts";
import type { PutOperation, WriteResult } from "../apply/operation.ts";
import type { Entry, ProposeResult } from "../raft/types.ts";
import { limits } from "./limits.ts";
import { Proposals } from "./proposals.ts";
import { ReplicaError } from "./replica-api.ts";
import { expiredError, WriteQueue } from "./write-queue.ts";

function put(key: string, valueBytes = 1): PutOperation {
  return {
    type: "put",
    key: Buffer.from(key),
    value: new Uint8Array(valueBytes),
    lease: 0n,
    previous: false,
    expectedModRevision: undefined,
  };
}

/** A log that accepts every proposal. */
function acceptingLog(term = 1n): { entries: Entry[]; propose: (data: Uint8Array) => ProposeResult } {
  const entries: Entry[] = [];
  return {
    entries,
    propose(data) {
      const index = BigInt(entries.length + 1);
      entries.push({ term, index, type: "normal", data });
      return { ok: true, term, index };
    },
  };
}

function resultsOf(entry: Entry): WriteResult[] {
  const { operations } = decodeCommandBatch(entry.data);
  return operations.map((_, i) => ({
    type: "put",
    revision: entry.index * 100n + BigInt(i),
    previous: undefined,
  }));
}

async function failure(promise: Promise<unknown>): Promise<ReplicaError> {
  const error = await promise.then(
    () => undefined,
    (reason: unknown) => reason,
  );
  expect(error).toBeInstanceOf(ReplicaError);
  return error as ReplicaError;
}

function setUp(options: Partial<ConstructorParameters<typeof Proposals>[0]> = {}) {
  const queue = new WriteQueue(limits);
  return { queue, proposals: new Proposals({ queue, limits, wallMs: () => 0, ...options }) };
}

describe("Proposals", () => {
  test("a write that can't be encoded fails alone, and the others are proposed", async () => {
    const { queue, proposals } = setUp();
    const { entries, propose } = acceptingLog();
    const options = { deadlineMs: 1000 };
    const sound = [queue.add([put("a")], options), queue.add([put("b")], options)];
    const broken = queue.add([put("c".repeat(5000))], options);
    proposals.proposeWaiting(propose);
    expect(await failure(broken)).toMatchObject({ reason: "internal", outcome: "not-applied" });
    expect(entries).toHaveLength(1);
    proposals.applied(entries[0]!, resultsOf(entries[0]!));
    expect(await Promise.all(sound)).toHaveLength(2);
  });

  test("each state hash is proposed in one entry (B14)", () => {
    let stateHash = { appliedIndex: 64n, hash: 5n };
    const { queue, proposals } = setUp({ comparableStateHash: () => stateHash });
    const log = acceptingLog();
    const propose = () => {
      queue.add([put("a")], { deadlineMs: 100 }).catch(() => {});
      proposals.proposeWaiting(log.propose);
    };
    queue.add([put("a")], { deadlineMs: 100 }).catch(() => {});
    proposals.proposeWaiting(() => ({ ok: false, reason: "uncommitted-full", limit: 1 }));
    propose();
    propose();
    stateHash = { appliedIndex: 128n, hash: 6n };
    propose();
    expect(log.entries.map(({ data }) => decodeCommandBatch(data).stateHash)).toEqual([
      { appliedIndex: 64n, hash: 5n },
      undefined,
      { appliedIndex: 128n, hash: 6n },
    ]);
  });

  test("calls that wait together share one entry and get their own results", async () => {
    const { queue, proposals } = setUp();
    const log = acceptingLog();
    const calls = [
      queue.add([put("a")], { deadlineMs: 100 }),
      queue.add([put("b"), put("c")], { deadlineMs: 100 }),
      queue.add([put("d")], { deadlineMs: 100 }),
    ];
    proposals.proposeWaiting(log.propose);
    expect(log.entries).toHaveLength(1);
    proposals.applied(log.entries[0]!, resultsOf(log.entries[0]!));
    const revisions = (await Promise.all(calls)).map((outcomes) =>
      outcomes.map((o) => "revision" in o && o.revision),
    );
    expect(revisions).toEqual([[100n], [101n, 102n], [103n]]);
    expect(proposals.pending).toBe(0);
  });

  test("an entry ends at its target size", () => {
    const { queue, proposals } = setUp();
    const log = acceptingLog();
    for (let i = 0; i < 4; i += 1)
      void queue.add([put("k", limits.entryTargetBytes / 2)], { deadlineMs: 100 });
    proposals.proposeWaiting(log.propose);
    expect(log.entries.length).toBeGreaterThan(1);
  });

  test("range deletes of several calls in one entry stay within its limit of keys", () => {
    const { queue, proposals } = setUp();
    const log = acceptingLog();
    const range = {
      start: Buffer.from("a"),
      end: Buffer.from("b"),
      previous: false,
      expectedModRevision: undefined,
    };
    for (let i = 0; i < 3; i += 1) void queue.add([{ type: "delete", ...range }], { deadlineMs: 100 });
    proposals.proposeWaiting(log.propose);
    expect(log.entries.map(({ data }) => decodeCommandBatch(data).operations.length)).toEqual([2, 1]);
  });

  test("few writes with previous values share an entry, because all its results are in memory together", () => {
    const { queue, proposals } = setUp();
    const log = acceptingLog();
    const asking = { ...put("a"), previous: true };
    const range = { start: Buffer.from("a"), end: Buffer.from("b"), expectedModRevision: undefined };
    for (let i = 0; i < 20; i += 1) void queue.add([asking], { deadlineMs: 100 });
    void queue.add([{ type: "delete", previous: true, ...range }], { deadlineMs: 100 });
    for (let i = 0; i < 10; i += 1) void queue.add([asking], { deadlineMs: 100 });
    proposals.proposeWaiting(log.propose);
    expect(log.entries.map(({ data }) => decodeCommandBatch(data).operations.length)).toEqual([16, 14, 1]);
  });

  test("a write whose entry another leader replaced was not applied (D9)", async () => {
    const { queue, proposals } = setUp();
    const log = acceptingLog(1n);
    const call = queue.add([put("a")], { deadlineMs: 100 });
    proposals.proposeWaiting(log.propose);
    proposals.applied({ ...log.entries[0]!, term: 2n }, []);
    const error = await failure(call);
    expect(error.outcome).toBe("not-applied");
  });

  test.each([
    ["the older commits after all", 1n, ["applied", "not-applied"]],
    ["the newer commits", 3n, ["not-applied", "applied"]],
    ["another's commits", 4n, ["not-applied", "not-applied"]],
  ])("proposed twice at one index, after leading again: %s (D9)", async (_, term, expected) => {
    const { queue, proposals } = setUp();
    const older = queue.add([put("a")], { deadlineMs: 100 });
    proposals.proposeWaiting(acceptingLog(1n).propose);
    const newer = queue.add([put("b")], { deadlineMs: 100 });
    const log = acceptingLog(3n);
    proposals.proposeWaiting(log.propose);
    proposals.applied({ ...log.entries[0]!, term }, [{ type: "put", revision: 2n, previous: undefined }]);
    const outcomes = [older, newer].map((call) =>
      call.then(
        () => "applied",
        (error: ReplicaError) => error.outcome,
      ),
    );
    expect(await Promise.all(outcomes)).toEqual(expected);
  });

  test("a newer term ends only proposals of older terms after the applied index (D9)", async () => {
    const { queue, proposals } = setUp();
    const proposeAt = (index: bigint, term: bigint) => {
      const call = queue.add([put("a")], { deadlineMs: 100 });
      proposals.proposeWaiting(() => ({ ok: true, index, term }));
      return call.catch((error: ReplicaError) => error.outcome);
    };
    const calls = [proposeAt(5n, 1n), proposeAt(6n, 1n), proposeAt(7n, 2n)];
    proposals.dropOlderTerms(5n, 2n);
    proposals.close();
    expect(await Promise.all(calls)).toEqual(["unknown", "not-applied", "unknown"]);
  });

  test("a deadline before the proposal means not applied, after it unknown (D9)", async () => {
    const { queue, proposals } = setUp();
    const log = acceptingLog();
    const proposed = queue.add([put("a")], { deadlineMs: 10 });
    proposals.proposeWaiting(log.propose);
    const waiting = queue.add([put("b")], { deadlineMs: 10 });
    proposals.expire(10);
    queue.expire(10, expiredError);
    expect((await failure(proposed)).outcome).toBe("unknown");
    expect((await failure(waiting)).outcome).toBe("not-applied");
  });

  test("a waiting write whose deadline has passed is never proposed", async () => {
    const { queue, proposals } = setUp();
    const log = acceptingLog();
    const call = queue.add([put("a")], { deadlineMs: 10 });
    queue.expire(11, expiredError);
    proposals.proposeWaiting(log.propose);
    await failure(call);
    expect(log.entries).toHaveLength(0);
  });

  test("a snapshot that replaces a proposed entry leaves its outcome unknown", async () => {
    const { queue, proposals } = setUp();
    const log = acceptingLog();
    const call = queue.add([put("a")], { deadlineMs: 100 });
    proposals.proposeWaiting(log.propose);
    proposals.skipped(5n);
    expect((await failure(call)).outcome).toBe("unknown");
  });

  test("writes that the core has no room for are proposed later, in order", () => {
    const { queue, proposals } = setUp();
    const log = acceptingLog();
    void queue.add([put("a")], { deadlineMs: 100 });
    proposals.proposeWaiting(() => ({ ok: false, reason: "uncommitted-full", limit: 1 }));
    void queue.add([put("b")], { deadlineMs: 100 });
    proposals.proposeWaiting(log.propose);
    const keys = decodeCommandBatch(log.entries[0]!.data).operations.map(
      (o) => "key" in o && Buffer.from(o.key).toString(),
    );
    expect(keys).toEqual(["a", "b"]);
  });

  test("without disk space, waiting puts are refused after a change of leader, and deletes are not (B11)", async () => {
    const full = new ReplicaError("no-space", "full", { outcome: "not-applied" });
    const { queue, proposals } = setUp({ putRefusal: () => full });
    const log = acceptingLog();
    const refused = failure(queue.add([put("a")], { deadlineMs: 100, forward: true }));
    const key = Buffer.from("a");
    const remove = { start: key, end: undefined, previous: false, expectedModRevision: undefined };
    void queue.add([{ type: "delete", ...remove }], { deadlineMs: 100, forward: true });
    proposals.proposeWaiting(log.propose);
    expect(await refused).toBe(full);
    expect(decodeCommandBatch(log.entries[0]!.data).operations).toMatchObject([{ type: "delete" }]);
  });

  test("the queue is bounded in bytes and refuses further writes", async () => {
    const { queue } = setUp();
    const bytes = limits.proposalQueueMaxBytes / 2;
    void queue.add([put("a", bytes)], { deadlineMs: 100 });
    const error = await failure(queue.add([put("b", bytes + 1)], { deadlineMs: 100 }));
    expect(error.reason).toBe("limit-exceeded");
    expect(error.detail.subject).toBe("proposalQueueMaxBytes");
    expect(error.outcome).toBe("not-applied");
  });
});

test.each<[string, (proposals: Proposals, entry: Entry) => void]>([
  ["applied", (proposals, entry) => proposals.applied(entry, resultsOf(entry))],
  ["covered by a snapshot", (proposals, entry) => proposals.skipped(entry.index)],
  ["of a past term", (proposals) => proposals.dropOlderTerms(0n, 2n)],
])("writes that have timed out hold back further proposals until they are %s", async (_, end) => {
  const { queue, proposals } = setUp({ limits: { ...limits, unappliedMaxBytes: 1000 } });
  const { entries, propose } = acceptingLog();
  const first = failure(queue.add([put("a", 1000)], { deadlineMs: 1 }));
  proposals.proposeWaiting(propose);
  proposals.expire(1);
  await first;
  void queue.add([put("b")], { deadlineMs: 2 });
  proposals.proposeWaiting(propose);
  expect(entries).toHaveLength(1);
  end(proposals, entries[0]!);
  proposals.proposeWaiting(propose);
  expect(entries).toHaveLength(2);
});
