import { expect, test } from "vitest";
import { refusalDetail } from "./refusal-detail.ts";

test("every refusal is explained by a text of its own, without punctuation of the log line", () => {
  const details = [
    refusalDetail({ reason: "wrong-cluster", clusterId: 5n }, 1n),
    refusalDetail({ reason: "wrong-member", memberId: 6n }, 1n),
    refusalDetail({ reason: "removed", index: 7n }, 1n),
    refusalDetail({ reason: "not-ready", message: "starting" }, 1n),
  ];
  for (const detail of details) expect(detail).toMatch(/^\w.*\w$/);
  expect(details[2]).toMatch(/^the refused member .* index 7$/);
});

test("a replica that reaches itself at the address of another member names the setting to check", () => {
  const refusal = { reason: "wrong-member", memberId: 6n } as const;
  expect(refusalDetail(refusal, 6n)).toMatch(/leads to this replica itself: .*check --peer-advertise/);
  // A replica on an empty disk dials its predecessor, which has the same address.
  expect(refusalDetail(refusal, 6n)).toContain("normal if this replica replaces that member");
  // A member that is down is also dialled at the IP address that its calls came from.
  expect(refusalDetail(refusal, 6n)).toContain("is down and has the same machine and port");
  expect(refusalDetail(refusal, 1n)).toBe("member 0000000000000006 has the address now");
});
