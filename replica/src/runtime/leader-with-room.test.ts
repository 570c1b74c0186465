import { expect, test, vi } from "vitest";
import type { Logger } from "../log.ts";
import type { MemberId } from "../raft/types.ts";
import type { DiskReport } from "../storage/disk-space.ts";
import type { CallPeerPort } from "../transport/peer-port-call.ts";
import { LeaderWithRoom } from "./leader-with-room.ts";
import { ManualClock } from "./raft-loop-harness.ts";
import { type ReplicaApi, ReplicaError } from "./replica-api.ts";

interface Situation {
  readonly disk?: Partial<DiskReport>;
  readonly joint?: boolean;
  readonly isResetting?: boolean;
  /** Of members 2 and above, all voters. Undefined: the member does not answer. */
  readonly hasRoom: readonly (boolean | undefined)[];
  readonly unfit?: MemberId;
}

/** Returns the members that were asked to lead, by a leader with id 1. */
async function successors(situation: Situation): Promise<readonly MemberId[]> {
  const { disk, joint = false, isResetting = false, hasRoom, unfit } = situation;
  const ids = hasRoom.map((_, at) => BigInt(at + 2));
  const members = [1n, ...ids].map((id) => ({ id, peerUrl: `${id}`, kind: "voter" }));
  const transferLeadership = vi.fn(async (target: MemberId) => {
    if (target === unfit) throw new ReplicaError("transfer-failed", "it lags behind");
  });
  const api = {
    identity: () => ({ memberId: 1n }),
    status: () => {
      if (isResetting) throw new ReplicaError("not-ready", "the replica is being reset");
      return { role: "leader" };
    },
    listMembers: async () => ({ members, joint }),
    transferLeadership,
  };
  const call = async (peerUrl: string) => {
    const room = hasRoom[Number(peerUrl) - 2];
    if (room === undefined) throw new Error("no answer");
    return { hasRoom: room };
  };
  const clock = new ManualClock();
  const watch = new LeaderWithRoom({
    api: api as unknown as ReplicaApi,
    disk: { report: { state: "low", reason: "disk", ...disk } as DiskReport },
    call: call as unknown as CallPeerPort,
    clock,
    log: { record: vi.fn() } as unknown as Logger,
  });
  watch.start();
  await clock.idle(5_000);
  watch.stop();
  return transferLeadership.mock.calls.map(([target]) => target);
}

test("a leader whose disk is almost full hands over to a member with room (B11)", async () => {
  expect(await successors({ hasRoom: [true, true] })).toEqual([2n]);
  expect(await successors({ hasRoom: [false, true, true, true] })).toEqual([3n]);
  expect(await successors({ hasRoom: [true, true], unfit: 2n })).toEqual([2n, 3n]);
});

test.each<[why: string, situation: Situation]>([
  ["it has room itself", { disk: { state: "ok" }, hasRoom: [true, true] }],
  ["the store has reached its quota", { disk: { reason: "quota" }, hasRoom: [true, true] }],
  ["more puts would fill the disks of a majority", { hasRoom: [true, false] }],
  ["too few members answer", { hasRoom: [true, undefined] }],
  ["members are being changed", { joint: true, hasRoom: [true, true] }],
  ["it is being reset", { isResetting: true, hasRoom: [true, true] }],
])("it stays if %s", async (_, situation) => {
  expect(await successors(situation)).toEqual([]);
});
