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
