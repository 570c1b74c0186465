import { spawnSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import { existsSync, lstatSync, mkdirSync, renameSync, rmSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { formatId } from "@rstore/proto/words/ids";
import { encodeMemberRecords } from "@rstore/replica/internal/apply/member-records";
import { decodeConfiguration, encodeConfiguration } from "@rstore/replica/internal/raft/confchange/codec";
import { anyPut, openLoneMember, soon } from "@rstore/replica/internal/runtime/lone-member-harness";
import { openDataDirectory } from "@rstore/replica/internal/storage/open-data-directory";
import { expect, test } from "vitest";
import { scratchDirectory } from "../cluster/reaper.ts";
import { cleanEnvironment } from "../cluster/replica-process.ts";
import { program, rstore, rstoreJson } from "./commands.ts";
import { storedIn } from "./store-contents.ts";

/** The data directory of a voter with one key. `others` are the ids of the other voters. */
async function survivorAt(path: string, others: readonly bigint[] = [2n, 3n]): Promise<string> {
  const { member, close } = await openLoneMember({ path });
  await member.writes.write([anyPut()], { deadlineMs: soon(), forward: false });
  await close();
  const onFatal = (error: Error): never => {
    throw error;
  };
  const directory = await openDataDirectory(path, { randomBytes, decodeConfiguration, onFatal });
  const { log, identity } = directory;
  const voters = [...others, identity.memberId];
  const records = voters.map((id) => ({ id, name: `r${id}`, peerUrl: "", clientUrl: "", joinedIndex: 1n }));
  const data = encodeConfiguration({
    voters,
    outgoing: [],
    learners: [],
    learnersNext: [],
    context: encodeMemberRecords(records, 3),
  });
  const [index, term] = [log.lastIndex() + 1n, log.term(log.lastIndex())!];
  await log.append({ hardState: undefined, entries: [{ index, term, type: "configuration", data }] });
  await directory.close();
  return formatId(identity.memberId);
}

test("a disk is recovered in place once, however often the command runs, as before each start of a pod", async () => {
  const folder = join(scratchDirectory("recover"), "data");
  const memberId = await survivorAt(folder);
  const { plan } = await rstoreJson<{ plan: string }>(undefined, ["recover", folder]);
  expect(plan).toMatch(new RegExp(`^${memberId}-\\d+-\\d+$`));
  const env = { RSTORE_DATA_DIR: folder };
  const inPlace = ["recover", "--in-place", "--if-needed", "--confirm"];
  expect((await rstore(undefined, [...inPlace, `${memberId}-1-1`], env)).code).toBe(4);
  const recovered = { revision: (await storedIn(folder)).revision + 1_000_000_000n, keys: 1 };
  expect(await rstoreJson(undefined, [...inPlace, plan], env)).toMatchObject({ keys: 1 });
  expect(await storedIn(folder)).toEqual(recovered);
  expect(existsSync(join(folder, `removed-${memberId}`))).toBe(true);
  expect(await rstoreJson(undefined, [...inPlace, plan], env)).toEqual({ recovered: false });
  expect(await storedIn(folder)).toEqual(recovered);
  rmSync(folder, { recursive: true });
  expect(await rstoreJson(undefined, [...inPlace, plan], env)).toEqual({ recovered: false });
});

test("a recovery in place that runs out of room leaves no unfinished copy on the disk", async () => {
  const folder = join(scratchDirectory("recover"), "data");
  await survivorAt(folder);
  const { plan } = await rstoreJson<{ plan: string }>(undefined, ["recover", folder]);
  const inPlace = ["recover", folder, "--in-place", "--confirm", plan];
  const limited = ["-c", 'ulimit -f 256; exec "$@"', "sh", process.execPath, program, ...inPlace];
  const { status, stderr } = spawnSync("sh", limited, { encoding: "utf8", env: cleanEnvironment() });
  expect(existsSync(`${folder}.recovering`), stderr).toBe(false);
  expect([status, stderr]).toEqual([1, expect.stringContaining("The unfinished copy was removed")]);
  // The log of a pod gives no steps for hosts.
  expect(await rstore(undefined, inPlace, { RSTORE_STARTED_BY_OPERATOR: "true" })).toMatchObject({
    code: 0,
    stdout: expect.stringMatching(/^recovered 1 key .*\n.*: the operator starts its replicas\n$/),
  });
});

test("a directory behind a symbolic link is recovered on its own disk, also after an interruption", async () => {
  const folder = join(scratchDirectory("volume"), "data");
  const link = join(scratchDirectory("recover"), "rstore");
  const memberId = await survivorAt(folder);
  symlinkSync(folder, link);
  const { plan } = await rstoreJson<{ plan: string }>(undefined, ["recover", link]);
  const inPlace = ["recover", link, "--in-place", "--if-needed", "--confirm", plan];
  expect(await rstoreJson(undefined, inPlace)).toMatchObject({ keys: 1 });
  expect(lstatSync(link).isSymbolicLink()).toBe(true);
  renameSync(folder, `${folder}.recovering`);
  const { code, stderr } = await rstore(undefined, ["recover", link]);
  expect([code, stderr]).toEqual([1, expect.stringContaining(`the data is in ${folder}.recovering`)]);
  // Under npm, the printed command begins with `npx`.
  expect(stderr).toContain(`rstore recover ${folder} --in-place --confirm ${plan}\``);
  expect(await rstoreJson(undefined, inPlace)).toEqual({ recovered: true });
  expect(existsSync(join(link, `removed-${memberId}`))).toBe(true);
  expect(await storedIn(link)).toMatchObject({ keys: 1 });
});

test("a plan for --in-place prints a command with --in-place, and that of another disk is refused", async () => {
  const folder = join(scratchDirectory("recover"), "data");
  const memberId = await survivorAt(folder, [2n]);
  const inPlace = ["recover", folder, "--in-place"];
  const { stdout } = await rstore(undefined, inPlace);
  expect(stdout).toContain(`${folder} --in-place --confirm ${memberId}-`);
  expect(stdout).toContain("Whatever member 0000000000000002 acknowledged");
  expect(stdout).toMatch(/If its disk can .* that it never starts again/);
  expect(await rstore(undefined, [...inPlace, "--confirm", "0000000000000002-1-1"])).toMatchObject({
    code: 4,
    stderr: expect.stringContaining("the plan is for another disk"),
  });
});

test("the command that confirms a plan can be copied: it keeps npx and the given options, and quotes them", async () => {
  const folder = join(scratchDirectory("recover"), "my data");
  await survivorAt(folder);
  const options = ["--data-dir", "new data", "--name", "a", "--raise-revision", "2000000000"];
  const { stdout } = await rstore(undefined, ["recover", folder, ...options], { npm_command: "exec" });
  expect(stdout).toContain(
    `$ npx rstore recover '${folder}' --data-dir 'new data' --name a --raise-revision 2000000000 --confirm`,
  );
  expect(stdout).toContain("Whatever members 0000000000000002 and 0000000000000003 acknowledged");
  expect(stdout).toMatch(/If one of their disks can .* that they never start again/);
});

test("an interrupted recovery is named, even if the old data can't be read", async () => {
  const folder = join(scratchDirectory("recover"), "data");
  mkdirSync(join(`${folder}.recovering`, "removed-0123456789abcdef"), { recursive: true });
  expect(await rstore(undefined, ["recover", folder])).toMatchObject({
    code: 1,
    stderr: expect.stringMatching(
      /was interrupted, and the data is in .*--confirm PLAN.*has no data of a replica/,
    ),
  });
});
