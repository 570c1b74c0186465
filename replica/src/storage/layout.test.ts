import { expect, test } from "vitest";
import { unusable } from "./layout.ts";

test.each([
  ["EACCES", /give it and all its files to this user \(chown -R\)/],
  ["ENOSPC", /inodes/],
  ["ENOTDIR", /it must be a directory/],
  ["EROFS", /it is mounted read-only/],
])("the error for a data directory that fails with %s says what to do", (code, advice) => {
  expect(unusable("/data", Object.assign(new Error(code), { code })).message).toMatch(advice);
});

test.each([
  ["ESTALE", { code: "Unknown system error -116", errno: -116 }, /its mount/],
  ["ENOTCONN", { code: "ENOTCONN", errno: -107 }, /its mount/],
  ["EUCLEAN", { code: "Unknown system error -117", errno: -117 }, /fsck/],
  ["EBADMSG from LMDB", { code: 74 }, /fsck/],
  ["ENOMEM", { code: "ENOMEM", errno: -12 }, /memory/],
  ["ENFILE", { code: "ENFILE", errno: -23 }, /open files/],
])(
  "%s is not a problem of permissions, and gives the code 75, after which systemd starts again",
  (name, fields, advice) => {
    const error = unusable("/data", Object.assign(new Error(name), fields));
    expect(error).toMatchObject({ exitCode: 75, message: expect.stringMatching(advice) });
  },
);

test("a bug while a data directory opens is reported as one", () => {
  const cause = Object.assign(new RangeError("out of range"), { code: "ERR_OUT_OF_RANGE" });
  expect(unusable("/data", cause)).toMatchObject({
    exitCode: 1,
    cause,
    message: expect.not.stringContaining("user"),
  });
});
