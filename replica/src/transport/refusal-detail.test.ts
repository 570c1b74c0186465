import { expect, test } from "vitest";
import { refusalDetail } from "./refusal-detail.ts";

test("every refusal is explained by a text of its own, without punctuation of the log line", () => {
  const details = [
    refusalDetail({ reason: "wrong-cluster", clusterId: 5n }),
    refusalDetail({ reason: "wrong-member", memberId: 6n }),
    refusalDetail({ reason: "removed", index: 7n }),
    refusalDetail({ reason: "not-ready", message: "starting" }),
  ];
  for (const detail of details) expect(detail).toMatch(/^\w.*\w$/);
  expect(details[2]).toMatch(/^the refused member .* index 7$/);
});
