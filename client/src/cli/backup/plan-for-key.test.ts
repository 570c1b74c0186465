import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { sectionKinds } from "@rstore/proto/backup/sections";
import { expect, test } from "vitest";
import { emptyTarget } from "../../testing/empty-target.ts";
import { writeBackup } from "../../testing/write-backup.ts";
import type { CliIo } from "../context.ts";
import { openBackups, type RestoreFlags } from "./restore-command.ts";

const minute = 60_000;
const keys = { old: Buffer.alloc(32, 1), new: Buffer.alloc(32, 2), wrong: Buffer.alloc(32, 3) };

/** The store is idle at revision 15 from minute 2 to minute 50. Its key is replaced after minute 10. */
const backups = [
  { users: "old copy", afterRevision: 0, revision: 10, timeMs: minute, key: keys.old },
  { users: "old increment", afterRevision: 10, revision: 15, timeMs: 10 * minute, key: keys.old },
  { users: "new copy", afterRevision: 0, revision: 15, timeMs: 30 * minute, key: keys.new },
  { users: "second new copy", afterRevision: 0, revision: 15, timeMs: 40 * minute, key: keys.new },
  { users: "new increment", afterRevision: 15, revision: 20, timeMs: 60 * minute, key: keys.new },
] as const;

/** The restored revision, and the backup whose users it has. */
async function restore(
  key: keyof typeof keys,
  goal: Pick<RestoreFlags, "time" | "revision">,
  kept: readonly (typeof backups)[number][] = backups,
): Promise<[number, string | undefined]> {
  const { folder, target } = emptyTarget();
  for (const backup of kept) {
    const note = backup.key === keys.old ? ([10, 2 * minute] as const) : ([15, 50 * minute] as const);
    await writeBackup(target, backup, backup.afterRevision === 0 ? [] : [note]);
  }
  const encryptionKeyFile = join(emptyTarget().folder, "key");
  writeFileSync(encryptionKeyFile, keys[key]);
  const context = { io: { cwd: folder, env: {} } as CliIo, progress: () => {} };
  const source = await openBackups(context, folder, { ...goal, encryptionKeyFile } as RestoreFlags);
  let users: string | undefined;
  for await (const part of source.parts) {
    if (part.type === "section" && part.kind === sectionKinds.access)
      users = Buffer.from(part.data).toString();
  }
  return [source.revision, users];
}

test.each([5, 10, 20])(
  "a restore to minute %i, before the encryption key was replaced, works with the old key",
  async (at) => {
    expect(await restore("old", { time: at * minute })).toEqual([15, "old increment"]);
  },
);

test("a restore with the new encryption key to a time before that key existed asks for the old key", async () => {
  await expect(restore("new", { time: 20 * minute })).rejects.toThrow(
    /with another key: give the key that was used before /,
  );
});

test("a restore of a revision that was backed up with both encryption keys works with the new key", async () => {
  expect(await restore("new", { revision: 15n })).toEqual([15, "second new copy"]);
});

test.each([{}, { time: 35 * minute }, { time: 55 * minute }, { revision: 15n }, { revision: 16n }])(
  "a restore with the old encryption key fails instead of giving outdated data or users: %o",
  async (goal) => {
    await expect(restore("old", goal)).rejects.toThrow(/with another key$/);
  },
);

test("a restore with the old encryption key reports a wrong key if the old full copy was deleted", async () => {
  await expect(restore("old", { time: 20 * minute }, backups.slice(1))).rejects.toThrow("with another key");
});

test("a restore fails if no backup was encrypted with the given key", async () => {
  await expect(restore("wrong", { time: 20 * minute })).rejects.toThrow(/with another key$/);
});
