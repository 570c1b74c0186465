import { mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { put, WrittenDisk } from "@rstore/replica/internal/salvage/salvage-harness";
import { expect, test } from "vitest";
import { scratchDirectory } from "../cluster/reaper.ts";
import { clusterForTest } from "../cluster/use-cluster.ts";
import { rstore, rstoreJson } from "./commands.ts";

const binary = Buffer.of(0xff, 0);
const large = "x".repeat(500_000);

async function writeDisk(): Promise<string> {
  const disk = await WrittenDisk.create(scratchDirectory("damaged"));
  await disk.write({ type: "lease-grant", lease: 5n, ttlMs: 60_000 }, { ...put("lock", ""), lease: 5n });
  await disk.write(put("fruit", "apple"), put("large", large), {
    ...put("", ""),
    key: binary,
    value: binary,
  });
  await disk.flush();
  await disk.write(put("last", "only in the log"));
  await disk.directory.close();
  return disk.directory.path;
}

test("a new cluster imports the keys of a disk that a recovery refuses (B7)", async () => {
  const [folder, saved] = [await writeDisk(), scratchDirectory("salvaged")];
  expect(await rstoreJson(undefined, ["salvage", folder, join(saved, "intact")])).toMatchObject({
    complete: true,
    verified: 5,
  });
  const file = join(folder, "store", "data.mdb");
  writeFileSync(file, readFileSync(file, "latin1").replaceAll("apple", "ample"), "latin1");
  expect(await rstore(undefined, ["recover", folder])).toMatchObject({
    code: 1,
    stderr: expect.stringContaining("salvage"),
  });

  const target = join(saved, "damaged");
  expect(await rstore(undefined, ["salvage", folder, target])).toMatchObject({
    code: 8,
    stdout: expect.stringContaining("Verified 4 of the 5 keys"),
  });
  expect(readdirSync(target)).toEqual(["keys.jsonl", "lost.jsonl", "uncertain.jsonl"]);
  expect(readFileSync(join(target, "lost.jsonl"), "utf8")).toBe('{"key":"fruit","modRevision":3}\n');
  expect(statSync(join(target, "keys.jsonl")).mode & 0o077).toBe(0);

  const cluster = await clusterForTest(1);
  expect(await rstoreJson(cluster, ["import", join(target, "keys.jsonl")])).toMatchObject({
    imported: 3,
    leased: 1,
  });
  const { keyValues } = await cluster.client().range({ prefix: "" });
  const found = keyValues.map(({ key, value }) =>
    [key, value].map((bytes) => Buffer.from(bytes).toString("latin1")),
  );
  expect(found).toEqual([
    ["large", large],
    ["last", "only in the log"],
    ["\xff\0", "\xff\0"],
  ]);
});

test("a salvage is incomplete if later writes may be missing, although it has every key of the store", async () => {
  const folder = await writeDisk();
  for (const name of ["log", "raft"]) rmSync(join(folder, name), { recursive: true, force: true });
  expect(await rstore(undefined, ["salvage", folder, scratchDirectory("salvaged")])).toMatchObject({
    code: 8,
    stdout: expect.stringMatching(/Verified 4 of the 4 keys.*\nLater writes may be missing/),
  });
});

test("swapped arguments, a wrong folder and the remains of an interrupted run are refused", async () => {
  const [folder, empty] = [await writeDisk(), scratchDirectory("salvaged")];
  expect(await rstore(undefined, ["salvage", empty, folder])).toMatchObject({
    code: 2,
    stderr: expect.stringContaining("is not empty"),
  });
  expect(await rstore(undefined, ["salvage", join(folder, "store"), empty])).toMatchObject({
    code: 1,
    stderr: expect.stringMatching(/name the folder that contains store\/.* lost\+found/),
  });
  expect(readdirSync(empty)).toEqual([]);
  mkdirSync(join(empty, "unfinished"));
  expect((await rstore(undefined, ["salvage", folder, empty])).stderr).toContain(
    "an unfinished salvage: delete",
  );
});
