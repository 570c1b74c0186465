import { spawnSync } from "node:child_process";
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { announced } from "@rstore/proto/testing/skips";
import { afterEach, beforeEach, expect, it } from "vitest";
import { removeFolder, temporaryFolder } from "../testing/fixtures.ts";
import { LmdbEngine } from "./lmdb-engine.ts";
import { withLockTableInMemory } from "./lock-table.ts";

let folder: string;
beforeEach(() => {
  folder = temporaryFolder();
});
afterEach(() => removeFolder(folder));

/** Names of the files that this process has mapped as writable. */
function writableMappings(): string[] {
  const lines = readFileSync("/proc/self/maps", "utf8").split("\n");
  return lines.flatMap((line) => /^\S+ .w.s \S+ \S+ [1-9]\d* +(\/.*)$/.exec(line)?.[1] ?? []);
}

it.skipIf(announced(!existsSync("/dev/shm") && "they need /dev/shm"))(
  "LMDB writes to no file on the data's disk through a mapping (B12)",
  async () => {
    // A lock table from an older version.
    writeFileSync(join(folder, "data.mdb-lock"), "old");
    const engine = new LmdbEngine(join(folder, "data.mdb"), ["a"]);
    await engine.batch(() => engine.table("a").put(Buffer.from("k"), Buffer.from("v")));
    expect(engine.table("a").get(Buffer.from("k"))?.toString()).toBe("v");
    const tables = writableMappings().filter((name) => name.startsWith("/dev/shm/rstore-"));
    expect(tables).toEqual([expect.stringMatching(/ \(deleted\)$/)]);
    expect(existsSync(dirname(tables[0]!))).toBe(false);
    expect(writableMappings().filter((name) => name.startsWith(folder))).toEqual([]);
    expect(readdirSync(folder)).toEqual(["data.mdb"]);
    await engine.close();
    const again = new LmdbEngine(join(folder, "data.mdb"), ["a"]);
    expect(again.table("a").get(Buffer.from("k"))?.toString()).toBe("v");
    await again.close();
  },
);

it("the lock table is complete before it is opened, and is removed afterwards", () => {
  const memory = join(folder, "memory");
  mkdirSync(memory);
  const bytes = withLockTableInMemory(
    join(folder, "data.mdb"),
    () => readFileSync(join(folder, "data.mdb-lock")),
    memory,
  );
  expect(bytes).toEqual(Buffer.alloc(16_384));
  expect([...readdirSync(folder), ...readdirSync(memory)]).toEqual(["memory"]);
});

it("the lock table is beside the data if the folder in memory does not exist", () => {
  const seen = withLockTableInMemory(
    join(folder, "data.mdb"),
    () => existsSync(join(folder, "data.mdb-lock")),
    join(folder, "missing"),
  );
  expect(seen).toBe(true);
});

/** Runs a command on a new file system in `folder` that creates symbolic links but does not follow them. */
function withoutLinks(...command: string[]) {
  const script = 'mount -t tmpfs -o nosymfollow,size=1m tmpfs "$0" && exec "$@"';
  return spawnSync("unshare", ["--mount", "sh", "-c", script, folder, ...command], { encoding: "utf8" });
}

it("the lock table is beside the data if the file system does not follow links", ({ skip }) => {
  skip(announced(withoutLinks("true").status !== 0 && "a mount with nosymfollow needs root and Linux 5.10"));
  const program = `
    const { LmdbEngine } = await import(${JSON.stringify(new URL("./lmdb-engine.ts", import.meta.url))});
    await new LmdbEngine(process.argv[1], ["a"]).close();`;
  const result = withoutLinks(
    process.execPath,
    "--input-type=module",
    "-e",
    program,
    join(folder, "data.mdb"),
  );
  expect(result).toMatchObject({ status: 0, signal: null });
});

it("LMDB is not called if the lock table can't be created, because it would crash", () => {
  const open = () => expect.unreachable();
  expect(() => withLockTableInMemory(join(folder, "missing", "data.mdb"), open)).toThrow("ENOENT");
});
