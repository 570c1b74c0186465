import fs, {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  rmSync,
  statSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
} from "node:fs";
import { type FileHandle, open } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished, vi } from "vitest";
import { FolderTarget } from "./folder-target.ts";

const entry = { clusterId: "00000000000000c1", afterRevision: 0, revision: 5, timeMs: 0 };

function targetForTest(): FolderTarget {
  const folder = mkdtempSync(join(tmpdir(), "rstore-folder-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  return new FolderTarget(folder);
}

async function readAll(target: FolderTarget): Promise<string> {
  const chunks: Uint8Array[] = [];
  for await (const chunk of target.read((await target.list())[0]!.name)) chunks.push(chunk);
  return Buffer.concat(chunks).toString();
}

it("two processes with the same id never write into one file", async () => {
  const target = targetForTest();
  const [first, second] = [await target.create(entry), await target.create(entry)];
  await first.write(Buffer.from("first"));
  await second.write(Buffer.from("2nd"));
  expect(await target.has(entry)).toBe(false);
  await first.commit();
  expect(await target.has(entry)).toBe(true);
  expect(await readAll(target)).toBe("first");
  await second.abort();
  expect(await readAll(target)).toBe("first");
  expect(readdirSync(target.name)).toHaveLength(1);
});

it("only the owner may read a backup, also while it is written", async () => {
  const target = targetForTest();
  const modes = () => readdirSync(target.name).map((name) => statSync(join(target.name, name)).mode & 0o777);
  const sink = await target.create(entry);
  expect(modes()).toEqual([0o600]);
  await sink.commit();
  expect(modes()).toEqual([0o600]);
});

/** Lets the flush of every file, or of every folder, fail with this code. */
function failFlush(kind: "file" | "folder", code: string): void {
  const spy = vi.spyOn(fs, "fsync").mockImplementation((descriptor, done) => {
    const fails = fs.fstatSync(descriptor).isDirectory() === (kind === "folder");
    done(fails ? Object.assign(new Error(code), { code }) : null);
  });
  onTestFinished(() => spy.mockRestore());
}

it("a share that has no flush for folders takes backups", async () => {
  failFlush("folder", "EINVAL");
  const target = targetForTest();
  const sink = await target.create(entry);
  await sink.write(Buffer.from("whole"));
  await sink.commit();
  expect(await readAll(target)).toBe("whole");
});

it("a backup fails if the flush of its folder fails", async () => {
  failFlush("folder", "EIO");
  const sink = await targetForTest().create(entry);
  await expect(sink.commit()).rejects.toThrow("can't be written: EIO");
});

it("a backup is not listed if the flush of its file fails", async () => {
  failFlush("file", "EIO");
  const target = targetForTest();
  const sink = await target.create(entry);
  await expect(sink.commit()).rejects.toThrow("can't be written: EIO");
  expect(await target.list()).toEqual([]);
  await sink.abort();
});

it("a backup is whole if the system takes only a part of each write, as on a disk that is filling up", async () => {
  await using handle = await open(tmpdir());
  const { write } = handle;
  using spy = vi.spyOn(Object.getPrototypeOf(handle), "write");
  spy.mockImplementation(function (this: FileHandle, bytes, offset) {
    return Reflect.apply(write, this, [bytes, offset, 1]);
  });
  const target = targetForTest();
  const sink = await target.create(entry);
  await sink.write(Buffer.from("whole"));
  await sink.commit();
  expect(await readAll(target)).toBe("whole");
});

it("the error of a full disk names the hidden files that killed backups have left", async () => {
  await using handle = await open(tmpdir());
  using spy = vi.spyOn(Object.getPrototypeOf(handle), "write");
  spy.mockRejectedValue(Object.assign(new Error("no space left"), { code: "ENOSPC" }));
  const target = targetForTest();
  const sink = await target.create(entry);
  await expect(sink.write(Buffer.from("x"))).rejects.toThrow(/can't be written: no space left$/);
  for (const name of [".unfinished-1", ".unfinished-2", "notes"]) {
    writeFileSync(join(target.name, name), Buffer.alloc(1024));
  }
  await expect(sink.write(Buffer.from("x"))).rejects.toThrow(
    `no space left. Hidden files of unfinished backups take 2.0 KiB: if no other backup runs, delete ${target.name}/.unfinished-*`,
  );
  await sink.abort();
});

it("errors name the file", async () => {
  const target = targetForTest();
  const sink = await target.create(entry);
  const name = "00000000000000c1-0000000000000005-full-19700101T000000.000Z.backup";
  mkdirSync(join(target.name, name));
  await expect(readAll(target)).rejects.toThrow(`${name} can't be read`);
  await expect(sink.commit()).rejects.toThrow(`${name} can't be written`);
  await expect(target.delete(name)).rejects.toThrow(`${name} can't be deleted`);
  await sink.abort();
  expect(readdirSync(target.name)).toEqual([name]);
});

it("an abandoned file that can't be deleted does not prevent a backup", async () => {
  const target = targetForTest();
  const abandoned = join(target.name, ".unfinished-1");
  mkdirSync(abandoned);
  utimesSync(abandoned, 0, 0);
  await (await target.create(entry)).commit();
  expect(await target.has(entry)).toBe(true);
});

it("a backup that can't be looked at is not left out of the list, which a restore relies on", async () => {
  const target = targetForTest();
  const name = "00000000000000c1-0000000000000005-full-19700101T000000.000Z.backup";
  symlinkSync(name, join(target.name, name));
  await expect(target.list()).rejects.toThrow(`${name} can't be read: ELOOP`);
});

it("a link to a backup that is missing is listed, so that no restore silently takes an older state", async () => {
  const target = targetForTest();
  const name = "00000000000000c1-0000000000000005-full-19700101T000000.000Z.backup";
  symlinkSync(join("unmounted", name), join(target.name, name));
  expect(await target.list()).toMatchObject([{ name }]);
  await expect(readAll(target)).rejects.toThrow(`${name} can't be read: it is a link without its target`);
});
