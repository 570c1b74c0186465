import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import type { FatalError } from "../errors.ts";
import { anyPut, openLoneMember, soon } from "../runtime/lone-member-harness.ts";
import { removeFolder, temporaryFolder } from "../storage/testing/fixtures.ts";
import { Survivor } from "./survivor.ts";

const pageBytes = 4096;
const everything = { start: new Uint8Array(), end: new Uint8Array() };

/** Writes the same keys several times. Returns the store's file after each time. */
async function writeVersions(path: string): Promise<Buffer[]> {
  const versions: Buffer[] = [];
  for (const letter of "abcd") {
    const { member, close } = await openLoneMember({ path });
    const value = Buffer.alloc(60, letter);
    const puts = Array.from({ length: 30 }, (_, i) => ({ ...anyPut(), key: Buffer.from(`key/${i}`), value }));
    await member.writes.write(puts, { deadlineMs: soon(), forward: false });
    await close();
    versions.push(readFileSync(join(path, "store", "data.mdb")));
  }
  return versions;
}

/** Yields copies of the newest file. In each, one page is erased, is outdated, or has a flipped bit in its header. */
function* damagedFiles(versions: readonly Buffer[]): Generator<Buffer> {
  const intact = versions.at(-1)!;
  for (let at = 2 * pageBytes; at < intact.length; at += pageBytes) {
    const pageOf = (file: Buffer): Buffer => file.subarray(at, at + pageBytes);
    const flipped = Buffer.from(pageOf(intact));
    flipped[20]! &= flipped[20]! - 1;
    for (const page of [Buffer.alloc(pageBytes), flipped, ...versions.map(pageOf)]) {
      const file = Buffer.from(intact);
      file.set(page, at);
      if (!file.equals(intact)) yield file;
    }
  }
}

/** The values and versions of all keys, or the message with which the command ends. */
async function outcomeOf(path: string): Promise<string[] | string> {
  let fatal: FatalError | undefined;
  const survivor = await Survivor.open(path, (error) => {
    fatal = error;
  }).catch((error: Error) => (fatal ?? error).message);
  if (typeof survivor === "string") return survivor;
  const { store } = survivor.applier;
  const values = [...store.live(everything)].map(
    (live) => `${Buffer.from(store.keyValue(live).value)} ${live.state.version}`,
  );
  await survivor.close();
  return values;
}

test("whichever page of a store is damaged, a recovery gets all data or refuses the disk by name (B7)", async () => {
  const path = temporaryFolder();
  onTestFinished(() => removeFolder(path));
  const refusals: string[] = [];
  for (const file of damagedFiles(await writeVersions(path))) {
    writeFileSync(join(path, "store", "data.mdb"), file);
    const outcome = await outcomeOf(path);
    if (typeof outcome === "string") refusals.push(outcome.replace(path, "FOLDER"));
    else expect(outcome).toEqual(Array(30).fill(`${"d".repeat(60)} 4`));
  }
  expect(refusals.join()).toContain("records instead of");
  for (const refusal of refusals)
    expect(refusal).toMatch(/^FOLDER: store\/ is damaged: .*\. Leave this folder out/);
}, 120_000);
