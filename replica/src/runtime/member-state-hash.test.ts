import { expect, onTestFinished, test } from "vitest";
import { decodeCommandBatch, encodeCommandBatch } from "../apply/command.ts";
import type { FatalError } from "../errors.ts";
import type { Entry } from "../raft/types.ts";
import { anyPut, openLoneMember, soon } from "./lone-member-harness.ts";

test("a leader proposes each of its state hashes once, so that others can compare them (B14)", async () => {
  const { member, directory, close } = await openLoneMember();
  try {
    for (let i = 0; i < 140; i++)
      await member.writes.write([anyPut()], { deadlineMs: soon(), forward: false });
    const { log } = directory;
    const compared = log
      .entries(log.firstIndex(), log.lastIndex() + 1n, Number.POSITIVE_INFINITY)
      .filter(({ type, data }) => type === "normal" && data.length > 0)
      .map(({ data }) => decodeCommandBatch(data).stateHash?.appliedIndex)
      .filter((index) => index !== undefined);
    expect(compared).toEqual([64n, 128n]);
  } finally {
    await close();
  }
});

/** Sends a member entries with wrong hashes up to index 129, those below 100 from an earlier leader. Returns why it ends. */
async function failureAfterWrongHashes(commit: bigint): Promise<string> {
  const failure = Promise.withResolvers<FatalError>();
  const { member, directory, close } = await openLoneMember({ failed: failure.resolve });
  onTestFinished(close);
  await member.writes.write([anyPut()], { deadlineMs: soon(), forward: false });
  const previousIndex = directory.log.lastIndex();
  const previousTerm = member.node.term;
  const term = previousTerm + 2n;
  const entries: Entry[] = [];
  for (let index = previousIndex + 1n; index <= 129n; index++) {
    const stateHash = { appliedIndex: index - 1n, hash: 1n };
    const data = encodeCommandBatch({ originTimeMs: 1, stateHash, operations: [anyPut()] });
    entries.push({ type: "normal", index, term: index < 100n ? term - 1n : term, data });
  }
  member.loop.receive([
    {
      type: "AppendEntries",
      from: 2n,
      to: member.id,
      term,
      previousIndex,
      previousTerm,
      entries,
      commit,
    },
  ]);
  const error = await failure.promise;
  // A real replica exits here. The test's leader would try to hand over when it is closed.
  member.loop.close(error);
  return error.message;
}

test("a follower ends for a differing hash of its leader, but not for that of an earlier leader (B14)", async () => {
  expect(await failureAfterWrongHashes(129n)).toContain("after entry 128 ");
});

test("a new leader ends for a differing hash of an earlier leader (B14)", async () => {
  // Nothing is committed until the member, which is the only voter, has elected itself.
  expect(await failureAfterWrongHashes(0n)).toContain("after entry 64 ");
});
