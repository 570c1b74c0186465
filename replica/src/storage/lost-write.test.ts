import { readFileSync, writeFileSync } from "node:fs";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import type { KvWrite } from "./kv-backend.types.ts";
import { sumKey } from "./meta-sum.ts";
import { checksumOf } from "./record-checksum.ts";
import { StoreBackend, tables } from "./store-backend.ts";
import { LmdbEngine } from "./system/lmdb-engine.ts";
import { checkDataFile, decodeMeta } from "./system/lmdb-file.ts";
import { appliedWrites, clusterId, put, seed, transfer } from "./testing/fixtures.ts";
import { loseWrite } from "./testing/lose-write.ts";
import { useTestFolder } from "./testing/use-test-folder.ts";
import type { DataDirectory } from "./types.ts";

const { at, open } = useTestFolder();
const pageBytes = 4096;
const everything = { maxRecords: Infinity, maxBytes: Infinity };
const outdated = "meta has outdated records";
const file = (): string => at("member", "store", "data.mdb");
const user = (i: number, password: string): KvWrite =>
  put(`access/user/${100 + i}`, `user ${i} has ${password}`, "meta");

/** The writes of an entry that changes the password of user 7, who is in another page than the applied index. */
function changeAt(index: number, clusterVersion = 3): KvWrite[] {
  return appliedWrites(index, 1, clusterId, [user(7, `password ${index}`)], clusterVersion);
}

async function withUsers(clusterVersion = 3): Promise<DataDirectory> {
  const directory = await open(at("member"));
  await seed(directory, 9, 1);
  await directory.store.commit(Array.from({ length: 300 }, (_, i) => user(i, "none")));
  for (const index of [2, 3, 4]) await directory.store.commit(changeAt(index, clusterVersion));
  return directory;
}

/** Commits as a program that does not keep the sum. */
async function commitWithoutSum(writes: readonly KvWrite[]): Promise<void> {
  const engine = new LmdbEngine(file(), tables);
  await engine.batch(() => {
    for (const { table, key, value } of writes) {
      const checksum = Buffer.alloc(4);
      checksum.writeUInt32LE(checksumOf(table, key, value!));
      engine.table(table).put(key, Buffer.concat([checksum, value!]));
    }
  });
  await engine.close();
}

describe.each([
  ["password", "user 7 has"],
  ["applied index", "applied/sum"],
])("if a lost write brings back an old %s (B7)", (_, text) => {
  test("a start fails, and the next one sets the store aside", async () => {
    await (await withUsers()).close();
    loseWrite(file(), text);
    await expect(open(at("member"))).rejects.toMatchObject({ reason: "corruptStore" });
    expect((await open(at("member"))).notes[0]).toContain(outdated);
  });

  test("a running store finds it, also after the record was written again", async () => {
    const { store } = await withUsers();
    loseWrite(file(), text);
    await store.commit(changeAt(5));
    expect(() => store.checkMetaStep(everything)).toThrow(outdated);
  });

  test("no snapshot passes it to other members", async () => {
    const { snapshots } = await withUsers();
    loseWrite(file(), text);
    await expect(snapshots.create()).rejects.toThrow(outdated);
  });
});

test("a member keeps the sum of a snapshot from its first commit on", async () => {
  const [leader, follower] = [await withUsers(), await open(at("follower"))];
  await seed(follower, 1, 1);
  await transfer(leader, follower, await leader.snapshots.create());
  await follower.install(await follower.incoming.finish());
  await follower.store.commit([user(7, "another")]);
  expect(follower.store.checkMetaStep(everything)).toBe(true);
});

test("no sum is stored while version 0.1.0 may write the store", async () => {
  const { store } = await withUsers(1);
  expect(store.get("meta", sumKey)).toBeUndefined();
});

test.each([
  ["no sum", 1],
  ["a sum that another program has not kept", 3],
])("a store with %s opens, and is protected after its next commit", async (_, clusterVersion) => {
  await (await withUsers(clusterVersion)).close();
  await commitWithoutSum(changeAt(5));
  const directory = await open(at("member"));
  await directory.store.commit(changeAt(6));
  await directory.close();
  loseWrite(file(), "user 7 has");
  await expect(open(at("member"))).rejects.toThrow(outdated);
});

test.each([
  ["free pages", 0],
  ["tables", 1],
] as const)("every start finds an outdated list of %s (B7)", async (_, tree) => {
  await (await withUsers()).close();
  const bytes = readFileSync(file());
  const pageAt = (page: bigint): Buffer => bytes.subarray(Number(page) * pageBytes).subarray(0, pageBytes);
  const [older, newest] = [0n, 1n]
    .map((page) => decodeMeta(pageAt(page))!)
    .sort((a, b) => Number(a.transaction - b.transaction))
    .map(({ trees }) => pageAt(trees[tree].root));
  older!.copy(newest!, 8, 8);
  writeFileSync(file(), bytes);
  expect((await open(at("member"))).notes[0]).toContain("both free and in use");
});

test("a start does not read all pages of an intact store, nor of a snapshot", async () => {
  const [leader, follower] = [await withUsers(), await open(at("follower"))];
  await seed(follower, 1, 1);
  await transfer(leader, follower, await leader.snapshots.create());
  await follower.install(await follower.incoming.finish());
  const proceed = vi.fn();
  for (const path of [file(), at("follower", "store", "data.mdb")])
    expect(await checkDataFile(path, { walk: false, proceed })).toEqual({ kind: "good" });
  expect(proceed).not.toHaveBeenCalled();
});

test("the first sum is counted by a pass that is already past its key", async () => {
  const { store } = await withUsers(1);
  await store.commit([put("x", "", "meta"), put("y", "", "meta")]);
  // The users, the applied index and x.
  expect(store.checkMetaStep({ ...everything, maxRecords: 302 })).toBe(false);
  await store.commit(changeAt(5));
  expect(store.checkMetaStep(everything)).toBe(true);
});

test.each([
  ["applied index", appliedWrites(3, 1, clusterId, [], 3)],
  ["record of counters", [put("history", "of another commit", "meta")]],
])(
  "an outdated %s is found without a complete pass, which a start with a large table lacks (B7)",
  async (_, writes) => {
    await (await withUsers()).close();
    await commitWithoutSum(writes);
    const scan = vi.spyOn(StoreBackend.prototype, "scanWithLookups");
    onTestFinished(() => scan.mockRestore());
    await expect(open(at("member"))).rejects.toThrow(outdated);
    expect(scan).not.toHaveBeenCalled();
  },
);

test.each([12, 20])("a sum in another format, of %i bytes, is replaced", async (bytes) => {
  await (await withUsers()).close();
  const record = Buffer.alloc(bytes);
  // The store's applied index.
  record.writeBigUInt64LE(4n);
  await commitWithoutSum([put("applied/sum", record, "meta")]);
  const directory = await open(at("member"));
  await directory.store.commit(changeAt(5));
  expect(directory.store.get("meta", sumKey)).toHaveLength(16);
  await directory.close();
  expect((await open(at("member"))).notes).toEqual([]);
});

test("a recovery checks all of a table meta that is too large for the check of a start", async () => {
  const directory = await withUsers();
  await directory.store.commit(Array.from({ length: 100_000 }, (_, i) => put(`lease/${i}`, "", "meta")));
  await directory.close();
  await commitWithoutSum([user(7, "an old password")]);
  await (await open(at("member"))).close();
  await expect(open(at("member"), { keepsDamaged: true })).rejects.toThrow(outdated);
});
