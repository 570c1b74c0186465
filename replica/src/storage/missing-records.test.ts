import { readFileSync, writeFileSync } from "node:fs";
import { beforeEach, expect, test } from "vitest";
import type { FatalError } from "../errors.ts";
import { checkDataFile } from "./system/lmdb-file.ts";
import { put, seed } from "./testing/fixtures.ts";
import { hideRecord, misdirectLookups } from "./testing/hide-record.ts";
import { leakPage } from "./testing/leak-page.ts";
import { useTestFolder } from "./testing/use-test-folder.ts";

const pageBytes = 4096;
const { at, open } = useTestFolder();
const row = (i: number) => put(`row ${1000 + i}`, `value of ${1000 + i}`.padEnd(200), "idx");

let file: string;

beforeEach(async () => {
  file = at("store", "data.mdb");
  const directory = await open();
  await seed(directory, 5, 5);
  await directory.store.commit(Array.from({ length: 200 }, (_, i) => row(i)));
  await directory.close();
});

async function openForTest() {
  const fatal: FatalError[] = [];
  const directory = await open(at(), { fatal });
  return { directory, fatal };
}

/** Gives a page the records of another one, as if it had held them before a lost write. */
function misplace(from: number, to: number): void {
  const bytes = readFileSync(file);
  const pageOf = (i: number) => Math.floor(bytes.indexOf(`value of ${1000 + i}`) / pageBytes) * pageBytes;
  // A page begins with its own number.
  bytes.copy(bytes, pageOf(to) + 8, pageOf(from) + 8, pageOf(from) + pageBytes);
  writeFileSync(file, bytes);
}

test.each([
  ["leaf", /invalid amount of free space/],
  ["branch", /has \d+ records instead of 200/],
] as const)(
  "a store that lacks records because of a %s page passes no snapshot to other members (B7)",
  async (kind, what) => {
    hideRecord(file, "row 1", kind);
    const { directory, fatal } = await openForTest();
    await expect(directory.snapshots.create()).rejects.toThrow(what);
    expect(fatal).toMatchObject([{ reason: "corruptStore" }]);
  },
);

test("a recovery refuses a store that has fewer records than LMDB has counted (B7)", async () => {
  hideRecord(file, "row 1");
  await expect(open(at(), { keepsDamaged: true })).rejects.toThrow(/has \d+ records instead of 200/);
});

test("commits during a copy record by record don't count as damage", async () => {
  leakPage(file);
  const { directory, fatal } = await openForTest();
  for (let round = 0, next = 200; round < 5; round++) {
    const before = directory.snapshots.current();
    const created = directory.snapshots.create();
    while (directory.snapshots.current() === before) await directory.store.commit([row(next++)]);
    await created;
  }
  expect([directory.snapshots.storeLeaksPages, fatal]).toEqual([true, []]);
});

test.each([
  ["earlier", 50, 100, false],
  ["later", 100, 50, true],
])(
  "a page with %s records of its table is found by a walk and by a read (B7)",
  async (_, from, to, reverse) => {
    misplace(from, to);
    expect(await checkDataFile(file, { walk: true })).toMatchObject({
      what: expect.stringContaining("out of order"),
    });
    const { directory } = await openForTest();
    const everything = { start: new Uint8Array(), end: undefined, reverse };
    expect(() => [...directory.store.scan("idx", everything)]).toThrow("out of order");
  },
);

test.each([false, true])(
  "an erased sector does not pass for the end of a range (reverse: %s) (B7)",
  async (reverse) => {
    const bytes = readFileSync(file);
    // Whole nodes are erased, so that no checksum fails first. A node's header has 8 bytes.
    for (const { index } of bytes.toString("latin1").matchAll(/row 1100(?=....value)/gs))
      bytes.fill(0, index - 8, index + 212);
    writeFileSync(file, bytes);
    const { directory, fatal } = await openForTest();
    const range = { start: row(10).key, end: row(190).key, reverse };
    expect(() => [...directory.store.scan("idx", range)]).toThrow("a range of idx cannot be read");
    expect(fatal).toMatchObject([{ reason: "corruptStore" }]);
  },
);

test("a commit that extends a range while it is read does not count as damage", async () => {
  const { store } = (await openForTest()).directory;
  const records = store.scan("idx", { start: row(198).key, end: undefined });
  records.next();
  await store.commit([row(200)]);
  expect([...records]).toHaveLength(1);
});

test("the scrub finds a branch page that misdirects lookups (B7)", async () => {
  misdirectLookups(file, "row 1");
  const { store } = (await openForTest()).directory;
  expect(() => {
    while (!store.scrubStep({ maxRecords: 500, maxBytes: 1e6 }).passed);
  }).toThrow("a record of idx is not found by its key");
});

test("a store that has lost the name of its table meta is set aside, and not taken for empty (B7)", async () => {
  writeFileSync(file, readFileSync(file, "latin1").replaceAll("meta", "meua"), "latin1");
  const { directory } = await openForTest();
  expect(directory.notes[0]).toContain("it has records, but no applied index");
  expect(directory.store.get("idx", row(0).key)).toBeUndefined();
});

test("a replica that stops can end a walk", async () => {
  const proceed = (): void => {
    throw new Error("stopping");
  };
  await expect(checkDataFile(file, { walk: true, proceed })).rejects.toThrow("stopping");
});
