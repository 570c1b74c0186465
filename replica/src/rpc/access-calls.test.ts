import { fromJson } from "@bufbuild/protobuf";
import { ChangeAccessRequestSchema } from "@rstore/proto/rstore/v1/access";
import { expect, it } from "vitest";
import type { CallOptions, Logins } from "../runtime/replica-api.ts";
import { AccessCalls } from "./access-calls.ts";
import { FakeReplica } from "./fake-replica.ts";

it("the error for an unknown right has the names that JSON accepts", async () => {
  const json = { grantKeys: { role: "app", permission: { right: "READ", key: "YQ==" } } };
  const request = fromJson(ChangeAccessRequestSchema, json, { ignoreUnknownFields: true });
  const calls = new AccessCalls({ api: new FakeReplica(), logins: {} as Logins });
  await expect(calls.changeAccess(request, {} as CallOptions)).rejects.toThrow(
    "must be RIGHT_READ, RIGHT_WRITE or RIGHT_READ_WRITE",
  );
});
