import { expect, test } from "vitest";
import { Replay } from "./replay.ts";

type Parts = ConstructorParameters<typeof Replay>;

test.each([
  ["is empty", "ready", 0n, true],
  ["was fetched from a peer that is behind", "needsSnapshot", 5n, true],
  ["only lacks the last entries", "ready", 5n, false],
])(
  "only a lost store counts as replaying until the commit index is applied: the store %s",
  (_, kind, appliedIndex, isReplayed) => {
    const log = { initialState: () => ({ hardState: { commit: 9n } }) };
    const directory = { identity: { memberId: 1n }, start: { kind }, log };
    const machine = { appliedIndex, applier: { members: { wasAdded: () => true } } };
    const replay = new Replay(...([directory, machine] as unknown as Parts));
    machine.appliedIndex = 8n;
    expect(replay.isUnderWay).toBe(isReplayed);
    machine.appliedIndex = 9n;
    expect(replay.isUnderWay).toBe(false);
  },
);
