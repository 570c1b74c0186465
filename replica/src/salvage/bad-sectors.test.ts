import { cpSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { removeFolder, temporaryFolder } from "../storage/testing/fixtures.ts";
import { put, salvaged, WrittenDisk } from "./salvage-harness.ts";

vi.mock("node:fs", async (original) => {
  const fs = await original<typeof import("node:fs")>();
  const readSync = (
    file: number,
    bytes: Buffer,
    ...[at, length, position]: [number, number, number]
  ): number => {
    const count = fs.readSync(file, bytes, at, length, position);
    const read = bytes.subarray(at, at + count);
    if (!read.includes("bad sector")) return count;
    read.fill(0);
    throw Object.assign(new Error("EIO: i/o error, read"), { code: "EIO" });
  };
  return { ...fs, readSync };
});

test("bad sectors lose only their own records, and one at the end of the log is reported", async () => {
  const path = temporaryFolder();
  onTestFinished(() => removeFolder(path));
  const unreadable = `${" ".repeat(5000)}bad sector bad sector${" ".repeat(5000)}`;
  const disk = await WrittenDisk.create(join(path, "running"));
  await disk.write(put("a", unreadable), put("b", "banana"));
  await disk.flush();
  await disk.write(put("c", "cherry"));
  await disk.write(put("d", unreadable));
  // As after a crash: closing the log would append another frame.
  cpSync(disk.directory.path, join(path, "crashed"), { recursive: true });
  await disk.directory.close();
  expect(await salvaged(join(path, "crashed"))).toMatchObject({
    verified: { b: "banana", c: "cherry" },
    lost: ["a"],
    laterWrites: "the end of the log is lost",
  });
});
