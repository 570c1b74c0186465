import { create } from "@bufbuild/protobuf";
import { CompactionRequestSchema } from "@rstore/proto/etcd/rpc";
import { ResignRequestSchema } from "@rstore/proto/etcd/v3election";
import { expect, it } from "vitest";
import { testLimits } from "../rpc/fake-replica.ts";
import { ReplicaError, type WriteOutcome } from "../runtime/replica-api.ts";
import type { Answers } from "./answers.ts";
import { ElectionCalls } from "./election-calls.ts";
import type { EtcdParts } from "./etcd-parts.ts";
import { KvCalls } from "./kv-calls.ts";
import type { LeaseCalls } from "./lease-calls.ts";
import { Turns } from "./turns.ts";

const call = { deadlineMs: Number.POSITIVE_INFINITY };

/** A member at revision 5 that catches up. It refuses reads, and its leader answers writes with `outcome`. */
function laggingMember(outcome: WriteOutcome) {
  const api = {
    answerState: () => ({ clusterId: 1n, memberId: 1n, term: 1n, revision: 5n }),
    write: async () => [outcome],
    read: () => Promise.reject(new ReplicaError("not-ready", "this member has not caught up")),
  };
  const parts = { api, limits: testLimits } as unknown as EtcdParts;
  const kv = new KvCalls(parts, {} as Answers);
  return { kv, election: new ElectionCalls(parts, kv, new Turns(parts, kv, {} as LeaseCalls)) };
}

it("a member that catches up reports a compaction that its leader has applied", async () => {
  const { kv } = laggingMember({ type: "compact", revision: 9n });
  const { header } = await kv.compact(create(CompactionRequestSchema, { revision: 9n }), call);
  expect(header).toMatchObject({ revision: 9n });
});

it("a physical compaction fails at a member that catches up", async () => {
  const { kv } = laggingMember({ type: "compact", revision: 9n });
  const compacted = kv.compact(create(CompactionRequestSchema, { revision: 9n, physical: true }), call);
  await expect(compacted).rejects.toThrow("not caught up");
});

it("Resign reports the revision that deleted the key, also at a member that has not applied it", async () => {
  const deletion = { type: "delete", revision: 9n, deleted: 1, previous: [] } as const;
  const { election } = laggingMember({ type: "txn", revision: 9n, succeeded: true, steps: [deletion] });
  const request = create(ResignRequestSchema, { leader: { key: Buffer.from("a/1"), rev: 8n } });
  expect((await election.resign(request, call)).header).toMatchObject({ revision: 9n });
});
