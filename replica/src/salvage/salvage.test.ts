import { cpSync, globSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, onTestFinished, test } from "vitest";
import type { TxnOperation } from "../apply/operation.ts";
import { HISTORY_META_KEY } from "../mvcc/meta.ts";
import { decodeConfiguration } from "../raft/confchange/codec.ts";
import type { KvWrite, Table } from "../storage/kv-backend.types.ts";
import {
  clusterId,
  hardState,
  openTest,
  removeFolder,
  type TestOptions,
  temporaryFolder,
} from "../storage/testing/fixtures.ts";
import { hideRecord, misdirectLookups } from "../storage/testing/hide-record.ts";
import { entryOf, put, remove, salvaged, WrittenDisk } from "./salvage-harness.ts";
import { EVERYTHING } from "./salvaged-store.ts";

function folderForTest(): string {
  const path = temporaryFolder();
  onTestFinished(() => removeFolder(path));
  return path;
}

/** The store has the keys a and b at revision 3, from entry 2. */
async function written(
  more: (disk: WrittenDisk) => Promise<unknown> = async () => {},
  options?: TestOptions,
): Promise<string> {
  const disk = await WrittenDisk.create(folderForTest(), options);
  await disk.write(put("a", "apple"), put("b", "banana"));
  await disk.flush();
  await more(disk);
  await disk.directory.close();
  return disk.directory.path;
}

/** Changes every copy of a text in these files. */
function damage(path: string, files: string, text: string): void {
  for (const file of globSync(join(path, files)))
    writeFileSync(file, readFileSync(file, "latin1").replaceAll(text, text.toUpperCase()), "latin1");
}

const [store, log] = ["store/data.mdb", "{log/*,raft/data.mdb}"];
const both = { revision: 3, expectedKeys: 2, verified: { a: "apple", b: "banana" }, uncertain: {}, lost: [] };

test("a key with a damaged value is named, and no file of the directory changes", async () => {
  const path = await written();
  damage(path, store, "apple");
  const contents = () =>
    readdirSync(path, { recursive: true, withFileTypes: true }).map((file) => [
      file.name,
      file.isFile() && readFileSync(join(file.parentPath, file.name), "latin1"),
    ]);
  const before = contents();
  expect(await salvaged(path)).toEqual({ ...both, verified: { b: "banana" }, lost: ["a"] });
  expect(contents()).toEqual(before);
});

test("a flipped bit in a branch page does not hide the counters", async () => {
  const path = await written(async (disk) => {
    const leases = Array.from({ length: 300 }, (_, i) => BigInt(i + 1));
    await disk.write(...leases.map((lease) => ({ type: "lease-grant", lease, ttlMs: 60_000 }) as const));
    await disk.flush();
    // Both transactions in the file then have a branch page.
    await disk.write({ type: "lease-revoke", lease: 1n });
    await disk.flush();
  });
  misdirectLookups(join(path, store), "lease/");
  expect(await salvaged(path)).toMatchObject(both);
});

test("the value before a damaged one is uncertain", async () => {
  const path = await written((disk) => disk.write(put("a", "apricot")).then(() => disk.flush()));
  damage(path, store, "apricot");
  expect(await salvaged(path)).toEqual({
    ...both,
    revision: 4,
    verified: { b: "banana" },
    uncertain: { a: "apple" },
  });
});

test("a value from before its key was deleted and created again is not offered", async () => {
  const path = await written((disk) => disk.write(remove("a"), put("a", "apricot")).then(() => disk.flush()));
  damage(path, store, "apricot");
  expect(await salvaged(path)).toEqual({ ...both, revision: 5, verified: { b: "banana" }, lost: ["a"] });
});

test("the log is applied up to the entry that compares a lost value, and no part of that entry", async () => {
  const compares = [
    {
      start: Buffer.from("a"),
      end: undefined,
      relation: "equal",
      target: "value",
      operand: Buffer.from("apple"),
    },
  ] as const;
  const txn: TxnOperation = { type: "txn", compares, success: [], failure: [remove("b")] };
  const path = await written((disk) =>
    disk.write(put("b", "berry")).then(() => disk.write(put("c", "cherry"), txn)),
  );
  damage(path, store, "apple");
  const laterWrites = "the log ends with entry 4, but entry 4 needs a lost record";
  expect(await salvaged(path)).toEqual({
    ...both,
    revision: 4,
    verified: { b: "berry" },
    lost: ["a"],
    laterWrites,
  });
});

describe.each([true, false])("with segmentLog %s", (segmentLog) => {
  const withTail = () =>
    written(
      async (disk) => {
        for (const value of ["berry", "beet", "bean"]) await disk.write(put("b", value));
      },
      { segmentLog },
    );

  test("damage in entries that the store has applied loses nothing", async () => {
    const path = await withTail();
    damage(path, log, "banana");
    expect(await salvaged(path)).toEqual({ ...both, revision: 6, verified: { a: "apple", b: "bean" } });
  });

  test("entries after a lost one are reported and not applied", async () => {
    const path = await withTail();
    damage(path, log, "beet");
    const laterWrites = "the log ends with entry 5, but entry 4 is lost";
    expect(await salvaged(path)).toEqual({
      ...both,
      revision: 4,
      verified: { a: "apple", b: "berry" },
      laterWrites,
    });
  });

  test("without a log, the store is saved with a warning", async () => {
    const path = await withTail();
    rmSync(join(path, segmentLog ? "log" : "raft"), { recursive: true });
    expect(await salvaged(path)).toEqual({ ...both, laterWrites: "the log is missing or unreadable" });
  });

  test("a log with all entries needs no store", async () => {
    const disk = await WrittenDisk.create(folderForTest(), { segmentLog });
    await disk.write(put("a", "apple"), put("b", "banana"));
    await disk.directory.close();
    rmSync(join(disk.directory.path, "store"), { recursive: true });
    expect(await salvaged(disk.directory.path)).toEqual(both);
  });

  test("an incomplete salvage says that the store is missing, and names lost+found", async () => {
    const path = await withTail();
    for (const folder of ["store", segmentLog ? "log" : "raft"])
      rmSync(join(path, folder), { recursive: true });
    expect((await salvaged(path)).laterWrites).toMatch(/store\/data\.mdb is missing.*lost\+found/);
  });
});

test("an entry that a later leader has replaced is not applied, also if its replacement is lost", async () => {
  const path = await written(async ({ directory }) => {
    for (const [index, term, value] of [
      [3n, 1, "refused"],
      [3n, 2, "berry"],
      [4n, 2, "bean"],
    ] as const)
      await directory.log.append({
        hardState: hardState(term, 0n, 2),
        entries: [entryOf(index, BigInt(term), [put("b", value)])],
      });
  });
  expect(await salvaged(path)).toMatchObject({ revision: 5, verified: { b: "bean" } });
  damage(path, log, "berry");
  expect(await salvaged(path)).toEqual({
    ...both,
    laterWrites: "the log ends with entry 4, but entry 3 is lost",
  });
});

test("a missing last segment is reported", async () => {
  const path = await written(async (disk) => {
    for (const value of ["x", "y", "z"]) await disk.write(put("b", value.repeat(40_000)));
  });
  for (const file of globSync(join(path, log))) if (readFileSync(file).includes("zzzzzzzz")) rmSync(file);
  expect(await salvaged(path)).toMatchObject({ laterWrites: "the end of the log is lost" });
});

test("a directory in use is refused, unless its replica has set the store aside", async () => {
  const path = await written(({ directory }) =>
    expect(salvaged(directory.path)).rejects.toThrow("is in use: stop its replica first"),
  );
  writeFileSync(join(path, "store", "damaged"), "");
  const directory = await openTest(path, { decodeConfiguration });
  onTestFinished(() => directory.close());
  expect(directory.start.kind).toBe("needsSnapshot");
  expect(await salvaged(path)).toEqual(both);
});

test("a store that was set aside long ago is ignored, also if the newer one has lost its meta pages", async () => {
  const path = await written((disk) => disk.write(put("b", "berry")).then(() => disk.flush()));
  cpSync(join(await written(), "store"), join(path, "damaged-store"), { recursive: true });
  writeFileSync(join(path, store), readFileSync(join(path, store)).fill(0, 0, 8192));
  expect(await salvaged(path)).toMatchObject({ uncertain: { a: "apple", b: "berry" } });
});

test("of two stores that were set aside, the newer one is read", async () => {
  const path = await written((disk) => disk.write(put("b", "berry")).then(() => disk.flush()));
  cpSync(join(await written(), "store"), join(path, "damaged-store"), { recursive: true });
  renameSync(join(path, "store"), join(path, "damaged-store", "newer"));
  // Otherwise the log would bring the older store up to date.
  damage(path, log, "berry");
  expect(await salvaged(path)).toMatchObject({ revision: 4, verified: { a: "apple", b: "berry" } });
});

function recordsOf({ directory }: WrittenDisk, table: Table): KvWrite[] {
  return [...directory.store.scan(table, EVERYTHING)].map(([key, value]) => ({ table, key, value }));
}

/** Replaces the key a by c, and compacts the history. Then writes the former records of `table` again. */
async function replaceKey(disk: WrittenDisk, table?: Table): Promise<void> {
  const outdated = table === undefined ? [] : recordsOf(disk, table);
  await disk.write(remove("a"), put("c", "cherry"), { type: "compact", revision: 5n });
  await disk.flush();
  if (table !== undefined) await disk.directory.store.commit(outdated);
}

const replaced = { ...both, revision: 5, verified: { b: "banana", c: "cherry" } };

test("a deleted key does not return from a free page", async () => {
  const path = await written(replaceKey);
  expect(readFileSync(join(path, store)).includes("apple")).toBe(true);
  expect(await salvaged(path)).toEqual(replaced);
});

test.each(["cur", "rev", "meta"] as const)(
  "a deleted key does not return from outdated records of %s",
  async (table) => {
    const path = await written((disk) => replaceKey(disk, table));
    rmSync(join(path, "log"), { recursive: true });
    expect(await salvaged(path)).toEqual({ ...replaced, laterWrites: expect.any(String) });
  },
);

test("counters that are older than the applied index are not used", async () => {
  const path = await written(async (disk) => {
    const outdated = recordsOf(disk, "meta").filter(({ key }) => Buffer.compare(key, HISTORY_META_KEY) === 0);
    await replaceKey(disk);
    await disk.directory.store.commit(outdated);
  });
  expect(await salvaged(path)).toEqual(replaced);
});

test("a key that a damaged page header hides is rebuilt from its event, unless that gives too many keys", async () => {
  const hidingKey = async (table?: Table): Promise<string> => {
    let state = "";
    const path = await written(async (disk) => {
      await replaceKey(disk, table);
      state = Buffer.from(recordsOf(disk, "cur").at(-1)!.value!).toString();
    });
    hideRecord(join(path, store), state);
    return path;
  };
  expect(await salvaged(await hidingKey())).toEqual(replaced);
  expect(await salvaged(await hidingKey("rev"))).toEqual({
    ...replaced,
    verified: { b: "banana" },
    uncertain: { a: "apple", c: "cherry" },
  });
});

test("no entry is applied that depends on an uncertain key", async () => {
  const path = await written(async (disk) => {
    await replaceKey(disk);
    await disk.write({ ...put("c", "refused"), expectedModRevision: 0n });
    await disk.directory.store.commit([{ table: "cur", key: Buffer.from("c"), value: undefined }]);
  });
  expect(await salvaged(path)).toMatchObject({
    revision: 5,
    uncertain: { c: "cherry" },
    laterWrites: expect.stringContaining("needs a lost record"),
  });
});

test("a log that is older than the superblock is reported", async () => {
  const old = folderForTest();
  const path = await written(async (disk) => {
    cpSync(join(disk.directory.path, "log"), old, { recursive: true });
    await disk.write(put("b", "berry"));
  });
  await (await openTest(path, { decodeConfiguration })).close();
  cpSync(old, join(path, "log"), { recursive: true });
  expect(await salvaged(path)).toEqual({ ...both, laterWrites: "the end of the log is lost" });
});

/** The store of `written`, beside a log whose three entries have the term 2. */
async function withOtherLog(cluster: bigint): Promise<string> {
  const directory = await openTest(folderForTest());
  await directory.stampCluster(cluster);
  const entries = [1n, 2n, 3n].map((index) => entryOf(index, 2n, [put("b", "refused")]));
  await directory.log.append({ hardState: hardState(2, 0n, 0), entries });
  await directory.close();
  cpSync(join(await written(), store), join(directory.path, store));
  return directory.path;
}

test("a log that a snapshot has superseded is not applied", async () => {
  expect(await salvaged(await withOtherLog(clusterId))).toEqual(both);
});

test("a log of another cluster is refused", async () => {
  await expect(salvaged(await withOtherLog(9n))).rejects.toThrow("belong to different clusters");
});

describe("with a log that was never compacted, and whose end is erased", () => {
  async function young(): Promise<string> {
    const disk = await WrittenDisk.create(folderForTest());
    const { directory, applier } = disk;
    await disk.write(put("a", "apple"));
    await disk.write(put("b", "banana"));
    await directory.store.commit(applier.freeze()!.writes);
    await directory.close();
    changeLogAt(directory.path, "banana", (bytes, at) => bytes.fill(0, at));
    return directory.path;
  }

  test("newer keys in a store without counters are saved", async () => {
    const path = await young();
    writeFileSync(join(path, store), readFileSync(join(path, store)).fill(0, 0, 8192));
    expect(await salvaged(path)).toMatchObject({ uncertain: both.verified });
  });

  test("the log supplies a value that the store has lost", async () => {
    const path = await young();
    damage(path, store, "apple");
    expect(await salvaged(path)).toEqual({ ...both, laterWrites: "the end of the log is lost" });
  });
});

function changeLogAt(path: string, text: string, change: (bytes: Buffer, at: number) => Buffer): void {
  for (const file of globSync(join(path, log))) {
    const bytes = readFileSync(file);
    if (bytes.includes(text)) writeFileSync(file, change(bytes, bytes.indexOf(text)));
  }
}

test("a folder with only a log that was never compacted gives its keys", async () => {
  const disk = await WrittenDisk.create(folderForTest());
  await disk.write(put("a", "apple"), put("b", "banana"));
  await disk.directory.close();
  const path = folderForTest();
  cpSync(join(disk.directory.path, "log"), join(path, "log"), { recursive: true });
  expect(await salvaged(path)).toEqual(both);
});

test("a segment that is cut off is reported", async () => {
  const path = await written((disk) => disk.write(put("b", "berry".repeat(100))));
  changeLogAt(path, "berry", (bytes, at) => bytes.subarray(0, at));
  expect(await salvaged(path)).toEqual({ ...both, laterWrites: "the end of the log is lost" });
});

test("a salvage prefers log/ to an outdated raft/, and reports missing writes if log/ is gone", async () => {
  const moved = async (disk: WrittenDisk) => {
    await disk.directory.moveLog();
    await disk.write(put("b", "berry"));
  };
  const path = await written(moved, { segmentLog: false });
  renameSync(join(path, "replaced-raft"), join(path, "raft"));
  const newest = { ...both, revision: 4, verified: { a: "apple", b: "berry" } };
  expect(await salvaged(path)).toEqual(newest);
  renameSync(join(path, "log"), join(path, "aside"));
  expect(await salvaged(path)).toEqual({ ...both, laterWrites: "the end of the log is lost" });
  renameSync(join(path, "aside"), join(path, "log"));
  rmSync(join(path, "superblock"));
  expect(await salvaged(path)).toEqual(newest);
});

test("a new member is reported until its log has the entry that added it", async () => {
  const disk = await WrittenDisk.create(folderForTest(), {}, 7n);
  const salvagedCopy = () => {
    const copy = folderForTest();
    cpSync(disk.directory.path, copy, { recursive: true });
    return salvaged(copy);
  };
  onTestFinished(() => disk.directory.close());
  const behind = { ...both, laterWrites: "this member was new, and had not caught up with its cluster" };
  await disk.write(put("a", "apple"), put("b", "banana"));
  expect(await salvagedCopy()).toEqual(behind);
  await disk.flush();
  expect(await salvagedCopy()).toEqual(behind);
  await disk.setVoter(disk.directory.identity.memberId);
  expect(await salvagedCopy()).toEqual(both);
  await disk.flush();
  expect(await salvagedCopy()).toEqual(both);
});

test("a removed member is reported, and after its reset the error names the folder with its data", async () => {
  const path = await written(({ directory }) => directory.markRemoved(3n));
  const outcome = { ...both, laterWrites: expect.stringContaining("was removed") };
  expect(await salvaged(path)).toEqual(outcome);
  writeFileSync(join(path, "resetting"), "0123456789abcdef");
  await (await openTest(path)).close();
  await expect(salvaged(path)).rejects.toThrow(/blank replica: .*removed-0123456789abcdef/);
  expect(await salvaged(join(path, "removed-0123456789abcdef"))).toEqual(outcome);
});

test("a store that was set aside stays when the empty one after it is damaged, too (B7)", async () => {
  const path = await written();
  for (let start = 0; start < 3; start++) {
    writeFileSync(join(path, "store", "damaged"), "");
    await (await openTest(path, { decodeConfiguration })).close();
  }
  expect(await salvaged(path)).toEqual(both);
});
