import { expect, test } from "vitest";
import type { FileSystem } from "../storage/machine.types.ts";
import { LeftMark } from "./left-mark.ts";

test("a member that leaves with a full disk ends with the code of a full disk, and says how it joins again", () => {
  const writeFileDurably = (): never => {
    throw Object.assign(new Error("no space left on device"), { code: "ENOSPC" });
  };
  const mark = new LeftMark({ writeFileDurably } as unknown as FileSystem, "data");
  const expected = { reason: "diskFull", message: expect.stringContaining('"rstore reset --peer-url URL"') };
  expect(() => mark.write(4n)).toThrow(expect.objectContaining(expected));
});
