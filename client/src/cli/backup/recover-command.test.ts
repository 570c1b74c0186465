import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { readdir } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { runCli } from "../../testing/cli-run.ts";
import { extentText, planRecovery } from "./recover-command.ts";

vi.mock("node:fs/promises", { spy: true });

const survivor = (memberId: string, voters: readonly string[], outgoing?: readonly string[]) => ({
  dataDir: `/disks/${memberId}`,
  clusterId: "c1",
  memberId,
  voters,
  ...(outgoing && { outgoing }),
  lastTerm: 2,
  lastIndex: 10,
  revision: 5,
  keys: 3,
});

test("members with a majority are started, not recovered", () => {
  const voters = ["a", "b", "c"];
  expect(() => planRecovery([survivor("a", voters), survivor("b", voters)])).toThrow(
    "2 of 3 voters are here",
  );
  expect(planRecovery([survivor("a", voters)]).chosen.memberId).toBe("a");
});

test("during a change of members a majority of the former voters is needed, too", () => {
  expect(planRecovery([survivor("a", ["a"], ["a", "b"])]).chosen.memberId).toBe("a");
  const both = [survivor("a", ["a"], ["a", "b"]), survivor("b", ["a"], ["a", "b"])];
  expect(() => planRecovery(both)).toThrow("2 of 2 voters are here");
});

test("a plan does not promise entries that a snapshot has superseded", () => {
  const disk = survivor("a", ["a", "b"]);
  expect(extentText(disk)).toBe("everything up to index 10 of term 2");
  expect(extentText({ ...disk, unfinishedIndex: 8 })).toMatch(/^everything up to revision 5\. .* entry 8/);
});

test("a user who may not read the folder of an interrupted recovery is not told that there is no data", async () => {
  const parent = mkdtempSync(join(tmpdir(), "rstore-recover-"));
  onTestFinished(() => rmSync(parent, { recursive: true }));
  const folder = join(parent, "data");
  mkdirSync(`${folder}.recovering`);
  // Root may read a folder of any mode.
  vi.mocked(readdir).mockRejectedValueOnce(Object.assign(new Error("denied"), { code: "EACCES" }));
  expect(await runCli(["recover", folder])).toMatchObject({
    code: 1,
    stderr: expect.stringContaining(`no access to ${folder}.recovering`),
  });
});

test("the help does not promise that --config gives the data directory, as it does for a restore", async () => {
  const configHelp = async (command: string): Promise<string | undefined> =>
    /--config <file>(.*?)--name/s.exec((await runCli([command, "--help"])).stdout)?.[1];
  expect(await configHelp("restore")).toMatch(/data\s+directory/);
  expect(await configHelp("recover")).not.toMatch(/data\s+directory/);
});
