import { SeededRandom } from "@rstore/proto/testing/seeded-random";
import { beforeEach, describe, expect, test } from "vitest";
import type { KvWrite } from "./kv-backend.types.ts";
import { appliedWrites, clusterId, put, seed, transfer } from "./testing/fixtures.ts";
import { hideRecord, misdirectLookups } from "./testing/hide-record.ts";
import { useTestFolder } from "./testing/use-test-folder.ts";
import type { DataDirectory } from "./types.ts";

/** More than one step of a start. */
const records = 1500;
const { at, open } = useTestFolder();
const limits = { maxRecords: 100, maxBytes: 1e6 };
const user = (i: number): KvWrite => put(`access/user/${1000 + i}`, `user ${1000 + i}`, "meta");

let file: string;

beforeEach(async () => {
  file = at("store", "data.mdb");
  const directory = await open();
  await seed(directory, 5, 5);
  await directory.store.commit(
    appliedWrites(
      5,
      1,
      clusterId,
      Array.from({ length: records }, (_, i) => user(i)),
      3,
    ),
  );
  await directory.close();
});

function finishPass({ store }: DataDirectory): void {
  while (!store.checkMetaStep(limits));
}

describe.each([
  ["a leaf page hides a user", () => hideRecord(file, "user 1200"), /meta has \d+ records instead of 1502/],
  [
    "a branch page misdirects lookups",
    () => misdirectLookups(file, "access/user/"),
    /a record of meta is not found by its key/,
  ],
])("if %s (B7)", (_, damage, what) => {
  test("a start fails, and the next one sets the store aside", async () => {
    damage();
    await expect(open()).rejects.toMatchObject({ reason: "corruptStore" });
    const { notes } = await open();
    expect(notes[0]).toMatch(new RegExp(`set aside as damaged-store/: damage was found: ${what.source}$`));
  });

  test("the check of a running store finds it", async () => {
    const directory = await open();
    damage();
    expect(() => finishPass(directory)).toThrow(what);
  });

  test("the check finds it although every step meets a commit", async () => {
    const { store } = await open();
    damage();
    const write = async (): Promise<void> => {
      for (let step = 0; step < 20; step++) {
        const committed = store.commit([put("key", "value")]);
        await Promise.resolve();
        expect(store.checkMetaStep(limits)).toBe(false);
        await committed;
      }
    };
    await expect(write()).rejects.toThrow(what);
  });
});

test("records that are added and removed during a pass don't count as damage", async () => {
  const random = new SeededRandom(1);
  const change = (): KvWrite => ({
    ...user(random.below(records)),
    ...(random.below(2) === 0 && { value: undefined }),
    ...(random.below(10) === 0 && { table: "cur" }),
  });
  const directory = await open();
  for (let step = 0; step < 40; step++) {
    const committed = directory.store.commit(Array.from({ length: 300 }, change));
    await (random.below(2) === 0 ? committed : Promise.resolve());
    directory.store.checkMetaStep(limits);
    await committed;
  }
  expect(() => finishPass(directory)).not.toThrow();
  await directory.close();
  expect((await open()).notes).toEqual([]);
});

test("a commit that fails during a pass does not mark the store as damaged", async () => {
  const faults = {
    beforeCommit: (name: string) => (name === "store" ? Promise.reject(new Error("EIO")) : Promise.resolve()),
  };
  const failed = await open(at(), { faults });
  failed.store.checkMetaStep(limits);
  await expect(failed.store.commit([{ ...user(0), value: undefined }])).rejects.toThrow("EIO");
  for (let step = 0; step < 20; step++) failed.store.checkMetaStep(limits);
  await failed.close();
  expect((await open()).notes).toEqual([]);
});

test("a snapshot that is installed during a pass does not count as damage", async () => {
  const [leader, follower] = [await open(at("leader")), await open()];
  await seed(leader, 9, 9);
  follower.store.checkMetaStep(limits);
  await transfer(leader, follower, await leader.snapshots.create());
  await follower.install(await follower.incoming.finish());
  expect(() => finishPass(follower)).not.toThrow();
});
