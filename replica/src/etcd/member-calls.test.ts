import { create } from "@bufbuild/protobuf";
import { MemberListRequestSchema } from "@rstore/proto/etcd/rpc";
import { expect, it } from "vitest";
import type { ReplicaApi } from "../runtime/replica-api.ts";
import { listMembers } from "./member-calls.ts";

it("MemberList marks learners, which Go's client leaves out of its endpoints", async () => {
  const members = ["voter", "learner"].map((kind) => ({
    id: 1n,
    name: kind,
    peerUrl: "http://a.example:4101",
    clientUrl: "http://a.example:4001",
    kind,
  }));
  const api = {
    permit: async () => {},
    answerState: () => ({ clusterId: 1n, memberId: 1n, term: 1n, revision: 1n }),
    listMembers: async () => ({ members }),
  } as unknown as ReplicaApi;
  const call = { deadlineMs: Number.POSITIVE_INFINITY };
  expect((await listMembers(api, create(MemberListRequestSchema), call)).members).toMatchObject([
    { name: "voter", isLearner: false },
    { name: "learner", isLearner: true },
  ]);
});
