import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { SeededRandom } from "@rstore/proto/testing/seeded-random";
import { beforeEach, expect, onTestFinished, test, vi } from "vitest";
import type { KvWrite } from "./kv-backend.types.ts";
import { type Layout, layoutOf } from "./layout.ts";
import { checkDataFile, decodeMeta } from "./system/lmdb-file.ts";
import { readNodes } from "./system/lmdb-page.ts";
import { systemMachine } from "./system/system-machine.ts";
import { put, seed } from "./testing/fixtures.ts";
import { useTestFolder } from "./testing/use-test-folder.ts";

const pageBytes = 4096;
const { at, open } = useTestFolder();

let layout: Layout;

beforeEach(async () => {
  layout = layoutOf(at());
  const directory = await open();
  await seed(directory, 5, 5);
  await directory.store.commit([put("small", "a value", "idx"), put("other", "large".padEnd(9000), "idx")]);
  await directory.close();
});

/** Returns an offset in the file. */
type Place = (file: Buffer) => number;

function inPageOf(text: string, offset: number): Place {
  return (file) => Math.floor(file.indexOf(text) / pageBytes) * pageBytes + offset;
}

function flip(place: Place, mask: number): void {
  const file = readFileSync(layout.storeFile);
  file[place(file)]! ^= mask;
  writeFileSync(layout.storeFile, file);
}

test.each<[string, Place, number, string]>([
  ["transaction of a leaf", inPageOf("small", 12), 1, "no committed transaction"],
  ["transaction of a large value", inPageOf("large", 12), 1, "no committed transaction"],
  ["flags of a leaf", inPageOf("small", 19), 0x40, "no committed transaction"],
  ["free space of a leaf", inPageOf("small", 23), 0x10, "invalid amount of free space"],
  ["flags of a node", (file) => file.indexOf("small") - 4, 4, "invalid flags"],
  ["size of a large value", (file) => file.indexOf("other") - 6, 8, "too small for its contents"],
])("after two crashes, a start finds a flipped bit in the %s (B7)", async (_, place, mask, what) => {
  flip(place, mask);
  writeFileSync(layout.startsMark, "2");
  expect((await open()).notes).toEqual([expect.stringContaining(what)]);
});

test("after two crashes, a start finds a page that is listed as free twice (B7)", async () => {
  const file = readFileSync(layout.storeFile);
  const pageAt = (page: bigint): Buffer => file.subarray(Number(page) * pageBytes).subarray(0, pageBytes);
  const [a, b] = [decodeMeta(pageAt(0n))!, decodeMeta(pageAt(1n))!];
  const [tree] = (a.transaction > b.transaction ? a : b).trees;
  const { data: list } = readNodes(pageAt(tree.root), { tree, page: tree.root, depth: 1 }).at(-1)!;
  // A list begins with its length.
  list.copy(list, 16, 8, 16);
  writeFileSync(layout.storeFile, file);
  writeFileSync(layout.startsMark, "2");
  expect((await open()).notes).toEqual([expect.stringContaining("listed as free twice")]);
});

test("a recovery reads a store whose damage only harms writes", async () => {
  flip(inPageOf("small", 12), 1);
  const { store } = await open(at(), { keepsDamaged: true });
  expect(`${store.get("idx", Buffer.from("small"))}`).toBe("a value");
});

test("a flipped bit in the number of pages is reported as damage, not as a lack of memory (B7)", async () => {
  for (const page of [0, 1]) flip(() => page * pageBytes + 149, 0x80);
  expect((await open()).notes).toEqual([expect.stringContaining("much smaller than its meta page")]);
});

test("a scrub resets the count of crashes only after a commit has succeeded", async () => {
  const { store } = await open();
  const remove = vi.spyOn(systemMachine.files, "remove");
  onTestFinished(() => remove.mockRestore());
  const scrub = (): void => {
    while (!store.scrubStep({ maxRecords: 100, maxBytes: 1e6 }).passed);
  };
  scrub();
  expect(remove).not.toHaveBeenCalled();
  await store.commit([put("key", "value")]);
  scrub();
  await expect.poll(() => existsSync(layout.startsMark)).toBe(false);
});

test("a file is intact after each commit that splits, merges and frees pages", async () => {
  const random = new SeededRandom(1);
  const { store, snapshots } = await open();
  for (let commit = 0; commit < 30; commit++) {
    const deletedPercent = random.below(100);
    const change = (): KvWrite => {
      const i = random.below(500);
      const write = put(`${i}`.padEnd(i, "k"), Buffer.alloc(random.below(i % 10 === 0 ? 9000 : 50)));
      return random.below(100) < deletedPercent ? { ...write, value: undefined } : write;
    };
    await store.commit(Array.from({ length: random.below(1000) }, change));
    expect(await checkDataFile(layout.storeFile, { walk: true })).toEqual({ kind: "good" });
  }
  await snapshots.create();
});
