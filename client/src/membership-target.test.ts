import { expect, test } from "vitest";
import { membersNamed } from "./membership-target.ts";
import type { MemberList } from "./types.ts";

test("an empty text does not find a member without a name", () => {
  const member = { id: 1n, name: "", peerUrl: "http://127.0.0.1:4101", clientUrl: "" };
  const list = { members: [member] } as unknown as MemberList;
  expect(membersNamed(list, member.peerUrl)).toEqual([member]);
  expect(membersNamed(list, "")).toEqual([]);
});
