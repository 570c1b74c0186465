import { create } from "@bufbuild/protobuf";
import { HashKVRequestSchema } from "@rstore/proto/etcd/rpc";
import { expect, it } from "vitest";
import type { EtcdParts } from "./etcd-parts.ts";
import { MaintenanceCalls } from "./maintenance-calls.ts";

const call = { deadlineMs: Number.POSITIVE_INFINITY };

/** A store at revision 5 that applies two writes while it computes a hash. */
function callsOfBusyStore(): MaintenanceCalls {
  let revision = 5n;
  const api = {
    answerState: () => ({ clusterId: 1n, memberId: 1n, term: 1n, revision }),
    async hash(asked = revision) {
      revision += 2n;
      return { hash: 9n, revision: asked, compactedRevision: 0n };
    },
  };
  return new MaintenanceCalls({ api, config: { dataDir: "unused" } } as unknown as EtcdParts);
}

it("Hash and HashKV report the hashed revision in their header, even if writes arrive meanwhile (etcd#5248)", async () => {
  const expected = { header: { revision: 5n } };
  expect(await callsOfBusyStore().hashKV(create(HashKVRequestSchema), call)).toMatchObject(expected);
  expect(await callsOfBusyStore().hash(call)).toMatchObject(expected);
});

it("HashKV for an earlier revision reports the current revision in its header", async () => {
  const answer = await callsOfBusyStore().hashKV(create(HashKVRequestSchema, { revision: 3n }), call);
  expect(answer).toMatchObject({ header: { revision: 7n }, hashRevision: 3n });
});

/** The status of member 1, which has applied 7 of 9 committed entries. */
function statusOf({ role = "follower", leaderId = 2n, isFull = false }) {
  const api = {
    answerState: () => ({ clusterId: 1n, memberId: 1n, term: 3n, revision: 5n, leaderId }),
    status: () => ({ role, commitIndex: 9n, appliedIndex: 7n, storeBytesUsed: 4096, storeBytesQuota: 8192 }),
  };
  const parts = { api, config: { dataDir: "unused" }, isFull: () => isFull };
  return new MaintenanceCalls(parts as unknown as EtcdParts).status();
}

it("Status reports the leader, the indexes and the sizes of the member", () => {
  expect(statusOf({})).toMatchObject({
    leader: 2n,
    raftTerm: 3n,
    raftIndex: 9n,
    raftAppliedIndex: 7n,
    dbSize: 4096n,
    dbSizeInUse: 4096n,
    dbSizeQuota: 8192n,
  });
});

it("Status reports whether the member is a learner", () => {
  expect(statusOf({ role: "learner" }).isLearner).toBe(true);
  expect(statusOf({ role: "follower" }).isLearner).toBe(false);
});

it("Status reports errors when there is no leader and when the disk is full (etcd#9163)", () => {
  const [noLeader, noSpace] = ["etcdserver: no leader", "memberID:1 alarm:NOSPACE "];
  expect(statusOf({}).errors).toEqual([]);
  expect(statusOf({ leaderId: 0n }).errors).toEqual([noLeader]);
  expect(statusOf({ isFull: true }).errors).toEqual([noSpace]);
  expect(statusOf({ leaderId: 0n, isFull: true }).errors).toEqual([noLeader, noSpace]);
});
