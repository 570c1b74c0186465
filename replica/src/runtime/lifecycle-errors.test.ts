import { quotaError } from "@rstore/proto/testing/quota-error";
import { expect, test } from "vitest";
import { DivergedError } from "../apply/state-hashes.ts";
import { LostCommitError } from "../raft/log.ts";
import { asFatal } from "./lifecycle-errors.ts";

test("a diverged replica ends with its own exit code and says what to do (B14)", () => {
  const fatal = asFatal(
    new DivergedError({ appliedIndex: 64n, hash: 10n }, { appliedIndex: 64n, hash: 11n }),
  );
  expect(fatal.exitCode).toBe(80);
  expect(fatal.message).toContain("after entry 64 this replica's state has hash a, the leader's b");
  expect(fatal.message).toContain("take a full backup");
  expect(fatal.message).toContain("remove the member and add a new, empty one");
});

test("lost committed entries give exit code 80, with advice for one restored disk and for several (B2)", () => {
  expect(asFatal(new LostCommitError("this member has them"))).toMatchObject({
    exitCode: 80,
    message: expect.stringMatching(
      /If only this member was restored, replace it\. Otherwise stop the clients now/,
    ),
  });
});

test("a replica that may not use a file of its data directory advises chown, and reports no bug", () => {
  const denied = Object.assign(new Error("EACCES: permission denied, mkdir '/data/tmp'"), { code: "EACCES" });
  expect(asFatal(denied)).toMatchObject({ exitCode: 72, message: expect.stringContaining("chown -R") });
});

test.each([
  ["EIO", 75, "dmesg"],
  ["EROFS", 75, "dmesg"],
  ["ENOSPC", 76, "df -h"],
])("a replica that ends with %s says where to look", (code, exitCode, advice) => {
  const fatal = asFatal(Object.assign(new Error(code), { code }));
  expect(fatal).toMatchObject({ exitCode, message: expect.stringContaining(advice) });
});

test("an exceeded quota counts as a full disk", () => {
  expect(asFatal(quotaError())).toMatchObject({ exitCode: 76, message: expect.stringContaining("quota") });
});

test("ENOTCONN is a failure of the disk only if it comes from a file", () => {
  const error = Object.assign(new Error("ENOTCONN"), { code: "ENOTCONN", errno: -107 });
  expect(asFatal(error).exitCode).toBe(1);
  expect(asFatal(Object.assign(error, { path: "/data" })).exitCode).toBe(75);
});
