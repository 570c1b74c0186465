import { writeFileSync } from "node:fs";
import { SeededRandom } from "@rstore/proto/testing/seeded-random";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import type { WriteOperation } from "../apply/operation.ts";
import { layoutOf } from "../storage/layout.ts";
import { removeFolder, temporaryFolder } from "../storage/testing/fixtures.ts";
import { type Outcome, put, remove, salvaged, WrittenDisk } from "./salvage-harness.ts";

/** With seed 32, an outdated page of table names refers to the current counters. */
const seeds = [1, 32];
const pageBytes = 4096;
const keyCount = 60;
/** Long keys give the tables several pages. */
const keyOf = (i: number): string => String(i).padStart(3, "0").padEnd(250, "k");
const keysInPage = Math.floor(pageBytes / 250);

function randomOperation(random: SeededRandom): WriteOperation {
  const i = random.below(keyCount);
  const write = put(keyOf(i), String(random.below(1e9)).repeat(random.below(20) === 0 ? 700 : 1));
  const others: WriteOperation[] = [
    remove(keyOf(i)),
    remove(keyOf(i), keyOf(i + 2)),
    { ...write, expectedModRevision: 0n },
    { ...write, value: new Uint8Array(), keepValue: true },
    { ...write, lease: 5n },
  ];
  return others[random.below(14)] ?? write;
}

/** The last entries are only in the log, as after a crash. */
async function writeHistory(path: string, random: SeededRandom): Promise<WrittenDisk> {
  const disk = await WrittenDisk.create(path);
  const write = (length: number) => disk.write(...Array.from({ length }, () => randomOperation(random)));
  await disk.write({ type: "lease-grant", lease: 5n, ttlMs: 60_000 });
  for (let flush = 0; flush < 6; flush++) {
    await write(40);
    if (random.below(3) > 0)
      await disk.write({ type: "compact", revision: BigInt(disk.revision - random.below(10)) });
    await disk.flush();
  }
  for (let entry = 0; entry < 4; entry++) await write(3);
  await disk.write({ type: "lease-revoke", lease: 5n });
  await disk.directory.close();
  return disk;
}

describe.each(seeds)("a damaged store of seed %i (B7)", (seed) => {
  const random = new SeededRandom(seed);
  let disk: WrittenDisk;
  let pages: number[];
  beforeAll(async () => {
    disk = await writeHistory(temporaryFolder(), random);
    pages = Array.from({ length: disk.files.at(-1)!.length / pageBytes }, (_, i) => i * pageBytes);
  });
  afterAll(() => removeFolder(disk.directory.path));

  /** Checks what must hold after any damage: no verified value is wrong, and no loss goes unreported. */
  async function salvageAfter(damage: (file: Buffer) => Buffer): Promise<Outcome> {
    writeFileSync(layoutOf(disk.directory.path).storeFile, damage(Buffer.from(disk.files.at(-1)!)));
    const outcome = await salvaged(disk.directory.path);
    const state = outcome.expectedKeys === undefined ? {} : disk.states.get(outcome.revision)!;
    expect(state).toMatchObject(outcome.verified);
    expect(outcome.expectedKeys ?? 0).toBe(Object.keys(state).length);
    if (outcome.laterWrites === undefined) expect(outcome.revision).toBe(disk.revision);
    return outcome;
  }

  const flip = (file: Buffer, at: number): Buffer =>
    file.fill(file[at]! ^ (1 << random.below(8)), at, at + 1);
  const damages: Record<string, (file: Buffer, at: number) => Buffer> = {
    "is erased": (file, at) => file.fill(0, at, at + pageBytes),
    "has a flipped bit in its header": (file, at) => flip(file, at + 16 + random.below(16)),
    "has a flipped bit elsewhere": (file, at) => flip(file, at + random.below(pageBytes)),
    "is outdated": (file, at) => {
      file.set(disk.files[random.below(5)]!.subarray(at, at + pageBytes), at);
      return file;
    },
  };

  test.each(Object.entries(damages))(
    "if one page %s, few keys are unverified, and all of them are named",
    async (_, damage) => {
      for (const at of pages) {
        const { verified, uncertain, lost, revision } = await salvageAfter((file) => damage(file, at));
        const missing = Object.keys(disk.states.get(revision)!).filter((key) => !(key in verified));
        expect([...Object.keys(uncertain), ...lost]).toEqual(expect.arrayContaining(missing));
        expect(missing.length).toBeLessThanOrEqual(keysInPage);
      }
    },
  );

  test("if many pages are erased, or the file is cut off, no verified value is wrong", async () => {
    for (const at of pages) {
      await salvageAfter((file) => file.subarray(0, at + 100));
      await salvageAfter((file) =>
        pages.filter(() => random.below(5) === 0).reduce(damages["is erased"]!, file),
      );
    }
  });

  test("without both meta pages, every value of the store is saved as uncertain", async () => {
    const { uncertain, revision } = await salvageAfter((file) => file.fill(0, 0, 2 * pageBytes));
    expect(uncertain).toMatchObject(disk.states.get(revision)!);
  });
});
