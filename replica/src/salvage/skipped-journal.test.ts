import { cpSync, realpathSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test, vi } from "vitest";
import { removeFolder, temporaryFolder } from "../storage/testing/fixtures.ts";
import { put, salvaged, WrittenDisk } from "./salvage-harness.ts";

const machine = vi.hoisted(() => ({ mountinfo: "" }));

vi.mock("node:fs/promises", async (original) => {
  const fs = await original<typeof import("node:fs/promises")>();
  const readFile = async (...given: Parameters<typeof fs.readFile>): Promise<string | Buffer> =>
    given[0] === "/proc/self/mountinfo" ? machine.mountinfo : fs.readFile(...given);
  return { ...fs, readFile };
});

let path: string;

beforeAll(async () => {
  path = realpathSync(temporaryFolder());
  const disk = await WrittenDisk.create(path);
  await disk.write(put("a", "apple"));
  await disk.flush();
  await disk.directory.close();
});

afterAll(() => removeFolder(path));

function mount(point: string, type: string, options: string): string {
  return `154 32 7:0 / ${point} ro,relatime shared:26 - ${type} /dev/loop0 ${options}\n`;
}

test.each([
  ["ext4", "norecovery", ""],
  ["xfs", "norecovery", ",inode64,logbufs=8,noquota"],
  ["btrfs", "rescue=nologreplay", ",space_cache=v2,subvol=/"],
  ["btrfs", "rescue=nologreplay:usebackuproot:ignorebadroots", ",subvol=/"],
])("on %s with %s, a salvage reports that later writes may be missing", async (type, option, others) => {
  machine.mountinfo = mount("/", "ext4", "rw") + mount(path, type, `ro,${option}${others}`);
  expect(await salvaged(path)).toMatchObject({
    verified: { a: "apple" },
    laterWrites: expect.stringContaining(`the disk is mounted with ${option}, `),
  });
});

test("a root file system without its journal is reported, but not for a disk that is mounted within it", async () => {
  machine.mountinfo = mount("/", "ext4", "ro,norecovery");
  expect((await salvaged(path)).laterWrites).toContain("norecovery");
  machine.mountinfo += mount(path, "btrfs", "ro,subvol=/norecovery");
  expect((await salvaged(path)).laterWrites).toBeUndefined();
});

test("a skipped journal does not hide another reason for missing writes", async () => {
  const copy = join(path, "copy");
  cpSync(join(path, "store"), join(copy, "store"), { recursive: true });
  machine.mountinfo = mount("/", "ext4", "ro,norecovery");
  expect((await salvaged(copy)).laterWrites).toMatch(/^the log is missing or unreadable.* norecovery, /);
});
