import { quotaError } from "@rstore/proto/testing/quota-error";
import { expect, test } from "vitest";
import { FatalError, fatalFields } from "./errors.ts";
import { asFatal } from "./runtime/lifecycle-errors.ts";

test("the last log line has the original error of a bug, also if the runtime has caught it", () => {
  const bug = new TypeError("no function");
  for (const error of [bug, asFatal(bug)]) {
    expect(fatalFields(error)).toEqual({ reason: "internal", exitCode: 1, message: "no function", err: bug });
  }
});

test("the last log line has no stack for a fault of the disk", () => {
  const full = new FatalError("diskFull", "the disk is full", { cause: new Error("ENOSPC") });
  expect(fatalFields(full)).toEqual({ reason: "diskFull", exitCode: 76, message: "the disk is full" });
});

test("the last log line names an error for which Node.js has no name", () => {
  expect(fatalFields(asFatal(quotaError())).message).toContain("EDQUOT: disk quota exceeded, write");
});
