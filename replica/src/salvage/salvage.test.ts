import { cpSync, globSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, onTestFinished, test } from "vitest";
import type { TxnOperation } from "../apply/operation.ts";
import { decodeConfiguration } from "../raft/confchange/codec.ts";
import {
  hardState,
  openTest,
  removeFolder,
  type TestOptions,
  temporaryFolder,
} from "../storage/testing/fixtures.ts";
import { entryOf, put, remove, salvaged, WrittenDisk } from "./salvage-harness.ts";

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

test("a deleted key does not return from a free page", async () => {
  const path = await written(async (disk) => {
    await disk.write(remove("a"), put("c", "cherry"), { type: "compact", revision: 5n });
    await disk.flush();
  });
  expect(readFileSync(join(path, store)).includes("apple")).toBe(true);
  expect(await salvaged(path)).toEqual({ ...both, revision: 5, verified: { b: "banana", c: "cherry" } });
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
