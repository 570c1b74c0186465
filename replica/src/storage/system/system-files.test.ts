import { spawnSync } from "node:child_process";
import { constants, fstatSync, fsyncSync, readFileSync } from "node:fs";
import { open, readdir, statfs } from "node:fs/promises";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import type { LogFile } from "../machine.types.ts";
import { cutTransfers } from "../testing/cut-transfers.ts";
import { removeFolder, temporaryFolder } from "../testing/fixtures.ts";
import { useTestFolder } from "../testing/use-test-folder.ts";
import { systemFiles } from "./system-files.ts";

vi.mock("node:fs", { spy: true });
vi.mock("node:fs/promises", { spy: true });

test.each([
  { what: "reports no inodes at all", files: 0, refuses: false },
  { what: "reports no free inodes and still creates files", files: 100, refuses: false },
  { what: "reports no free inodes and refuses a file", files: 100, refuses: true },
])("a file system that $what is out of inodes: $refuses", async ({ files, refuses }) => {
  const folder = temporaryFolder();
  onTestFinished(() => removeFolder(folder));
  const real = await statfs(folder);
  vi.mocked(statfs).mockResolvedValueOnce({ ...real, files, ffree: 0 });
  if (refuses)
    vi.mocked(open).mockRejectedValueOnce(Object.assign(new Error("no space"), { code: "ENOSPC" }));
  expect((await systemFiles.space(folder)).isOutOfInodes).toBe(refuses);
  expect(await readdir(folder)).toEqual([]);
});

describe("a durable write of a file", () => {
  const { at } = useTestFolder();

  /** The limit of the file size cuts a write short, as a full disk does. Returns the error output. */
  function writeWithin(blocks: number): string {
    const script = `import { systemFiles } from "${new URL("system-files.ts", import.meta.url)}";
      systemFiles.writeFileDurably(process.argv[1], "x".repeat(10_000));`;
    const node = [process.execPath, "-e", script, at("mark")];
    return spawnSync("sh", ["-c", `ulimit -f ${blocks}; exec "$@"`, "sh", ...node], { encoding: "utf8" })
      .stderr;
  }

  test("fails if only a part of it is written", () => {
    expect(writeWithin(1)).toContain("EFBIG");
  });

  test("keeps the old text if nothing can be written", () => {
    systemFiles.writeFileDurably(at("mark"), "old");
    expect(writeWithin(0)).toContain("EFBIG");
    expect(readFileSync(at("mark"), "utf8")).toBe("old");
  });

  test("leaves nothing of a longer text", () => {
    systemFiles.writeFileDurably(at("mark"), "longer");
    systemFiles.writeFileDurably(at("mark"), "né");
    expect(readFileSync(at("mark"), "utf8")).toBe("né");
  });
});

describe("a log file, if each read and write of the operating system handles only a few bytes,", () => {
  const { at } = useTestFolder();

  async function openCut(): Promise<LogFile> {
    await systemFiles.writeFile(at("segment"), "0123456789");
    vi.mocked(open).mockResolvedValueOnce(cutTransfers(await open(at("segment"), "r+")));
    const file = await systemFiles.openLogFile(at("segment"));
    onTestFinished(() => file.close());
    return file;
  }

  test("has all bytes of a write at their position", async () => {
    await (await openCut()).write(Buffer.from("abcdefg"), 2);
    expect(readFileSync(at("segment"), "utf8")).toBe("01abcdefg9");
  });

  test("is read up to its end", async () => {
    const into = Buffer.alloc(20);
    const count = await (await openCut()).read(into, into.length, 2);
    expect(into.toString("utf8", 0, count)).toBe("23456789");
  });
});

// The page cache outlives a killed process, and the simulator replaces this module. So neither shows a missing flush.
describe("durability after a power loss", () => {
  const { at } = useTestFolder();

  test("a log file is opened for synchronous writes", async () => {
    await systemFiles.writeFile(at("segment"), "");
    await (await systemFiles.openLogFile(at("segment"))).close();
    const [, flags] = vi.mocked(open).mock.lastCall!;
    expect(Number(flags) & constants.O_DSYNC).toBe(constants.O_DSYNC);
  });

  test("the flush of a file returns the disk's result", async () => {
    await using handle = await open(at("file"), "w");
    vi.spyOn(handle, "datasync").mockRejectedValue(new Error("EIO"));
    vi.mocked(open).mockResolvedValueOnce(handle);
    const file = await systemFiles.open(at("file"), "w");
    await expect(file.sync()).rejects.toThrow("EIO");
  });

  test("the flush of a folder returns the disk's result", async () => {
    await using handle = await open(at());
    vi.spyOn(handle, "sync").mockRejectedValue(new Error("EIO"));
    vi.mocked(open).mockResolvedValueOnce(handle);
    await expect(systemFiles.syncFolder(at())).rejects.toThrow("EIO");
  });

  test("a durable write flushes the written file, and then its folder", () => {
    const flushed: string[] = [];
    using flush = vi.mocked(fsyncSync);
    flush.mockImplementation((descriptor) => {
      const found = fstatSync(descriptor);
      flushed.push(found.isDirectory() ? "folder" : `${found.size} bytes`);
    });
    systemFiles.writeFileDurably(at("mark"), "text");
    expect(flushed).toEqual(["4 bytes", "folder"]);
  });
});
