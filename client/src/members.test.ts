import { create } from "@bufbuild/protobuf";
import { ListMembersResponseSchema } from "@rstore/proto/rstore/v1/cluster";
import { expect, test } from "vitest";
import { memberListFrom } from "./members.ts";

test("members are sorted as in the console, with numbers in their order", () => {
  const members = ["node-10", "node-9", "db"].map((name, i) => ({ id: BigInt(i + 1), name }));
  const list = memberListFrom(create(ListMembersResponseSchema, { members }));
  expect(list.members.map(({ name }) => name)).toEqual(["db", "node-9", "node-10"]);
});
