import {
  chmodSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { Readable } from "node:stream";
import type { RestoreResult, SurvivorReport } from "@rstore/proto/backup/restore-stream";
import { expect, onTestFinished, test, vi } from "vitest";
import type { ReplicaConfig } from "../runtime/config.ts";
import { anyPut, openLoneMember, soon } from "../runtime/lone-member-harness.ts";
import { salvage } from "../salvage/salvage.ts";
import { layoutOf } from "../storage/layout.ts";
import { systemFiles } from "../storage/system/system-files.ts";
import { systemMachine } from "../storage/system/system-machine.ts";
import { finishReplacement, replaceDirectory } from "./replace-directory.ts";
import { toolNamed } from "./tools.ts";

vi.mock("../salvage/salvage.ts", () => ({ salvage: vi.fn() }));

const failed = (error: Error): never => {
  throw error;
};

const busy = Object.assign(new Error("resource busy or locked"), { code: "EBUSY" });

/** The directory of a member with one key, and the place for the new one. */
async function directoriesForTest() {
  const folder = mkdtempSync(join(tmpdir(), "rstore-replace-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const [old, recovered] = [join(folder, "data"), join(folder, "data.recovering")];
  const { member, close } = await openLoneMember({ path: old });
  await member.writes.write([anyPut()], { deadlineMs: soon(), forward: false });
  await close();
  const { memberId } = await inspect(old);
  return { old, recovered, memberId };
}

const run = (name: string, dataDir: string, input: object): Promise<unknown> => {
  const advertise = { peerAdvertise: "http://a:4101", clientAdvertise: "http://a:4001" };
  const config = { dataDir, name: "a", ...advertise } as ReplicaConfig;
  return toolNamed(name)!(config, Readable.from([Buffer.from(JSON.stringify(input))]), failed);
};

const inspect = (dataDir: string) => run("inspect", dataDir, {}) as Promise<SurvivorReport>;

const recover = (from: string, dataDir: string, replaces?: string) =>
  run("recover", dataDir, { from, raiseRevision: "1000", replaces }) as Promise<RestoreResult>;

test("the new directory takes the place of the old one, which it contains", async () => {
  const { old, recovered, memberId } = await directoriesForTest();
  const before = await inspect(old);
  const { clusterId } = await recover(old, recovered, memberId);
  expect(await inspect(old)).toMatchObject({ clusterId, keys: 1 });
  expect(await inspect(join(old, `removed-${memberId}`))).toMatchObject({
    ...before,
    dataDir: expect.any(String),
  });
  expect(existsSync(recovered)).toBe(false);
  // Also when nobody needs the old data any more.
  rmSync(join(old, `removed-${memberId}`), { recursive: true });
  expect(await run("replaced", old, { recovered, memberId })).toEqual({ isReplaced: true });
  const missing = join(old, "missing");
  expect(await run("replaced", missing, { recovered, memberId })).toEqual({ isReplaced: true });
});

test("a replacement that was interrupted between its steps is finished (B9)", async () => {
  const { old, recovered, memberId } = await directoriesForTest();
  const { clusterId } = await recover(old, recovered);
  writeFileSync(join(old, "host.key"), "");
  renameSync(old, join(recovered, `removed-${memberId}`));
  expect(await finishReplacement({ old, recovered, memberId })).toBe(true);
  expect(await inspect(old)).toMatchObject({ clusterId, keys: 1 });
  expect(readdirSync(old)).toContain("host.key");
});

test("the id of another plan does not delete the data of an interrupted replacement", async () => {
  const { old, recovered, memberId } = await directoriesForTest();
  const { clusterId } = await recover(old, recovered);
  renameSync(old, join(recovered, `removed-${memberId}`));
  // systemd creates a missing StateDirectory when it starts the service.
  mkdirSync(old);
  await finishReplacement({ old, recovered, memberId: "0123456789abcdef" });
  expect(await inspect(old)).toMatchObject({ clusterId, keys: 1 });
});

test("a new directory is not deleted when the disk that it was made from is gone", async () => {
  const { old, recovered, memberId } = await directoriesForTest();
  const { clusterId } = await recover(old, recovered);
  rmSync(old, { recursive: true });
  mkdirSync(old);
  await finishReplacement({ old, recovered, memberId });
  expect(await inspect(recovered)).toMatchObject({ clusterId, keys: 1 });
});

test("a directory that was created during an interrupted replacement is named, and stays", async () => {
  const { old, recovered, memberId } = await directoriesForTest();
  const { clusterId } = await recover(old, recovered);
  renameSync(old, join(recovered, `removed-${memberId}`));
  mkdirSync(join(old, "store"), { recursive: true });
  await expect(finishReplacement({ old, recovered, memberId })).rejects.toThrow(`move ${old} away`);
  renameSync(old, `${old}.blank`);
  await finishReplacement({ old, recovered, memberId });
  expect(await inspect(old)).toMatchObject({ clusterId, keys: 1 });
});

test("neither directory is changed while another process uses the old one", async () => {
  const { old, recovered, memberId } = await directoriesForTest();
  const { clusterId } = await recover(old, recovered);
  onTestFinished(systemMachine.lockDirectory(layoutOf(old)));
  await expect(finishReplacement({ old, recovered, memberId })).rejects.toThrow("in use");
  await expect(replaceDirectory({ old, recovered, memberId })).rejects.toThrow("in use");
  expect(await inspect(recovered)).toMatchObject({ clusterId, keys: 1 });
});

test("the new directory has the permissions of the old one", async () => {
  const { old, recovered, memberId } = await directoriesForTest();
  chmodSync(old, 0o750);
  await recover(old, recovered, memberId);
  expect(statSync(old).mode & 0o777).toBe(0o750);
});

test("files of the user keep their paths, and those of the old member are set aside", async () => {
  const { old, recovered, memberId } = await directoriesForTest();
  const [own, foreign] = [
    ["incoming/data.mdb", "damaged-store/data.mdb", "removed-0123456789abcdef/superblock"],
    ["certificates/host.key", "snapshots/first.backup"],
  ];
  for (const name of [...own, ...foreign]) {
    mkdirSync(dirname(join(old, name)));
    writeFileSync(join(old, name), "");
  }
  await recover(old, recovered, memberId);
  expect([...own, ...foreign].filter((name) => existsSync(join(old, name)))).toEqual(foreign);
});

test("a folder of the user that can't be moved is named, and the recovery is complete", async () => {
  const { old, recovered, memberId } = await directoriesForTest();
  const { clusterId } = await recover(old, recovered);
  for (const name of ["backups", "certificates"]) mkdirSync(join(old, name));
  const { rename } = systemFiles;
  const spy = vi
    .spyOn(systemFiles, "rename")
    .mockImplementation((from, to) => (from.endsWith("backups") ? Promise.reject(busy) : rename(from, to)));
  onTestFinished(() => spy.mockRestore());
  await expect(replaceDirectory({ old, recovered, memberId })).rejects.toThrow(/is recovered.*"backups"/);
  expect(await inspect(old)).toMatchObject({ clusterId, keys: 1 });
  expect(readdirSync(old)).toContain("certificates");
});

test("an interrupted recovery begins again, and the old directory stays whole", async () => {
  const { old, recovered, memberId } = await directoriesForTest();
  // Complete, but not in its place yet.
  await recover(old, recovered);
  expect(await finishReplacement({ old, recovered, memberId })).toBe(false);
  expect(existsSync(recovered)).toBe(false);
  expect(await inspect(old)).toMatchObject({ memberId, keys: 1 });
});

test("a user without access to a directory is advised to be root, and not to take the directory over", async () => {
  const { old, recovered, memberId } = await directoriesForTest();
  const deny = (path: string) => Promise.reject(Object.assign(new Error("denied"), { code: "EACCES", path }));
  const advice = (path: string) => `this user has no access to ${path}: run the command as root`;
  const makeFolder = vi.spyOn(systemFiles, "makeFolder").mockImplementation(deny);
  onTestFinished(() => makeFolder.mockRestore());
  await expect(run("restore", recovered, {})).rejects.toThrow(advice(recovered));
  const stat = vi.spyOn(systemFiles, "stat").mockImplementation(deny);
  onTestFinished(() => stat.mockRestore());
  await expect(inspect(old)).rejects.toThrow(advice(join(old, "superblock")));
  await expect(run("replaced", old, { recovered, memberId })).rejects.toThrow(advice(recovered));
});

test("a salvage without access to a directory asks only for the right to read it", async () => {
  const denied = Object.assign(new Error("denied"), { code: "EACCES", path: "/data/store" });
  vi.mocked(salvage).mockRejectedValueOnce(denied);
  await expect(run("salvage", "/data", {})).rejects.toThrow(/\/data\/store: .* a user who may read there/);
});

test.each([
  [0, /DAC_OVERRIDE$/],
  [1000, /may read there$/],
])("only root without access is told which capability it lacks (user %i)", async (uid, message) => {
  const getuid = vi.spyOn(process, "getuid").mockReturnValue(uid);
  onTestFinished(() => getuid.mockRestore());
  const denied = Object.assign(new Error("denied"), { code: "EACCES", path: "/data/store" });
  vi.mocked(salvage).mockRejectedValueOnce(denied);
  await expect(run("salvage", "/data", {})).rejects.toThrow(message);
});

test("a mount point is refused with advice, and no copy stays beside it", async () => {
  const { old, recovered, memberId } = await directoriesForTest();
  await recover(old, recovered);
  const rename = vi.spyOn(systemFiles, "rename").mockRejectedValueOnce(busy);
  onTestFinished(() => rename.mockRestore());
  await expect(replaceDirectory({ old, recovered, memberId })).rejects.toThrow(/mount point.*--data-dir/);
  expect(existsSync(recovered)).toBe(false);
  const { clusterId } = await recover(old, join(old, "new"));
  expect(await inspect(join(old, "new"))).toMatchObject({ clusterId, keys: 1 });
  expect(await inspect(old)).toMatchObject({ memberId, keys: 1 });
});
