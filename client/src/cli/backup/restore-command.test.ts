import { createReadStream, existsSync, mkdirSync, truncateSync, writeFileSync } from "node:fs";
import { open, readdir } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { expect, test, vi } from "vitest";
import { runCli } from "../../testing/cli-run.ts";
import { emptyTarget } from "../../testing/empty-target.ts";
import { restoredParts } from "../../testing/restored-parts.ts";
import { writeBackup } from "../../testing/write-backup.ts";
import { planRestore } from "./plan-restore.ts";
import { readPlan, restoreParts } from "./restore-backup.ts";
import { nameOf } from "./targets/backup-name.ts";

vi.mock("node:fs", { spy: true });
vi.mock("node:fs/promises", { spy: true });
vi.mock("./restore-backup.ts", { spy: true });

/** Root may read a file of any mode, so the tests can't use real permissions. */
const denied = Object.assign(new Error("permission denied"), { code: "EACCES", path: "backups" });

test("with backups of several clusters a restore asks which one is meant", async () => {
  const { folder } = emptyTarget();
  // The second one is an empty store that was created after the loss of the first.
  const lost = { clusterId: "00000000000000c1", afterRevision: 0, revision: 910_233, timeMs: 1000 };
  const created = { clusterId: "00000000000000c2", afterRevision: 0, revision: 1, timeMs: 2000 };
  for (const entry of [lost, created]) writeFileSync(join(folder, nameOf(entry)), "");
  const dataDir = join(folder, "new");
  const refused = await runCli(["restore", folder, "--data-dir", dataDir]);
  expect(refused.code).toBe(2);
  expect(refused.stderr).toContain(`${folder} has backups of 2 clusters: choose one with --cluster
  00000000000000c2, last at 1970-01-01T00:00:02.000Z with revision 1
  00000000000000c1, last at 1970-01-01T00:00:01.000Z with revision 910233`);
  expect(existsSync(dataDir)).toBe(false);
});

test("a restore of the newest state says when that was backed up, since backups may have stopped long ago", async () => {
  const { folder, target } = emptyTarget();
  await writeBackup(target, { afterRevision: 0, revision: 10, timeMs: Date.UTC(2026, 0) });
  await writeBackup(target, { afterRevision: 10, revision: 20, timeMs: Date.UTC(2026, 1) });
  const restore = async (...flags: string[]): Promise<string> => {
    const result = { clusterId: "c2", memberId: "a1", revision: "30", keys: 20, leases: 0 };
    vi.mocked(restoreParts).mockResolvedValueOnce(result);
    return (await runCli(["restore", folder, ...flags])).stdout;
  };
  const time = "2026-02-01T00:00:00.000Z";
  expect(await restore()).toContain(`, backed up at ${time}\n`);
  expect(JSON.parse(await restore("--output", "json"))).toMatchObject({ from: { revision: 20, time } });
  // This state is older than the increment that contains it.
  expect(await restore("--revision", "15")).not.toContain("backed up at");
});

test.each([0, 10])(
  "a restore to a time warns if a member whose clock was behind has backed up later changes (after revision %i)",
  async (afterRevision) => {
    const { folder, target } = emptyTarget();
    const at = (minute: number): number => Date.UTC(2026, 0, 1, 0, minute);
    await writeBackup(target, { afterRevision: 0, revision: 10, timeMs: at(0) });
    // No change follows the second note.
    const times = [
      [10, at(30)],
      [20, at(50)],
    ] as const;
    await writeBackup(target, { afterRevision, revision: 20, timeMs: at(5) }, times);
    const warningsAt = async (minute: number): Promise<string> => {
      const result = { clusterId: "c2", memberId: "a1", revision: "30", keys: 20, leases: 0 };
      vi.mocked(restoreParts).mockResolvedValueOnce(result);
      return (await runCli(["restore", folder, "--time", new Date(at(minute)).toISOString()])).stderr;
    };
    expect(await warningsAt(20)).toMatch(/^warning: the clocks .* by 1500 s or more, so revision 20 may/);
    expect(await warningsAt(40)).not.toContain("clocks");
  },
);

test.each([0, 10, 100])(
  "a restore says how to go on without a backup of which %i bytes are left",
  async (length) => {
    const { folder, target } = emptyTarget();
    await writeBackup(target, { afterRevision: 0, revision: 10 });
    await writeBackup(target, { afterRevision: 10, revision: 20 });
    const plan = planRestore(await target.list(), folder);
    const { name } = plan.files[1]!;
    truncateSync(join(folder, name), length);
    const read = async (): Promise<void> => {
      for await (const _part of readPlan(target, plan, undefined));
    };
    await expect(read()).rejects.toThrow(`add --without ${name}`);
  },
);

test("a restore says how to go on if the full copy and its increments have different keys", async () => {
  const { folder, target } = emptyTarget();
  const [oldKey, newKey, wrongKey] = [Buffer.alloc(32, 1), Buffer.alloc(32, 2), Buffer.alloc(32, 3)];
  await writeBackup(target, { afterRevision: 0, revision: 10, key: oldKey });
  await writeBackup(target, { afterRevision: 0, revision: 15, key: newKey });
  await writeBackup(target, { afterRevision: 10, revision: 20, key: oldKey });
  const plan = planRestore(await target.list(), folder);
  const read = async (key: Uint8Array): Promise<void> => {
    for await (const _part of readPlan(target, plan, key));
  };
  const advice = `add --without ${plan.files[0]!.name}`;
  await expect(read(oldKey)).rejects.toThrow(`the last increment is readable: ${advice}`);
  await expect(read(newKey)).rejects.toThrow(`give that key, and ${advice}`);
  await expect(read(wrongKey)).rejects.toThrow(/with another key$/);
});

test.each([
  ["2026-02-30T10:00:00Z", "Date.parse takes it for 2 March"],
  ["04.05.2026 10:00+02:00", "Date.parse takes it for 5 April"],
  ["05/04/2026 10:00Z", "day and month can be mistaken"],
  ["04.05.2026 10:00 GMT+0200", "the name of a zone is no month"],
  ["Mon 04/05/2026 10:00Z", "the name of a day is no month"],
  ["31 Apr 2026 10:00 +0000", "Date.parse takes it for 1 May"],
  ["2026-05-04T10:00:00", "the zone is missing"],
  ["04-May-2026", "the year is no zone"],
  ["2026-05-04", "the day is no zone"],
  ["Mon May  4 18:00:00 CST 2026", "several zones have this name"],
])("a restore to %s is refused: %s", async (time) => {
  const run = await runCli(["restore", tmpdir(), "--time", time]);
  expect(run).toMatchObject({ code: 2, stderr: expect.stringContaining("Give a time with its zone") });
});

test.each([
  "2026-05-04T10:00:00Z",
  "2026-05-04T12:00:00,000000000+02:00",
  "2026-05-04 12:00:00.0+0200",
  "Mon, 04 May 2026 10:00:00 +0000",
  "2026-05-04 12:00:00.000307+02",
  "2026-05-04T07:00:00-03",
  "2026-05-04 10:00:00 UTC",
  "2026-05-04 18:00:00 +0800 CST",
  "Mon 2026-05-04 10:00:00 UTC",
  "Mon May  4 10:00:00 UTC 2026",
  "Mon May 04 2026 12:00:00 GMT+0200",
  "May 4, 2026 1:00 PM +0300",
  "Mon May 4 12:00:00 2026 +0200",
  "May 4, 2026, 10:00 AM +0000",
  "2026-May-04 10:00 +0000",
  "2026/05/04 12:00:00 GMT+0200",
  "Sun, 03 May 2026 23:00:00 -1100",
])("a restore understands the time %s", async (time) => {
  const { folder, target } = emptyTarget();
  await writeBackup(target, {
    afterRevision: 0,
    revision: 10,
    timeMs: Date.UTC(2026, 5),
  });
  const run = await runCli(["restore", folder, "--time", time]);
  expect(run.stderr).toContain("doesn't reach back to 2026-05-04T10:00:00.000Z");
});

test("a restore to a time lists the clusters if --cluster names none of them", async () => {
  const { folder, target } = emptyTarget();
  await writeBackup(target, { afterRevision: 0, revision: 10 });
  const run = await runCli(["restore", folder, "--cluster", "ab", "--time", "2026-05-04T10:00:00Z"]);
  expect(run.stderr).toMatch(/has no backup of cluster ab\. It has backups of:\n {2}[0-9a-f]{16}, last at/);
});

test("a restore to a time says how to go on without the damaged increment in which it looks for that time", async () => {
  const { folder, target } = emptyTarget();
  await writeBackup(target, { afterRevision: 0, revision: 10 });
  await writeBackup(target, { afterRevision: 10, revision: 20 });
  const { name } = planRestore(await target.list(), folder).files[1]!;
  truncateSync(join(folder, name), 10);
  const run = await runCli(["restore", folder, "--time", new Date(15).toISOString()]);
  expect(run.stderr).toContain(`add --without ${name}`);
});

test.each([
  ["--time", new Date(15).toISOString()],
  ["--revision", "15"],
  ["--revision", "99"],
])(
  "with several clusters, the error for %s %s is about the chosen one, and not the place",
  async (...goal) => {
    const { folder, target } = emptyTarget();
    const restored = "00000000000000c2";
    await writeBackup(target, { afterRevision: 0, revision: 15 });
    await writeBackup(target, { clusterId: restored, afterRevision: 0, revision: 50 });
    const run = await runCli(["restore", folder, "--cluster", restored, ...goal]);
    expect(run.stderr).toContain(`${folder} (only cluster ${restored})`);
  },
);

test("a user who may not read a backup is not advised to restore an older state", async () => {
  const { folder, target } = emptyTarget();
  await writeBackup(target, { afterRevision: 0, revision: 10 });
  const plan = planRestore(await target.list(), folder);
  vi.mocked(createReadStream).mockImplementationOnce(() => {
    throw denied;
  });
  await expect(readPlan(target, plan, undefined).next()).rejects.toThrow(
    /permission denied; let this user read it, or restore as root$/,
  );
});

test("a user who may not open the given file or folder is told how to go on", async () => {
  const { folder, target } = emptyTarget();
  await writeBackup(target, { afterRevision: 0, revision: 10 });
  const file = join(folder, (await target.list())[0]!.name);
  const stderr = "rstore: permission denied; let this user read it, or restore as root\n";
  const dataDir = ["--data-dir", join(folder, "data")];
  vi.mocked(open).mockRejectedValueOnce(denied);
  expect(await runCli(["restore", file, ...dataDir])).toMatchObject({ code: 1, stderr });
  vi.mocked(readdir).mockRejectedValueOnce(denied);
  expect(await runCli(["restore", folder, ...dataDir])).toMatchObject({ code: 2, stderr });
});

test("a restore whose backup is deleted meanwhile advises to run it again, since --without would be refused", async () => {
  const { folder, target } = emptyTarget();
  await writeBackup(target, { afterRevision: 0, revision: 10 });
  const plan = planRestore(await target.list(), folder);
  await target.delete(plan.files[0]!.name);
  await expect(readPlan(target, plan, undefined).next()).rejects.toThrow(
    /deleted .*: run the restore again$/,
  );
});

test.each([
  [
    "member/snap/db",
    "",
    "the files of an etcd. Save a snapshot of the running etcd with `etcdctl snapshot save",
  ],
  ["member/snap/db", "member", "the files of an etcd"],
  ["member/snap/db", "member/snap", "the files of an etcd"],
  ["monday.db", "", "monday.db looks like a snapshot of etcd. Restore a snapshot by its own path"],
])(
  "a restore says what to do with a folder that has %s of an etcd (given: '%s')",
  async (file, given, advice) => {
    const { folder } = emptyTarget();
    const header = Buffer.alloc(24);
    header.writeUInt32LE(0xed0cdaed, 16);
    mkdirSync(dirname(join(folder, file)), { recursive: true });
    writeFileSync(join(folder, file), header);
    const [place, dataDir] = [join(folder, given), join(folder, "new")];
    const run = await runCli(["restore", place, "--data-dir", dataDir]);
    expect(run.code).toBe(1);
    expect(run.stderr).toContain(`${place} has no backup, but ${advice}`);
    expect(existsSync(dataDir)).toBe(false);
  },
);

test("a restore does not take another file named db for one of etcd", async () => {
  const { folder } = emptyTarget();
  writeFileSync(join(folder, "db"), "SQLite format 3");
  expect((await runCli(["restore", folder])).stderr).toContain(`${folder} has no backup\n`);
});

test.each([
  ["warn of a later full copy with a lower revision", 0, 3_600_000, true],
  ["take a full copy of some seconds later for a difference of clocks", 0, 5_000, false],
  ["take a later increment without a later full copy for a wrong clock", 5, 3_600_000, false],
])("restore and verify %s", async (_, afterRevision, timeMs, warns) => {
  const { folder, target } = emptyTarget();
  await writeBackup(target, { afterRevision: 0, revision: 5 });
  await writeBackup(target, { afterRevision: 0, revision: 20 });
  await writeBackup(target, { afterRevision, revision: 10, timeMs });
  const result = { clusterId: "c2", memberId: "a1", revision: "30", keys: 20, leases: 0 };
  vi.mocked(restoreParts).mockResolvedValueOnce(result);
  const expected = { code: 0, stderr: warns ? expect.stringContaining("restore with --revision 10") : "" };
  expect(await runCli(["restore", folder])).toMatchObject(expected);
  expect(await runCli(["backup", "verify", folder])).toMatchObject(expected);
});

test.each([
  ["warns of an earlier", "1970-01-01T01:00:01Z", true],
  ["ignores a later", "1970-01-01T00:00:01Z", false],
])("a restore to a time %s full copy of a store that was set back", async (_, time, warns) => {
  const { folder, target } = emptyTarget();
  await writeBackup(target, { afterRevision: 0, revision: 20 });
  await writeBackup(target, { afterRevision: 0, revision: 10, timeMs: 3_600_000 });
  vi.mocked(restoreParts).mockResolvedValueOnce({
    clusterId: "c2",
    memberId: "a1",
    revision: "30",
    keys: 20,
    leases: 0,
  });
  expect(await runCli(["restore", folder, "--time", time])).toMatchObject({
    code: 0,
    stderr: warns ? expect.stringContaining("restore with --revision 10") : "",
  });
});

test("the revision is raised above that of a backup which --without leaves out, since clients have seen it", async () => {
  const { folder, target } = emptyTarget();
  await writeBackup(target, { afterRevision: 0, revision: 10 });
  await writeBackup(target, { afterRevision: 10, revision: 20 });
  const [, increment] = await target.list();
  vi.mocked(restoreParts).mockResolvedValueOnce({
    clusterId: "c2",
    memberId: "a1",
    revision: "21",
    keys: 0,
    leases: 0,
  });
  await runCli(["restore", folder, "--without", increment!.name, "--raise-revision", "1"]);
  expect(vi.mocked(restoreParts).mock.lastCall?.[2]).toMatchObject({ revision: 21n });
});

test("a restore takes users and roles only from its last backup", async () => {
  const { target } = emptyTarget();
  await writeBackup(target, { afterRevision: 0, revision: 10, users: "alice and bob" });
  await writeBackup(target, { afterRevision: 10, revision: 20, users: "alice" });
  const parts = await restoredParts(target);
  expect(parts.map(({ data }) => Buffer.from(data).toString())).toEqual(["alice"]);
});
