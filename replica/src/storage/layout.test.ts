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
