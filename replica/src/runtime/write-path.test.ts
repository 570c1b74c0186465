import { expect, test } from "vitest";
import type { DiskWatch } from "./disk-watch.ts";
import { limits } from "./limits.ts";
import { anyPut } from "./lone-member-harness.ts";
import { noLeaderError } from "./membership.ts";
import { Proposals } from "./proposals.ts";
import { ManualClock } from "./raft-loop-harness.ts";
import { WritePath } from "./write-path.ts";
import { WriteQueue } from "./write-queue.ts";

test.each(["leader", "follower"])(
  "a %s does not send a write of a session again after its deadline",
  async (role) => {
    const queue = new WriteQueue(limits);
    const proposals = new Proposals({ queue, limits, wallMs: () => 0 });
    let sent = 0n;
    const writes = new WritePath({
      queue,
      proposals,
      limits,
      clock: new ManualClock(),
      disk: { problem: () => undefined } as DiskWatch,
      transport: { forward: () => new Promise(() => sent++) },
      isLeader: () => role === "leader",
      isCutOff: () => false,
      isLeaderSilent: () => false,
      notLeaderError: noLeaderError,
      wakeLoop: () => {},
      awaitRevision: async () => {},
    });
    writes.leaderIs(1n, 0);
    const put = { ...anyPut(), request: { session: 1n, sequence: 1, floor: 1 } };
    const failure = writes.write([put], { deadlineMs: 100, forward: true }).catch((error: unknown) => error);
    for (let nowMs = 0; nowMs < 1000; nowMs += 100) {
      if (role === "leader") proposals.proposeWaiting(() => ({ ok: true, term: 1n, index: ++sent }));
      writes.turnEnded(nowMs);
    }
    expect(sent).toBe(1n);
    expect(await failure).toMatchObject({ outcome: "unknown" });
  },
);
