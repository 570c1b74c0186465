import { randomBytes } from "node:crypto";
import { readdirSync, statSync } from "node:fs";
import { afterEach, beforeEach, expect, it } from "vitest";
import { systemFiles } from "../system/system-files.ts";
import { removeFolder, temporaryFolder } from "../testing/fixtures.ts";
import { type Segment, SegmentMaker } from "./segment-maker.ts";

let folder: string;

beforeEach(() => {
  folder = temporaryFolder();
});

afterEach(() => removeFolder(folder));

it("flushes the folder once for all files that are removed together, because the next segment waits", async () => {
  let flushes = 0;
  const syncFolder = (path: string): Promise<void> => {
    flushes += 1;
    return systemFiles.syncFolder(path);
  };
  const failures: unknown[] = [];
  const maker = new SegmentMaker({
    files: { ...systemFiles, syncFolder },
    folder,
    randomBytes,
    maxBytes: 65_536,
    onFailure: (error) => failures.push(error),
  });
  const segments: Segment[] = [];
  for (let number = 1; number <= 20; number++) segments.push(await maker.take(number, 65_536));
  flushes = 0;
  for (const segment of segments) maker.retire(segment);
  const next = await maker.take(21, 65_536);
  expect(flushes, "for the removed files, and for the name of the next one").toBe(2);
  expect(readdirSync(folder)).toHaveLength(1);
  await next.file.close();
  await maker.close();
  expect(failures).toEqual([]);
});

it("prepares a segment in parts, and writes the rest at once when a commit waits for it", async () => {
  const mebibyte = 1024 * 1024;
  const maxBytes = 8 * mebibyte;
  const parts: number[] = [];
  const taken = Promise.withResolvers<Segment>();
  const open: typeof systemFiles.open = async (path, mode) => {
    const file = await systemFiles.open(path, mode);
    const write = file.write.bind(file);
    file.write = (bytes, at) => {
      if (parts.push(bytes.byteLength / mebibyte) === 2) taken.resolve(maker.take(1, maxBytes));
      return write(bytes, at);
    };
    return file;
  };
  const files = { ...systemFiles, open };
  const maker = new SegmentMaker({ files, folder, randomBytes, maxBytes, onFailure: taken.reject });
  maker.prepare(1, maxBytes);
  const { file, path } = await taken.promise;
  await file.close();
  expect(statSync(path).size).toBe(maxBytes);
  expect(parts).toEqual([1, 1, 6]);
  maker.prepare(2, maxBytes);
  await maker.close();
  expect(parts.slice(3)).toEqual(Array(8).fill(1));
});
