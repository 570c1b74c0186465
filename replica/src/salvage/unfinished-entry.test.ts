import { readFileSync, rmSync, writeFileSync } from "node:fs";
import type { SurvivorReport } from "@rstore/proto/backup/restore-stream";
import { describe, expect, onTestFinished, test } from "vitest";
import { Applier } from "../apply/applier.ts";
import { decodeConfiguration } from "../raft/confchange/codec.ts";
import type { Entry } from "../raft/types.ts";
import { Survivor } from "../restore/survivor.ts";
import { layoutOf } from "../storage/layout.ts";
import { clusterId, hardState, removeFolder, temporaryFolder } from "../storage/testing/fixtures.ts";
import { entryOf, put, remove, salvaged, WrittenDisk } from "./salvage-harness.ts";

const before = { a: "apple", b: "banana", c: "cherry" };
const puts = entryOf(3n, 2n, [put("d", "1"), put("e", "1")]);
const longDelete = entryOf(3n, 2n, [remove("a", "c")]);
const superseded = entryOf(3n, 1n, [put("x", "1"), put("y", "1")]);

/** A directory whose store has the first step of `begun`, and whose log ends with `entries`. */
async function interrupted(begun: Entry, entries: Entry[], { isCompacted = true } = {}): Promise<string> {
  const path = temporaryFolder();
  onTestFinished(() => removeFolder(path));
  const disk = await WrittenDisk.create(path);
  const { store, log } = disk.directory;
  await disk.write(...Object.entries(before).map(([key, value]) => put(key, value)));
  await (isCompacted ? disk.flush() : store.commit(disk.applier.freeze()!.writes));
  const steps = { stepTime: { clock: { nowMs: () => 0 }, maxMs: 0 }, deleteStepMaxKeys: 1 };
  const applier = new Applier({ backend: store, clusterId, decodeConfiguration, ...steps });
  applier.applyStep(begun);
  await store.commit(applier.freeze()!.writes);
  await log.append({ hardState: hardState(2, 0n, 2), entries });
  await disk.directory.close();
  return path;
}

async function inspected(path: string): Promise<SurvivorReport> {
  const survivor = await Survivor.open(path, (error) => expect.fail(error.message));
  const report = survivor.report();
  await survivor.close();
  return report;
}

describe.each([
  { name: "two puts", begun: puts, stored: { ...before, d: "1" }, whole: { ...before, d: "1", e: "1" } },
  { name: "a long delete", begun: longDelete, stored: before, whole: { c: "cherry" } },
])("if the store has half of $name", ({ begun, stored, whole }) => {
  test("recover and salvage finish the entry from the log", async () => {
    const path = await interrupted(begun, [begun]);
    const keys = Object.keys(whole).length;
    const { verified, expectedKeys, laterWrites } = await salvaged(path);
    expect({ verified, expectedKeys, laterWrites }).toEqual({ verified: whole, expectedKeys: keys });
    const report = await inspected(path);
    expect([report.keys, report.unfinishedIndex]).toEqual([keys, undefined]);
  });

  test.each([
    { log: "lacks the entry", entries: [], isCompacted: true },
    { log: "has a superseded entry", entries: [superseded], isCompacted: true },
    { log: "has a superseded entry and was never compacted", entries: [superseded], isCompacted: false },
  ])("and the log $log, both report the last whole revision", async ({ entries, isCompacted }) => {
    const path = await interrupted(begun, entries, { isCompacted });
    const keys = Object.keys(stored).length;
    expect.soft(await salvaged(path)).toEqual({
      revision: keys + 1,
      expectedKeys: keys,
      verified: stored,
      uncertain: {},
      lost: [],
      laterWrites: "the store has only a part of entry 3, and the log lacks that entry",
    });
    expect(await inspected(path)).toMatchObject({ revision: keys + 1, keys, unfinishedIndex: 3 });
  });
});

test("a key of an unfinished delete is named as lost if its value is damaged", async () => {
  const path = await interrupted(longDelete, [longDelete]);
  const { log, storeFile } = layoutOf(path);
  rmSync(log, { recursive: true });
  writeFileSync(storeFile, readFileSync(storeFile, "latin1").replaceAll("apple", "ample"), "latin1");
  expect(await salvaged(path)).toMatchObject({ revision: 4, expectedKeys: 3, lost: ["a"] });
});
