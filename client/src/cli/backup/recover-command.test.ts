import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { readdir } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { SurvivorReport } from "@rstore/proto/backup/restore-stream";
import { expect, onTestFinished, test, vi } from "vitest";
import { runCli } from "../../testing/cli-run.ts";
import { extentText, lossLines, planRecovery } from "./recover-command.ts";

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
  history: { commitIndex: 10, terms: [{ index: 0, term: 2 }], landmarks: [], isAhead: false },
});

const three = ["a", "b", "c"];
const five = [...three, "d", "e"];

/** `log` has the term of each entry from index 1 on, and "-" for each entry before the last compacted one. */
function disk(
  memberId: string,
  voters: readonly string[],
  log: string,
  commitIndex: number,
  isAhead = false,
) {
  const entries = [...log].map((term, at) => ({ index: at + 1, term: Number(term) }));
  const terms = entries.filter((_, at) => log[at] !== "-" && log[at] !== log[at - 1]);
  const end = { lastIndex: log.length, lastTerm: Number(log.at(-1)) };
  return { ...survivor(memberId, voters), ...end, history: { commitIndex, terms, landmarks: [], isAhead } };
}

test("members with a majority are started, not recovered", () => {
  expect(() => planRecovery([survivor("a", three), survivor("b", three)])).toThrow("2 of 3 voters are here");
  expect(planRecovery([survivor("a", three)]).chosen.memberId).toBe("a");
});

test("the error for a majority names the folder with the newest log, in case all peer addresses are lost", () => {
  const newest = disk("b", three, "112", 2);
  expect(() => planRecovery([disk("a", three, "1111", 2), newest, disk("c", three, "11", 2)])).toThrow(
    "If no member can be reached at its old peer address again, stop all replicas, and run this command with only /disks/b, which has the newest log",
  );
  expect(planRecovery([newest]).chosen).toBe(newest);
});

test("the only voter is started, not recovered", () => {
  expect(() => planRecovery([survivor("a", ["a"])])).toThrow(
    "/disks/a belongs to the only voter, and needs no recovery: start its replica on this folder",
  );
});

test("during a change of members a majority of the former voters is needed, too", () => {
  expect(planRecovery([survivor("a", ["a"], ["a", "b"])]).chosen.memberId).toBe("a");
  const both = [survivor("a", ["a"], ["a", "b"]), survivor("b", ["a"], ["a", "b"])];
  expect(() => planRecovery(both)).toThrow("2 of 2 voters are here");
});

test.each([
  ["is behind", disk("b", three, "11", 2)],
  ["has uncommitted entries of an older term", disk("b", three, "111111", 2)],
  ["has compacted the other's log", disk("b", three, "-----22", 7)],
])("a majority is started if one disk only %s", (_, other) => {
  expect(() => planRecovery([disk("a", three, "1122", 4), other])).toThrow("2 of 3 voters are here");
});

test("a majority is started if most disks lack only uncommitted entries", () => {
  const disks = [disk("a", three, "1111", 2), disk("b", three, "11", 2), disk("c", three, "11", 2)];
  expect(() => planRecovery(disks)).toThrow("3 of 3 voters are here");
});

test("old copies that could elect a leader are not started with the disk that has newer entries (B2)", () => {
  const disks = [disk("a", three, "1111", 4), disk("b", three, "11", 2), disk("c", three, "11", 2)];
  expect(() => planRecovery(disks)).toThrow(
    "/disks/a has committed entries that are missing in /disks/b and /disks/c. Keep all folders",
  );
});

test.each([
  ["a longer log", disk("a", three, "1111", 4), disk("b", three, "112222", 6)],
  ["a shorter log", disk("a", three, "1111", 4), disk("b", three, "112", 3)],
  ["a lower term", disk("a", three, "1133", 4), disk("b", three, "112222", 6)],
  ["a lower term in a compacted log", disk("a", three, "1133", 4), disk("b", three, "-----22", 7)],
  ["only entries that the other has compacted", disk("a", three, "-----11", 7), disk("b", three, "112", 3)],
  ["no majority", disk("a", five, "1111", 4), disk("b", five, "112222", 6)],
])("an old copy with a history of its own and %s is neither started nor chosen (B2)", (_, intact, copy) => {
  expect(() => planRecovery([intact, copy])).toThrow("in /disks/a differ from those in /disks/b");
  expect(() => planRecovery([copy, intact])).toThrow("in /disks/b differ from those in /disks/a");
});

test("a disk that has met a leader without its entries is not given up for a compacted log, unless a person says so", () => {
  const disks = [disk("a", three, "1111", 4, true), disk("b", three, "-----22", 7)];
  expect(() => planRecovery(disks)).toThrow(/may be missing in \/disks\/b.*delete \/disks\/a\/ahead/);
});

test("a disk that has met a leader without its entries is started with disks that have them", () => {
  const disks = [disk("a", three, "1111", 4, true), disk("b", three, "111122", 6)];
  expect(() => planRecovery(disks)).toThrow("2 of 3 voters are here");
});

test("an uncommitted entry of a higher term is not chosen over a committed one (Raft §5.4.2)", () => {
  expect(() => planRecovery([disk("a", five, "12", 2), disk("b", five, "13", 1)])).toThrow(
    "If none was restored, leave out /disks/b",
  );
});

test("a plan does not promise entries that a snapshot has superseded", () => {
  const whole = survivor("a", ["a", "b"]);
  expect(extentText(whole)).toBe("everything up to index 10 of term 2");
  expect(extentText({ ...whole, unfinishedIndex: 8 })).toMatch(/^everything up to revision 5\. .* entry 8/);
});

test("a plan for a member that has not caught up says so, and does not name its outdated voters", () => {
  const text = (one: SurvivorReport): string => lossLines(planRecovery([one])).join(" ");
  expect(text(survivor("a", three))).toContain("members b and c");
  const behind = text({ ...survivor("d", three), isCatchingUp: true });
  expect(behind).toMatch(/\/disks\/d .* had not caught up.* no member of the old cluster/);
  expect(behind).not.toContain("b and c");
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
