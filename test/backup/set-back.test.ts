import { SeededRandom } from "@rstore/proto/testing/seeded-random";
import { expect, onTestFinished, test } from "vitest";
import { FolderTarget } from "../../client/src/cli/backup/targets/folder-target.ts";
import { runCli } from "../../client/src/testing/cli-run.ts";
import { restoredParts } from "../../client/src/testing/restored-parts.ts";
import { removeScratch, scratchDirectory } from "../cluster/reaper.ts";
import { RandomStore } from "./random-store.ts";
import { serveBackups } from "./serve-backups.ts";

/** The store of this seed compacts nothing, and does not change during a backup. */
const SEED = 9;

/** Each call returns the same store, as a snapshot of its disk does. */
function storeFromSnapshot(): RandomStore {
  const store = new RandomStore(new SeededRandom(SEED), { clusterId: 0xc1n, nowMs: 0 });
  store.change(20);
  return store;
}

function changeUntil(store: RandomStore, revision: number): void {
  while (store.revision < revision) store.change(1);
}

function newFolder(): string {
  const folder = scratchDirectory("set-back");
  onTestFinished(() => removeScratch(folder));
  return folder;
}

const incrementsInto = (folder: string) => (store: RandomStore) =>
  serveBackups(store, (url) => runCli(["--endpoints", url, "backup", "create", folder, "--incremental"]));

test("a store that was set back gets a full copy, although it has passed the revision of the last backup", async () => {
  const backUp = incrementsInto(newFolder());
  const [lost, setBack] = [storeFromSnapshot(), storeFromSnapshot()];
  changeUntil(lost, lost.revision + 5);
  expect(await backUp(lost)).toMatchObject({ code: 0 });

  setBack.nowMs += 60_000;
  expect(await backUp(setBack)).toMatchObject({
    code: 4,
    stderr: expect.stringContaining("the store is behind the last backup"),
  });
  changeUntil(setBack, lost.revision);
  // After this pause the store notes the time of the last backup's revision, which tells nothing about the history before.
  setBack.nowMs += 60_000;
  changeUntil(setBack, lost.revision + 1);
  expect(await backUp(setBack)).toMatchObject({
    code: 0,
    stdout: expect.stringContaining("the store up to revision"),
    stderr: expect.stringContaining("the store has another history than the last backup"),
  });
});

test.each([
  ["the same write", "a", "the changes after revision"],
  ["another write", "b", "the store up to revision"],
])(
  "a store that was set back, and has %s before it notes the time again, gets the right backup",
  async (_, value, written) => {
    const backUp = incrementsInto(newFolder());
    const [lost, setBack] = [storeFromSnapshot(), storeFromSnapshot()];
    lost.putNow("differs", "a");
    setBack.putNow("differs", value);
    for (const store of [lost, setBack]) {
      for (let beat = 0; beat < 3; beat++) store.putNow("heartbeat", "");
    }
    expect(await backUp(lost)).toMatchObject({ code: 0 });
    setBack.putNow("later", "");
    expect(await backUp(setBack)).toMatchObject({ code: 0, stdout: expect.stringContaining(written) });
  },
);

test.each([
  ["the same history", "a", true],
  ["another history", "b", false],
])(
  "verify and restore compare an increment with a full copy of %s that lies within it",
  async (_, value, continues) => {
    const folder = newFolder();
    const backUp = incrementsInto(folder);
    const [lost, setBack] = [storeFromSnapshot(), storeFromSnapshot()];
    await backUp(lost);
    // Transactions, leases and deletions come before the write that may differ.
    for (const store of [lost, setBack]) store.change(40);
    lost.putNow("differs", "a");
    setBack.putNow("differs", value);
    for (const store of [lost, setBack, lost]) store.putNow("heartbeat", "");
    expect((await backUp(lost)).stdout).toContain("the changes after revision");
    await serveBackups(setBack, (url) => runCli(["--endpoints", url, "backup", "create", folder]));
    expect(await runCli(["backup", "verify", folder])).toMatchObject({ code: continues ? 0 : 1 });
    const restored = restoredParts(new FolderTarget(folder));
    if (continues) await restored;
    else await expect(restored).rejects.toThrow("different histories");
  },
);
