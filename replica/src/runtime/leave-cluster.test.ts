import { expect, test, vi } from "vitest";
import type { Logger } from "../log.ts";
import { NO_MEMBER } from "../raft/types.ts";
import { PeerError } from "../transport/peer-error.ts";
import type { CallPeerPort } from "../transport/peer-port-call.ts";
import { leaveCluster } from "./leave-cluster.ts";
import { ManualClock } from "./raft-loop-harness.ts";
import { type CallOptions, type ReplicaApi, ReplicaError } from "./replica-api.ts";

const refusal = "the change needs members that do not answer";
const timeout = "no leader confirmed the read before its deadline";

test.each([
  ["the leader's refusal, although the deadline ends its last attempt", 500, refusal],
  ["the timeout if no read succeeds", 60_000, timeout],
])("a member that can't leave logs %s", async (_, readMs, why) => {
  const clock = new ManualClock();
  const record = vi.fn();
  const members = [1n, 2n, 3n].map((id) => ({ id, kind: "voter", peerUrl: `http://${id}.example` }));
  const listMembers = ({ deadlineMs }: CallOptions) =>
    new Promise((resolve, reject) => {
      const leftMs = deadlineMs - clock.nowMs();
      if (readMs < leftMs) clock.after(readMs, () => resolve({ members, committed: true }));
      else clock.after(leftMs, () => reject(new ReplicaError("no-leader", timeout)));
    });
  const api = {
    identity: () => ({ clusterId: 9n }),
    answerState: () => ({ memberId: 3n, leaderId: 1n }),
    listMembers,
  };
  const leaving = leaveCluster({
    api: api as unknown as ReplicaApi,
    call: () => Promise.reject(new PeerError("internal", refusal)),
    clock,
    log: { record } as unknown as Logger,
  });
  await clock.idle(10_000);
  expect(await leaving).toBe(false);
  expect(record).toHaveBeenCalledWith("replica.leave.failed", { why });
});

test("a leader whose successor leaves too and gives leadership back chooses another voter that answers", async () => {
  const clock = new ManualClock();
  const members = [1n, 2n, 3n, 4n, 5n].map((id) => ({ id, kind: "voter", peerUrl: `http://${id}.example` }));
  const progress = members.map(({ id }) => ({ memberId: id, active: id !== 3n, lagging: id === 4n }));
  const targets: bigint[] = [];
  let leaderId = 1n;
  let removedIndex: bigint | undefined;
  const api = {
    identity: () => ({ clusterId: 9n, removedIndex }),
    answerState: () => ({ memberId: 1n, leaderId }),
    listMembers: async () => ({ members, progress, committed: true }),
    transferLeadership: async (target: bigint) => {
      targets.push(target);
      const successor = target === NO_MEMBER ? 2n : target;
      if (successor !== 2n) leaderId = successor;
      return { leaderId: successor };
    },
  };
  const remove = async () => {
    removedIndex = 7n;
  };
  const leaving = leaveCluster({
    api: api as unknown as ReplicaApi,
    call: remove as unknown as CallPeerPort,
    clock,
    log: { record: vi.fn() } as unknown as Logger,
  });
  await clock.settle();
  await clock.idle(10_000);
  expect(await leaving).toBe(true);
  expect(targets).toEqual([NO_MEMBER, 5n]);
});
