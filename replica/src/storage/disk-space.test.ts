import { existsSync, mkdirSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { constants, zstdCompressSync } from "node:zlib";
import { quotaError } from "@rstore/proto/testing/quota-error";
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import { DiskSpace, releaseReserveIfFull } from "./disk-space.ts";
import { systemFiles } from "./system/system-files.ts";
import { removeFolder, temporaryFolder } from "./testing/fixtures.ts";

const mebibyte = 1024 * 1024;
const reserveMaxBytes = 4 * mebibyte;
let folder: string;
let freeBytes: number;
let usedBytes: number;
let totalBytes: number;
/** Free pages inside the files. They do not count as free space of the file system. */
let storeFreeBytes: number;
let logFreeBytes: number;
let unwrittenBytes: number;

beforeEach(() => {
  folder = temporaryFolder();
  freeBytes = 10_000 * mebibyte;
  totalBytes = 20_000 * mebibyte;
  usedBytes = 0;
  storeFreeBytes = 0;
  logFreeBytes = 0;
  unwrittenBytes = 0;
});

afterEach(() => removeFolder(folder));

const reserveFile = (): string => join(folder, "reserve");

function watch(maxBytes = reserveMaxBytes): DiskSpace {
  return new DiskSpace({
    directory: folder,
    reserveFile: reserveFile(),
    reserveMaxBytes: maxBytes,
    quotaBytes: 100 * mebibyte,
    usage: () => ({ usedBytes, fileBytes: usedBytes + storeFreeBytes }),
    logUsage: () => ({ usedBytes: mebibyte, fileBytes: mebibyte + logFreeBytes }),
    unwrittenBytes: () => unwrittenBytes,
    faults: { statfs: async () => ({ freeBytes, totalBytes }) },
  });
}

it.each([
  ["is not written again after a quota has refused it", quotaError(), false],
  ["is written again after the disk was full", Object.assign(new Error("full"), { code: "ENOSPC" }), true],
])("the reserve %s", async (_, refusal, hasReserve) => {
  using _open = vi.spyOn(systemFiles, "open").mockRejectedValueOnce(refusal);
  const disk = watch();
  expect(await disk.check()).toMatchObject({ hasReserve: false });
  expect(await disk.check()).toMatchObject({ hasReserve });
});

describe("the state of the disk", () => {
  it("stays as it was when the directory is deleted, so that the process can still be backed up", async () => {
    const usage = () => ({ usedBytes: 0, fileBytes: 0 });
    const disk = new DiskSpace({
      directory: join(folder, "data"),
      reserveFile: join(folder, "data", "reserve"),
      reserveMaxBytes: 0,
      quotaBytes: mebibyte,
      usage,
    });
    mkdirSync(join(folder, "data"));
    const before = await disk.check();
    removeFolder(join(folder, "data"));
    expect(await disk.check()).toEqual(before);
  });

  it("is low when the used pages, not the file size, reach the quota (B11)", async () => {
    const disk = watch();
    usedBytes = 99 * mebibyte;
    expect(await disk.check()).toMatchObject({ state: "ok", usedBytes });
    usedBytes = 100 * mebibyte;
    expect(await disk.check()).toMatchObject({ state: "low", reason: "quota" });
    usedBytes = 50 * mebibyte;
    expect(await disk.check()).toMatchObject({ state: "ok", reason: undefined });
  });

  it("is low, then full, as the disk fills, and recovers with a margin (B11)", async () => {
    const disk = watch();
    const states: string[] = [];
    // With a reserve of 4 MiB, the state is low below 24 MiB and full below 2 MiB.
    for (const mebibytes of [100, 24, 23, 10, 3, 1, 3, 5, 25, 26.5, 100]) {
      freeBytes = mebibytes * mebibyte;
      states.push((await disk.check()).state);
    }
    expect(states).toEqual(["ok", "ok", "low", "low", "low", "full", "full", "low", "low", "ok", "ok"]);
  });

  it("recovers when the store's file has free pages, even if the file system has no more space (B11)", async () => {
    const disk = watch();
    freeBytes = 5 * mebibyte;
    expect(await disk.check()).toMatchObject({ state: "low", reason: "disk" });
    storeFreeBytes = 50 * mebibyte;
    expect(await disk.check()).toMatchObject({ state: "ok", growthBytes: 0 });
    // The log can only use its own free pages.
    freeBytes = mebibyte;
    expect(await disk.check()).toMatchObject({ state: "full" });
    logFreeBytes = 4 * mebibyte;
    expect(await disk.check()).toMatchObject({ state: "ok" });
    // A value on many consecutive pages may need a larger file.
    freeBytes = 0;
    expect(await disk.check()).toMatchObject({ state: "full" });
  });

  it("counts applied changes that are not written yet (B11)", async () => {
    freeBytes = 30 * mebibyte;
    unwrittenBytes = 16 * mebibyte;
    expect(await watch().check()).toMatchObject({ state: "low", reason: "disk" });
  });

  it("reports how much the files can grow, whatever the quota and the free pages of the store", async () => {
    freeBytes = 50 * mebibyte;
    unwrittenBytes = 6 * mebibyte;
    usedBytes = 99 * mebibyte;
    storeFreeBytes = 90 * mebibyte;
    expect(await watch().check()).toMatchObject({ growthBytes: 20 * mebibyte });
  });

  it("reports the room of the store, the quota or the file system, whichever is least", async () => {
    const disk = watch();
    const rooms: number[] = [];
    for (const [free, used, inStore] of [
      [50, 0, 0],
      [10_000, 70, 0],
      [5, 0, 90],
      [5, 0, 0],
    ] as const) {
      freeBytes = free * mebibyte;
      usedBytes = used * mebibyte;
      storeFreeBytes = inStore * mebibyte;
      rooms.push((await disk.check()).roomBytes / mebibyte);
    }
    expect(rooms).toEqual([26, 30, 5, 0]);
  });

  it("reports whether deletes can help", async () => {
    const disk = watch();
    freeBytes = 5 * mebibyte;
    usedBytes = mebibyte;
    expect(await disk.check()).toMatchObject({ state: "low", filler: "other-files" });
    usedBytes = 50 * mebibyte;
    expect(await disk.check()).toMatchObject({ state: "low", filler: "keys" });
  });

  it("reports that deletes can't help if the store has enough free pages already", async () => {
    freeBytes = 0;
    usedBytes = 9 * mebibyte;
    storeFreeBytes = 180 * mebibyte;
    expect(await watch().check()).toMatchObject({ state: "full", filler: "other-files" });
  });

  it("reports the disk rather than the quota if both are exceeded", async () => {
    const disk = watch();
    freeBytes = mebibyte;
    usedBytes = 200 * mebibyte;
    expect(await disk.check()).toMatchObject({ state: "full", reason: "disk" });
  });
});

describe("the reserve", () => {
  it("uses real blocks, is released when the disk is full, and is created again when there is room (B11)", async () => {
    const disk = watch();
    expect(await disk.check()).toMatchObject({ hasReserve: true });
    const { size, blocks } = statSync(reserveFile());
    expect(size).toBe(reserveMaxBytes);
    expect(blocks * 512).toBeGreaterThanOrEqual(reserveMaxBytes);
    freeBytes = mebibyte;
    expect(await disk.check()).toMatchObject({ state: "full", hasReserve: false });
    expect(existsSync(reserveFile())).toBe(false);
    freeBytes = 27 * mebibyte;
    expect(await disk.check()).toMatchObject({ state: "ok", hasReserve: false });
    freeBytes = 40 * mebibyte;
    expect(await disk.check()).toMatchObject({ state: "ok", hasReserve: true });
  });

  it("is reported and released after the disk was enlarged (B11)", async () => {
    totalBytes = 40 * mebibyte;
    freeBytes = 30 * mebibyte;
    await watch().check();
    totalBytes = 60 * mebibyte;
    // A larger reserve does not fit.
    freeBytes = 5 * mebibyte;
    const disk = watch();
    expect.soft(await disk.check()).toMatchObject({ hasReserve: true });
    freeBytes = 0;
    expect(await disk.check()).toMatchObject({ hasReserve: false });
    expect(existsSync(reserveFile())).toBe(false);
  });

  it.each([
    ["shrinks to a lower setting", 1, 17, 1],
    ["keeps its size if a smaller one could not be written", 1, 10, 4],
    ["is deleted with a setting of 0", 0, 100, 0],
    ["is deleted with a setting of 0 on a full disk (B11)", 0, 0, 0],
  ])("%s", async (_, maxMebibytes, freeMebibytes, heldMebibytes) => {
    const heldBytes = () => statSync(reserveFile(), { throwIfNoEntry: false })?.size ?? 0;
    await watch().check();
    freeBytes = freeMebibytes * mebibyte;
    const disk = watch(maxMebibytes * mebibyte);
    await disk.check();
    freeBytes += reserveMaxBytes - heldBytes();
    expect(await disk.check()).toMatchObject({ hasReserve: heldMebibytes > 0 });
    expect(heldBytes()).toBe(heldMebibytes * mebibyte);
  });

  it("grows with the disk", async () => {
    totalBytes = 40 * mebibyte;
    freeBytes = 30 * mebibyte;
    const disk = watch();
    await disk.check();
    totalBytes = 60 * mebibyte;
    await disk.check();
    expect(statSync(reserveFile()).size).toBe(3 * mebibyte);
  });

  it("takes at most a twentieth of a small disk", async () => {
    totalBytes = 40 * mebibyte;
    freeBytes = 30 * mebibyte;
    expect(await watch().check()).toMatchObject({ state: "ok", hasReserve: true });
    expect(statSync(reserveFile()).size).toBe(2 * mebibyte);
  });

  it("takes its whole size on a file system that compresses", async () => {
    await watch().check();
    const reserve = readFileSync(reserveFile());
    // The window of 8 MiB covers the whole file, so repeated blocks would be compressed, too.
    const params = { [constants.ZSTD_c_windowLog]: 23 };
    expect(zstdCompressSync(reserve, { params }).byteLength).toBeGreaterThanOrEqual(reserveMaxBytes);
  });

  it("is released at start if the first transaction would not fit", async () => {
    await watch().check();
    const faults = { statfs: async () => ({ freeBytes, totalBytes }) };
    expect(await releaseReserveIfFull(systemFiles, reserveFile(), faults)).toBe(false);
    freeBytes = mebibyte;
    expect(await releaseReserveIfFull(systemFiles, reserveFile(), faults)).toBe(true);
    expect(await releaseReserveIfFull(systemFiles, reserveFile(), faults)).toBe(false);
    expect(existsSync(reserveFile())).toBe(false);
  });
});
