import { isCollected } from "@rstore/proto/testing/is-collected";
import { beforeEach, describe, expect, test, vi } from "vitest";
import { limits } from "./limits.ts";
import { empty, ids, LoopHarness, put } from "./raft-loop-harness.ts";

describe("RaftLoop", () => {
  let alone: LoopHarness;
  beforeEach(async () => {
    alone = new LoopHarness([1n]);
    await alone.elect();
    expect(alone.node.status().role).toBe("leader");
  });

  test("in a cluster of one, a write is answered only when its entry is durable (B4)", async () => {
    const answers: unknown[] = [];
    void alone.queue.add([put()], { deadlineMs: 1000 }).then((outcomes) => answers.push(outcomes));
    alone.loop.schedule();
    await alone.clock.settle();
    expect(alone.appends).toHaveLength(1);
    expect(answers).toHaveLength(0);
    await alone.disk();
    expect(answers).toHaveLength(1);
  });

  test("an applied entry is released although later ones still wait", async () => {
    const { node, applied } = alone;
    const ready = node.ready.bind(node);
    // The loop gets copies, because the log of the harness keeps its entries.
    node.ready = () => {
      const next = ready();
      return { ...next, committedEntries: next.committedEntries.map((entry) => ({ ...entry })) };
    };
    alone.appliesLeft = 0;
    for (let i = 0; i < 2; i += 1) {
      void alone.queue.add([put()], { deadlineMs: 1000 });
      alone.loop.schedule();
      await alone.clock.settle();
      await alone.disk();
    }
    alone.appliesLeft = 1;
    alone.loop.schedule();
    await alone.clock.settle();
    expect(node.appliedIndex).toBe(node.log.durableIndex - 1n);
    const takeWeakly = () => new WeakRef(applied.pop()!);
    expect(await isCollected(takeWeakly())).toBe(true);
  });

  test("writes that arrive during a disk write share the next entry: group commit", async () => {
    for (let i = 0; i < 2; i += 1) {
      void alone.queue.add([put()], { deadlineMs: 1000 });
      alone.loop.schedule();
      await alone.clock.settle();
    }
    const underWay = alone.appends.length;
    for (let i = 0; i < 5; i += 1) {
      void alone.queue.add([put()], { deadlineMs: 1000 });
      alone.loop.schedule();
      await alone.clock.settle();
    }
    expect(alone.appends).toHaveLength(underWay);
    await alone.disk();
    expect(alone.appends.at(-1)!.ready.entries).toHaveLength(1);
  });

  test("entries that take long are applied in separate turns", async () => {
    alone.appliesLeft = 0;
    for (let i = 0; i < 3; i += 1) {
      void alone.queue.add([put()], { deadlineMs: 60_000 });
      alone.loop.schedule();
      await alone.clock.settle();
      await alone.disk();
    }
    vi.spyOn(alone.clock, "nowMs").mockImplementation(() => alone.applied.length * limits.applyTurnMaxMs);
    const turns = vi.spyOn(alone.node, "applied");
    alone.appliesLeft = 3;
    alone.loop.schedule();
    await alone.clock.settle();
    expect(turns).toHaveBeenCalledTimes(3);
  });

  test("nothing is applied while the overlay is full, and nothing is lost", async () => {
    alone.appliesLeft = 0;
    const before = alone.applied.length;
    const answer = alone.queue.add([put()], { deadlineMs: 1000 });
    alone.loop.schedule();
    await alone.clock.settle();
    await alone.disk();
    expect(alone.applied).toHaveLength(before);
    alone.appliesLeft = Number.POSITIVE_INFINITY;
    alone.loop.schedule();
    await alone.clock.settle();
    expect(await answer).toHaveLength(1);
  });

  test("a failed disk write ends the loop, and nothing is answered (B5)", async () => {
    const answers: unknown[] = [];
    alone.queue.add([put()], { deadlineMs: 1000 }).then(
      () => answers.push("applied"),
      () => answers.push("failed"),
    );
    alone.loop.schedule();
    await alone.clock.settle();
    alone.appends[0]!.reject(new Error("EIO"));
    await alone.clock.settle();
    expect(alone.failures).toHaveLength(1);
    expect(answers).toEqual([]);
  });

  test("a suspended process makes up for a few ticks only (C5)", async () => {
    const three = new LoopHarness(ids);
    await three.clock.advance(60_000);
    expect(three.node.status().role).toBe("follower");
    expect(three.sent).toEqual([]);
  });

  test("writes that become durable together are reported in order, even if the first waits for an installation (A15)", async () => {
    const three = new LoopHarness(ids);
    const configuration = { index: 8n, configuration: { ...empty, voters: ids } };
    const address = { from: 2n, to: 1n, term: 2n };
    const append = async (index: bigint): Promise<void> => {
      const entry = { term: 2n, index, type: "normal", data: Buffer.from("x") } as const;
      const previous = { previousIndex: index - 1n, previousTerm: 2n };
      three.loop.receive([
        { type: "AppendEntries", ...address, ...previous, entries: [entry], commit: index },
      ]);
      await three.clock.settle();
    };
    const snapshot = { index: 9n, term: 2n, configuration };
    three.loop.receive([{ type: "InstallSnapshot", ...address, snapshot }]);
    await three.clock.settle();
    await append(10n);
    three.installs[0]!.finish();
    await three.clock.settle();
    await three.disk();
    await append(11n);
    expect(three.appends).toHaveLength(2);
    for (const { settle } of three.appends.splice(0)) settle();
    await three.clock.settle();
    expect(three.failures).toEqual([]);
    expect(three.applied.map(({ index }) => index)).toEqual([10n, 11n]);
  });

  test("committed entries are applied without waiting for a tick, however many there are", async () => {
    const three = new LoopHarness(ids);
    const data = Buffer.alloc(limits.committedMaxBytes);
    const entries = [2n, 3n, 4n, 5n, 6n].map((index) => ({ term: 2n, index, type: "normal", data }) as const);
    const previous = { previousIndex: 1n, previousTerm: 1n };
    three.loop.receive([
      { type: "AppendEntries", from: 2n, to: 1n, term: 2n, ...previous, entries, commit: 6n },
    ]);
    await three.clock.settle();
    while (three.appends.length > 0) await three.disk();
    expect(three.applied.map(({ index }) => index)).toEqual([1n, 2n, 3n, 4n, 5n, 6n]);
  });

  test("votes are requested and granted only when they are durable (B1, Raft §5.2)", async () => {
    const three = new LoopHarness(ids);
    const request = {
      from: 2n,
      to: 1n,
      term: 2n,
      lastLogIndex: 5n,
      lastLogTerm: 1n,
      transfer: true,
    } as const;
    three.loop.receive([{ type: "RequestVote", ...request }]);
    await three.clock.settle();
    expect(three.sent).toEqual([]);
    await three.disk();
    expect(three.sent).toMatchObject([{ type: "RequestVoteResponse", granted: true }]);
  });

  test("during the installation of a snapshot nothing is applied, and appends wait (A15)", async () => {
    const three = new LoopHarness(ids);
    const configuration = { index: 8n, configuration: { ...empty, voters: ids } };
    const snapshot = { index: 9n, term: 2n, configuration };
    const address = { from: 2n, to: 1n, term: 2n };
    three.loop.receive([{ type: "InstallSnapshot", ...address, snapshot }]);
    await three.clock.settle();
    const entry = { term: 2n, index: 10n, type: "normal", data: Buffer.from("x") } as const;
    const append = { previousIndex: 9n, previousTerm: 2n, entries: [entry], commit: 10n };
    three.loop.receive([{ type: "AppendEntries", ...address, ...append }]);
    await three.clock.settle();
    expect(three.installs).toHaveLength(1);
    expect(three.appends).toHaveLength(0);
    expect(three.applied).toEqual([]);
    three.installs[0]!.finish();
    await three.clock.settle();
    while (three.appends.length > 0) await three.disk();
    expect(three.applied.map(({ index }) => index)).toEqual([10n]);
  });

  test("a snapshot is claimed in the turn that hands it out, even while the previous one is being written (A16)", async () => {
    const three = new LoopHarness(ids);
    const address = { from: 2n, to: 1n, term: 2n };
    const install = async (index: bigint): Promise<void> => {
      const configuration = { index: 8n, configuration: { ...empty, voters: ids } };
      const snapshot = { index, term: 2n, configuration };
      three.loop.receive([{ type: "InstallSnapshot", ...address, snapshot }]);
      // Only the turn itself, without disk writes.
      await three.clock.settle();
    };
    await install(9n);
    three.installs[0]!.finish();
    await three.clock.settle();
    expect(three.appends, "the hard state of the first snapshot").toHaveLength(1);
    await install(20n);
    expect(three.installs.map(({ snapshot }) => snapshot.index)).toEqual([9n, 20n]);
    await three.disk();
    three.installs[1]!.finish();
    await three.clock.settle();
    await three.disk();
    expect(three.failures).toEqual([]);
    expect(three.node.appliedIndex).toBe(20n);
  });

  test("`written` of a closed loop includes appends that wait for an installation", async () => {
    const three = new LoopHarness(ids);
    const configuration = { index: 8n, configuration: { ...empty, voters: ids } };
    const address = { from: 2n, to: 1n, term: 2n };
    three.loop.receive([
      { type: "InstallSnapshot", ...address, snapshot: { index: 9n, term: 2n, configuration } },
    ]);
    await three.clock.settle();
    const entry = { term: 2n, index: 10n, type: "normal", data: Buffer.from("x") } as const;
    const append = { previousIndex: 9n, previousTerm: 2n, entries: [entry], commit: 9n };
    three.loop.receive([{ type: "AppendEntries", ...address, ...append }]);
    await three.clock.settle();
    three.loop.close(new Error("stops"));
    let isWritten = false;
    const written = three.loop.written().then(() => {
      isWritten = true;
    });
    three.installs[0]!.finish();
    await three.clock.settle();
    await three.disk();
    expect(isWritten, "entry 10 is not durable").toBe(false);
    await three.disk();
    await written;
  });

  test("an append after a snapshot is not durable before the snapshot, even if one write contains both", async () => {
    const three = new LoopHarness(ids);
    const configuration = { index: 8n, configuration: { ...empty, voters: ids } };
    const address = { from: 2n, to: 1n, term: 2n };
    const snapshot = { index: 9n, term: 2n, configuration };
    three.loop.receive([{ type: "InstallSnapshot", ...address, snapshot }]);
    await three.clock.settle();
    const entry = { term: 2n, index: 10n, type: "normal", data: Buffer.from("x") } as const;
    const append = { previousIndex: 9n, previousTerm: 2n, entries: [entry], commit: 10n };
    three.loop.receive([{ type: "AppendEntries", ...address, ...append }]);
    await three.clock.settle();
    three.installs[0]!.finish();
    await three.clock.settle();
    while (three.appends.length > 0) {
      for (const { settle } of three.appends.splice(0)) settle();
      await three.clock.settle();
    }
    expect(three.failures).toEqual([]);
    expect(three.node.log.durableIndex).toBe(10n);
  });

  test("the core knows that an entry is durable when it is acknowledged (B4)", async () => {
    const three = new LoopHarness(ids);
    const { lastIndex, lastTerm } = three.node.log;
    const entry = { term: 2n, index: lastIndex + 1n, type: "normal", data: Buffer.from("x") } as const;
    const previous = { previousIndex: lastIndex, previousTerm: lastTerm };
    const address = { from: 2n, to: 1n, term: 2n, commit: 0n };
    three.loop.receive([{ type: "AppendEntries", ...address, ...previous, entries: [entry] }]);
    await three.clock.settle();
    expect(three.sent).toEqual([]);
    await three.disk();
    expect(three.sent).toMatchObject([{ type: "AppendEntriesResponse" }]);
    expect(three.durableWhenSent).toBe(entry.index);
  });
});

describe("RaftLoop, after the installation of a snapshot,", () => {
  const address = { from: 2n, to: 1n, term: 3n };

  /** Installs a snapshot at index 9, and commits the entry after it. */
  async function install(harness: LoopHarness): Promise<void> {
    const configuration = { index: 8n, configuration: { ...empty, voters: ids } };
    const entries = [{ term: 3n, index: 10n, type: "normal", data: Buffer.from("x") } as const];
    harness.loop.receive([
      { type: "InstallSnapshot", ...address, snapshot: { index: 9n, term: 3n, configuration } },
      { type: "AppendEntries", ...address, previousIndex: 9n, previousTerm: 3n, entries, commit: 10n },
    ]);
    await harness.clock.settle();
    harness.appliesLeft = Number.POSITIVE_INFINITY;
    harness.installs[0]!.finish();
    await harness.clock.settle();
    while (harness.appends.length > 0) await harness.disk();
  }

  test("does not apply waiting entries that the snapshot covers (rqlite#2759)", async () => {
    const three = new LoopHarness(ids);
    three.appliesLeft = 0;
    const entries = [{ term: 3n, index: 2n, type: "normal", data: Buffer.from("x") } as const];
    three.loop.receive([
      { type: "AppendEntries", ...address, previousIndex: 1n, previousTerm: 1n, entries, commit: 2n },
    ]);
    await three.clock.settle();
    await three.disk();
    await install(three);
    expect(three.applied.map(({ index }) => index)).toEqual([10n]);
  });

  test("fails a former leader's pending writes whose entries the snapshot covers (openraft#1762)", async () => {
    const three = new LoopHarness(ids);
    await three.elect();
    for (const type of ["PreVoteResponse", "RequestVoteResponse"] as const) {
      three.loop.receive([{ type, from: 2n, to: 1n, term: 2n, granted: true }]);
      await three.clock.settle();
      while (three.appends.length > 0) await three.disk();
    }
    const failed = vi.fn();
    three.queue.add([put()], { deadlineMs: 1000 }).catch(failed);
    three.loop.schedule();
    await three.clock.settle();
    await three.disk();
    await install(three);
    expect(failed.mock.calls).toMatchObject([[{ outcome: "unknown" }]]);
  });
});
