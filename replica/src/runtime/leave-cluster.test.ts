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
    call: () => Promise.reject(new PeerError("misdirected", refusal)),
    clock,
    log: { record } as unknown as Logger,
    record: async () => {},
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
    record: async () => {},
  });
  await clock.settle();
  await clock.idle(10_000);
  expect(await leaving).toBe(true);
  expect(targets).toEqual([NO_MEMBER, 5n]);
});

/** Lets member 1 of the voters 1 and 2 leave. `why` is the reason that it logs for its failure. */
async function leave(
  api: object,
  listing: object = {},
  call = async (): Promise<void> => {},
  mark = async (_mayLeave: boolean): Promise<void> => {},
) {
  const clock = new ManualClock();
  const record = vi.fn();
  const members = [1n, 2n].map((id) => ({ id, kind: "voter", peerUrl: `http://${id}.example` }));
  const progress = members.map(({ id }) => ({ memberId: id, active: true, lagging: false }));
  const leaving = leaveCluster({
    api: {
      identity: () => ({ clusterId: 9n }),
      answerState: () => ({ memberId: 1n, leaderId: 2n }),
      listMembers: async () => ({ members, progress, committed: true, ...listing }),
      ...api,
    } as unknown as ReplicaApi,
    call: call as unknown as CallPeerPort,
    clock,
    log: { record } as unknown as Logger,
    record: mark,
  });
  await clock.settle();
  await clock.idle(10_000);
  const mayHaveLeft = await leaving;
  return { mayHaveLeft, why: record.mock.calls.find(([id]) => id === "replica.leave.failed")?.[1].why };
}

async function failureOf(api: object, listing: object = {}): Promise<unknown> {
  return (await leave(api, listing)).why;
}

test("a request without an answer may remove the member, although the leader refuses the later ones", async () => {
  const call = vi
    .fn(() => Promise.reject(new PeerError("misdirected", refusal)))
    .mockRejectedValueOnce(new PeerError("unreachable", "the connection broke before the answer"));
  expect(await leave({}, {}, call)).toEqual({ mayHaveLeft: true, why: refusal });
});

test("a request is recorded before it is sent, and the record is withdrawn after a refusal", async () => {
  const steps: (boolean | "request")[] = [];
  const call = async () => {
    if (steps.push("request") === 2) throw new PeerError("misdirected", refusal);
  };
  await leave({}, {}, call, async (mayLeave) => void steps.push(mayLeave));
  expect(steps.slice(0, 6)).toEqual([true, "request", false, true, "request", true]);
});

test("a request without an answer can't remove the member once another change is complete", async () => {
  const last = { id: 1n, kind: "voter" };
  const members = [last, { id: 2n, kind: "voter" }];
  const listMembers = vi
    .fn(async () => ({ members: [last], configurationIndex: 7n, committed: true }))
    .mockResolvedValueOnce({ members, configurationIndex: 5n, committed: true });
  const call = () => Promise.reject(new PeerError("timeout", "no answer"));
  expect(await leave({ listMembers }, {}, call)).toMatchObject({ mayHaveLeft: false });
});

test("a member that somebody else has just removed does not count as one that has left", async () => {
  const members = [{ id: 2n, kind: "voter" }];
  expect(await leave({}, { members })).toEqual({ mayHaveLeft: false, why: undefined });
});

test("a leader whose only successor gives leadership back keeps it for a while, so that the other can leave", async () => {
  const transferLeadership = vi.fn(async () => ({ leaderId: 2n }));
  const answerState = () => ({ memberId: 1n, leaderId: 1n });
  expect(await failureOf({ answerState, transferLeadership })).toContain("gave leadership back");
  expect(transferLeadership).toHaveBeenCalledTimes(4);
});

test("a member that can't leave during another change or an election logs that reason", async () => {
  expect(await failureOf({}, { joint: true })).toBe("another membership change is in progress");
  const answerState = () => ({ memberId: 1n, leaderId: NO_MEMBER });
  expect(await failureOf({ answerState })).toBe("no leader is known");
});

test("a member whose removal the leader has confirmed logs no failure, although its disk does not know yet", async () => {
  expect(await failureOf({})).toBeUndefined();
});

test("the last voter stays until the change that removes the other voter is complete", async () => {
  const last = { id: 1n, kind: "voter" };
  const listMembers = vi
    .fn(async (): Promise<object> => ({ members: [last], committed: true }))
    .mockResolvedValueOnce({ members: [last, { id: 2n, kind: "outgoing" }], joint: true, committed: true })
    .mockResolvedValueOnce({ members: [last], committed: false });
  expect(await failureOf({ listMembers })).toBe("the last voter can't leave its cluster");
  expect(listMembers).toHaveBeenCalledTimes(3);
});
