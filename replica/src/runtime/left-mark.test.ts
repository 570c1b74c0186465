import { expect, test } from "vitest";
import type { FileSystem } from "../storage/machine.types.ts";
import { LeftMark } from "./left-mark.ts";

test("a member that leaves with a full disk ends with the code of a full disk, and says how it joins again", async () => {
  const writeFileDurably = (): never => {
    throw Object.assign(new Error("no space left on device"), { code: "ENOSPC" });
  };
  const mark = new LeftMark(
    { writeFileDurably, readFile: async () => undefined } as unknown as FileSystem,
    "data",
  );
  const expected = { reason: "diskFull", message: expect.stringContaining('"rstore reset --peer-url URL"') };
  await expect(mark.set(4n, true)).rejects.toMatchObject(expected);
});

test("a refused request removes the mark, unless an earlier process has written it", async () => {
  let content: Buffer | undefined;
  const files: Pick<FileSystem, "readFile" | "writeFileDurably" | "remove"> = {
    readFile: async () => content,
    writeFileDurably: (_, text) => {
      content = Buffer.from(text);
    },
    remove: async () => {
      content = undefined;
    },
  };
  const isMarkedAfter = async (...steps: readonly boolean[]) => {
    const mark = new LeftMark(files as FileSystem, "data");
    for (const mayLeave of steps) await mark.set(4n, mayLeave);
    return mark.names(4n);
  };
  expect(await isMarkedAfter(true, false)).toBe(false);
  expect(await isMarkedAfter(true)).toBe(true);
  expect(await isMarkedAfter(true, false)).toBe(true);
});
