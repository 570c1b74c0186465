import { mkdtempSync, readdirSync, rmSync } from "node:fs";
import { type FileHandle, open } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { quotaError } from "@rstore/proto/testing/quota-error";
import * as fc from "fast-check";
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from "vitest";
import { type RevisionRecord, RevisionSort } from "./revision-sort.ts";
import { ScratchFile } from "./scratch-file.ts";

let directory: string;
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "rstore-sort-"));
});
afterEach(() => rmSync(directory, { recursive: true }));

async function all(sort: RevisionSort, values: boolean): Promise<RevisionRecord[]> {
  const records: RevisionRecord[] = [];
  for await (const step of sort.sorted(values)) records.push(...step);
  return records;
}

function record(revision: number, valueBytes: number, at: number) {
  return { revision, valueBytes, value: Buffer.alloc(valueBytes, at) };
}

describe("the sorter of a snapshot", () => {
  it("sorts by revision and keeps the order within a revision, in memory and on disk", async () => {
    const sizes = fc.oneof({ weight: 9, arbitrary: fc.nat(300) }, { weight: 1, arbitrary: fc.nat(20_000) });
    const added = fc.array(fc.tuple(fc.nat(50), sizes), { maxLength: 300, size: "max" });
    await fc.assert(
      fc.property(added, fc.integer({ min: 1, max: 50 }), async (pairs, atOnce) => {
        const records = pairs.map(([revision, bytes], at) => record(revision, bytes, at));
        const sort = new RevisionSort({ directory, reserveBytes: 0 }, 10_000);
        for (let at = 0; at < records.length; at += atOnce) await sort.add(records.slice(at, at + atOnce));
        const expected = records.toSorted((a, b) => a.revision - b.revision);
        expect(await all(sort, true)).toEqual(expected);
        const sizes = (await all(sort, false)).map(({ revision, valueBytes }) => [revision, valueBytes]);
        expect(sizes).toEqual(expected.map(({ revision, valueBytes }) => [revision, valueBytes]));
        await sort.close();
      }),
      { numRuns: 10 },
    );
  });

  it("returns nothing that was added before it was cleared", async () => {
    const sort = new RevisionSort({ directory, reserveBytes: 0 }, 1000);
    await sort.add([record(5, 2000, 1)]);
    await sort.add([record(4, 10, 1)]);
    await sort.clear();
    await sort.add([record(3, 2000, 2)]);
    expect(await all(sort, true)).toEqual([record(3, 2000, 2)]);
    await sort.close();
  });

  it("has no file in the folder, so a killed process leaves none", async () => {
    const sort = new RevisionSort({ directory, reserveBytes: 0 }, 1000);
    await sort.add([record(5, 2000, 1)]);
    expect(readdirSync(directory)).toEqual([]);
    await sort.close();
    await expect(all(sort, true)).rejects.toThrow("closed");
  });

  it("reports an exceeded quota as a lack of room", async () => {
    const sort = new RevisionSort({ directory, reserveBytes: 0 }, 1000);
    onTestFinished(() => sort.close());
    await using handle = await open(directory);
    using write = vi.spyOn(Object.getPrototypeOf(handle) as FileHandle, "write");
    write.mockRejectedValue(quotaError());
    await expect(sort.add([record(5, 2000, 1)])).rejects.toMatchObject({
      reason: "limit-exceeded",
      message: expect.stringContaining("the disk has no room"),
    });
  });

  it("asks for room before it writes a run", async () => {
    const sort = new RevisionSort({ directory, reserveBytes: 0 }, 1000);
    onTestFinished(() => sort.close());
    using requireSpace = vi.spyOn(ScratchFile.prototype, "requireSpace");
    requireSpace.mockRejectedValue(new Error("no room"));
    await expect(sort.add([record(5, 2000, 1)])).rejects.toThrow("no room");
  });

  it("refuses to fill the disk", async () => {
    const file = await ScratchFile.create({ directory, reserveBytes: 64 * 1024 * 1024 });
    await file.requireSpace(1);
    await expect(file.requireSpace(2 ** 60)).rejects.toMatchObject({ reason: "limit-exceeded" });
    await file.close();
  });
});
