import { randomBytes } from "node:crypto";
import {
  cpSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  truncateSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { encodeCommandBatch } from "../apply/command.ts";
import { decodeConfiguration } from "../raft/confchange/codec.ts";
import type { Entry } from "../raft/types.ts";
import { anyPut, openLoneMember, soon } from "../runtime/lone-member-harness.ts";
import { entryOf, put, WrittenDisk } from "../salvage/salvage-harness.ts";
import { openDataDirectory } from "../storage/open-data-directory.ts";
import { openTest } from "../storage/testing/fixtures.ts";
import { Survivor } from "./survivor.ts";

function folderForTest(): string {
  const folder = mkdtempSync(join(tmpdir(), "rstore-survivor-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  return folder;
}

const failed = (error: Error): never => {
  throw error;
};

test("a folder without the data of a replica stays as it is", async () => {
  const folder = folderForTest();
  await expect(Survivor.open(folder, failed)).rejects.toThrow("has no data of a replica");
  await expect(Survivor.open(join(folder, "typo"), failed)).rejects.toThrow("has no data of a replica");
  expect(readdirSync(folder)).toEqual([]);
});

test("a folder whose log is that of another program stays as it is", async () => {
  const folder = folderForTest();
  writeFileSync(join(folder, "log"), "");
  await expect(Survivor.open(folder, failed)).rejects.toThrow("has no data of a replica");
  rmSync(join(folder, "log"));
  mkdirSync(join(folder, "log"));
  writeFileSync(join(folder, "log", "syslog"), "");
  await expect(Survivor.open(folder, failed)).rejects.toThrow("has no data of a replica");
  expect(readdirSync(folder)).toEqual(["log"]);
});

test("a folder with only a log that was never compacted can be recovered", async () => {
  const [original, path] = [folderForTest(), folderForTest()];
  const { member, close } = await openLoneMember({ path: original });
  await member.writes.write([anyPut()], { deadlineMs: soon(), forward: false });
  await close();
  const directory = await openDataDirectory(original, { randomBytes, decodeConfiguration, onFatal: failed });
  await directory.moveLog();
  await directory.close();
  cpSync(join(original, "log"), join(path, "log"), { recursive: true });

  const survivor = await Survivor.open(path, failed);
  const report = survivor.report();
  await survivor.close();
  expect(report).toMatchObject({ revision: 2, keys: 1 });
});

test("the error for a damaged disk names its folder and advises to leave it out, since a recovery may read several", async () => {
  const path = folderForTest();
  const { close } = await openLoneMember({ path });
  await close();
  for (const name of ["log", "raft"]) rmSync(join(path, name), { recursive: true, force: true });
  await expect(Survivor.open(path, failed)).rejects.toThrow(`${path}: `);
  await expect(Survivor.open(path, failed)).rejects.toThrow(/is damaged: [^.]*\. Leave this folder out/);
});

test("the error for a replica that still runs advises to stop it, and names no other directory", async () => {
  const path = folderForTest();
  const { close } = await openLoneMember({ path });
  await expect(Survivor.open(path, failed).finally(close)).rejects.toMatchObject({
    reason: "directoryLocked",
    message: `${path} is in use: stop its replica first`,
  });
});

test("the last disk can be read although its state differs from that of a lost leader", async () => {
  const path = folderForTest();
  const { member, close } = await openLoneMember({ path });
  await member.writes.write([anyPut()], { deadlineMs: soon(), forward: false });
  await close();

  const directory = await openDataDirectory(path, { randomBytes, decodeConfiguration, onFatal: failed });
  const { log } = directory;
  const term = log.term(log.lastIndex())!;
  const stateHash = { appliedIndex: 64n, hash: 1n };
  const wrong = encodeCommandBatch({ operations: [], stateHash, originTimeMs: 1 });
  const entries: Entry[] = [];
  for (let index = log.lastIndex() + 1n; index <= 65n; index++) {
    entries.push({ index, term, type: "normal", data: index === 65n ? wrong : new Uint8Array(0) });
  }
  await log.append({ hardState: undefined, entries });
  await directory.close();

  const survivor = await Survivor.open(path, failed);
  onTestFinished(() => survivor.close());
  expect(survivor.report()).toMatchObject({ lastIndex: 65, keys: 1 });
});

test("a recovery keeps entries at the end of the log that the member did not know to be committed (E13)", async () => {
  const path = folderForTest();
  const { close } = await openLoneMember({ path });
  await close();

  const directory = await openDataDirectory(path, { randomBytes, decodeConfiguration, onFatal: failed });
  const { log } = directory;
  const data = encodeCommandBatch({ operations: [anyPut()], originTimeMs: 1 });
  const [index, term] = [log.lastIndex() + 1n, log.term(log.lastIndex())!];
  await log.append({ hardState: undefined, entries: [{ index, term, type: "normal", data }] });
  expect(log.durablePosition().commit).toBeLessThan(index);
  await directory.close();

  const survivor = await Survivor.open(path, failed);
  onTestFinished(() => survivor.close());
  expect(survivor.report()).toMatchObject({ lastIndex: Number(index), keys: 1 });
  // Another disk of the same history may have another entry there.
  expect(survivor.report().history.landmarks.map((one) => one.index)).not.toContain(Number(index));
});

test("an applied entry counts as committed, although the log has not recorded its commit", async () => {
  const disk = await WrittenDisk.create(folderForTest());
  const entry = entryOf(2n, 1n, [put("a", "apple")]);
  await disk.directory.log.append({ hardState: undefined, entries: [entry] });
  disk.applier.apply([entry]);
  await disk.flush();
  await disk.directory.close();
  const survivor = await Survivor.open(disk.directory.path, failed);
  onTestFinished(() => survivor.close());
  expect(survivor.report().history.commitIndex).toBe(2);
});

test("the report shows that a leader lacked committed entries of the member", async () => {
  const path = folderForTest();
  await (await openLoneMember({ path })).close();
  const directory = await openDataDirectory(path, { randomBytes, decodeConfiguration, onFatal: failed });
  directory.markAhead(directory.log.lastIndex());
  await directory.close();
  const survivor = await Survivor.open(path, failed);
  onTestFinished(() => survivor.close());
  expect(survivor.report().history.isAhead).toBe(true);
});

test.each([
  ["lacks", false],
  ["has", true],
])(
  "the report shows whether a new member has caught up, if its log %s the entry that added it",
  async (_, isAdded) => {
    const disk = await WrittenDisk.create(folderForTest(), {}, 7n);
    await disk.write(put("a", "apple"));
    if (isAdded) await disk.setVoter(disk.directory.identity.memberId);
    await disk.directory.close();
    const survivor = await Survivor.open(disk.directory.path, failed);
    onTestFinished(() => survivor.close());
    expect(survivor.report().isCatchingUp).toBe(isAdded ? undefined : true);
  },
);

test("the disk of a removed member is refused, since the cluster went on without it (A7)", async () => {
  const path = folderForTest();
  const { directory, close } = await openLoneMember({ path });
  await directory.markRemoved(9n);
  await close();
  await expect(Survivor.open(path, failed)).rejects.toThrow(
    /member that was removed.* leave this folder out.* salvage/,
  );
});

test("the error for a blank disk names the data that a reset has set aside", async () => {
  const path = folderForTest();
  await (await openDataDirectory(path, { randomBytes, decodeConfiguration, onFatal: failed })).close();
  await expect(Survivor.open(path, failed)).rejects.toThrow(/no cluster: leave this folder out$/);
  mkdirSync(join(path, "removed-0000000000000001"));
  await expect(Survivor.open(path, failed)).rejects.toThrow(
    /removed-0000000000000001.* leave this folder out.* salvage/,
  );
});

test("the error for a disk that has lost its store says what to do", async () => {
  const path = folderForTest();
  const { member, close } = await openLoneMember({ path });
  await member.writes.write([anyPut()], { deadlineMs: soon(), forward: false });
  await close();
  const options = { randomBytes, decodeConfiguration, onFatal: failed };
  const directory = await openDataDirectory(path, options);
  await directory.log.compact(directory.log.initialState().appliedIndex);
  await directory.close();
  rmSync(join(path, "store"), { recursive: true });
  await expect(Survivor.open(path, failed)).rejects.toThrow(/has lost its store .*: leave this folder out/);
});

test("the error for a store that is older than its log does not advise to remove the store", async () => {
  const [path, old] = [folderForTest(), folderForTest()];
  await (await openLoneMember({ path })).close();
  cpSync(join(path, "store"), old, { recursive: true });
  const { member, close } = await openLoneMember({ path });
  await member.writes.write([anyPut()], { deadlineMs: soon(), forward: false });
  await close();
  const directory = await openDataDirectory(path, { randomBytes, decodeConfiguration, onFatal: failed });
  await directory.log.compact(directory.log.initialState().appliedIndex);
  await directory.close();
  cpSync(old, join(path, "store"), { recursive: true });
  await expect(Survivor.open(path, failed)).rejects.toThrow("may be an old copy. Leave this folder out");
});

test("a damaged store is refused and stays where it is, because no other member has its data", async () => {
  const path = folderForTest();
  const { member, close } = await openLoneMember({ path });
  await member.writes.write([anyPut()], { deadlineMs: soon(), forward: false });
  await close();
  const file = join(path, "store", "data.mdb");
  truncateSync(file, statSync(file).size / 2);
  const before = readdirSync(path);
  for (let attempt = 0; attempt < 2; attempt++) {
    await expect(Survivor.open(path, failed)).rejects.toThrow(/store\/ is damaged.* Leave this folder out/);
    expect(readdirSync(path)).toEqual(before);
  }
});

async function putInto(path: string): Promise<void> {
  const { member, close } = await openLoneMember({ path });
  await member.writes.write([anyPut()], { deadlineMs: soon(), forward: false });
  await close();
}

test.each(["cur", "meta"] as const)(
  "a disk whose table %s has lost a write is refused (B7)",
  async (table) => {
    const path = folderForTest();
    await putInto(path);
    const before = await openTest(path);
    const outdated = [...before.store.scan(table, { start: new Uint8Array(), end: undefined })];
    await before.close();
    await putInto(path);
    const after = await openTest(path);
    await after.store.commit(outdated.map(([key, value]) => ({ table, key, value })));
    await after.close();
    await expect(Survivor.open(path, failed)).rejects.toThrow(
      /is damaged: .*revision 3.*Leave this folder out/,
    );
  },
);

test("a disk is refused for a damaged record that its plan does not need (B7)", async () => {
  const path = folderForTest();
  await putInto(path);
  const directory = await openTest(path);
  await directory.store.commit([{ table: "meta", key: Buffer.from("~"), value: Buffer.from("rarely read") }]);
  await directory.close();
  const file = join(path, "store", "data.mdb");
  writeFileSync(file, readFileSync(file, "latin1").replaceAll("rarely read", "rarely reed"), "latin1");
  await expect(Survivor.open(path, failed)).rejects.toThrow("does not match its checksum");
});
