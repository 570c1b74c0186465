import { expect, test } from "vitest";
import type { CliIo } from "../context.ts";
import { ReplicaTool } from "./replica-tool.ts";

test("the error for a program that was killed names the likely cause and the next step", async () => {
  const killer = "process.kill(process.pid,'SIGKILL')";
  const env = { NODE_OPTIONS: `--import=data:text/javascript,${killer}` };
  const tool = new ReplicaTool({ env } as Partial<CliIo> as CliIo, "restore", []);
  await expect(tool.end()).rejects.toThrow(/SIGKILL.*memory.*run the command again/);
});
