import { expect, test } from "vitest";
import { runCli } from "../../testing/cli-run.ts";
import { closedUrl } from "../../testing/client-harness.ts";
import type { Txn, TxnRun } from "../../types.ts";
import { isCutShort } from "./txn.ts";

test("an interactive transaction with an invalid comparison is not sent", async () => {
  const stdin = 'mod("owner") = ""\n\nput owner me\n\n\n';
  const argv = ["--endpoints", await closedUrl(), "--timeout", "100ms", "txn", "-i"];
  expect(await runCli(argv, { stdin })).toMatchObject({ code: 2, stderr: expect.stringContaining("line 1") });
});

test.each([
  ["a range without a limit that has more", undefined, true, true],
  ["a range with a limit that has more", 2, true, false],
  ["a whole range", undefined, false, false],
])("%s, also within another transaction", (_, limit, more, isCut) => {
  const txn: Txn = { failure: [{ type: "range", prefix: "a", ...(limit !== undefined && { limit }) }] };
  const run = {
    succeeded: false,
    results: [{ type: "range", keyValues: [], count: 0n, more }],
  } as unknown as TxnRun;
  expect(isCutShort(run, txn)).toBe(isCut);
  const outer = { succeeded: true, results: [{ type: "txn", ...run }] } as unknown as TxnRun;
  expect(isCutShort(outer, { success: [{ type: "txn", ...txn }] })).toBe(isCut);
});
