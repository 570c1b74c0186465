import { expect, test } from "vitest";
import { runCli } from "../../testing/cli-run.ts";

test("the refusal to write the archive to a terminal names the -t of kubectl exec", async () => {
  expect(await runCli(["debug", "--file", "-"], { stdoutIsTTY: true })).toMatchObject({
    code: 2,
    stdout: "",
    stderr: expect.stringContaining("leave out -t"),
  });
});
